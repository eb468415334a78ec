using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The data of this node: the shards with the keys that are in memory, what is counted and summed up for each
/// partition, and what the records mean. It knows nothing of calls, of peers or of what they have seen.
/// </summary>
internal sealed class KeyspaceData
{
    /// <summary>A cached string is sent whole with each change, and so are its pending edits.</summary>
    private const int CachedEditsMax = 1024;

    private readonly long _hashSeed;
    private readonly Shard[] _shardOfRun;

    /// <param name="types">What the modules brought.</param>
    /// <param name="clock">The node's clock.</param>
    /// <param name="times">Says what has expired.</param>
    /// <param name="shards">How many shards there are.</param>
    /// <param name="hashSeed">Orders the keys; the same as long as the store lives.</param>
    /// <param name="memoryMax">Bytes that resident data may take.</param>
    /// <param name="residentElementsMax">Elements up to which a collection is resident as a whole.</param>
    /// <param name="jobs">Runs the background work.</param>
    public KeyspaceData(
        KeyTypeCatalog types, HybridClock clock, DeadlineClock times, int shards, ulong hashSeed, long memoryMax,
        int residentElementsMax, JobScheduler jobs)
    {
        Jobs = jobs;
        Checkpoints = new CheckpointRequests(jobs.Checkpoints);
        Allowance = new GrowthAllowance(jobs.Eviction);
        _hashSeed = (long)hashSeed;
        Types = types;
        ValuePages = new ValuePageRows(types, Objects, () => Room.PaceThread());
        Partitions = new PartitionTable(clock);
        DeletedTtls = new DeletedTtls(clock);
        Unswept = new UnsweptSlices(Partitions, jobs.Flushes);
        ResidentElementsMax = residentElementsMax;
        Runs = RunRules.For(types, residentElementsMax);
        Shards = [.. Enumerable.Range(0, shards).Select(index => new Shard(index, Partitions, Indexes, types, _hashSeed, residentElementsMax))];
        _shardOfRun = [.. Enumerable.Range(0, Limits.Partitions / Shard.PartitionsInRun)
            .Select(run => Shards[Shard.IndexOf((ushort)(run * Shard.PartitionsInRun), shards)])];
        Memory = new MemoryBound(this, memoryMax);
        Packing = new KeyPacking(this);
        Garbage = new GarbageQueue(times);
        Resident = new ResidentKeys(this, clock, times);
        Tombstones = new TombstoneTable(this);
        TombstoneRows = new TombstoneRows(this);
        StoredTombstones = new StoredTombstones(this);
    }

    public KeyTypeCatalog Types { get; }

    public JobScheduler Jobs { get; }

    /// <summary>Which record kinds may be written.</summary>
    public required KindsInUse Kinds { get; init; }

    public PartitionTable Partitions { get; }

    public UnsweptSlices Unswept { get; }

    /// <summary>What the databases stand for, and how many keys each has.</summary>
    public Databases Databases { get; init; } = new(count: 1);

    public Shard[] Shards { get; }

    public SliceIndexes Indexes { get; } = new();

    public KeyPacking Packing { get; }

    /// <summary>How keys come into memory, and what follows from a change of one.</summary>
    public ResidentKeys Resident { get; }

    /// <summary>Keeps them within their bound.</summary>
    public MemoryBound Memory { get; }

    /// <summary>Size and use of every key; null while there is neither a policy of eviction nor a bound.</summary>
    public KeyLedger? Ledger
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>By how much the data may grow while there is a ledger.</summary>
    public GrowthAllowance Allowance { get; }

    /// <summary>Null unless a module subscribes to changes.</summary>
    public ChangeSubscriptions? Subscriptions { get; set; }

    public ScratchFiles? Scratch { get; init; }

    /// <summary>Asked before calls take much memory.</summary>
    public HeapRoom Room { get; init; } = HeapRoom.OfProcess;

    /// <summary>The records that hold what no reader sees.</summary>
    public TombstoneTable Tombstones { get; }

    public GarbageQueue Garbage { get; }

    public TombstoneRows TombstoneRows { get; }

    public StoredTombstones StoredTombstones { get; }

    public ObjectIds Objects { get; } = new();

    public ValuePageRows ValuePages { get; }

    public PendingEdits Edits { get; } = new();

    /// <summary>Where the store has deadlines to look at.</summary>
    public StoredDeadlines StoredDeadlines { get; } = new();

    /// <summary>What flushes have left to the next checkpoint.</summary>
    public StorePurge Purge { get; } = new();

    /// <summary>Whether the store is given keys that memory has not seen.</summary>
    public StoreLoads Loads { get; } = new();

    /// <summary>The keys of the commands that build a large result.</summary>
    public KeyReservations Reservations { get; } = new();

    public HiddenKeys Hidden { get; } = new();

    /// <summary>Whether Redis replicas are sent the changes. It is only switched on with all shards locked.</summary>
    public bool HasReplicas { get; set; }

    public HeadMoves Moves { get; } = new();

    public LargeKeyLimits LargeKeys { get; init; }

    /// <summary>Asks for a checkpoint.</summary>
    public CheckpointRequests Checkpoints { get; }

    /// <summary>Elements up to which a collection is resident as a whole.</summary>
    public int ResidentElementsMax { get; }

    /// <summary>Whether checkpoints bundle nothing and every collection is loaded as paged, so that tests with little data meet promotions.</summary>
    public bool PagesEagerly { get; init; }

    /// <summary>No later space has keys, or can get any.</summary>
    public int LastSpace => Partitions.Spaces.Append(Databases.Count - 1).Max();

    /// <summary>Whether a checkpoint has a batch for each partition, so that tests with few keys can interrupt it.</summary>
    public bool CommitsEachPartition { get; init; }

    /// <summary>Whether elements are too many, or too large together, to be read or kept as a whole.</summary>
    public bool NeedsPaging(long elements, long bytes) =>
        elements > ResidentElementsMax || bytes > Math.Max(Limits.ResidentCollectionBytesMax, 256L * ResidentElementsMax);

    /// <summary>Whether a collection is paged, although it is small enough to be resident.</summary>
    public bool IsMedium(Collection elements) => elements.IsPaged && !NeedsPaging(elements.Counts.Total, elements.PayloadBytes);

    /// <summary>The records and bytes of a copy of a key. A value that cannot be written in parts counts as empty.</summary>
    public (long Records, long Bytes) SizeOf(KeyEntry key) => key switch
    {
        { Value.IsVisible: false, Elements: { } elements } => LargeKeyLimits.SizeOf(elements),
        { Value: { HasEdits: true, HasCounter: false } } => (0, key.Value.Length),
        _ => (0, key.Value.TryGetLive(key.Value.Dot, out CellDot value) && ValuePages.CanPage(value) &&
            !key.Value.HasCounter && Types.Single!.Kind.Copy is null ? value.Length : 0),
    };

    /// <summary>Whether other nodes should send their commands to a key instead of caching it.</summary>
    public bool IsTooLargeToCache(KeyEntry? entry) => HasLargeValue(entry) || HasLargeCollection(entry);

    /// <summary>Whether the values of a key, shown or not, are too large to send in one message, or its edits too many to
    /// send with each change.</summary>
    public bool HasLargeValue(KeyEntry? entry) => entry is not null && (entry.Value.Cell?.PendingEdits > CachedEditsMax ||
        LargeKeys.IsMoved((int)Math.Clamp(entry.Value.PagedBytes, entry.Value.Length, int.MaxValue), Memory.BytesMax));

    /// <summary>The size of the parts of a key that are loaded whole to be sent.</summary>
    public long WholeBytesOf(KeyEntry? entry) =>
        (entry is null || HasLargeValue(entry) ? 0 : Math.Max(entry.Value.PagedBytes, entry.Value.Length)) +
        (entry?.Elements is { IsPaged: false } elements && !HasLargeCollection(entry) ? elements.PayloadBytes : 0);

    private bool HasLargeCollection(KeyEntry? entry) => entry?.Elements is { IsVisible: true } elements &&
        (elements.PayloadBytes > Limits.CachedCollectionBytesMax ||
            (elements.Counts.Total > Limits.CachedElementsMax && Types.TypeOf(entry) is { } type &&
                HasManyOfOneKind(elements, type)));

    /// <summary>The first kind alone does not tell: that of a stream is its header.</summary>
    private static bool HasManyOfOneKind(Collection elements, KeyType type) =>
        type.Kinds.Any(kind => elements.CountOf(kind.Tag) > Limits.CachedElementsMax);

    /// <summary>Elements up to which a delete that no applied vector tells of leaves a tombstone for each. A larger one is
    /// remembered as a vector, which every record that is joined in its partition has to pass.</summary>
    public int NamedRemovalsMax => ResidentElementsMax / 16;

    /// <summary>Trimmed ranges whose elements have yet to be removed.</summary>
    public required RangeSweeps RangeSweeps { get; init; }

    public required HiddenSweeps HiddenSweeps { get; init; }

    public DeletedTtls DeletedTtls { get; }

    /// <summary>How collections larger than memory are divided.</summary>
    public RunRules Runs { get; }

    /// <summary>Existing keys, copies of others included.</summary>
    public long Keys => Shards.Sum(static shard => Volatile.Read(ref shard.Keys));

    /// <summary>How often an entry was packed.</summary>
    public long PackCount => Shards.Sum(static shard => Volatile.Read(ref shard.PackCount));

    /// <summary>Keys that commands have read, or looked for in vain.</summary>
    public long Reads => Shards.Sum(static shard => Volatile.Read(ref shard.Hits) + Volatile.Read(ref shard.Misses));

    /// <summary>Set whenever a peer asks something for its clients; who looks whether the node is idle clears it.</summary>
    public bool IsAskedByPeer
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>About what the keys take that are objects.</summary>
    public long EntryBytes => Shards.Sum(static shard => Math.Max(0, shard.ResidentBytes - shard.Blocks.Bytes));

    /// <summary>Changed keys that the store does not have yet.</summary>
    public long DirtyKeys => Shards.Sum(static shard => (long)shard.Table.Counts.Dirty);

    public bool HasColdKeys => Array.Exists(Shards, shard => shard.HasColdKeys);

    /// <summary>Whether keys may have deadlines that only the store lists.</summary>
    public bool HasUnqueuedKeys =>
        Array.Exists(Shards, static shard => shard.HasColdKeys || (shard.HasKeysWithoutEntry && shard.KeysWithDeadline > 0));

    public long StoreVersion => Shards.Sum(shard => Volatile.Read(ref shard.StoreVersion));

    /// <summary>Counts keys that only the store has, and adds them to the digest. The lock of their shard is held, or nobody else is
    /// there yet.</summary>
    public void AddStored(int space, ushort partition, Slice added)
    {
        if (added.AwaitedFlush > 0)
        {
            Unswept.Add(Partitions.SliceOf(space, partition));
        }

        Partitions.Add(space, partition, added);
        Databases.Add(space, partition, added);
        Shard shard = ShardOf(partition);
        shard.Keys += added.Keys;
        shard.AddCold(space, partition, added.Keys);
        shard.KeysWithDeadline += added.KeysWithDeadline;
    }

    /// <summary>Forgets all keys of a slice in constant time; the lock of its shard is held. Its rows are left to <see cref="Purge"/>.</summary>
    public void Drop(int space, ushort partition)
    {
        Shard shard = ShardOf(partition);
        shard.Detach(space, partition);
        if (Partitions.Find(space, partition) is not { } slice)
        {
            return;
        }

        Count(space, partition, slice);
        shard.Keys -= slice.Keys;
        shard.KeysWithDeadline -= slice.KeysWithDeadline;
        Databases.CountsOf(space)?.Add(partition, -slice.Keys, -slice.KeysWithDeadline);
        Partitions.Remove(space, partition, slice);
        Unswept.Remove(slice);
        Ledger?[partition].Drop(space);
    }

    /// <summary>The same for all slices, none of which is unswept; all shards are locked.</summary>
    public void DropAll()
    {
        Array.ForEach(Shards, static shard => shard.DetachAll());
        Indexes.Clear();
        Partitions.Clear();
        Databases.Clear();
        for (ushort partition = 0; Ledger is { } ledger && partition < Limits.Partitions; partition++)
        {
            ledger[partition].DropAll();
        }
    }

    /// <summary>Writes the changed slices of a partition; the lock of its shard is held.</summary>
    public void WriteSlices(ushort partition, WriteBatch batch, RecordWriter row, ulong? sequence)
    {
        foreach ((int space, Slice slice) in Partitions.SlicesOf(partition))
        {
            slice.Sequence = sequence ?? slice.Sequence;
            Count(space, partition, slice);
            if (!slice.IsSaved(row))
            {
                SliceRows.Write(StorageKeys.Slice(space, partition), slice, batch, row);
            }
        }
    }

    /// <summary>Visits all index pages, each under its shard's lock, which is released in between.</summary>
    public void VisitPages(Action<Shard, SliceIndex, IndexPage> visit)
    {
        foreach (Shard shard in Shards)
        {
            SliceIndex[] slices;
            lock (shard.Lock)
            {
                slices = [.. shard.Table.Slices];
            }

            foreach (SliceIndex index in slices)
            {
                for (ulong from = index.Start; from < index.End;)
                {
                    lock (shard.Lock)
                    {
                        IndexPage page = index.PageOf(from);
                        from = page.End;
                        if (!index.IsDetached)
                        {
                            visit(shard, index, page);
                        }
                    }
                }
            }
        }
    }

    /// <summary>Who the key is that has this <see cref="StoredName"/>, which in database 0 is mostly what clients call
    /// it.
    /// </summary>
    public KeyIdentity Identify(ReadOnlySpan<byte> name)
    {
        ushort partition = PartitionOf(name);
        return new KeyIdentity(name, partition, HashOf(partition, name));
    }

    /// <summary>The partition of the key that a client calls so.</summary>
    public static ushort PartitionOf(ReadOnlySpan<byte> name) => KeyAddress.PartitionOf(name);

    /// <summary>The shard of the key that a client calls so.</summary>
    public Shard ShardOf(ReadOnlySpan<byte> name) => ShardOf(PartitionOf(name));

    /// <summary>The place of a key in the order of SCAN, and in the table of its shard.</summary>
    public ulong HashOf(ReadOnlySpan<byte> name) => HashOf(PartitionOf(name), name);

    /// <summary>The same, without computing the partition again.</summary>
    public ulong HashOf(ushort partition, ReadOnlySpan<byte> name) => KeyHash.Of(partition, name, _hashSeed);

    /// <summary>The existing keys of a space in a partition.</summary>
    public long CountIn(int space, ushort partition) => Partitions.Keys[partition] == 0 ? 0
        : space != 0 ? Databases.CountsOf(space)?.Keys[partition] ?? 0
        : Math.Max(0, Partitions.Keys[partition] - Databases.CountNumberedIn(partition));

    /// <summary>Those of them that have a deadline.</summary>
    public long CountWithDeadlineIn(int space, ushort partition) => space != 0
        ? Databases.CountsOf(space)?.KeysWithDeadline[partition] ?? 0
        : Partitions.KeysWithDeadline[partition] - Databases.CountNumberedIn(partition, withDeadline: true);

    public Shard ShardOf(ushort partition) => _shardOfRun[partition / Shard.PartitionsInRun];

    private void Count(int space, ushort partition, Slice slice)
    {
        slice.Keys = CountIn(space, partition);
        slice.KeysWithDeadline = CountWithDeadlineIn(space, partition);
    }
}
