namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Estimates the rows that the next checkpoint writes for each partition of a shard, whose lock guards it. A partition goes into one
/// batch, where a tiny element takes several times the memory that it has in its collection. So resident bytes do not bound a batch.
/// </summary>
internal sealed class DirtyRows(PartitionTable partitions)
{
    private ushort? _fullest;

    /// <summary>The rows of the fullest partition. After a checkpoint has taken that, the next fullest counts from its next write.</summary>
    public int Most => _fullest is { } partition ? partitions.DirtyRows[partition] : 0;

    public void Add(ushort partition, int change)
    {
        ref int rows = ref partitions.DirtyRows[partition];
        rows = Math.Max(0, rows + change);
        _fullest = rows > Most ? partition : _fullest;
    }

    /// <summary>A checkpoint has taken the partition.</summary>
    public void Clear(ushort partition) => partitions.DirtyRows[partition] = 0;
}
