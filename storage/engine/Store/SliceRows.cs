using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>What the store has of a <see cref="Slice"/>.</summary>
internal enum SavedRows : byte
{
    None,
    Full,
    FullAndDelta,

    /// <summary>After a start, a bulk load or a failed checkpoint.</summary>
    Unknown,
}

/// <summary>
/// Reads and writes slices. A full row takes up to 2 KB, so while few buckets have changed since, only a delta row is rewritten. Its key
/// is the full row's plus a zero byte. It has the same layout, and overrides the counts and the buckets that it lists, unless it is empty.
/// </summary>
internal static class SliceRows
{
    /// <exception cref="StorageException">The store failed.</exception>
    public static IEnumerable<(int Space, ushort Partition, Slice Slice)> ReadAll(IStore store)
    {
        using IStoreScan scan = store.ScanOnce([StorageKeys.Slices], [StorageKeys.Slices + 1]);
        for (bool hasRow = scan.MoveNext(); hasRow;)
        {
            (byte[] key, Slice slice) = (scan.Key.ToArray(), Slice.Read(scan.Value));
            while ((hasRow = scan.MoveNext()) && scan.Key.StartsWith(key))
            {
                slice = Override(slice, scan.Value);
            }

            (int space, ushort partition) = StorageKeys.ReadSlice(key);
            yield return (space, partition, slice);
        }
    }

    /// <summary>Writes a slice for a checkpoint; the lock of its shard is held.</summary>
    public static void Write(byte[] key, Slice slice, WriteBatch batch, RecordWriter row)
    {
        if (slice is { Saved: SavedRows.Full or SavedRows.FullAndDelta, Digest: { HasFewChanges: true, IsZero: false } })
        {
            slice.Write(row, changedOnly: true);
            batch.Put([.. key, 0], row.Written);
            slice.Saved = SavedRows.FullAndDelta;
            return;
        }

        if (slice.Saved is SavedRows.FullAndDelta or SavedRows.Unknown)
        {
            batch.Delete([.. key, 0]);
        }

        slice.Write(row);
        batch.Put(key, row.Written);
        slice.Digest.ForgetChanges();
        slice.Saved = SavedRows.Full;
    }

    /// <summary>Adds keys to a stored slice in a bulk load, which cannot delete rows.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public static void Add(byte[] key, Slice added, IStore store, WriteBatch batch, RecordWriter row)
    {
        Slice sum = store.Get(key) is { } stored ? Slice.Read(stored) : new Slice();
        if (store.Get([.. key, 0]) is { } delta)
        {
            sum = Override(sum, delta);
            batch.Put([.. key, 0], default);
        }

        sum.Add(added);
        sum.Write(row);
        batch.Put(key, row.Written);
    }

    private static Slice Override(Slice full, ReadOnlySpan<byte> delta) => delta.IsEmpty ? full : Slice.Read(delta, full.Digest);
}
