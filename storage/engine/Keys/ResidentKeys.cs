using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>How keys come into memory, and what follows from a change of one. The lock of the key's shard is
/// held.</summary>
internal sealed class ResidentKeys(KeyspaceData data, HybridClock clock, DeadlineClock times)
{
    /// <summary>So many dirty keys in one slice start a checkpoint, because they have to fit into one batch.</summary>
    private const int SliceDirtyKeysMax = 128 * 1024;

    /// <summary>The entry of a key, made if there is none; the store has nothing of a key that is not
    /// resident.</summary>
    public KeyEntry GetOrAdd(ushort partition, ReadOnlySpan<byte> name)
    {
        Shard shard = data.ShardOf(partition);
        ulong hash = data.HashOf(partition, name);
        shard.AssertLocked();
        KeyEntry? entry = shard.Find(hash, name);
        if (entry is null)
        {
            MarkUsed(entry = shard.Create(name, hash));
        }

        return entry;
    }

    /// <summary>Takes a key in that was read from the store.</summary>
    public void Admit(Shard shard, KeyEntry entry, bool mayEvict = true)
    {
        shard.AssertLocked();
        entry.HasCountedDeadline = entry.IsCounted && entry.Deadline != Cell.NoDeadline;
        MarkUsed(entry);

        // The store does not say when this node wrote, but it was before now.
        entry.WrittenThrough = clock.Last;
        shard.Add(entry);
        data.Ledger?.Relist(entry);
        data.Edits.Note(entry);
        shard.QueueDeadline(entry);
        shard.PackLater(entry);
        MakeRoom(shard, mayEvict);
    }

    /// <summary>Admits a key that was read ahead at a <see cref="Shard.StoreVersion"/>, unless it is resident by now.</summary>
    /// <returns>False if rows of that version are outdated.</returns>
    public bool AdmitIfCurrent(Shard shard, KeyEntry entry, long version, bool mayEvict = true)
    {
        bool isCurrent = shard.StoreVersion == version && !data.Purge.IsPending;
        if (isCurrent && !shard.Has(entry.Hash, entry.Name))
        {
            Admit(shard, entry, mayEvict);
        }

        return isCurrent;
    }

    /// <summary>Accounts for elements of a key that were read from the store.</summary>
    public void AdmitElements(Shard shard, KeyEntry entry, bool mayEvict = true)
    {
        shard.AssertLocked();
        if (!entry.IsDropped)
        {
            shard.Account(entry);
            MakeRoom(shard, mayEvict);
        }
    }

    /// <summary>Brings everything derived from a changed key up to date: counts, deadlines, memory, what the next
    /// checkpoint writes.</summary>
    public void Settle(Shard shard, KeyEntry entry)
    {
        shard.AssertLocked();
        PartitionTable partitions = data.Partitions;
        entry.IsTouched = false;
        entry.Version++;
        (bool wasIndexed, bool hadDeadline) = (entry.IsIndexed, entry.HasCountedDeadline);
        bool counted = entry.IsCounted = entry.IsClientKey;
        if (!counted || entry.IsRetained)
        {
            SettleRetained(entry);
        }

        bool isIndexed = entry.IsIndexed;
        if (isIndexed != wasIndexed)
        {
            shard.Keys += isIndexed ? 1 : -1;
            partitions.Keys[entry.Partition] += isIndexed ? 1 : -1;
        }

        bool hasDeadline = counted && entry.Deadline != Cell.NoDeadline;
        if (hasDeadline != entry.HasCountedDeadline)
        {
            entry.HasCountedDeadline = hasDeadline;
            shard.KeysWithDeadline += hasDeadline ? 1 : -1;
            partitions.KeysWithDeadline[entry.Partition] += hasDeadline ? 1 : -1;
        }

        if (entry.IsHidden)
        {
            data.Hidden.Settle(entry);
        }
        else if (StoredName.IsMarked(entry.NameSpan))
        {
            data.Databases.Settle(entry, wasIndexed, hadDeadline);
        }

        if (!isIndexed && !entry.IsHidden && entry.Elements is { Register.IsEmpty: false } or { HasDependents: true })
        {
            data.Tombstones.Add(new Tombstone(entry, [StorageKeys.RegisterTag]));
        }

        if (wasIndexed && !isIndexed)
        {
            data.StoredTombstones.Relist(entry);
        }

        if (entry is { Elements.HasDependents: true, IsHidden: false })
        {
            data.Garbage.Add(entry);
        }

        shard.DirtyRows.Add(entry.Partition, (entry.IsDirty ? 0 : 1) + (entry.Elements?.TakeDirtiedRows() ?? 0));
        if (entry is { IsUnwritten: true, IsBlank: true, IsDropped: false } && Volatile.Read(ref entry.Pins) == 0)
        {
            // Locks and the like come and go between two checkpoints, which need not hear of them.
            shard.Drop(entry);
            return;
        }

        shard.Deleted += wasIndexed && !isIndexed ? 1 : 0;
        data.Edits.Note(entry);
        shard.MarkDirty(entry);
        shard.Track(entry);
        if (entry is { Index.Counts.Dirty: SliceDirtyKeysMax } || data.Memory.FillsBatch(shard, entry.Partition))
        {
            data.Checkpoints.Ask();
        }
        else if (entry is { IsFlushing: false, Elements.IsFarAhead: true })
        {
            data.Checkpoints.Suggest();
        }
    }

    /// <summary>How long keys with a deadline have yet to live on average, in milliseconds: an estimate from some of
    /// them, and 0 when there are none. Locks are taken for it. Shards that a script keeps busy are left out. So are
    /// all that others hold when a transaction asks, which holds some already: entered out of their order, two calls
    /// could wait for each other.</summary>
    /// <param name="space">The space of keys that is meant.</param>
    public long EstimateTimeToLive(int space)
    {
        const int SamplesPerShard = 16;
        long now = times.Read().Now;
        var left = new List<long>();
        bool isInCall = Array.Exists(data.Shards, shard => shard.Lock.IsHeldByCurrentThread);
        foreach (Shard shard in data.Shards)
        {
            if (!shard.Lock.TryEnter(isInCall ? TimeSpan.Zero : TimeSpan.FromMilliseconds(10)))
            {
                continue;
            }

            try
            {
                left.AddRange(shard.Deadlines.Sample(SamplesPerShard)
                    .Where(entry => entry.Space == space)
                    .Select(entry => entry.Deadline)
                    .Where(deadline => deadline != Cell.NoDeadline)
                    .Concat(SampleBlocks(shard, space).Take(SamplesPerShard))
                    .Where(deadline => deadline > now)
                    .Select(deadline => deadline - now));
            }
            finally
            {
                shard.Lock.Exit();
            }
        }

        return left.Count == 0 ? 0 : (long)left.Average();
    }

    /// <summary>The deadlines of packed keys in the first pages of a space.</summary>
    private static IEnumerable<long> SampleBlocks(Shard shard, int space) => shard.Table.Slices
        .Where(index => index.Space == space && !index.IsDetached && index.Counts.Resident > 0).Take(SliceIndex.PageKeys)
        .SelectMany(static index => Enumerable.Range(0, index.PageOf(0).Count).Select(at => new KeySlot(index, index.PageOf(0), at).Block))
        .Where(static block => block != 0).Select(block => KeyBlock.DeadlineIn(shard.Blocks.At(block)))
        .Where(static deadline => deadline != Cell.NoDeadline);

    private void SettleRetained(KeyEntry entry)
    {
        bool isRetained = entry is { IsCounted: false, IsHidden: false, HoldsLiveRecords: true };
        if (isRetained != entry.IsRetained)
        {
            entry.IsRetained = isRetained;
            data.Partitions.SliceOf(entry.Space, entry.Partition).Retained += isRetained ? 1 : -1;
            data.Partitions.HasRetained = true;
        }

        entry.AnnouncedThrough = entry.IsAnnounced ? entry.AnnouncedThrough : long.MinValue;
    }

    private void MarkUsed(KeyEntry entry)
    {
        entry.IsUsed = true;
        entry.LastUsedSeconds = (uint)(times.Read().Now / 1000);
    }

    private void MakeRoom(Shard shard, bool mayEvict)
    {
        if (mayEvict)
        {
            data.Memory.EvictExcess(shard);
        }
    }
}
