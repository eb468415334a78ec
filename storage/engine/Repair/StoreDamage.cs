using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Finds and reports the partitions in which the store cannot read all head and element rows.</summary>
internal sealed class StoreDamage(KeyspaceData data, IStore store, ILogger logger)
{
    private volatile PartitionSet _partitions = PartitionSet.None;

    /// <summary>As of the last <see cref="Look"/>.</summary>
    public PartitionSet Partitions => _partitions;

    public void Look()
    {
        PartitionSet found = store.FindDamage() is [_, ..] damage ? PartitionSet.Of(damage.SelectMany(PartitionsOf)) : PartitionSet.None;
        if (!found.IsWithin(_partitions))
        {
            logger.LogError(
                "The store is damaged in {Count} partitions, and commands on some of their keys fail. The disk may be faulty. A cluster node " +
                "replaces them as soon as a peer has all their writes; otherwise restore a backup.",
                found.Count);
        }

        _partitions = found;
    }

    /// <summary>The partitions whose purge would delete some of these rows.</summary>
    private IEnumerable<ushort> PartitionsOf((byte[] From, byte[] To) rows)
    {
        int lastSpace = data.LastSpace;
        return
            from table in new[] { StorageKeys.Heads, StorageKeys.Elements }
            from space in Enumerable.Range(0, lastSpace + 1)
            where Overlap(StorePurge.RowsOf(table, space, 0, Limits.Partitions, isLastSpace: space == lastSpace), rows)
            from partition in Enumerable.Range(0, Limits.Partitions)
            where Overlap(StorePurge.RowsOf(table, space, partition, partition + 1, isLastSpace: space == lastSpace), rows)
            select (ushort)partition;
    }

    private static bool Overlap((byte[] From, byte[] To) left, (byte[] From, byte[] To) right) =>
        left.From.AsSpan().SequenceCompareTo(right.To) < 0 && right.From.AsSpan().SequenceCompareTo(left.To) < 0;
}
