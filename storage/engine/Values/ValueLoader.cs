using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Brings pages of a <see cref="PagedValue"/> into memory, or all of it. The store is read outside the key's lock.</summary>
internal static class ValueLoader
{
    /// <summary>The least that is read of a requested range.</summary>
    private const int ReadAheadBytesMin = 64 * 1024;

    /// <summary>Loads what was missed, or the first part of it.</summary>
    /// <param name="data">The data.</param>
    /// <param name="missed">The request. Its key is pinned.</param>
    /// <param name="bytesMax">About how much of a range to read.</param>
    /// <param name="mayEvict">Whether other data may be unloaded.</param>
    /// <returns>The bytes read.</returns>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public static long Load(KeyspaceData data, in ColdValue missed, long bytesMax, bool mayEvict) => missed.Value is { } value
        ? LoadPages(data, missed, value, (int)(Math.Clamp(bytesMax, ReadAheadBytesMin, Limits.ValueBytesMax) / Limits.ValuePageBytes), mayEvict)
        : LoadWhole(data, missed.Entry, mayEvict);

    /// <summary>Replaces the paged payloads of a pinned key with whole ones. That is no change of the key.</summary>
    /// <returns>Their bytes.</returns>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public static long LoadWhole(KeyspaceData data, KeyEntry entry, bool mayEvict = true)
    {
        Shard shard = data.ShardOf(entry.Partition);
        Dictionary<(PagedValue Value, long Version), CellDot> snapshots;
        lock (shard.Lock)
        {
            if (entry is not { IsDropped: false, Value.HasPages: true })
            {
                return 0;
            }

            snapshots = entry.Value.Cell!.Values.Where(static dot => dot.Paged is not null)
                .ToDictionary(static dot => (dot.Paged!, dot.Paged!.Version), static dot => dot with { Paged = dot.Paged!.Snapshot() });
        }

        long bytes = snapshots.Values.Sum(static dot => (long)dot.Length);
        data.Room.Take(bytes);
        var loaded = snapshots.ToDictionary(static one => one.Key, static one => one.Value.Load());
        lock (shard.Lock)
        {
            if (entry is { IsDropped: false, Value.HasPages: true })
            {
                // A value that was patched meanwhile might outdate every snapshot, so it is read again under the lock.
                Cell whole = entry.Value.WithDots(dot => dot.Paged is { } value && loaded.TryGetValue((value, value.Version), out CellDot current)
                    ? dot with { Paged = null, Patched = current.Patched, Payload = current.Patched is null ? current.Payload : default }
                    : dot.Load());
                entry.Value = RecordState.From(whole, sharesPayload: true);
                data.Resident.AdmitElements(shard, entry, mayEvict);
            }
        }

        return bytes;
    }

    private static long LoadPages(KeyspaceData data, in ColdValue missed, PagedValue value, int pagesMax, bool mayEvict)
    {
        KeyEntry entry = missed.Entry;
        Shard shard = data.ShardOf(entry.Partition);
        int[] indexes;
        long saved;
        lock (shard.Lock)
        {
            if (!Holds(entry, value))
            {
                return 0;
            }

            indexes = [.. Enumerable.Range(missed.First, missed.Count).Where(index => value.IsMissing(index)).Take(pagesMax)];
            saved = value.SavedVersion;
        }

        long bytes = (long)indexes.Length * Limits.ValuePageBytes;
        if (bytes >= HeapRoom.AskFrom)
        {
            data.Room.Take(bytes);
        }

        byte[]?[] rows = Array.ConvertAll(indexes, index => data.ValuePages.Read(StoredName.SpaceOf(entry.Name), value.Home, value.Id, index));
        lock (shard.Lock)
        {
            // After a checkpoint, a page may have been changed, saved and unloaded since its row was read.
            if (Holds(entry, value) && value.SavedVersion == saved)
            {
                // Room is made first, or it could be made by unloading these pages.
                data.Resident.AdmitElements(shard, entry, mayEvict);
                for (int i = 0; i < rows.Length; i++)
                {
                    value.AddPage(indexes[i], rows[i]);
                }

                shard.Account(entry);
            }
        }

        return bytes;
    }

    /// <summary>A value that was renamed is guarded by the lock of its new key.</summary>
    private static bool Holds(KeyEntry entry, PagedValue value) => entry is { IsDropped: false, Value.Cell: { } cell } && cell.Values.Any(dot => dot.Paged == value);
}

/// <summary>Consecutive pages of a key's value that are needed; without <paramref name="Value"/>, all of it in one piece.</summary>
internal readonly record struct ColdValue(KeyEntry Entry, PagedValue? Value = null, int First = 0, int Count = 0)
{
    /// <summary>The pages of a range of bytes.</summary>
    public static ColdValue Of(KeyEntry entry, PagedValue value, int from, int to) =>
        new(entry, value, from / Limits.ValuePageBytes, StoredValue.PagesFor(to) - (from / Limits.ValuePageBytes));
}
