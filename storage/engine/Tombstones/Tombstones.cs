using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>What records hold that no reader sees: it outlives what is emptied, until it has nothing left to
/// say.</summary>
internal sealed class Tombstones(KeyspaceData data, CausalContext context, ColdReader reader)
{
    /// <summary>Marks a key that has expired and is retained, or has the hidden elements of an ended life.</summary>
    public static readonly byte[] Expired = [StorageKeys.ExpiredTag];

    /// <summary>Marks a key that has <see cref="IncomingValues"/>.</summary>
    public static readonly byte[] Incoming = [StorageKeys.IncomingTag];

    public static bool IsExpired(ReadOnlySpan<byte> suffix) => suffix.SequenceEqual(Expired);

    /// <summary>Whether a suffix marks a key, and names no record.</summary>
    public static bool IsMark(ReadOnlySpan<byte> suffix) => IsExpired(suffix) || suffix.SequenceEqual(Incoming);

    /// <summary>What is left of a collection when everything live in it is gone; the lock of its shard is
    /// held.</summary>
    /// <param name="entry">Its key.</param>
    /// <param name="marked">Records that are yet to be taken over.</param>
    public List<StoredElement> Of(KeyEntry entry, List<(KeyEntry Entry, byte[] Suffix)> marked)
    {
        if (marked.Count == 0 && Volatile.Read(ref entry.Pins) == 0)
        {
            return [];
        }

        var tombstones = new List<StoredElement>();

        // What a call is writing no owner knows, and its key says so only once it has ended.
        bool isBeingWritten = marked.Exists(record => ReferenceEquals(record.Entry, entry));
        foreach (Tombstone record in ListedOf(entry, marked).Where(record => !IsValue(record.Suffix)))
        {
            Cell cell = StateOf(record).Tombstones.ToCell();
            if (isBeingWritten)
            {
                context.PurgeRule.Prune(cell, entry.Partition);
            }
            else
            {
                context.PurgeRule.Prune(cell, entry);
            }

            if (!cell.IsEmpty)
            {
                tombstones.Add(new StoredElement(record.Suffix, RecordState.From(cell)));
            }
        }

        return tombstones;
    }

    /// <summary>The records of a key that are in the table, or marked for it; the lock of its shard is held.</summary>
    public IEnumerable<Tombstone> ListedOf(KeyEntry entry, List<(KeyEntry Entry, byte[] Suffix)> marked) =>
        marked.Where(record => ReferenceEquals(record.Entry, entry)).Select(static record => new Tombstone(record.Entry, record.Suffix))
            .Concat(data.Tombstones.Of(entry)).Distinct();

    /// <summary>What a record is now; the lock of its shard is held.</summary>
    public RecordState StateOf(Tombstone record)
    {
        (KeyEntry entry, byte[] suffix) = record;
        if (entry.IsDropped || IsMark(suffix))
        {
            return default;
        }

        if (IsValue(suffix) || entry.Elements is not { } elements)
        {
            return IsValue(suffix) ? entry.Value : default;
        }

        if (suffix[0] == StorageKeys.RegisterTag)
        {
            return elements.Register;
        }

        if (!elements.Knows(suffix))
        {
            reader.LoadElement(entry, suffix);
        }

        return elements.Get(suffix);
    }

    /// <summary>Whether a record is the single one of its key.</summary>
    public bool IsValue(byte[] suffix) => suffix[0] == data.Types.Single?.Kind.Tag;
}
