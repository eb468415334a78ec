using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>A session that has a client connection. Commands that run for other nodes or for the node itself have none.</summary>
public interface IClientSession : ISession
{
    /// <summary>The client's address and port.</summary>
    string RemoteAddress { get; }

    /// <summary>The address and port that it connected to.</summary>
    string LocalAddress { get; }

    /// <summary>Whether it runs on this machine.</summary>
    bool IsOnThisMachine { get; }

    /// <summary>Whether it connected to <c>listen.standalonePort</c>, where the cluster appears as a single server.</summary>
    bool IsStandalone { get; }

    /// <summary>The name that it gave itself, or empty.</summary>
    string Name { get; }

    /// <summary>Whether it has subscribed to any channel.</summary>
    bool IsSubscribed { get; }

    /// <summary>Whether it has sent <c>MONITOR</c>.</summary>
    bool IsMonitor { get; }

    /// <summary>Whether it is a Redis replica.</summary>
    bool IsReplica { get; }

    /// <summary>Its settings for client-side caching.</summary>
    SessionTracking Tracking { get; }

    /// <summary>Closes the connection once it has no command in progress.</summary>
    void CloseWhenIdle();

    /// <summary>Closes the connection after the running command, without running later ones.</summary>
    void CloseAfterReply();

    /// <summary>Hides arguments of the running command from <c>MONITOR</c> and the logs.</summary>
    /// <param name="arguments">Bit i stands for argument i, and the last bit for all later ones too.</param>
    void Redact(ulong arguments);

    /// <summary>Takes the running command's reply from a task; the handler then returns <see cref="Reply.None"/>. Only this client's
    /// later commands wait. Not for use in a transaction or script.</summary>
    /// <param name="reply">Yields the complete reply in RESP, and does not fail.</param>
    void ReplyLater(Task<byte[]> reply);
}
