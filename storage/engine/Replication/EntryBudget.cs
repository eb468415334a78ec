namespace Marekvs.Storage.Engine;

/// <summary>Decides whether a peer's entry has to be split into <see cref="EntryParts"/>. Readers can then see it in part,
/// so a transaction is only split if it is large and the heap has no room for it.</summary>
internal sealed class EntryBudget
{
    /// <summary>About the memory that a join takes besides the entry's bytes.</summary>
    private const int RecordBytes = 128, KeyBytes = 512;

    /// <summary>An entry that needs less of the heap waits for room instead.</summary>
    private const int HeapShare = 4;

    private readonly KeyspaceData _data;
    private readonly long _joinBytes;
    private readonly bool _isAtomic;

    public EntryBudget(KeyspaceData data, in ReplicatedEntry entry, bool isPart)
    {
        (long keys, int blindWrites) = (0, 0);
        ReadOnlySpan<byte> key = default;
        for (JournalEntry.RecordEnumerator record = entry.Records; record.MoveNext(); key = record.Name)
        {
            keys += keys == 0 || !record.Name.SequenceEqual(key) ? 1 : 0;
            blindWrites += OverwriteRecord.IsOfElements(record) ? 1 : 0;
        }

        // Its writer could not know how large the old values are.
        bool isOneBlindCommand = keys == 1 && blindWrites == 1 && !entry.IsPartial;
        (_data, _joinBytes, _isAtomic) = (data, JoinBytes(entry, keys), !isPart && !isOneBlindCommand);
    }

    /// <summary>Whether a whole entry is too large even without old values. It is quick for small ones.</summary>
    public static bool IsExceededBy(KeyspaceData data, in ReplicatedEntry entry) =>
        entry.Count > 1 && (data.LargeKeys.SplitsEveryEntry ||
            (JoinBytes(entry, keys: entry.Count) > data.Room.Capacity / HeapShare && new EntryBudget(data, entry, isPart: false).ExceedsHeap(loadedBytes: 0)));

    /// <summary>Whether it is too large with so many bytes of old values in memory.</summary>
    public bool IsExceeded(long loadedBytes) => _isAtomic ? ExceedsHeap(loadedBytes) : loadedBytes > _data.Memory.WorkingBytes;

    private static long JoinBytes(in ReplicatedEntry entry, long keys) => entry.Length + ((long)entry.Count * RecordBytes) + (keys * KeyBytes);

    /// <summary>A join copies the old values that stay as siblings, and keeps the originals until it ends.</summary>
    private bool ExceedsHeap(long loadedBytes) =>
        _joinBytes + (2 * loadedBytes) > _data.Room.Capacity / HeapShare && !_data.Room.Has(_joinBytes + loadedBytes);
}
