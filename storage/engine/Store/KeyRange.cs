namespace Marekvs.Storage.Engine;

/// <summary>Reads the records of a key in the order of their suffixes, from memory and store alike. The lock of the key
/// is held.</summary>
internal sealed class KeyRange(KeyspaceData data, ColdReader reader)
{
    private const int RecordCost = 64;

    /// <summary>Records from a suffix on.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="from">The first suffix.</param>
    /// <param name="bytesMax">About how much to read.</param>
    /// <param name="next">Where to go on; null when that were all.</param>
    public List<StoredElement> Read(KeyEntry entry, byte[] from, int bytesMax, out byte[]? next) =>
        Read(entry, from, PreloadedEnd(entry, from), bytesMax, out next);

    /// <summary>The same before a suffix, which is returned as the next if there are no more.</summary>
    public List<StoredElement> Read(KeyEntry entry, byte[] from, byte[]? to, long bytesMax, out byte[]? next)
    {
        using IEnumerator<StoredElement> records = From(entry, from, to).TakeWhile(record => IsBefore(record.Suffix, to)).GetEnumerator();
        return Take(records, bytesMax, to, out next);
    }

    /// <summary>The same for records that may be removed: the reset of a counter also takes a copy of the key's name.</summary>
    public List<StoredElement> ReadToRemove(KeyEntry entry, byte[] from, byte[]? to, long bytesMax, out byte[]? next)
    {
        using IEnumerator<StoredElement> records = From(entry, from, to).TakeWhile(record => IsBefore(record.Suffix, to)).GetEnumerator();
        return Take(records, bytesMax, to, out next, LargeKeyLimits.ResetNameCost(entry.Name));
    }

    /// <summary>Where the preloaded rows from a suffix on end; null if there are none, or they are the last.</summary>
    public byte[]? PreloadedEnd(KeyEntry entry, byte[] from) => entry.Elements is { IsPaged: true } elements ? reader.Ranges.Find(elements, from)?.To : null;

    /// <summary>Reads elements from the store alone, up to the request's number of bytes. That needs no lock.</summary>
    public StoredRange ReadStored(ElementPageRequest request)
    {
        using IEnumerator<StoredElement> rows =
            Walk(at => reader.ReadFrom(request.Entry, at), request.Bound, request.End);
        return new StoredRange(request, Take(rows, request.Bytes, request.End, out byte[]? next), next);
    }

    public static long CostOf(in StoredElement record) => RecordCost + record.Suffix.Length + record.State.Cost;

    /// <summary>Whether the records from a suffix on include the key's value.</summary>
    public static bool HasValueFrom(KeyTypeCatalog types, ReadOnlySpan<byte> from) =>
        types.Single is { } single && from.SequenceCompareTo([single.Kind.Tag]) <= 0;

    /// <summary>Whether a range has room for one suffix only.</summary>
    public static bool IsOneRecord(byte[] from, byte[]? to) => to is [_, .., 0] && to.AsSpan(..^1).SequenceEqual(from);

    /// <summary>Records from a suffix on and before another.</summary>
    public List<StoredElement> Read(KeyEntry entry, byte[] from, byte[]? to)
    {
        if (IsOneRecord(from, to) && !IsOther(from) && entry.Elements is { } elements && elements.Knows(from))
        {
            // Repair reads thousands of tombstones in one lock hold, and a walk costs several times as much.
            return elements.Get(from) is { IsEmpty: false } state ? [new StoredElement(from, state)] : [];
        }

        return [.. From(entry, from, to).TakeWhile(record => IsBefore(record.Suffix, to))];
    }

    /// <summary>The elements of a collection, which must not change meanwhile.</summary>
    public IEnumerable<StoredElement> ElementsOf(KeyEntry entry) => ElementsIn(entry, entry.Elements!, [], to: null);

    private static List<StoredElement> Take(IEnumerator<StoredElement> records, long bytesMax, byte[]? to, out byte[]? next, int counterCost = 0)
    {
        List<StoredElement> taken = [];
        next = to;
        for (long bytes = 0; records.MoveNext(); bytes += CostOf(taken[^1]) + (taken[^1].State.HasCounter ? counterCost : 0))
        {
            if (bytes >= bytesMax)
            {
                next = records.Current.Suffix;
                break;
            }

            taken.Add(records.Current);
        }

        return taken;
    }

    private IEnumerable<StoredElement> Stored(KeyEntry entry, Collection elements, byte[] from, byte[]? to) =>
        !elements.IsPaged || (IsOneRecord(from, to) && (IsOther(from) || elements.Knows(from))) ? []
        : reader.Ranges.Find(elements, from) is { } range && range.Reaches(to) ? range.From(from)
        : reader.ReadFrom(entry, from);

    private IEnumerable<StoredElement> From(KeyEntry entry, byte[] from, byte[]? to)
    {
        IEnumerable<StoredElement> records = entry.Elements is { } elements ? ElementsIn(entry, elements, from, to) : [];
        if (entry.Elements is { Register.IsEmpty: false } collection)
        {
            records = Insert(records, new StoredElement([StorageKeys.RegisterTag], collection.Register), from);
        }

        // A flush may have deleted the pages of a dropped key.
        return entry is { Value.IsEmpty: true } or { IsDropped: true, Value.HasPages: true }
            ? records
            : Insert(records, new StoredElement([data.Types.Single!.Kind.Tag], entry.Value), from);
    }

    /// <summary>Puts one record in its place.</summary>
    private static IEnumerable<StoredElement> Insert(
        IEnumerable<StoredElement> records, StoredElement single, byte[] from)
    {
        bool isPending = single.Suffix.AsSpan().SequenceCompareTo(from) >= 0;
        foreach (StoredElement record in records)
        {
            if (isPending && single.Suffix.AsSpan().SequenceCompareTo(record.Suffix) < 0)
            {
                isPending = false;
                yield return single;
            }

            yield return record;
        }

        if (isPending)
        {
            yield return single;
        }
    }

    /// <summary>Memory and store are walked in step, so that neither is searched far for a record that counts.</summary>
    private IEnumerable<StoredElement> ElementsIn(KeyEntry entry, Collection elements, byte[] from, byte[]? to)
    {
        using IEnumerator<StoredElement> resident = Walk(at => Resident(elements, at), from, to);
        using IEnumerator<StoredElement> stored = Walk(at => Stored(entry, elements, at, to), from, to);
        (bool hasResident, bool hasStored) = (resident.MoveNext(), stored.MoveNext());
        while (hasResident || hasStored)
        {
            if (!hasStored || (hasResident && IsBefore(resident.Current.Suffix, stored.Current.Suffix)))
            {
                if (!resident.Current.State.IsEmpty)
                {
                    yield return resident.Current;
                }

                hasResident = resident.MoveNext();
            }
            else
            {
                if (!elements.Knows(stored.Current.Suffix))
                {
                    yield return stored.Current;
                }

                hasStored = stored.MoveNext();
            }
        }
    }

    /// <summary>The elements among some records. Other kinds are jumped over: an index is as long as its collection.</summary>
    private IEnumerator<StoredElement> Walk(Func<byte[], IEnumerable<StoredElement>> readFrom, byte[]? from, byte[]? to)
    {
        while (from is not null)
        {
            IEnumerable<StoredElement> records = readFrom(from).TakeWhile(record => IsBefore(record.Suffix, to));
            from = null;
            foreach (StoredElement record in records)
            {
                if (IsOther(record.Suffix))
                {
                    from = [(byte)(record.Suffix[0] + 1)];
                    break;
                }

                yield return record;
            }
        }
    }

    private static IEnumerable<StoredElement> Resident(Collection elements, byte[] from)
    {
        for (ElementTree.Position at = elements.Tree.Seek(from); at.IsValid; at = at.Next())
        {
            yield return new StoredElement(at.Suffix, at.State);
        }
    }

    private static bool IsBefore(byte[] suffix, byte[]? end) => end is null || suffix.AsSpan().SequenceCompareTo(end) < 0;

    /// <summary>Whether a record is none of the elements: derived, the register or the value.</summary>
    public bool IsOther(byte[] suffix) => data.Types.IsDerived(suffix[0]) ||
        suffix[0] == StorageKeys.RegisterTag || suffix[0] == data.Types.Single?.Kind.Tag;
}
