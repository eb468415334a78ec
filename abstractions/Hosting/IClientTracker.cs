using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Implements client-side caching for the clients that <see cref="IClientDirectory.SetTracking"/> names. While there are
/// none, it is not called. A node has at most one.</summary>
public interface IClientTracker
{
    /// <summary>A client has read keys, which are still locked.</summary>
    void Remember(IClientSession session, CommandSpec command, CommandArgs args);

    /// <summary>Another node has run a client's command or transaction, so no local lock orders its reads with changes.</summary>
    void InvalidateReadElsewhere(IClientSession session, CommandSpec command, CommandArgs args);

    /// <summary>A client disconnects or resets its connection.</summary>
    void StopTracking(IClientSession session);

    /// <summary>Keys were written, removed or have expired, and are still locked.</summary>
    /// <param name="by">The session that changed them, or null.</param>
    /// <param name="names">Their stored names, possibly with duplicates.</param>
    void Changed(ISession? by, IReadOnlyList<byte[]> names);

    /// <summary>A database was flushed, or all of them.</summary>
    void Flushed(ISession? by);
}
