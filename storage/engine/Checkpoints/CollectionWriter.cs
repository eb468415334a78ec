using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Puts what changed in collections into a batch for the store, and gives it back should the store refuse.
/// <para>
/// Of a large collection most is written ahead, a part at a time: as one, a million new elements would keep everybody
/// else out of the shard for a second. What changes meanwhile is written again, later in the same batch.
/// </para>
/// </summary>
internal sealed class CollectionWriter(KeyspaceData data, KeyRows rows)
{
    /// <summary>Leaves that are written as one.</summary>
    private const int LeavesAtOnce = 32;

    /// <summary>So many times the parts that there were at first are written ahead at most: clients may change leaves as
    /// fast as they are written.</summary>
    private const int PassesMax = 4;

    /// <summary>Removed elements from which on a collection counts as large.</summary>
    private const int RemovedAtOnce = LeavesAtOnce * ElementNode.Fanout;

    private readonly List<Taken> _taken = [];
    private readonly EmptyRecords _empty = new(data);

    /// <summary>Where the store had the elements of each collection before this batch.</summary>
    private readonly List<(Shard Shard, Collection Elements, bool WasBundled, ulong ObjectId)> _places = [];

    /// <summary>Copies of the packed elements that were taken last, each a block of its own.</summary>
    private readonly RecordWriter _copies = new(kept: LeavesAtOnce * ushort.MaxValue);

    /// <summary>Whether it is worth writing a part of it ahead.</summary>
    public static bool IsLarge(Collection elements) =>
        (elements.Tree.DirtyLeaves > LeavesAtOnce && !elements.Tree.CanEncode) || elements.RemovedCount > RemovedAtOnce;

    /// <summary>Writes the element rows that changed; the head row has to follow.</summary>
    /// <param name="shard">Where the collection is; its lock is held.</param>
    /// <param name="entry">The collection.</param>
    /// <param name="elements">What is in it.</param>
    public void Write(Shard shard, KeyEntry entry, Collection elements)
    {
        bool isExhausted = IsExhausted(entry, elements);
        if (isExhausted)
        {
            elements.Empty(isFlushing: true);
        }

        if (elements.NoteTaken() || isExhausted)
        {
            shard.Account(entry);
        }

        TakeRemovals(shard, entry, elements)?.Write();
        if (elements.HasRuns)
        {
            WriteRuns(entry, elements.Runs);
        }

        if (NeedsRows(elements))
        {
            TakeLeaves(entry, elements, int.MaxValue);
            WriteCopies(entry);
        }
        else
        {
            MoveIntoHead(entry, elements);
        }
    }

    /// <summary>Writes most of a large collection.</summary>
    /// <param name="shard">Where it is; its lock is not held.</param>
    /// <param name="entry">The collection.</param>
    /// <param name="entered">Called with the lock held, before anything is written.</param>
    public void WriteAhead(Shard shard, KeyEntry entry, Action entered)
    {
        int left = PassesMax * WritePart(shard, entry, entered);
        while (left > 0 && WritePart(shard, entry, entered) > 0)
        {
            left--;
        }
    }

    /// <summary>The store has everything.</summary>
    public void Confirm()
    {
        _taken.Clear();
        _places.Clear();
        _empty.Unload();
    }

    /// <summary>The store refused: what was written is changed again.</summary>
    /// <remarks>Until all its parts are back, only <see cref="KeyEntry.IsFlushing"/> keeps a collection's unsaved elements in memory.</remarks>
    public void GiveBack()
    {
        _copies.Clear();
        _empty.Clear();
        foreach ((Shard shard, Collection elements, bool wasBundled, ulong id) in Enumerable.Reverse(_places))
        {
            lock (shard.Lock)
            {
                if (elements.ObjectId != id)
                {
                    elements.MarkAllChanged();
                }

                (elements.IsBundled, elements.ObjectId) = (wasBundled, id);
            }
        }

        _places.Clear();
        KeyEntry? last = null;
        foreach (Taken taken in _taken)
        {
            lock (taken.Shard.Lock)
            {
                if (!taken.Entry.IsDropped && taken.Entry.Elements is { } elements)
                {
                    elements.ReturnRemoved(taken.Removed, taken.IsPurged);
                    if (taken.Entry != last)
                    {
                        elements.ReturnWritten();
                    }

                    taken.Shard.MarkDirty(taken.Entry);
                }
            }

            last = taken.Entry;
        }

        foreach (Taken taken in _taken)
        {
            lock (taken.Shard.Lock)
            {
                taken.Entry.IsFlushing = false;
            }
        }

        _taken.Clear();
    }

    /// <summary>Writes a part of a large collection. What it has lost comes first. The lock is held to take the part, not to
    /// make its rows.</summary>
    /// <returns>About how many parts there were; 0 when too little was left for one.</returns>
    private int WritePart(Shard shard, KeyEntry entry, Action entered)
    {
        ElementRemovals? removals;
        int parts;
        lock (shard.Lock)
        {
            entered();
            if (entry.IsDropped || entry.Elements is not { } elements || !IsLarge(elements))
            {
                return 0;
            }

            parts = 1 + (elements.Tree.DirtyLeaves / LeavesAtOnce);
            entry.IsUnwritten = false;
            removals = TakeRemovals(shard, entry, elements);
            if (removals is null)
            {
                TakeLeaves(entry, elements, LeavesAtOnce);
            }
        }

        removals?.Write();
        WriteCopies(entry);
        shard.Queue.GiveWay();
        return parts;
    }

    /// <summary>Takes what the store is to remove before anything of the collection is written to it: all there was, in one
    /// range, or single elements.</summary>
    /// <returns>What is yet to be written of that.</returns>
    private ElementRemovals? TakeRemovals(Shard shard, KeyEntry entry, Collection elements)
    {
        _places.Add((shard, elements, elements.IsBundled, elements.ObjectId));
        bool isPurged = elements.TakePurge();
        if (isPurged)
        {
            // New elements get a new ID, so that reading them does not step over the deleted range.
            rows.RemoveRange(entry, [], [StorageKeys.BehindAllTags]);
            elements.ObjectId = 0;
        }

        RemovedElements? removed = elements.TakeRemoved();
        _taken.Add(new Taken(shard, entry, removed, isPurged));
        entry.IsFlushing = true;
        if (elements.ObjectId != 0)
        {
            return removed is null ? null : new ElementRemovals(rows, entry, removed);
        }

        if (NeedsRows(elements))
        {
            if (elements.IsBundled)
            {
                elements.MarkAllChanged();
            }

            (elements.ObjectId, elements.IsBundled) = (data.Objects.Next(entry.Partition), false);
        }

        return null;
    }

    private bool NeedsRows(Collection elements) => elements.IsPaged || (elements.Tree.Count > 0 && !rows.CanBundle(elements));

    /// <summary>Whether a paged collection has lost its last record. Its head row would otherwise stay forever.</summary>
    private bool IsExhausted(KeyEntry entry, Collection elements) =>
        elements is { IsPaged: true, IsVisible: false, DigestSum: 0, Register.IsEmpty: true } &&
        data.Tombstones.Of(entry).Length == 0;

    /// <summary>Deletes the element rows of a collection that is small or empty.</summary>
    private void MoveIntoHead(KeyEntry entry, Collection elements)
    {
        for (ElementTree.Position at = elements.Tree.First(); elements.ObjectId != 0 && at.IsValid; at = at.Next())
        {
            if (at.Has(ElementMarks.Stored))
            {
                rows.WriteRecord(entry, at.SuffixBytes, default);
            }
        }

        (elements.ObjectId, elements.IsBundled, elements.Restamp) = (0, elements.Tree.Count > 0, null);
        foreach (ElementTree.Position at in elements.Tree.TakeDirty())
        {
            at.Marks |= ElementMarks.Stored;
        }
    }

    private void TakeLeaves(KeyEntry entry, Collection elements, int leavesMax)
    {
        foreach (ElementTree.Position at in elements.Tree.TakeDirty(leavesMax, elements.IsPaged ? _empty.NoteLeavesOf(entry) : null))
        {
            at.Marks = at.IsEmpty ? at.Marks & ~ElementMarks.Stored : at.Marks | ElementMarks.Stored;
            if (at.IsPacked)
            {
                PackedElements.CopyAlone(at.Block, at.Place, _copies);
            }
            else
            {
                rows.WriteRecord(entry, at.SuffixBytes, at.Unpacked);
            }
        }
    }

    private void WriteCopies(KeyEntry entry)
    {
        for (ReadOnlySpan<byte> rest = _copies.Written; !rest.IsEmpty; rest = rest[PackedElements.Next(rest, PackedElements.First)..])
        {
            rows.WritePacked(entry, rest, PackedElements.First);
        }

        _copies.Clear();
    }

    private void WriteRuns(KeyEntry entry, CollectionRuns runs) => runs.Take(
        removeAll: () => rows.RemoveRange(entry, [StorageKeys.RunTag], [StorageKeys.RunTag + 1]),
        put: (suffix, state) => rows.WriteRecord(entry, suffix, state));

    private readonly record struct Taken(Shard Shard, KeyEntry Entry, RemovedElements? Removed, bool IsPurged);
}
