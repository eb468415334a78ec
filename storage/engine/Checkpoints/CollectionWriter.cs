using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Checkpoints;

/// <summary>
/// Puts what changed in collections into a batch for the store, and gives it back should the store refuse.
/// <para>
/// Of a large collection most is written ahead, a part at a time: as one, a million new elements would keep everybody
/// else out of the shard for a second. What changes meanwhile is written again, later in the same batch.
/// </para>
/// </summary>
internal sealed class CollectionWriter(KeyRows rows)
{
    /// <summary>Leaves that are written as one.</summary>
    private const int LeavesAtOnce = 32;

    /// <summary>So many times the parts that there were at first are written ahead at most: clients may change leaves as
    /// fast as they are written.</summary>
    private const int PassesMax = 4;

    /// <summary>Removed elements from which on a collection counts as large.</summary>
    private const int RemovedAtOnce = LeavesAtOnce * ElementNode.Fanout;

    private readonly List<Taken> _taken = [];

    /// <summary>Collections whose bundle was written or removed, and whether the store had one before.</summary>
    private readonly List<(Shard Shard, Collection Elements, bool WasBundled)> _bundles = [];

    /// <summary>Copies of the packed elements that were taken last, each a block of its own.</summary>
    private readonly RecordWriter _copies = new(kept: LeavesAtOnce * ushort.MaxValue);

    /// <summary>Whether it is worth writing a part of it ahead.</summary>
    public static bool IsLarge(Collection elements) =>
        elements.Tree.DirtyLeaves > LeavesAtOnce || elements.RemovedCount > RemovedAtOnce;

    /// <summary>Writes all that changed.</summary>
    /// <param name="shard">Where the collection is; its lock is held.</param>
    /// <param name="entry">The collection.</param>
    /// <param name="elements">What is in it.</param>
    public void Write(Shard shard, KeyEntry entry, Collection elements)
    {
        bool hasLost = elements.RemovedCount > 0 || elements.IsPurgePending;
        TakeRemovals(shard, entry, elements)?.Write();
        if (rows.CanBundle(elements))
        {
            WriteBundle(shard, entry, elements, hasLost);
        }
        else
        {
            TakeLeaves(entry, elements, int.MaxValue);
            WriteCopies(entry);
        }

        if (elements.NoteTaken())
        {
            shard.Account(entry);
        }

        if (elements.HasRuns)
        {
            WriteRuns(entry, elements.Runs);
        }

        if (elements.IsRegisterDirty)
        {
            elements.IsRegisterDirty = false;
            rows.WriteRecord(entry, [StorageKeys.RegisterTag], elements.Register);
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
        _bundles.Clear();
    }

    /// <summary>The store refused: what was written is changed again.</summary>
    public void GiveBack()
    {
        _copies.Clear();
        foreach ((Shard shard, Collection elements, bool wasBundled) in Enumerable.Reverse(_bundles))
        {
            lock (shard.Lock)
            {
                elements.IsBundled = wasBundled;
                elements.MarkAllChanged();
            }
        }

        _bundles.Clear();
        KeyEntry? last = null;
        foreach (Taken taken in _taken)
        {
            lock (taken.Shard.Lock)
            {
                taken.Entry.IsFlushing = false;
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
            entry.IsFlushing = true;
            entry.IsUnwritten = false;
            removals = TakeRemovals(shard, entry, elements);
            if (removals is null)
            {
                TakeLeaves(entry, elements, LeavesAtOnce);
            }
        }

        removals?.Write();
        WriteCopies(entry);
        return parts;
    }

    /// <summary>Takes what the store is to remove before anything of the collection is written to it: all there was, in one
    /// range, or single elements.</summary>
    /// <returns>What is yet to be written of that.</returns>
    private ElementRemovals? TakeRemovals(Shard shard, KeyEntry entry, Collection elements)
    {
        bool isPurged = elements.TakePurge();
        if (isPurged)
        {
            rows.RemoveRange(entry, [], [StorageKeys.BehindAllTags]);
        }

        RemovedElements? removed = elements.TakeRemoved();
        _taken.Add(new Taken(shard, entry, removed, isPurged));
        if (!elements.IsBundled)
        {
            return removed is null ? null : new ElementRemovals(rows, entry, removed);
        }

        if (!rows.CanBundle(elements))
        {
            _bundles.Add((shard, elements, WasBundled: true));
            rows.RemoveBundle(entry);
            elements.IsBundled = false;
            elements.MarkAllChanged();
        }

        // What it has lost goes with the bundle that it was in.
        return null;
    }

    private void WriteBundle(Shard shard, KeyEntry entry, Collection elements, bool hasLost)
    {
        if (!hasLost && !PackedElements.HasDirty(elements.Tree.Packed))
        {
            return;
        }

        _bundles.Add((shard, elements, elements.IsBundled));
        rows.WriteBundle(entry, elements);
        elements.IsBundled = true;
        foreach (ElementTree.Position at in elements.Tree.TakeDirty())
        {
            at.Marks |= ElementMarks.Stored;
        }
    }

    private void TakeLeaves(KeyEntry entry, Collection elements, int leavesMax)
    {
        foreach (ElementTree.Position at in elements.Tree.TakeDirty(leavesMax))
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
