namespace Marekvs.Abstractions.Services;

/// <summary>Runs work that may outlive the command that started it. The node closes its data only after all such work has ended.</summary>
public interface IBackgroundTasks
{
    /// <summary>Starts work on the thread pool.</summary>
    /// <param name="work">Gets a token that is cancelled when the node stops.</param>
    Task<T> Run<T>(Func<CancellationToken, Task<T>> work);
}
