using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>Tells, on one connection, when all that the peer has said so far would outlast a loss of its power, and tells
/// the peer the same of this node. Requests are numbered and travel in status messages; one answer stands for all before.
/// </summary>
internal sealed class SyncRequests
{
    private ulong _heard;
    private (ulong Number, long Position) _underWay;
    private ulong _done;

    /// <summary>This node's last request.</summary>
    public ulong Asked { get; private set; }

    /// <summary>The last one that the peer has answered.</summary>
    public ulong Answered { get; private set; }

    /// <summary>Whether the peer waits for a sync that has begun.</summary>
    public bool IsSyncing => _underWay.Number != _done;

    /// <returns>The number of the request.</returns>
    public ulong Ask() => ++Asked;

    public void Hear(StatusMessage status) => (_heard, Answered) = (status.SyncAsked, status.SyncDone);

    /// <summary>Goes on with the peer's requests.</summary>
    /// <returns>The last one that is done.</returns>
    public ulong Serve(IReplica replica)
    {
        if (!IsSyncing && _heard != _done)
        {
            _underWay = (_heard, replica.Journal.End.Position);
        }

        if (IsSyncing && replica.TrySync(_underWay.Position))
        {
            _done = _underWay.Number;
        }

        return _done;
    }
}
