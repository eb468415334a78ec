using Marekvs.Abstractions.Commands;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>What routing needs from the server process, or from the simulator.</summary>
internal interface IRoutingHost
{
    /// <summary>The connected clients.</summary>
    IEnumerable<IRoutedSession> Clients { get; }

    /// <summary>The error for all commands while a script has been running too long; otherwise empty.</summary>
    ReadOnlySpan<byte> BusyError { get; }

    /// <summary>Whether this node feeds Redis replicas.</summary>
    bool HasRedisReplicas { get; }

    CommandSpec? Find(CommandArgs args);

    /// <summary>Parses <see cref="IAccessRules.Serialize"/>; null if this node does not understand all rules.</summary>
    IAccessRules? ParseRules(ReadOnlySpan<byte> rules);

    /// <summary>Offers the pipelined commands in a client's input, until one is incomplete, invalid, forbidden or not accepted.</summary>
    void ReadAhead(IRoutedSession client, ReadOnlySpan<byte> input, Func<Call, bool> accept);

    /// <summary>Runs work later, off the caller's stack.</summary>
    void Queue(IThreadPoolWorkItem work);
}

/// <summary>The session of a client, or of a call that a peer has forwarded.</summary>
internal interface IRoutedSession : ISession
{
    CallTicket Ticket { get; }

    CallGuard Guard { get; }

    /// <summary>Null for an unrestricted user.</summary>
    IAccessRules? AccessRules { get; }
}

/// <summary>A user's ACL rules, which travel with calls that must check them as they run.</summary>
internal interface IAccessRules
{
    bool ReadsEveryKey { get; }

    string Serialize();
}
