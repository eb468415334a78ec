using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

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
    public List<StoredElement> Read(KeyEntry entry, byte[] from, int bytesMax, out byte[]? next)
    {
        var records = new List<StoredElement>();
        long bytes = 0;
        next = null;
        foreach (StoredElement record in From(entry, from, to: null))
        {
            if (bytes >= bytesMax)
            {
                next = record.Suffix;
                break;
            }

            bytes += RecordCost + record.Suffix.Length + record.State.Cost;
            records.Add(record);
        }

        return records;
    }

    /// <summary>Records from a suffix on and before another.</summary>
    public List<StoredElement> Read(KeyEntry entry, byte[] from, byte[]? to) =>
        [.. From(entry, from, to).TakeWhile(record => IsBefore(record.Suffix, to))];

    /// <summary>The elements of a collection, which must not change meanwhile.</summary>
    public IEnumerable<StoredElement> ElementsOf(KeyEntry entry) => ElementsIn(entry, entry.Elements!, [], to: null);

    private IEnumerable<StoredElement> From(KeyEntry entry, byte[] from, byte[]? to)
    {
        IEnumerable<StoredElement> records = entry.Elements is { } elements ? ElementsIn(entry, elements, from, to) : [];
        if (entry.Elements is { Register.IsEmpty: false } collection)
        {
            records = Insert(records, new StoredElement([StorageKeys.RegisterTag], collection.Register), from);
        }

        return entry.Value.IsEmpty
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
        using IEnumerator<StoredElement> stored = Walk(at => elements.IsPaged ? reader.ReadFrom(entry, at) : [], from, to);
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
    private bool IsOther(byte[] suffix) => data.Types.IsDerived(suffix[0]) ||
        suffix[0] == StorageKeys.RegisterTag || suffix[0] == data.Types.Single?.Kind.Tag;
}
