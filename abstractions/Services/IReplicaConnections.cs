namespace Marekvs.Abstractions.Services;

/// <summary>Turns clients into Redis replicas.</summary>
public interface IReplicaConnections
{
    /// <summary>Stops the replies to a client, which from now on gets only what is pushed. Call it from that client's command.</summary>
    IReplicaConnection TakeOver(IClientSession client);

    /// <summary>Runs the blocked <c>WAIT</c> commands again.</summary>
    void RetryWaits();

    /// <summary>Holds the writes of all clients, as <c>CLIENT PAUSE WRITE</c> does, until the node stops.</summary>
    void PauseWrites();
}

/// <summary>The connection of a replica. It has no output limit, so its writer has to wait for <see cref="WhenSentAsync"/>.</summary>
public interface IReplicaConnection
{
    /// <summary>The session, to push to.</summary>
    IClientSession Client { get; }

    /// <summary>Completes when it takes no more pushes.</summary>
    Task Closed { get; }

    /// <summary>Whether it is closing or closed.</summary>
    bool IsGone { get; }

    /// <summary>Whether it is closing without regard to its output.</summary>
    bool IsKilled { get; }

    /// <summary>The bytes received so far.</summary>
    long InputBytes { get; }

    /// <summary>For how long waiting output has made no progress.</summary>
    TimeSpan StalledFor { get; }

    /// <summary>Completes when the socket has taken everything that was pushed.</summary>
    Task WhenSentAsync(CancellationToken cancellation);

    /// <summary>Closes it at once.</summary>
    void Kill();
}
