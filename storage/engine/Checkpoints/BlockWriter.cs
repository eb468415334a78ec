using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Writes dirty packed keys to a batch straight from their blocks. Each stays in memory until the store has the batch.</summary>
internal sealed class BlockWriter(KeyRows rows, MemoryBound memory)
{
    private readonly List<(Shard Shard, SliceIndex Index)> _flushing = [];

    /// <summary>Writes the dirty blocks of some of a slice's <see cref="SliceIndex.UnsavedPages"/>. The shard's lock is held.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="index">The slice.</param>
    /// <param name="from">The first page.</param>
    /// <param name="to">The page after the last.</param>
    /// <param name="entries">Receives the dirty entries of those pages.</param>
    public void Write(Shard shard, SliceIndex index, int from, int to, List<KeyEntry> entries)
    {
        if (_flushing.Count == 0 || _flushing[^1].Index != index)
        {
            _flushing.Add((shard, index));
        }

        List<ulong> pages = index.UnsavedPages;
        for (int i = from; !index.IsDetached && i < Math.Min(to, pages.Count); i++)
        {
            index.PageOf(pages[Math.Min(i + 1, pages.Count - 1)]).Fetch();
            Write(shard, index, index.PageOf(pages[i]), entries);
        }
    }

    /// <summary>The store has the batch.</summary>
    public void Confirm()
    {
        foreach ((Shard shard, SliceIndex index) in _flushing)
        {
            lock (shard.Lock)
            {
                shard.StoreVersion++;
                index.UnsavedPages.RemoveAll(start => !Confirm(index.PageOf(start)));
            }
        }

        _flushing.Clear();
    }

    /// <summary>The store refused the batch: its keys are dirty again. Their old deadline rows stay behind as stale hints.</summary>
    public void RollBack()
    {
        foreach ((Shard shard, SliceIndex index) in _flushing)
        {
            lock (shard.Lock)
            {
                foreach (KeySlot slot in KeySlot.UnsavedIn(index).Where(slot => !index.IsDetached && slot.Has(SlotMarks.Flushing)))
                {
                    RollBack(shard, slot);
                }
            }
        }

        _flushing.Clear();
    }

    /// <returns>Whether the page still has dirty keys.</returns>
    private static bool Confirm(IndexPage page)
    {
        SlotMarks all = SlotMarks.None;
        foreach (ref SlotMarks marks in page.Marks[..page.Count])
        {
            all |= marks &= ~SlotMarks.Flushing;
        }

        return page.IsListed = (all & SlotMarks.Dirty) != 0;
    }

    private static void RollBack(Shard shard, in KeySlot slot)
    {
        slot.Marks &= ~SlotMarks.Flushing;
        if (shard.Table.EntryAt(slot) is { } entry)
        {
            entry.StoredAttention = Cell.NoDeadline;
            shard.MarkDirty(entry);
        }
        else
        {
            KeyBlock.SetDeadlineStored(shard.Blocks.At(slot.Place), isStored: false);
            shard.SetBlockDirty(slot, isDirty: true);
            shard.QueuePartition(slot.Index.Partition);
        }
    }

    private void Write(Shard shard, SliceIndex index, IndexPage page, List<KeyEntry> entries)
    {
        Span<SlotMarks> marks = page.Marks[..page.Count];
        shard.Table.FetchBlocks(page, dirtyOnly: true);
        for (int at = 0; at < marks.Length; at++)
        {
            if ((marks[at] & SlotMarks.Dirty) == 0)
            {
                continue;
            }

            var slot = new KeySlot(index, page, at);
            if (shard.Table.EntryAt(slot) is { } entry)
            {
                entries.Add(entry);
                continue;
            }

            (uint block, ulong hash) = (slot.Place, shard.Blocks.HashOf(slot.Place));
            uint stored = KeyBlock.HasRows(shard.Blocks.At(block)) ? shard.Blocks.TryBundle(hash, block) : block;
            if (stored == 0)
            {
                entries.Add(shard.Unpack(hash, slot));
                continue;
            }

            try
            {
                rows.WriteBlock(hash, shard.Blocks.At(stored));
            }
            catch (OutOfMemoryException) when (stored != block)
            {
                shard.Blocks.Free(stored);
                throw;
            }

            shard.SetBlockDirty(slot, isDirty: false);
            marks[at] = SlotMarks.Flushing;
            if (stored != block)
            {
                KeepOneForm(shard, hash, slot, stored);
            }

            KeyBlock.SetDeadlineStored(shard.Blocks.At(slot.Place), isStored: true);
        }
    }

    /// <summary>Frees either the rows of a key or their bundle.</summary>
    private void KeepOneForm(Shard shard, ulong hash, in KeySlot slot, uint bundled)
    {
        if (KeyBlock.IsHot(shard.Blocks.At(slot.Place)) && !memory.IsNearlyFull(shard))
        {
            shard.Blocks.Free(bundled);
            shard.HotRows.Add(hash);
        }
        else
        {
            shard.ReplaceBlock(slot, bundled);
        }
    }
}
