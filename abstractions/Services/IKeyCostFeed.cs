using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>Reports the cost of every call that names keys. That slows all commands while there is a subscriber.</summary>
public interface IKeyCostFeed
{
    /// <summary>Starts the reports.</summary>
    void Subscribe(IKeyCostObserver observer);

    /// <summary>Ends them, if it is subscribed. A report in progress may still arrive.</summary>
    void Unsubscribe(IKeyCostObserver observer);
}

/// <summary>A subscriber of <see cref="IKeyCostFeed"/>.</summary>
public interface IKeyCostObserver
{
    /// <summary>Called on the client's thread after a call.</summary>
    /// <param name="args">The command.</param>
    /// <param name="keys">The indexes of its keys, valid only during this method.</param>
    /// <param name="cost">Its duration and traffic.</param>
    void Add(CommandArgs args, List<int> keys, CallCost cost);
}
