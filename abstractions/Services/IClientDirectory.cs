namespace Marekvs.Abstractions.Services;

/// <summary>The connected clients.</summary>
public interface IClientDirectory
{
    /// <summary>A snapshot of all clients.</summary>
    IReadOnlyList<IClientSession> All { get; }

    /// <summary>The client with an ID, if it is still connected.</summary>
    IClientSession? Find(long id);

    /// <summary>The commands of a client's transaction. Only that client's own commands may use it.</summary>
    ICommandBatch TransactionOf(IClientSession client);

    /// <summary>Whether the heap has room for more state about clients.</summary>
    bool TryReserve(long bytes);

    /// <summary>Starts or stops the calls of <see cref="Hosting.IClientTracker"/> for a client. Calls must not overlap.</summary>
    void SetTracking(IClientSession client, bool isOn);
}
