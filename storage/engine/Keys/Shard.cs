using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The resident keys of the partitions that share one lock, and the transitions between their forms. <see cref="Lock"/> guards
/// everything in the shard, its partitions and their keys.
/// </summary>
internal sealed class Shard
{
    public const int PartitionsInRun = 32;

    private readonly PartitionTable _partitions;
    private readonly SliceIndexes _slices;
    private readonly KeyTypeCatalog _types;
    private readonly int _bundledMax;
    private Queue<SliceIndex> _detached = new();
    private ulong _freedThrough;
    private long _dirtyBlockBytes;
    private StoredKeyFilter? _nextFilter;

    /// <summary>Entries in which something expires.</summary>
    public readonly DeadlineQueue Deadlines = new();

    /// <summary>Entries that were just created, unpacked or loaded; see <see cref="KeyPacking"/>.</summary>
    public readonly Queue<KeyEntry> Recent = new();

    /// <summary>Entries that are packed once they are idle.</summary>
    public readonly List<KeyEntry> Hot = [];

    /// <summary>All of them were used at this time or later: unix seconds.</summary>
    public uint HotUsedSince;

    /// <summary>The time that the last call has seen: unix milliseconds.</summary>
    public long LastCallAt;

    /// <summary>Lower bound of the stamp a running call may have taken, 0 for none.</summary>
    public ulong StampInFlight;

    /// <summary>Up to where a <see cref="ParallelRun"/> has joined its origin's writes here. Valid only for the holder of the lock.</summary>
    public Dot JoinedInRun;

    /// <summary>Changes when a checkpoint batch of this shard reached the store: what was read before may be old.
    /// </summary>
    public long StoreVersion;

    public long Keys;
    public long KeysWithDeadline;
    public long Hits;
    public long Misses;
    public long Expired;
    public long Dropped;

    /// <summary>How often an entry was packed.</summary>
    public long PackCount;

    /// <summary>Stored keys deleted since the last checkpoint began. Each remains an entry until the next one.</summary>
    public long Deleted;

    /// <summary>What <see cref="MemoryBound"/> has in its total for this shard.</summary>
    public long PublishedBytes;

    public Shard(int index, PartitionTable partitions, SliceIndexes slices, KeyTypeCatalog types, long hashSeed, int bundledMax)
    {
        (Index, _slices, _bundledMax) = (index, slices, bundledMax);
        (_partitions, _types) = (partitions, types);
        Loans = new KeyLoans(this);
        Blocks = new KeyBlocks(types, hashSeed);
        Table = new KeyTable(slices, Blocks);
        DirtyRows = new DirtyRows(partitions);
        Hand = new ClockHand(Table);
        Waiters = new KeyWaiters(Lock);
    }

    public int Index { get; }

    /// <summary>Whether any key or element in memory, or any key in the store, has a deadline.</summary>
    public bool CanExpire => Volatile.Read(ref KeysWithDeadline) > 0 || Deadlines.Count > 0;

    public Lock Lock { get; } = new();

    /// <summary>Calls that wait until a script leaves the shard.</summary>
    public ShardQueue Queue { get; } = new();

    public KeyTable Table { get; }

    public KeyBlocks Blocks { get; }

    public KeyLoans Loans { get; }

    public DirtyRows DirtyRows { get; }

    public HotRows HotRows { get; } = new();

    public ClockHand Hand { get; }

    public UnsavedDeadlines BlockDeadlines { get; } = new();

    public KeyWaiters Waiters { get; }

    public KeyWatches Watches { get; } = new();

    /// <summary>Contains at least the cold keys.</summary>
    public StoredKeyFilter StoredFilter { get; private set; } = new();

    public int ResidentKeys => Table.Counts.Resident;

    public long ResidentBytes => Table.Counts.Bytes + UnsavedTombstoneBytes;

    /// <summary>The memory of the <see cref="TombstoneRows"/> that await a checkpoint.</summary>
    public long UnsavedTombstoneBytes { get; set; }

    public int PackedKeys => Table.Counts.Resident - Table.Counts.Entries;

    /// <summary>The memory of packed keys that cannot be unloaded before a checkpoint.</summary>
    public long DirtyBlockBytes => _dirtyBlockBytes + BlockDeadlines.Bytes;

    /// <summary>Whether the store has keys that are not in memory.</summary>
    public bool HasColdKeys => Table.Counts.Cold > 0;

    /// <summary>Whether <see cref="FreeDetached"/> has work.</summary>
    public bool HasDetached => _detached.Count > 0;

    /// <summary>Whether there are keys without an entry.</summary>
    public bool HasKeysWithoutEntry => HasColdKeys || PackedKeys > 0;

    /// <summary>The shard of a partition. Neighbouring partitions share one, so that shards do not share the cache lines of per-partition
    /// arrays. The runs are short, because a node may own only a range of the partitions.</summary>
    public static int IndexOf(ushort partition, int shards) => (int)((uint)partition / PartitionsInRun % (uint)shards);

    public void AssertLocked() => Invariant.That(Lock.IsHeldByCurrentThread, "the shard is locked by this thread");

    /// <summary>The entry of a resident key, which is unpacked if necessary.</summary>
    public KeyEntry? Find(ulong hash, ReadOnlySpan<byte> name) =>
        Table.Locate(hash, name) is var slot && slot.Block != 0 ? Unpack(hash, slot) : Table.EntryAt(slot);

    /// <summary>The entry of a key, to be read. A packed key is copied, since unpacking one that is being saved would make it dirty again.</summary>
    /// <returns>Null for a packed key that the store has as it is.</returns>
    public KeyEntry? FindAhead(ulong hash, ReadOnlySpan<byte> name) =>
        Table.Locate(hash, name) is var slot && slot.Block != 0 && slot.Has(SlotMarks.Unsaved) ? Blocks.Copy(hash, slot.Block) : Table.EntryAt(slot);

    /// <summary>Whether memory tells what a key is, be it that it was deleted.</summary>
    public bool Has(ulong hash, ReadOnlySpan<byte> name) => Table.Locate(hash, name).Exists;

    /// <summary>Whether a key that is not in memory may be in the store.</summary>
    public bool MayHaveCold(ulong hash, ReadOnlySpan<byte> name) =>
        HasColdKeys && _slices.Find(StoredName.SpaceOf(name), KeyHash.PartitionOf(hash)) is { Counts.Cold: > 0 } && StoredFilter.MayContain(hash);

    /// <summary>Whether only the store can tell what a key is.</summary>
    public bool IsCold(ulong hash, ReadOnlySpan<byte> name) => MayHaveCold(hash, name) && !Has(hash, name);

    /// <summary>Gives a packed key an entry, which is borrowed during a write. Nothing is unloaded for it, since a running call may have
    /// opened other keys.</summary>
    public KeyEntry Unpack(ulong hash, in KeySlot slot)
    {
        (uint block, SlotMarks marks) = (slot.Place, slot.Marks);
        BlockEntry? loan = Loans.Next;
        KeyEntry entry = loan is null ? Blocks.Copy(hash, block) : Blocks.Open(loan, hash, block, isWritten: true);
        entry.IsCounted = true;
        entry.HasCountedDeadline = entry.Deadline != Cell.NoDeadline;
        entry.IsDirty = (marks & SlotMarks.Dirty) != 0;
        entry.IsUnwritten = (marks & SlotMarks.Unwritten) != 0;
        Table.Replace(slot, entry);
        entry.AccountedCost = Blocks.CostOf(block);
        _dirtyBlockBytes -= entry.IsDirty ? entry.AccountedCost : 0;
        DirtyRows.Add(entry.Partition, -StoreRowsOf(entry));
        if ((marks & SlotMarks.Flushing) != 0)
        {
            // That keeps it in memory until the store has it.
            MarkDirty(entry);
        }

        if (loan is null)
        {
            Blocks.Free(block);
            Track(entry);
        }
        else
        {
            Loans.Take(loan);
        }

        return entry;
    }

    /// <summary>Adds a key that is neither in memory nor in the store. During a write its entry is borrowed.</summary>
    public KeyEntry Create(ReadOnlySpan<byte> name, ulong hash)
    {
        BlockEntry? loan = name.Length <= KeyBlock.NameBytesMax && !StoredName.IsHidden(name) ? Loans.Next : null;
        KeyEntry entry = loan?.Begin(name, hash, block: 0) ?? new KeyEntry(name.ToArray(), hash, KeyHash.PartitionOf(hash));
        entry.IsUnwritten = true;
        Table.Add(entry);
        if (loan is null)
        {
            Account(entry);
        }
        else
        {
            Loans.Take(loan);
        }

        return entry;
    }

    /// <summary>Ends a loan: the key goes back into its block, or keeps the entry.</summary>
    public void Return(BlockEntry loan)
    {
        KeyEntry entry = loan.Entry;
        entry.IsBorrowed = false;
        bool isReusable = entry is { IsReusable: true, IsQueuedForFold: false, IsListed: false, IsHeld: false };
        uint block = isReusable && KeyPacking.IsCheapToOpen(entry) ? TryWrite(entry, loan.Block) : 0;
        if (block != 0)
        {
            // A later deadline is found when the hint of the earlier one is due.
            Pack(entry, block, hasHint: loan.OpenedDeadline != entry.StoredAttention && loan.OpenedDeadline <= entry.Deadline);
        }

        if (!isReusable || entry.Index is not null)
        {
            loan.Abandon();
        }

        if (loan.Block != 0 && loan.Block != block)
        {
            Blocks.Free(loan.Block);
        }

        if (!entry.IsDropped)
        {
            entry.Elements?.CompleteDigest();
            Track(entry);
        }
    }

    /// <summary>Packs a small key that nobody holds, dirty or not. Its entry then counts as dropped.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="isUnchecked">Whether its bundle is from the store, and has yet to be validated.</param>
    /// <returns>False if it stays an entry.</returns>
    public bool TryPack(KeyEntry entry, bool isUnchecked = false)
    {
        uint block = TryWrite(entry, old: 0);
        if (block == 0)
        {
            return false;
        }

        if (isUnchecked)
        {
            KeyBlock.SetUnchecked(Blocks.At(block));
        }

        Pack(entry, block, hasHint: false);
        PackCount++;
        return true;
    }

    /// <summary>Gives a clean packed key another block with the same content.</summary>
    public void ReplaceBlock(in KeySlot slot, uint block)
    {
        CountBytes(slot.Index, Blocks.CostOf(block) - Blocks.Free(slot.Place));
        slot.Place = block;
    }

    /// <summary>Accounts for an entry, and queues it for expiry and packing. For a borrowed one that waits until it is returned.</summary>
    public void Track(KeyEntry entry)
    {
        if (!entry.IsBorrowed)
        {
            Account(entry);
            QueueDeadline(entry);
            PackLater(entry);
        }
    }

    /// <summary>Queues a small entry for <see cref="KeyPacking"/>, whose lists keep its name for a while after it is unloaded.</summary>
    public void PackLater(KeyEntry entry)
    {
        if (!entry.IsListed && entry.NameSpan.Length is <= KeyBlock.NameBytesMax and int name && name + entry.Value.Length < KeyBlock.CompactBytesMax)
        {
            entry.IsListed = true;
            Recent.Enqueue(entry);
        }
    }

    /// <summary>Makes a key resident. One that is counted comes from the store.</summary>
    public void Add(KeyEntry entry)
    {
        Table.Add(entry);
        Table.CountCold(entry.Index!, entry.IsIndexed ? -1 : 0);
        Account(entry);
    }

    /// <summary>Counts keys that only the store has.</summary>
    public void AddCold(int space, ushort partition, long keys) => Table.CountCold(Table.SliceOf(space, partition), keys);

    /// <summary>Unloads a key that the store has as it is, or need not hear of.</summary>
    public void Drop(KeyEntry entry) => Drop(KeyTable.SlotOf(entry));

    /// <inheritdoc cref="Drop(KeyEntry)"/>
    public void Drop(in KeySlot slot)
    {
        KeyEntry? entry = Table.EntryAt(slot);
        if (entry is null or { IsIndexed: true } && !slot.Index.IsDetached)
        {
            NoteStored(Table.HashAt(slot));
            Table.CountCold(slot.Index, 1);
        }

        if (entry is null)
        {
            SetBlockDirty(slot, isDirty: false);
        }
        else
        {
            Release(entry);
        }

        CountBytes(slot.Index, -(entry?.AccountedCost ?? Blocks.Free(slot.Place)));
        Table.Remove(slot);
    }

    /// <summary>Brings the bytes in use up to date with what a key costs now.</summary>
    public void Account(KeyEntry entry)
    {
        long cost = entry.Cost;
        if (cost != entry.AccountedCost && entry.Index is { } index)
        {
            CountBytes(index, cost - entry.AccountedCost);
            entry.AccountedCost = cost;
        }
    }

    /// <summary>Sees to it that a key is looked at when something in it expires.</summary>
    public void QueueDeadline(KeyEntry entry)
    {
        if (entry.IndexedAttention < entry.QueuedAttention)
        {
            Deadlines.Put(entry, entry.Attention);
        }
    }

    /// <summary>Sees to it that the next checkpoint writes a key.</summary>
    public void MarkDirty(KeyEntry entry)
    {
        if (!entry.IsDirty && !entry.IsDropped)
        {
            Table.SetDirty(KeyTable.SlotOf(entry), isDirty: true);
            entry.IsDirty = true;
            QueuePartition(entry.Partition);
        }
    }

    public void SetBlockDirty(in KeySlot slot, bool isDirty)
    {
        if (slot.Has(SlotMarks.Dirty) != isDirty)
        {
            Table.SetDirty(slot, isDirty);
            _dirtyBlockBytes += (isDirty ? 1 : -1) * Blocks.CostOf(slot.Place);
        }
    }

    /// <summary>The next checkpoint writes a partition.</summary>
    public void QueuePartition(ushort partition)
    {
        // Shards share the cache lines of this array.
        if (!_partitions.IsQueued[partition])
        {
            _partitions.IsQueued[partition] = true;
        }
    }

    /// <summary>Forgets the resident and cold keys of a slice in constant time. <see cref="FreeDetached"/> frees their memory.</summary>
    public void Detach(int space, ushort partition)
    {
        StoreVersion++;
        if (Table.Detach(space, partition) is { } index)
        {
            _detached.Enqueue(index);
        }
    }

    /// <summary>The same for all slices; their keys are no longer counted.</summary>
    public void DetachAll()
    {
        StoreVersion++;
        Table.DetachAll();
        (_detached, _freedThrough, Keys, KeysWithDeadline) = (new Queue<SliceIndex>(Table.Slices), 0, 0, 0);
    }

    /// <summary>Frees about so many keys of detached slices.</summary>
    /// <returns>Whether more are left.</returns>
    public bool FreeDetached(int keys)
    {
        while (keys > 0 && _detached.TryPeek(out SliceIndex? index))
        {
            IndexPage page = index.PageOf(_freedThrough);
            Table.FetchBlocks(page);
            keys -= 1 + page.Count;
            while (page.Count > 0)
            {
                Drop(new KeySlot(index, page, page.Count - 1));
            }

            _freedThrough = index.Counts.Resident > 0 ? page.End : 0;
            if (index.Counts.Resident == 0 && _detached.TryDequeue(out _) && _detached.Count == 0)
            {
                Table.Slices.RemoveAll(static slice => slice.IsDetached);
            }
        }

        return _detached.Count > 0;
    }

    /// <summary>Moves blocks together, so that a slab can be freed.</summary>
    /// <returns>Whether there may be more to move.</returns>
    public bool TryCompact() => _detached.Count == 0 && Blocks.TryCompact(Table.Move);

    /// <summary>Adds a key that has become cold to the filter.</summary>
    public void NoteStored(ulong hash)
    {
        StoredFilter.AddOnce(hash);
        _nextFilter?.AddOnce(hash);
    }

    /// <summary>From now on the keys of the store are listed to <see cref="Learn"/>.</summary>
    public void BeginLearning() => _nextFilter = StoredKeyFilter.For(HasColdKeys ? Keys : 0, StoredFilter.BytesMax);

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

    /// <summary>Frees the filter if no cold keys are left.</summary>
    public void TrimFilter()
    {
        if (!HasColdKeys)
        {
            StoredFilter = new StoredKeyFilter { IsComplete = true };
            _nextFilter = null;
        }
    }

    private uint TryWrite(KeyEntry entry, uint old) =>
        entry is { IsDropped: false, IsHeld: false, IsCounted: true, HasLargeValueRow: false, StoredValues: null, Value.HasPages: false } &&
            !(entry.Elements?.Tree.Count > _bundledMax) && _types.TypeOf(entry) is { } type
            ? Blocks.TryWrite(entry, type.Order, old)
            : 0;

    /// <summary>Points the slot of an entry to the block that was written for it.</summary>
    private void Pack(KeyEntry entry, uint block, bool hasHint)
    {
        if (entry.Attention is not Cell.NoDeadline and long deadline && deadline != entry.StoredAttention && !hasHint)
        {
            BlockDeadlines.Add(entry.Hash, deadline);
        }

        int cost = Blocks.CostOf(block);
        _dirtyBlockBytes += entry.IsDirty ? cost : 0;
        CountBytes(entry.Index!, cost - entry.AccountedCost);
        Table.Replace(entry, block);
        int rows = StoreRowsOf(entry);
        Release(entry);
        DirtyRows.Add(entry.Partition, rows);
    }

    /// <summary>The <see cref="DirtyRows"/> of a packed key. Rows that may not fit into a bundle can become a row each in the store.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int StoreRowsOf(KeyEntry entry) =>
        entry is { IsDirty: true, Elements.Tree: { IsPacked: true, Bytes: > Limits.BundleBytesMax / 2 } tree } ? tree.Count : 0;

    private void Release(KeyEntry entry)
    {
        Deadlines.Remove(entry);
        entry.Value = default;
        if (entry.Elements is { } elements)
        {
            DirtyRows.Add(entry.Partition, -elements.ReportedRows);
            entry.Elements = null;
        }
    }

    private void CountBytes(SliceIndex index, long change)
    {
        Table.CountBytes(index, change);
        if (change <= -HeapRoom.AskFrom)
        {
            HeapRoom.OfProcess.NoteGarbage();
        }
    }
}
