using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Applying;

/// <summary>A scope in which no peer's write is applied, so that a check of vectors or digests still holds when it is acted on.</summary>
internal readonly ref struct ApplyPause
{
    private readonly IReplica? _paused;
    private readonly PartitionLock _partitions;

    /// <param name="replica">This node.</param>
    /// <param name="locksAll">Whether all partitions are locked too, as adopting a vector requires. Clients wait meanwhile.</param>
    public ApplyPause(IReplica replica, bool locksAll = false)
    {
        _paused = replica.TryPauseApplies() ? replica : null;
        _partitions = locksAll && _paused is not null ? new PartitionLock(replica.Copies, partition: null) : default;
        IsHeld = locksAll ? _partitions.IsHeld : _paused is not null;
    }

    /// <summary>False if pausing would have waited for the disk: try again in a later turn.</summary>
    public bool IsHeld { get; }

    public void Dispose()
    {
        _partitions.Dispose();
        _paused?.ResumeApplies();
    }
}
