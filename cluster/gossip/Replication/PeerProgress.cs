using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>The latest status of each active peer, which tells what this node may still lack. Thread-safe.</summary>
/// <remarks>Unlike the <see cref="StabilityTracker"/>, it waits for no confirmation. So it has passed a deadline before any peer
/// that counts this node as active removes the key.</remarks>
internal sealed class PeerProgress
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ushort, StatusMessage> _statuses = [];

    public void Hear(StatusMessage status)
    {
        lock (_lock)
        {
            _statuses[status.Origin.Node] = status;
        }
    }

    public void Forget(IEnumerable<ushort> inactive)
    {
        lock (_lock)
        {
            foreach (ushort node in inactive)
            {
                _statuses.Remove(node);
            }
        }
    }

    /// <inheritdoc cref="Abstractions.Cluster.ICluster.ReceivedThrough"/>
    public long ReceivedThrough(VersionVector applied)
    {
        (Stamp least, long aheadOfClocks) = (Stamp.Latest, 0);
        lock (_lock)
        {
            foreach (StatusMessage status in _statuses.Values)
            {
                least = Stamp.Min(least, applied[status.Origin]);
                aheadOfClocks = Math.Max(aheadOfClocks, status.Applied[status.Origin].UnixMilliseconds - status.ExpiredThrough.UnixMilliseconds);
                foreach ((Origin origin, Stamp theirs) in status.Applied.Entries)
                {
                    least = applied[origin] < theirs ? Stamp.Min(least, applied[origin]) : least;
                }
            }
        }

        return least == Stamp.Latest ? long.MaxValue : Math.Max(0, least.UnixMilliseconds - aheadOfClocks);
    }
}
