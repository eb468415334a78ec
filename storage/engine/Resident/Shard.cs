using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The resident part of the partitions dealt to one writer. Everything in it, in its partitions and in their keys is
/// guarded by <see cref="Lock"/>; whoever holds it is the writer.
/// </summary>
internal sealed class Shard
{
    /// <summary>How far back in a list a key is looked for that has just gone. One that is not found stays there until
    /// its turn, which only costs its memory.</summary>
    private const int LookBackMax = 4 * KeyStaging.Delay;

    private readonly long _hashSeed;
    private readonly PartitionTable _partitions;
    private readonly KeyTypeCatalog _types;
    private readonly RecordDigests _digests;
    private StoredKeyFilter? _nextFilter;

    /// <summary>Changed partitions in the order they changed first.</summary>
    public readonly Queue<ushort> DirtyPartitions = new();

    /// <summary>Resident keys in which something expires.</summary>
    public readonly DeadlineQueue Deadlines = new();

    /// <summary>Scratch of eviction.</summary>
    public readonly List<KeyEntry> EvictionPage = [];

    /// <summary>The same for keys at rest.</summary>
    public readonly List<(ulong Hash, uint Block)> EvictionBlocks = [];

    /// <summary>Keys that are to rest once nobody uses them any more.</summary>
    public readonly List<KeyEntry> Awake = [];

    /// <summary>All of them were used at this time or later: unix seconds.</summary>
    public uint AwakeUsedSince;

    /// <summary>Lower bound of the stamp a running call may have taken, 0 for none.</summary>
    public ulong StampInFlight;

    /// <summary>Rows of keys the store has for this shard, staged ones included.</summary>
    public long StoredKeys;

    /// <summary>Resident keys that also have a row in the store.</summary>
    public long ResidentStoredKeys;

    /// <summary>Changes when a checkpoint batch of this shard reached the store: what was read before may be old.
    /// </summary>
    public long StoreVersion;

    public long Keys;
    public long KeysWithDeadline;
    public long ResidentBytes;
    public long DirtyKeys;
    public long Hits;
    public long Misses;
    public long Expired;
    public long Dropped;

    /// <summary>New keys that were laid to rest.</summary>
    public long Rested;

    public Shard(int index, PartitionTable partitions, KeyTypeCatalog types, long hashSeed, int bundledMax)
    {
        (Index, _hashSeed) = (index, hashSeed);
        (_partitions, _types, _digests) = (partitions, types, new RecordDigests(types));
        Resting = new RestingKeys(types, hashSeed);
        Removed = new StagedRemovals(new RestingKeys(types, hashSeed));
        Staging = new KeyStaging(types, bundledMax);
        Waiters = new KeyWaiters(Lock);
    }

    public int Index { get; }

    /// <summary>Whether any key or element in memory, or any key in the store, has a deadline.</summary>
    public bool CanExpire => Volatile.Read(ref KeysWithDeadline) > 0 || Deadlines.Count > 0;

    public Lock Lock { get; } = new();

    /// <summary>Calls that wait until a script leaves the shard.</summary>
    public ShardQueue Queue { get; } = new();

    /// <summary>The keys in memory that are awake.</summary>
    public KeyTable Table { get; } = new();

    /// <summary>Those that are at rest.</summary>
    public RestingKeys Resting { get; }

    /// <summary>Lays keys to rest before the store has them.</summary>
    public KeyStaging Staging { get; }

    /// <summary>What the store is to be told of these.</summary>
    public StagedRows Staged { get; } = new();

    /// <summary>Deleted keys whose rows are among them.</summary>
    public StagedRemovals Removed { get; }

    /// <summary>All keys in memory.</summary>
    public int ResidentKeys => Table.Count + Resting.Count;

    public KeyWaiters Waiters { get; }

    public KeyWatches Watches { get; } = new();

    /// <summary>The keys the store has.</summary>
    public StoredKeyFilter StoredFilter { get; private set; } = new();

    /// <summary>Whether the store may have keys that are not in memory.</summary>
    public bool HasColdKeys => StoredKeys > ResidentStoredKeys;

    /// <summary>Whether it may have keys that are not awake.</summary>
    public bool HasKeysAsleep => HasColdKeys || Resting.Count > 0;

    /// <summary>The entry of a key in memory; a key at rest is woken for it.</summary>
    public KeyEntry? Find(ulong hash, ReadOnlySpan<byte> name) =>
        Table.Find(hash, name) ?? (Resting.Find(hash, name) is not 0 and uint block ? Wake(hash, block) : WakeRemoved(hash, name));

    /// <summary>The entry of a key of which the store may not know all; a staged key is woken for it.</summary>
    public KeyEntry? FindAhead(ulong hash, ReadOnlySpan<byte> name) => Table.Find(hash, name) ??
        (Resting.Find(hash, name) is not 0 and uint block && IsStaged(block) ? Wake(hash, block) : WakeRemoved(hash, name));

    /// <summary>Whether memory tells what a key is, be it that it was deleted.</summary>
    public bool Has(ulong hash, ReadOnlySpan<byte> name) =>
        Table.Find(hash, name) is not null || Resting.Find(hash, name) != 0 || Removed.Has(hash, name);

    /// <summary>Makes an entry of a key at rest, as if it had been read from the store. Nothing is dropped for it,
    /// since a call may be under way that has opened others.</summary>
    public KeyEntry Wake(ulong hash, uint block)
    {
        CountBytes(-Resting.CostOf(block));
        bool isStaged = IsStaged(block);
        KeyEntry entry = Resting.Take(hash, block);
        entry.IsStored = entry.IsCounted = true;
        entry.HasCountedDeadline = entry.GivenDeadline != Cell.NoDeadline;
        entry.StoredAttention = entry.Attention;
        if (entry.Elements is { } elements)
        {
            elements.DigestSum = _digests.SumOf(entry);
        }

        Add(entry);
        QueueDeadline(entry);
        RestLater(entry);
        if (isStaged)
        {
            // As a changed key it stays in memory, whole, until a checkpoint has written its staged rows and then itself.
            entry.Elements?.MarkAllChanged();
            MarkDirty(entry);
        }

        return entry;
    }

    /// <summary>Makes an entry of a key if its removal is staged. As a changed one it stays until the store knows.</summary>
    public KeyEntry? WakeRemoved(ulong hash, ReadOnlySpan<byte> name)
    {
        long before = Removed.Bytes;
        if (Removed.Take(hash, name) is not { } entry)
        {
            return null;
        }

        CountBytes(Removed.Bytes - before);
        Add(entry);
        MarkDirty(entry);
        return entry;
    }

    /// <summary>Makes entries of the staged keys of a partition.</summary>
    public void WakeStaged(ushort partition)
    {
        foreach (byte[] name in Staged.NamesOf(partition))
        {
            Find(KeyHash.Of(partition, name, _hashSeed), name);
        }
    }

    /// <summary>Makes entries of all keys at rest.</summary>
    public void WakeAll()
    {
        var resting = new List<(ulong Hash, uint Block)>();
        Resting.Collect(0, int.MaxValue, resting);
        resting.ForEach(key => Wake(key.Hash, key.Block));
    }

    /// <summary>Makes a block of a key that the store has as it is, if it is small and nobody holds it. What still
    /// refers to the entry finds that it was dropped.</summary>
    /// <returns>False when it stays awake.</returns>
    public bool TryRest(KeyEntry entry)
    {
        int cost = entry.MayGo && entry.IsStored && _types.TypeOf(entry) is { } type
            ? Resting.TryAdd(entry, type.Order)
            : 0;
        if (cost == 0)
        {
            return false;
        }

        Drop(entry);
        ResidentStoredKeys++;
        CountBytes(cost);
        return true;
    }

    /// <summary>Makes a block of a changed key, if it is small. From now on it counts as stored.</summary>
    /// <param name="entry">The key, which nobody holds.</param>
    /// <param name="rows">What the store has to be told of it.</param>
    public void TryStage(KeyEntry entry, WriteBatch rows)
    {
        long before = Staged.Bytes;
        int cost = Resting.TryAdd(entry, _types.TypeOf(entry)!.Order, Staged.NextLotOf(entry.Partition));
        if (cost == 0)
        {
            return;
        }

        if (!Staged.TryAdd(entry.Partition, rows))
        {
            Resting.Remove(entry.Hash, Resting.Find(entry.Hash, entry.Name));
            return;
        }

        if (!entry.IsStored)
        {
            StoredKeys++;
            Rested++;
            NoteStored(entry.Hash);
        }

        DropChanged(entry);
        ResidentStoredKeys++;
        CountBytes(cost + Staged.Bytes - before);
    }

    /// <summary>Keeps only the name of a deleted key. From now on it does not count as stored.</summary>
    /// <param name="entry">The key, which nobody holds.</param>
    /// <param name="rows">What removes it from the store.</param>
    public void TryStageRemoval(KeyEntry entry, WriteBatch rows)
    {
        long before = Staged.Bytes + Removed.Bytes;
        if (!Removed.TryAdd(entry, Staged.NextLotOf(entry.Partition)))
        {
            return;
        }

        if (!Staged.TryAdd(entry.Partition, rows))
        {
            Removed.Take(entry.Hash, entry.Name);
            return;
        }

        StoredKeys--;
        DropChanged(entry);
        CountBytes(Staged.Bytes + Removed.Bytes - before);
    }

    /// <summary>The store has the staged rows that a checkpoint took; the lock is not held.</summary>
    public void ConfirmStaged()
    {
        for (bool hasMore = true; hasMore;)
        {
            lock (Lock)
            {
                long before = Staged.Bytes;
                hasMore = Staged.ConfirmSome();
                StoreVersion += hasMore ? 1 : 0;
                ResidentBytes += Staged.Bytes - before;
            }
        }

        for (ulong? from = 0; from is { } at;)
        {
            lock (Lock)
            {
                long before = Removed.Bytes;
                from = Removed.Forget(at, Staged);
                ResidentBytes += Removed.Bytes - before;
            }
        }
    }

    /// <summary>Whether the store may not have a key at rest as it is.</summary>
    public bool IsStaged(uint block) =>
        Staged.Has(RestingForm.PartitionIn(Resting.At(block)), RestingForm.LotIn(Resting.At(block)));

    /// <summary>Sees to it that a key rests once it is not used any more.</summary>
    public void RestLater(KeyEntry entry)
    {
        if (!entry.IsListed)
        {
            entry.IsListed = true;
            Awake.Add(entry);
            AwakeUsedSince = Math.Min(AwakeUsedSince, entry.LastUsedSeconds);
        }
    }

    /// <summary>Lets go of a key at rest; the store has it.</summary>
    public void Drop(ulong hash, uint block)
    {
        CountBytes(-Resting.CostOf(block));
        Resting.Remove(hash, block);
        ResidentStoredKeys--;
    }

    /// <summary>Makes a key resident.</summary>
    public void Add(KeyEntry entry)
    {
        Table.Add(entry);
        Account(entry);
    }

    /// <summary>Lets go of a key; the store has it.</summary>
    public void Drop(KeyEntry entry)
    {
        Table.Remove(entry);
        Deadlines.Remove(entry);
        CountBytes(-entry.AccountedCost);
        ResidentStoredKeys -= entry.IsStored ? 1 : 0;
        entry.Value = default;
        entry.Elements = null;
    }

    /// <summary>Lets go of a key of which no checkpoint need hear. If it changed lately, no list keeps it alive.</summary>
    public void DropChanged(KeyEntry entry)
    {
        Drop(entry);
        ref KeyEntry? link = ref _partitions.DirtyKeys[entry.Partition];
        for (int i = 0; entry.IsDirty && i < LookBackMax && link is not null && link != entry; i++)
        {
            link = ref link.NextDirty;
        }

        if (link == entry)
        {
            (link, entry.NextDirty) = (entry.NextDirty, null);
            DirtyKeys--;
        }

        for (int at = Awake.Count - 1; entry.IsListed && at >= Math.Max(0, Awake.Count - LookBackMax); at--)
        {
            if (Awake[at] == entry)
            {
                Awake.RemoveAt(at);
                entry.IsListed = false;
            }
        }
    }

    /// <summary>Brings the bytes in use up to date with what a key costs now.</summary>
    public void Account(KeyEntry entry)
    {
        long cost = entry.Cost;
        CountBytes(cost - entry.AccountedCost);
        entry.AccountedCost = cost;
    }

    /// <summary>Sees to it that a key is looked at when something in it expires.</summary>
    public void QueueDeadline(KeyEntry entry)
    {
        if (entry.HasContent && entry.Attention < entry.QueuedAttention)
        {
            Deadlines.Put(entry, entry.Attention);
        }
    }

    /// <summary>Sees to it that the next checkpoint writes a key.</summary>
    public void MarkDirty(KeyEntry entry)
    {
        if (entry.IsDirty)
        {
            return;
        }

        entry.IsDirty = true;
        DirtyKeys++;
        entry.NextDirty = _partitions.DirtyKeys[entry.Partition];
        _partitions.DirtyKeys[entry.Partition] = entry;
        QueuePartition(entry.Partition);
    }

    /// <summary>The next checkpoint writes the row of a partition.</summary>
    public void QueuePartition(ushort partition)
    {
        if (!_partitions.IsQueued[partition])
        {
            _partitions.IsQueued[partition] = true;
            DirtyPartitions.Enqueue(partition);
        }
    }

    /// <summary>The store has a key that it had not.</summary>
    public void NoteStored(ulong hash)
    {
        StoredFilter.Add(hash);
        _nextFilter?.Add(hash);
    }

    /// <summary>From now on the keys of the store are listed to <see cref="Learn"/>.</summary>
    public void BeginLearning()
    {
        _nextFilter = StoredKeyFilter.For(StoredKeys + Staged.Keys);
        for (ushort partition = 0; partition < Limits.Partitions && Staged.Keys > 0; partition++)
        {
            foreach (byte[] name in Staged.NamesOf(partition))
            {
                _nextFilter.Add(KeyHash.Of(partition, name, _hashSeed));
            }
        }
    }

    /// <summary>Some of the keys that the store has.</summary>
    /// <param name="hashes">Their hashes.</param>
    /// <param name="isLast">Whether these were all.</param>
    public void Learn(List<ulong> hashes, bool isLast)
    {
        if (_nextFilter is not { } filter)
        {
            // Everything was deleted meanwhile.
            return;
        }

        hashes.ForEach(filter.Add);
        if (isLast)
        {
            filter.IsComplete = true;
            StoredFilter = filter;
            _nextFilter = null;
        }
    }

    /// <summary>Ends a watch; the lock is not held.</summary>
    public void EndWatch(KeyWatch watch)
    {
        lock (Lock)
        {
            Watches.Remove(watch);
        }
    }

    /// <summary>Forgets all keys, those in the store too.</summary>
    public void Clear()
    {
        Table.Clear();
        Resting.Clear();
        Staging.Clear();
        Staged.Clear();
        Removed.Clear();
        Awake.Clear();
        Deadlines.Clear();
        Keys = KeysWithDeadline = StoredKeys = ResidentStoredKeys = 0;
        CountBytes(-ResidentBytes);
        DirtyKeys = 0;
        StoredFilter = new StoredKeyFilter { IsComplete = true };
        _nextFilter = null;
        StoreVersion++;
        DirtyPartitions.Clear();
    }

    private void CountBytes(long change)
    {
        ResidentBytes += change;
        if (change <= -HeapRoom.AskFrom)
        {
            HeapRoom.OfProcess.NoteGarbage();
        }
    }

    /// <summary>Whether a key that is not in memory may be in the store.</summary>
    public bool MayHaveCold(ulong hash) => HasColdKeys && StoredFilter.MayContain(hash);

    /// <summary>Whether only the store can tell what a key is.</summary>
    public bool IsCold(ulong hash, ReadOnlySpan<byte> name) => MayHaveCold(hash) && !Has(hash, name);
}
