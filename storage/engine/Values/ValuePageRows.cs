using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Reads and writes the rows under <see cref="StorageKeys.ValuePages"/>.</summary>
internal sealed class ValuePageRows(KeyTypeCatalog types, ObjectIds ids, Action pace)
{
    /// <summary>More rows are deleted as a range, which slows the store's reads until it is compacted.</summary>
    private const int PointDeletesMax = 64;

    public IStore? Store { private get; set; }

    /// <summary>Whether a dot can be paged: joins of other dots compare or merge their payloads.</summary>
    public bool CanPage(in CellDot dot) =>
        dot.State is DotState.Live or DotState.LiveIfFirst && types.Single?.Kind is { Merge: null, Test: null };

    /// <exception cref="StorageException">The store failed.</exception>
    public byte[]? Read(int space, ulong home, ulong id, int index)
    {
        pace();
        return Store!.Get(StorageKeys.ValuePage(space, home, id, index));
    }

    /// <summary>Gives a key the value and the incoming values of its head row, with none of their pages in memory.</summary>
    public void Open(KeyEntry entry, ReadOnlySpan<byte> cell, StoredValue[] values, int latestFlush)
    {
        int space = StoredName.SpaceOf(entry.Name);
        byte[]? readRow(StoredValue value, int index) => Read(space, value.Home, value.Id, index);
        entry.StoredValues = values;
        entry.Value = cell.IsEmpty ? default : StoredValue.Attach(cell, values, readRow);
        foreach (StoredValue value in values.Where(static value => value.IsIncoming))
        {
            (entry.Incoming ??= new IncomingValues(latestFlush)).Values[value.Dot] = value.Open(readRow);
        }
    }

    /// <summary>An empty value for a key.</summary>
    public PagedValue Create(KeyEntry entry)
    {
        (int space, ulong home, ulong id) = (StoredName.SpaceOf(entry.Name), entry.Hash, ids.Next(entry.Partition));
        return new PagedValue(id, length: 0, digest: null, index => Read(space, home, id, index)) { Home = home };
    }

    /// <summary>Copies a value of a key into new pages.</summary>
    public PagedValue Copy(KeyEntry entry, in CellDot value)
    {
        (int space, ulong home, ulong id) = (StoredName.SpaceOf(entry.Name), entry.Hash, ids.Next(entry.Partition));
        var paged = PagedValue.Of(value, id, index => Read(space, home, id, index));
        paged.Home = home;
        return paged;
    }

    /// <summary>The key's value with one of its dots copied into pages.</summary>
    public RecordState Split(KeyEntry entry, in CellDot value)
    {
        (PagedValue paged, Dot split) = (Copy(entry, value), value.Dot);
        return RecordState.From(entry.Value.WithDots(dot => dot.Dot == split ? Stub(dot) with { Paged = paged } : dot));
    }

    /// <summary>Writes the pages of a key that the store lacks, and deletes those of payloads that are gone.</summary>
    /// <returns>Null if the key neither has nor had a paged value.</returns>
    public SavedValues? Write(KeyEntry entry, WriteBatch batch, RecordWriter row) =>
        entry.StoredValues is not null || entry.Incoming is not null || HasLargePayload(entry.Value) ? WriteChanges(entry, batch, row) : null;

    private static bool HasLargePayload(in RecordState state) =>
        state.Cell?.Values.Any(static dot => dot.Paged is not null || dot.Length > KeyRows.InlineValueBytesMax) ??
            state.Length > KeyRows.InlineValueBytesMax;

    private static CellDot Stub(in CellDot dot) => dot with { Payload = default, Patched = null, Paged = null };

    private static byte[] RowKey(KeyEntry entry, in StoredValue value, int index) =>
        StorageKeys.ValuePage(StoredName.SpaceOf(entry.Name), value.Home, value.Id, index);

    /// <summary>The stored value with the same dot and content, wherever its rows are.</summary>
    private static StoredValue? FindStored(StoredValue[] stored, StoredValue value) =>
        Array.FindIndex(stored, old => old with { Home = 0, Id = 0 } == value) is >= 0 and int at ? stored[at] : null;

    private static void Delete(KeyEntry entry, in StoredValue value, WriteBatch batch)
    {
        if (value.Pages > PointDeletesMax)
        {
            batch.DeleteRange(RowKey(entry, value, 0), RowKey(entry, value, value.Pages));
            return;
        }

        for (int index = 0; index < value.Pages; index++)
        {
            batch.Delete(RowKey(entry, value, index));
        }
    }

    private SavedValues? WriteChanges(KeyEntry entry, WriteBatch batch, RecordWriter row)
    {
        StoredValue[] before = entry.StoredValues ?? [];
        List<StoredValue> values = [];
        List<(PagedValue, long, int)> paged = [];
        Cell stubs = entry.Value.WithDots(dot =>
        {
            if (dot.Paged is null && (dot.Length <= KeyRows.InlineValueBytesMax || !CanPage(dot)))
            {
                return dot;
            }

            values.Add(WritePages(entry, dot, before, batch, row));
            if (dot.Paged is { } value)
            {
                paged.Add((value, value.Version, value.Length));
            }

            return Stub(dot);
        });
        foreach ((Dot dot, PagedValue value) in entry.Incoming?.Values ?? [])
        {
            var incoming = new CellDot(dot.Origin, dot.Stamp, DotState.Live, default) { Paged = value };
            values.Add(WritePages(entry, incoming, before, batch, row) with { IsIncoming = true });
            paged.Add((value, value.Version, value.Length));
        }

        foreach (StoredValue old in before.Where(old => !values.Exists(value => value.Id == old.Id)))
        {
            Delete(entry, old, batch);
        }

        return values.Count + before.Length == 0 ? null : new SavedValues(RecordState.From(stubs), [.. values], paged);
    }

    private StoredValue WritePages(KeyEntry entry, in CellDot dot, StoredValue[] before, WriteBatch batch, RecordWriter row)
    {
        var value = new StoredValue(dot.Dot, Home: 0, Id: 0, dot.Length, dot.PatchDigest);
        if (dot.Paged is null && FindStored(before, value) is { } unchanged)
        {
            return unchanged;
        }

        // After a failed batch the store has another state than the earlier one, and the value gets new rows.
        StoredValue? earlier = dot.Patched?.Earlier is var (length, digest) ? FindStored(before, value with { Length = length, Digest = digest }) : null;
        value = value with { Home = dot.Paged?.Home ?? earlier?.Home ?? entry.Hash, Id = dot.Paged?.Id ?? earlier?.Id ?? ids.Next(entry.Partition) };
        void put(int index) => batch.Put(RowKey(entry, value, index), row.Written);
        if (dot.Patched is { } patched)
        {
            patched.WritePages(changedOnly: earlier is not null, row, put);
        }
        else
        {
            PagedValue.WriteUnsaved(dot, row, put);
        }

        return value;
    }
}

/// <summary>The paged values of a key in a batch.</summary>
/// <param name="Record">The key's value without their payloads.</param>
/// <param name="Values">Their descriptions.</param>
/// <param name="Paged">Those that are paged in memory too, as they were written.</param>
internal sealed record SavedValues(RecordState Record, StoredValue[] Values, List<(PagedValue Value, long Version, int Length)> Paged)
{
    /// <summary>The store has the batch. The key's lock is held.</summary>
    public void Confirm(KeyEntry entry)
    {
        entry.StoredValues = Values.Length > 0 ? Values : null;
        Paged.ForEach(static saved => saved.Value.NoteSaved(saved.Version, saved.Length));
    }
}
