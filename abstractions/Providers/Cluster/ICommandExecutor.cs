namespace Marekvs.Abstractions.Cluster;

/// <summary>Runs commands that clients of other nodes sent, as far as one of these has to run them.</summary>
public interface ICommandExecutor
{
    /// <summary>Starts a command and waits for nothing; a fast one may have ended by the time it returns.</summary>
    /// <param name="command">The command. It comes from a peer and is checked.</param>
    /// <param name="listener">Is told what becomes of it, from any thread.</param>
    IExecution Start(RoutedCommand command, IExecutionListener listener);
}

/// <summary>A command of another node's client that runs here.</summary>
public interface IExecution
{
    /// <summary>Whether it does or awaits work whose duration depends on the size of a key, so that its sender must not time out.</summary>
    bool IsLongRunning => false;

    /// <summary>Ends its wait for keys, if it waits or is about to.</summary>
    /// <param name="how">As what.</param>
    void Stop(CallStop how);
}

/// <summary>Who wants to know what becomes of an execution.</summary>
public interface IExecutionListener
{
    /// <summary>It has had no effect yet and waits for keys.</summary>
    void Waits();

    /// <summary>Asks for memory for a large reply before it is allocated. The caller may hold any lock.</summary>
    /// <param name="bytes">The size of the reply so far.</param>
    /// <returns>Null if it is granted. Otherwise the command rolls back, and runs again when the task completes.</returns>
    Task? Reserve(long bytes) => null;

    /// <summary>It is over.</summary>
    /// <param name="reply">The whole reply; null when it had no effect: it was abandoned, or is no command that runs for
    /// others.</param>
    /// <param name="journalPosition">Where in this node's journal its write is, 0 when it wrote nothing.</param>
    void Ended(byte[]? reply, long journalPosition);
}
