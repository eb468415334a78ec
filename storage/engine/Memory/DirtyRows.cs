namespace Marekvs.Storage.Engine;

/// <summary>
/// Estimates the rows that the next checkpoint writes for each partition of a shard, whose lock guards it. A partition goes into one
/// batch, where a tiny element takes several times the memory that it has in its collection. So resident bytes do not bound a batch.
/// </summary>
internal sealed class DirtyRows(PartitionTable partitions)
{
    private ushort? _fullest;

    /// <summary>The rows of the fullest partition. After a checkpoint has taken that, the next fullest counts from its next write.</summary>
    public int Most => _fullest is { } partition ? Of(partition) : 0;

    /// <summary>The estimate may count changes that were undone, and no checkpoint would clear it for a partition that is not queued.</summary>
    public int Of(ushort partition) => partitions.IsQueued[partition] ? partitions.DirtyRows[partition] : 0;

    public void Add(ushort partition, int change)
    {
        if (change == 0)
        {
            return;
        }

        int rows = partitions.DirtyRows[partition] = Math.Max(0, Of(partition) + change);
        _fullest = rows > Most ? partition : _fullest;
    }

    /// <summary>A checkpoint has taken the partition.</summary>
    public void Clear(ushort partition) => partitions.DirtyRows[partition] = 0;
}
