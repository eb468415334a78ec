using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// How many elements of a hidden range remain in the collection with a certain digest. It lets a restart hide the range again.
/// A row that is missing or stale only makes calls on the key wait for the sweep.
/// <code>meta row "sweeps"   for each sweep: hash of its key and tombstone u64 | digest u64 | remaining i64</code>
/// </summary>
internal static class SweepProgress
{
    private static ReadOnlySpan<byte> RowKey => [StorageKeys.MetaSpace, (byte)'s', (byte)'w', (byte)'e', (byte)'e', (byte)'p', (byte)'s'];

    /// <summary>Notes the progress in a partition that a checkpoint is taking. The lock is held.</summary>
    public static void Note(RangeSweeps sweeps, ushort partition, Func<byte[], KeyEntry?> find)
    {
        foreach (RangeSweep sweep in sweeps.All)
        {
            if (sweep.Partition == partition && find(sweep.Name)?.Elements is { Hidden: { } hidden } elements && hidden.Sweeps.Contains(sweep))
            {
                sweep.Stored = (elements.DigestSum, sweep.Remaining);
            }
        }
    }

    /// <summary>Adds the row to the batch that has those partitions.</summary>
    public static void Write(RangeSweeps sweeps, WriteBatch batch)
    {
        var row = new RecordWriter();
        foreach (RangeSweep sweep in sweeps.All)
        {
            if (sweep.Stored is { } progress)
            {
                row.WriteUInt64(HashOf(sweep));
                row.WriteUInt64(progress.Digest);
                row.WriteInt64(progress.Remaining);
            }
        }

        batch.Put(RowKey, row.Written);
    }

    /// <exception cref="StorageException">The store failed.</exception>
    public static (ulong Digest, long Remaining) Load(IStore store, RangeSweep sweep)
    {
        ulong wanted = HashOf(sweep);
        for (var row = new RecordReader(store.Get(RowKey)); row.Remaining > 0;)
        {
            (ulong hash, ulong digest, long remaining) = (row.ReadUInt64(), row.ReadUInt64(), row.ReadInt64());
            if (hash == wanted)
            {
                return (digest, remaining);
            }
        }

        return (sweep.Tombstone.Digest, sweep.Tombstone.Count);
    }

    private static ulong HashOf(RangeSweep sweep) => XxHash3.HashToUInt64([.. sweep.Name, .. sweep.Tombstone.ToElement()]);
}
