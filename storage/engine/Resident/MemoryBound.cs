namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Keeps resident data within its bound: clean data that nobody used lately is dropped a little at every call, and
/// writes that would outgrow the bound wait for a checkpoint, after which there is clean data to drop.
/// </summary>
internal sealed class MemoryBound(KeyspaceData data, long bytesMax)
{
    private const int PagesPerCall = 4;

    /// <summary>Steps of the hand within a very large collection, as long as they lead to something.</summary>
    private const int TrimsPerVisitMax = 16;

    /// <summary>A key that was woken, or read from the store, stays awake so long after its last use: to wake it costs
    /// about as much as to write it.</summary>
    private const int AwakeSeconds = 60;

    /// <summary>The same where a shard has more than <see cref="AwakeMax"/>.</summary>
    private const int AwakeSecondsOfMany = 2;

    /// <summary>So many take some 25 MB.</summary>
    public const int AwakeMax = 64 * 1024;

    /// <summary>Keys that are laid to rest while a lock is held.</summary>
    private const int RestedAtOnce = 500;

    /// <summary>Steps of giving back in one round; each takes a lock for about a millisecond.</summary>
    private const int ShrinksMax = 10;

    /// <summary>Elements for each of them: those of a smaller one would be gone before they are used again.</summary>
    private const int ElementsPerTrim = 2048;

    /// <summary>Bytes that resident data may take; CONFIG SET maxmemory.</summary>
    public long BytesMax { get; set; } = bytesMax;

    /// <summary>A stricter limit that applies while the process is short of memory.</summary>
    public long Ceiling { get; set; } = long.MaxValue;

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
            // Two turns of the hand: the first finds out what is in use.
            long resident = Volatile.Read(ref shard.ResidentBytes);
            long turns = 2 * (shard.Table.Pages + shard.Resting.Pages + (resident / Collection.TrimBytesAtLeast));
            bool isExceeded = resident / 5 * 4 > LimitOf(shard);
            for (long pages = 0; pages <= turns && isExceeded; pages += PagesPerCall)
            {
                lock (shard.Lock)
                {
                    EvictExcess(shard);
                    isExceeded = IsFull(shard);
                }
            }
        }
    }

    /// <summary>Whether a shard holds more than it may.</summary>
    public bool IsFull(Shard shard) => shard.ResidentBytes > LimitOf(shard);

    /// <summary>What a shard's resident data may take: its part, less what knowing the stored keys takes.</summary>
    private long LimitOf(Shard shard)
    {
        long part = Math.Min(Ceiling, data.Ledger?.MemoryFor(BytesMax) ?? BytesMax) / data.Shards.Length;
        return Math.Max(part / 4, part - shard.StoredFilter.Bytes);
    }

    /// <summary>Whether a shard holds so much that a write must wait until a checkpoint lets clean data go.</summary>
    public bool IsExceeded(Shard shard)
    {
        long limit = LimitOf(shard);
        if (shard.ResidentBytes <= limit + (limit / 8))
        {
            return false;
        }

        Evict(shard);
        return shard.ResidentBytes > limit + (limit / 8);
    }

    /// <summary>Drops all data that the store has, used lately or not.</summary>
    public void DropClean()
    {
        foreach (Shard shard in data.Shards)
        {
            List<KeyEntry> entries = [];
            for (ulong? from = 0; from is { } at;)
            {
                lock (shard.Lock)
                {
                    entries.Clear();
                    from = shard.Table.Collect(at, 1, entries);
                    entries.ForEach(entry => TryDrop(shard, entry));
                }
            }

            List<(ulong Hash, uint Block)> resting = [];
            for (ulong? from = 0; from is { } at;)
            {
                lock (shard.Lock)
                {
                    resting.Clear();
                    from = shard.Resting.Collect(at, 1, resting);
                    Drop(shard, resting);
                }
            }
        }
    }

    /// <summary>Lays keys to rest that nobody uses any more, and gives back what others have left behind.</summary>
    /// <param name="now">Unix seconds.</param>
    public void LayToRest(long now)
    {
        foreach (Shard shard in data.Shards)
        {
            int left;
            lock (shard.Lock)
            {
                // A look at each key waits for memory: it is taken when one may be due, or when most have left the table.
                bool isDue = shard.AwakeUsedSince <= now - AwakeSecondsIn(shard) || shard.Awake.Count > 2 * shard.Table.Count;
                (left, shard.AwakeUsedSince) = isDue ? (shard.Awake.Count, uint.MaxValue) : (0, shard.AwakeUsedSince);
            }

            while (left > 0)
            {
                lock (shard.Lock)
                {
                    // From the end, which others may have moved meanwhile.
                    int end = Math.Min(left, shard.Awake.Count);
                    int from = Math.Max(0, end - RestedAtOnce);
                    LayToRest(shard, from, end, now);
                    left = from;
                }
            }

            lock (shard.Lock)
            {
                shard.Table.Shrink();
            }

            bool hasMore = true;
            for (int i = 0; i < ShrinksMax && hasMore; i++)
            {
                lock (shard.Lock)
                {
                    hasMore = shard.Resting.TryShrink();
                }
            }
        }
    }

    private static int AwakeSecondsIn(Shard shard) => shard.Table.Count > AwakeMax ? AwakeSecondsOfMany : AwakeSeconds;

    private static void LayToRest(Shard shard, int from, int end, long now)
    {
        List<KeyEntry> awake = shard.Awake;
        long usedBefore = now - AwakeSecondsIn(shard);
        int kept = from;
        for (int i = from; i < end; i++)
        {
            KeyEntry entry = awake[i];
            if (!entry.IsDropped && !entry.IsDirty && entry.LastUsedSeconds > usedBefore)
            {
                awake[kept++] = entry;
                shard.AwakeUsedSince = Math.Min(shard.AwakeUsedSince, entry.LastUsedSeconds);
                continue;
            }

            // One that has changed is listed again once the store has it.
            entry.IsListed = false;
            shard.TryRest(entry);
        }

        awake.RemoveRange(kept, end - kept);
    }

    /// <summary>Drops clean keys the clock hand has not seen used, until the shard fits: first those at rest. Awake
    /// ones are laid to rest if they can be. Large collections give up elements instead, used or not, so that a hot one
    /// cannot outgrow the bound.</summary>
    private void Evict(Shard shard)
    {
        long limit = LimitOf(shard);
        List<KeyEntry> page = shard.EvictionPage;
        for (int i = 0; i < PagesPerCall && shard.ResidentBytes > limit; i++)
        {
            shard.EvictionBlocks.Clear();
            shard.Resting.NextUnderHand(shard.EvictionBlocks);
            Drop(shard, shard.EvictionBlocks);
            page.Clear();
            shard.Table.NextUnderHand(page);
            foreach (KeyEntry entry in page)
            {
                if (entry.Elements is { IsBundled: false } elements && !entry.IsFlushing && !entry.IsTouched &&
                    (elements.IsPaged || data.NeedsPaging(elements.Tree.Count, elements.Tree.Bytes)))
                {
                    Trim(shard, entry, elements, limit);
                    if (data.NeedsPaging(elements.Tree.Count, elements.Tree.Bytes))
                    {
                        // It would be read again from the first element on.
                        continue;
                    }
                }

                if (entry.IsUsed)
                {
                    entry.IsUsed = false;
                }
                else if (!shard.TryRest(entry))
                {
                    TryDrop(shard, entry);
                }
            }
        }

        if (shard.ResidentBytes > limit && shard.DirtyKeys + shard.Staged.Keys > shard.ResidentKeys / 2)
        {
            data.Checkpoints.Ask();
        }
    }

    private void Trim(Shard shard, KeyEntry entry, Collection elements, long limit)
    {
        int steps = Math.Min(TrimsPerVisitMax, 1 + (elements.Tree.Count / ElementsPerTrim));
        bool leads = true;
        for (int i = 0; i < steps && leads && shard.ResidentBytes > limit; i++)
        {
            leads = elements.Trim(!entry.IsDirty, shard.ResidentBytes > limit + (limit / 16), data.Runs);
            shard.Account(entry);
        }
    }

    /// <summary>Drops an entry unless it is ahead of the store or in use.</summary>
    private static void TryDrop(Shard shard, KeyEntry entry)
    {
        if (entry.MayGo)
        {
            shard.Drop(entry);
            shard.Dropped++;
        }
    }

    private static void Drop(Shard shard, List<(ulong Hash, uint Block)> resting)
    {
        foreach ((ulong hash, uint block) in resting)
        {
            if (!shard.IsStaged(block))
            {
                shard.Drop(hash, block);
                shard.Dropped++;
            }
        }
    }
}
