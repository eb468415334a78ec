using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Finds and reports the partitions in which the store cannot read all head rows.</summary>
internal sealed class StoreDamage(IStore store, ILogger logger)
{
    /// <summary>The values that the bits above <see cref="KeyHash.SeededBits"/> can have. Only the lower half are partitions.</summary>
    private const int SlotsPerSpace = 2 * Limits.Partitions;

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

    private static IEnumerable<ushort> PartitionsOf((byte[] From, byte[] To) rows)
    {
        int first = SlotOf(PositionOf(rows.From));
        int last = SlotOf(PositionOf(rows.To) - (rows.To.Length > StorageKeys.PrefixBytes ? 0U : 1U));
        return Enumerable.Range(first, Math.Min(last - first + 1, SlotsPerSpace))
            .Select(static slot => (ushort)(slot % SlotsPerSpace))
            .Where(static slot => slot < Limits.Partitions);
    }

    /// <summary>The space and the hash in the key of a head row, which may be cut short.</summary>
    private static UInt128 PositionOf(ReadOnlySpan<byte> row)
    {
        const int Bytes = 16;
        Span<byte> position = stackalloc byte[Bytes];
        row[1..Math.Min(row.Length, StorageKeys.PrefixBytes)].CopyTo(position[(Bytes - StorageKeys.PrefixBytes + 1)..]);
        return BinaryPrimitives.ReadUInt128BigEndian(position);
    }

    private static int SlotOf(UInt128 position) => (int)(position >> KeyHash.SeededBits);
}
