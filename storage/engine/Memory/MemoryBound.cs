using System.Runtime.CompilerServices;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Keeps resident data within its bound: clean data that nobody used lately is dropped a little at every call, and
/// writes that would outgrow the bound wait for a checkpoint, after which there is clean data to drop.
/// </summary>
/// <remarks>Each shard is entitled to an equal share. It may borrow what the others leave unused, up to half of the bound.</remarks>
internal sealed class MemoryBound(KeyspaceData data, long bytesMax)
{
    private const int StepsPerCall = 4;

    /// <summary>Steps of the hand within a very large collection, as long as they lead to something.</summary>
    private const int TrimsPerVisitMax = 16;

    /// <summary>Elements for each of them: those of a smaller one would be gone before they are used again.</summary>
    private const int ElementsPerTrim = 2048;

    /// <summary>A shard updates the shared total when its own size has changed by this much.</summary>
    private const int PublishBytes = 32 * 1024;

    /// <summary>A small row takes about 128 bytes in a batch, so the rows of a full one take an eighth of the budget.</summary>
    private const int BudgetPerBatchRow = 1024;

    /// <summary>Paging a smaller collection saves nothing.</summary>
    private const int PagedBytesMin = 2048;

    private const int BatchRowsMin = 16 * 1024;

    /// <summary>Beyond this, a batch gets its share only of the memory that keys do not use.</summary>
    private const long BatchBudgetBytes = 256L * 1024 * 1024;

    private long _publishedBytes;

    /// <summary>Bytes that resident data may take; CONFIG SET maxmemory.</summary>
    public long BytesMax { get; set; } = bytesMax;

    /// <summary>A stricter limit that applies while the process is short of memory.</summary>
    public long Ceiling { get; set; } = long.MaxValue;

    /// <summary>The part of <see cref="BytesMax"/> that modules hold.</summary>
    public long ModuleBytes { get; set; }

    /// <summary>The memory that the next checkpoint batch is expected to take, beyond what the current one holds.</summary>
    public long CheckpointReserve { get; set; }

    /// <summary>Whether the process has room for more keys, even if they exceed <see cref="BytesMax"/>.</summary>
    public bool IsBelowCeiling => data.Shards.Sum(static shard => shard.ResidentBytes + shard.StoredFilter.Bytes) < Ceiling;

    /// <summary>The rows that fill a checkpoint batch.</summary>
    public long BatchRows =>
        Math.Max(BatchRowsMin, Math.Max(Math.Min(BytesMax, BatchBudgetBytes), BytesMax - Volatile.Read(ref _publishedBytes)) / BudgetPerBatchRow);

    /// <inheritdoc cref="Abstractions.Limits.WorkingBytes"/>
    public long WorkingBytes => Abstractions.Limits.WorkingBytes(BytesMax);

    /// <summary>Whether the changes of a partition call for a checkpoint. Writes wait at twice as many.</summary>
    public bool FillsBatch(Shard shard, ushort partition) => shard.DirtyRows.Of(partition) is > BatchRowsMin and int rows && rows > BatchRows;

    /// <summary>Drops data when a shard holds more than it may. Its lock is held.</summary>
    public void EvictExcess(Shard shard)
    {
        if (IsFull(shard))
        {
            Evict(shard);
        }
    }

    /// <summary>Drops what a checkpoint has made clean where there is far too much: calls may not get to it before the
    /// next checkpoint has it in hand again, or none may come.</summary>
    public void Relieve()
    {
        foreach (Shard shard in data.Shards)
        {
            if (NeedsRelief(shard))
            {
                Unload(shard);
            }
        }
    }

    /// <summary>Whether a shard is a quarter above its limit; no lock is needed.</summary>
    public bool NeedsRelief(Shard shard) => shard.ResidentBytes / 5 * 4 > LimitOf(shard);

    /// <summary>Drops clean data until a shard fits; no lock is held.</summary>
    public void Unload(Shard shard)
    {
        // Two turns of the hand: the first finds out what is in use.
        long steps = 2 * StepsPerTurn(shard);
        for (bool isExceeded = true; steps >= 0 && isExceeded; steps -= StepsPerCall)
        {
            lock (shard.Lock)
            {
                shard.Hand.Wake();
                EvictExcess(shard);
                isExceeded = IsFull(shard);
            }
        }
    }

    /// <summary>Takes borrowed memory back, also from shards that no call uses.</summary>
    public void Rebalance()
    {
        if (data.Shards.Length > 2)
        {
            Relieve();
        }
    }

    /// <summary>Whether a shard holds more than it may. Its lock is held.</summary>
    public bool IsFull(Shard shard)
    {
        long change = shard.ResidentBytes - shard.PublishedBytes;
        if (Math.Abs(change) >= PublishBytes)
        {
            shard.PublishedBytes += change;
            Interlocked.Add(ref _publishedBytes, change);
        }

        return !IsWithinShare(shard) && shard.ResidentBytes > LimitOf(shard);
    }

    /// <summary>The key to load for a command. While its shard is nearly full, a collection would displace others and soon be unloaded
    /// itself, so only what is used of it is read. No lock is needed.</summary>
    public ColdKey ForCommand(in ColdKey key) => IsNearlyFull(data.ShardOf(key.Partition)) ? key with { SkipsElements = true } : key;

    /// <summary>Whether a shard holds three quarters of what it may; no lock is needed.</summary>
    public bool IsNearlyFull(Shard shard) => shard.ResidentBytes / 3 * 4 > LimitOf(shard);

    /// <summary>Whether a shard holds so much, or so many changes, that a write must wait for a checkpoint.</summary>
    public bool IsExceeded(Shard shard)
    {
        if (shard.DirtyRows.Most is > BatchRowsMin and int rows && rows > 2 * BatchRows)
        {
            return true;
        }

        if (IsWithinShare(shard))
        {
            return false;
        }

        long limit = LimitOf(shard);
        if (shard.ResidentBytes <= limit + (limit / 8))
        {
            return false;
        }

        Evict(shard);
        return shard.ResidentBytes > limit + (limit / 8);
    }

    /// <summary>Whether a shard is well beyond the point at which writes wait; no lock is needed.</summary>
    public bool IsFarExceeded(Shard shard) => shard.DirtyRows.Most > 3 * BatchRows || shard.ResidentBytes / 3 * 2 > LimitOf(shard);

    /// <summary>Whether a write to some shard would wait; no lock is held.</summary>
    public bool IsAnyExceeded() => Array.Exists(data.Shards, shard =>
    {
        lock (shard.Lock)
        {
            return IsExceeded(shard);
        }
    });

    /// <summary>Drops all data that the store has, used lately or not.</summary>
    public void DropClean() => data.VisitPages(static (shard, index, page) =>
    {
        for (int at = page.Count - 1; at >= 0; at--)
        {
            var slot = new KeySlot(index, page, at);
            if (shard.Table.EntryAt(slot)?.MayGo ?? !slot.Has(SlotMarks.Unsaved))
            {
                Drop(shard, slot);
            }
        }
    });

    private static long StepsPerTurn(Shard shard) => shard.Hand.Steps + (shard.ResidentBytes / Collection.TrimBytesAtLeast);

    /// <summary>What the keys of all shards may take.</summary>
    private long LimitOfAll()
    {
        long budget = data.Ledger?.MemoryFor(BytesMax) ?? BytesMax;
        return Math.Min(Ceiling, Math.Max(budget / 4, budget - ModuleBytes));
    }

    /// <summary>A cheap test that a shard is within its limit.</summary>
    private bool IsWithinShare(Shard shard) => (shard.ResidentBytes + shard.StoredFilter.Bytes) * data.Shards.Length <= LimitOfAll();

    /// <summary>What a shard's resident data may take: its part, less its filter of cold keys.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private long LimitOf(Shard shard)
    {
        long all = LimitOfAll();
        long others = Volatile.Read(ref _publishedBytes) - shard.PublishedBytes +
            ((data.Shards.Length - 1) * (shard.StoredFilter.Bytes + PublishBytes));
        long part = Math.Max(all / data.Shards.Length, Math.Min(all / 2, all - others));
        return Math.Max(part / 4, part - shard.StoredFilter.Bytes);
    }

    /// <summary>Advances the clock hand until the shard fits. Of clean, unused keys, blocks are unloaded and entries are
    /// packed if they can be. Large collections give up elements instead, used or not, so that a hot one cannot outgrow the bound.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Evict(Shard shard)
    {
        long limit = LimitOf(shard);
        for (int i = 0; i < StepsPerCall && shard.ResidentBytes > limit && shard.Hand.IsPromising(shard.StoreVersion, StepsPerTurn(shard)); i++)
        {
            long before = shard.ResidentBytes;
            EvictBlocks(shard);
            foreach (KeyEntry entry in shard.Hand.NextEntries())
            {
                if (!entry.IsDropped)
                {
                    Evict(shard, entry, limit);
                }
            }

            if (shard.ResidentBytes < before)
            {
                shard.Hand.Wake();
            }
        }

        if (shard.ResidentBytes > limit && shard.Table.Counts.Dirty > shard.ResidentKeys / 2)
        {
            data.Checkpoints.Ask();
        }
    }

    private static void EvictBlocks(Shard shard)
    {
        for (int left = Math.Min(ClockHand.StepKeys, shard.ResidentKeys + shard.Table.Slices.Count); left > 0 && shard.PackedKeys > 0;)
        {
            (SliceIndex index, IndexPage page) = shard.Hand.NextPage();
            left -= 1 + page.Count;
            shard.Table.FetchBlocks(page);
            for (int at = page.Count - 1; at >= 0; at--)
            {
                if (page.Has(at, SlotMarks.Entry))
                {
                    continue;
                }

                Span<byte> block = shard.Blocks.At(page.Places[at]);
                if (KeyBlock.IsUsed(block))
                {
                    KeyBlock.SetUsed(block, isUsed: false);
                }
                else if (!page.Has(at, SlotMarks.Unsaved))
                {
                    Drop(shard, new KeySlot(index, page, at));
                }
            }
        }
    }

    private void Evict(Shard shard, KeyEntry entry, long limit)
    {
        entry.Elements?.ReadCost = 0;
        bool goesWhole = entry is { IsUsed: false, MayGo: true, Elements: { } unused } && data.IsMedium(unused);
        if (entry.Elements is { IsBundled: false } elements && !goesWhole && !entry.IsTouched &&
            (elements.IsPaged || data.NeedsPaging(elements.Tree.Count, elements.Tree.Bytes) || IsPinnedForLong(shard, entry, limit)))
        {
            Trim(shard, entry, elements, limit);
            if (data.NeedsPaging(elements.Tree.Count, elements.Tree.Bytes))
            {
                // It would be read again from the first element on.
                return;
            }
        }

        if (entry.Value.HasPages || entry.Incoming is not null)
        {
            entry.Value.TrimPages();
            entry.Incoming?.TrimPages();
            shard.Account(entry);
        }

        if (entry.IsUsed)
        {
            entry.IsUsed = false;
        }
        else if (entry.MayGo && !shard.TryPack(entry))
        {
            Drop(shard, KeyTable.SlotOf(entry));
        }
    }

    /// <summary>Whether a collection has to be paged although it is small: a tombstone can keep its key in memory for minutes.</summary>
    private bool IsPinnedForLong(Shard shard, KeyEntry entry, long limit) =>
        entry is { IsHeld: true, Elements: { ObjectId: not 0, Tree.Bytes: > PagedBytesMin } } &&
        shard.ResidentBytes > limit + (limit / 16) && data.Tombstones.HasIn(entry.Partition);

    private void Trim(Shard shard, KeyEntry entry, Collection elements, long limit)
    {
        int steps = Math.Min(TrimsPerVisitMax, 1 + (elements.Tree.Count / ElementsPerTrim));
        bool leads = true;
        for (int i = 0; i < steps && leads && shard.ResidentBytes > limit; i++)
        {
            leads = elements.Trim(
                !entry.IsDirty, shard.ResidentBytes > limit + (limit / 16), data.Runs, entry.IsFlushing);
            shard.Account(entry);
        }
    }

    private static void Drop(Shard shard, in KeySlot slot)
    {
        shard.Drop(slot);
        shard.Dropped++;
    }
}
