using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>
/// Where an owner lacks a part of what this node wrote, it closes the hole by comparing with those who have all of it. With
/// nobody left who has, the hole stays open, and nothing this node writes there ever counts as applied. Then this node
/// goes on under a new incarnation, of which nothing is missing anywhere; but less and less often, for each is remembered
/// for ever.
/// </summary>
internal sealed class FreshStarts(IReplica replica, OwnershipOptions options)
{
    private const long PauseMax = 3_600_000;

    private long _pause = options.HollowMilliseconds;
    private long _takenAt;
    private long? _since;

    /// <param name="isHollow">Whether an owner lacks a part of what some node wrote in a partition that this node cannot
    /// compare, or this node's own vector of one that it holds does not say that it has all that it wrote.</param>
    /// <param name="now">Milliseconds.</param>
    public void Look(bool isHollow, long now)
    {
        if (!isHollow)
        {
            _since = null;
            _pause = now - _takenAt > PauseMax ? options.HollowMilliseconds : _pause;
            return;
        }

        _since ??= now;
        if (now - _since >= _pause && TryTake())
        {
            _takenAt = now;
            _since = now;
            _pause = Math.Min(2 * _pause, PauseMax);
        }
    }

    /// <summary>Partitions are about to be held. Where one has come without what this node wrote there and let go of, its
    /// share of a counter would begin anew, and replace the old one.</summary>
    /// <returns>False if they cannot be held yet.</returns>
    public bool TryPrepareHolding(List<ushort> partitions) => options.Fault == OwnershipFault.CountAnew ||
        !partitions.Exists(partition => replica.Copies.DroppedThrough(partition) > Stamp.Zero && !replica.Holdings.IsWhole(partition, [])) ||
        TryTake();

    private bool TryTake() => replica.TryStartIncarnation(checked((ushort)(replica.Origin.Incarnation + 1)), isComplete: true);
}
