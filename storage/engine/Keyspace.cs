using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The data of this node. A call enters the shards of its keys, its handler changes what is resident there, and one
/// journal entry commits it; checkpoints carry changes to the store later, off the reply path.
/// </summary>
public sealed class Keyspace : IReplica, IAsyncDisposable
{
    private readonly KeyspaceOptions _options;
    private readonly IStore _store;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Random _random;
    private readonly JournalLog _journal;
    private readonly JournalSyncer _syncer;
    private volatile SyncMode _sync;
    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly Notifications _notifications;
    private readonly ColdReader _reader;
    private readonly StoredKeyLearner _learner;
    private readonly Tombstones _tombstones;
    private readonly ChangeCommit _changes;
    private readonly WriteRefusals _refusals;
    private readonly CallWaits _waits;
    private readonly ShardLocks _locks;
    private readonly CallRunner _runner;
    private readonly BuildServices _builds;
    private readonly LargeKeyWork _largeKeys;
    private readonly List<RedoRecovery> _redone = [];
    private readonly ReplicationState _remembered;
    private readonly TombstoneSweeper _sweeper;
    private readonly JournalReader _journalReader;
    private readonly StreamTarget _streams;
    private readonly EntryRelay _relay;
    private readonly PartitionExchange _exchange;
    private readonly CopyStamps _copyStamps;
    private readonly BulkLoader _loader;
    private readonly KeyCopies _copies;
    private readonly PartitionHoldings _holdings;
    private readonly Incarnations _incarnations;
    private readonly DigestScrub _scrub;
    private readonly RangeSweeper _trims;
    private readonly NodeState _state;
    private readonly CheckpointRounds _rounds;
    private readonly ModuleRuntime _modules;
    private readonly Reaper _reaper;
    private readonly QuietCollection _collection;
    private readonly EvictionControl _eviction;
    private readonly JournalArchive? _archive;
    private readonly Task _whenFailed;

    private Task _incarnationSaved = Task.CompletedTask;

    // During the replay of the journal, the end of the last entry that was applied.
    private long? _replayed;
    private bool _disposed;

    /// <summary>Puts the parts together; nothing runs, and nothing is read yet.</summary>
    private Keyspace(
        KeyspaceOptions options,
        IStore store,
        JournalLog journal,
        CheckpointState? state,
        KeyTypeCatalog types,
        TimeProvider time,
        Random random,
        ILogger logger)
    {
        (_options, _store, _journal, _time, _random, _logger) = (options, store, journal, time, random, logger);
        journal.Node = options.Node;
        Start = state is null ? ReplicaStart.New
            : state.IsClean && journal.End == (long)store.Watermark ? ReplicaStart.Clean
            : ReplicaStart.Unclean;

        // The data.
        ulong hashSeed = state?.HashSeed ?? (ulong)random.NextInt64();
        _remembered = ReplicationState.Read(state?.Replication);
        _remembered.Applied.Confine(options.Partitions);
        var clock = new HybridClock(time, _remembered.Applied.Newest);
        var times = new DeadlineClock(time, clock);
        var jobs = new JobScheduler(options.RunsInline, logger);
        _data = new KeyspaceData(
            types, clock, times, options.Shards, hashSeed, options.MemoryMax, options.ResidentElementsMax, jobs)
        {
            Scratch = new ScratchFiles(options.JournalDirectory),
            Databases = new Databases(options.Databases),
            RangeSweeps = new RangeSweeps(jobs.Trims) { Threshold = options.RangeTombstoneElements },
            HiddenSweeps = new HiddenSweeps(jobs.Trims),
            Room = options.Room,
            PagesEagerly = options.PagesEagerly,
            CommitsEachPartition = options.CommitsEachPartition,
            LargeKeys = new LargeKeyLimits(options.LargeKeyRecords, options.SentWholeBytes)
            {
                SplitsEveryEntry = options.SplitsEveryEntry,
                WriteLimit = options.WriteLimit,
            },
            Kinds = new KindsInUse(types, options.RecordKindsFile, isNew: state is null, logger),
        };
        _data.Packing.IsEager = options.PacksEagerly;
        var counts = new CallCounts();
        _reader = new ColdReader(_data, store, counts, options.ReaderThreads, options.RunsInline, logger);
        _learner = new StoredKeyLearner(_data, store, logger);

        // What is applied, here and elsewhere.
        Origin origin = state?.Origin.Node == options.Node ? state.Origin : new Origin(options.Node, 1);
        _copyStamps = new CopyStamps(_data, clock.Last);
        var presence = new Presence(options.Cluster, _remembered.Held, _remembered.Applied, _copyStamps, options.Node);
        _context = new CausalContext(
            _data, time, clock, times, origin, _remembered.Applied, _remembered.Clears, presence, options.Cluster,
            options.ClockSkewMax)
        {
            Faults = options.Faults,
            HadPeers = _remembered.Cursors.Nodes.Length > 0,
        };

        // Calls.
        _notifications = new Notifications(options.EventSink, options.SubkeySink, types, presence);
        _tombstones = new Tombstones(_data, _context, _reader);
        _refusals = new WriteRefusals(journal, _data.Loads);
        _waits = new CallWaits(_data, counts, journal);
        var locks = _locks = new ShardLocks(_data.Shards);
        EngineCall newCall(Random draws) => new(_data, _context, _reader, _tombstones, _notifications, _refusals, locks, draws);
        var calls = new CallContexts([.. _data.Shards.Select(_ => newCall(NewRandom()))]);
        var conflicts = new ConflictFinder(_data, _context, [.. (options.Modules?.Extensions ?? []).OfType<IConflictObserver>()]);
        _changes = new ChangeCommit(_data, _context, _notifications, conflicts);
        var expiry = new Expiry(_context, _changes);
        var commit = new CallCommit(_data, _context, journal, _changes, expiry, options.EntryBytesMax);
        var outside = new OutsideCall(_data, _context, NewRandom, time);
        var history = new WriteHistory(_data, _context, journal, _reader, _tombstones, _changes, _waits.Arrivals);
        History = history;
        _runner = new CallRunner(_data, _context, locks, calls, commit, _reader, _refusals, _waits, outside, time)
        {
            TakeSnapshot = history.TakeSnapshot,
        };
        _builds = new BuildServices(_data, _context, _runner, _waits.Backlog, _notifications, logger);
        _largeKeys = new LargeKeyWork(_builds, time);
        _eviction = new EvictionControl(_data, _context, _runner, _reader, new Random((int)hashSeed));
        _reaper = new Reaper(_data, _context, _reader, expiry, newCall(NewRandom()), commit);
        _trims = new RangeSweeper(_data, new RangeSweepBatches(_data, _reader, _changes, newCall(random)));

        // Peers.
        ApplyLock applyLock = ApplyLock = new ApplyLock(_data);
        var watches = new PartitionWatches();
        StreamCursors cursors = _remembered.Cursors;
        _sweeper = new TombstoneSweeper(_data, _context, _reader, _tombstones, _changes);
        _journalReader = new JournalReader(
            _context, journal, _remembered.Starts, _waits.Backlog, _context.HadPeers, prefetches: !options.RunsInline);
        var overtaken = new OvertakenStreams(_context.Applied);
        var gate = new PublishGate(_data, _context);
        var appliers = new Pool<EntryApplier>(() => new EntryApplier(
            _data, _context, locks, journal, _reader, _tombstones, _changes, watches, _waits.Memory, applyLock, gate, logger));
        var deletes = new DeleteSweep(_data, _context, locks, _reader, _tombstones, _changes, _waits.Memory, applyLock);
        var batches = new BatchServices(
            _context, applyLock, cursors, overtaken, appliers, new ParallelRuns(_data, _context, journal, _changes, appliers), deletes,
            EntriesPerStep: options.RunsInline ? 1 : KeysAhead.Together)
        {
            Memory = options is { BackgroundWork: true, RunsInline: false } ? _waits.Memory : null,
        };
        _streams = new StreamTarget(_context, journal, gate, batches);
        _relay = new EntryRelay(_context, journal, batches);
        var chunks = new ChunkReader(_data, _reader);
        _exchange = new PartitionExchange(
            _data, _context, locks, journal, _reader, chunks, _tombstones, _changes, watches, overtaken,
            _waits.Memory, applyLock, deletes);
        _copies = new KeyCopies(
            _data, _context, journal, _reader, chunks, _tombstones, _changes, _copyStamps, _notifications.Peers, overtaken, applyLock);
        var partitions = new PartitionSweeper(_data, _context, _remembered.Held, _reader, _tombstones, _changes, new SweepPace(_data, journal));
        var damage = new StoreDamage(_data, store, logger);
        _holdings = new PartitionHoldings(
            _data, _context, journal, _remembered.Held, cursors, _copyStamps, partitions, damage, locks, applyLock);
        _incarnations = new Incarnations(_context, locks, journal, _remembered.Starts, _copyStamps);
        EngineCall newInlineCall() => new(_data, _context, _reader, _tombstones, _notifications, _refusals, locks, random)
        {
            Pages = { ReadsAtOnce = true },
        };
        var garbage = new GarbageSweeper(_data, _context, _reader, _changes, newInlineCall());
        _scrub = new DigestScrub(
            _data, times, _reader, garbage, options.ScrubRecordsPerSecond, options.ScrubInterval, logger);

        // The store.
        _state = new NodeState(_data, _context, journal, _remembered, hashSeed, applyLock);
        var pace = new CheckpointPace(
            options.CheckpointInterval, options.CheckpointIntervalUnderLoad, options.CheckpointBytes,
            options.SegmentBytes, options.CheckpointWriters);
        _rounds = new CheckpointRounds(_data, store, journal, pace, time, _state, _waits.Memory, () => RetainedFrom);
        Backup = new KeyspaceBackup(store, journal, _rounds, locks);
        Snapshots = new PartitionSnapshots(_context, store, journal, _rounds, _exchange);
        _archive = options.IsArchived ? new JournalArchive(_context, journal, options.JournalDirectory) : null;
        var feed = new ChangeFeed(_data, _context, _changes, _reader, newInlineCall);
        Export = new KeyspaceExport(_data, _context, store, _rounds, locks, feed, time);
        _loader = new BulkLoader(
            _data, _context, store, journal, _tombstones, _rounds, _exchange,
            () => Backup.Retained != long.MaxValue || _data.HasReplicas, applyLock);
        _whenFailed = Task.WhenAny(journal.WhenFailed, _rounds.WhenStoreFailed, _holdings.WhenRestartDue);
        StringLoader = new StringLoader(_data, _context, store, journal, _rounds, locks, _refusals, _notifications, _tombstones, _changes);
        var flushes = new FlushSweeper(_data, _context.Clears, _reader, _tombstones, _changes);
        _data.Unswept.SweepKey = flushes.Sweep;
        _modules = new ModuleRuntime(
            options.Modules?.Extensions ?? [], _data, _context, _remembered.Held.All, store, _reader.Keys, _runner,
            _rounds, logger);
        options.Modules?.Attach(_modules);

        // Background work.
        var upkeep = new Upkeep(_data, _context, journal);
        var cache = new StoreCache(_data, store, _runner);
        _collection = new QuietCollection(_data, journal, _rounds, time);
        jobs.Trims.Add(_trims.SweepAll).Add(new HiddenSweeper(_data, _context, _reader, _tombstones, _changes).SweepAll);
        jobs.Flushes.Add(flushes.SweepAll);
        jobs.Maintenance
            .Add(journal.RetryPrepare)
            .Add(damage.Look)
            .Add(_waits.Arrivals.RunAgain)
            .Add(() => upkeep.Forget(_waits.Memory))
            .Add(_sweeper.Sweep)
            .Add(new EditFolder(_data, _context, _tombstones, _changes).Sweep)
            .Add(partitions.Sweep)
            .Add(_learner.LearnIfDue)
            .Add(() => upkeep.PackIdleKeys(cache))
            .Add(_eviction.Review)
            .Add(_reaper.StepAsync)
            .Add(_modules.Tick)
            .Add(_largeKeys.Tick)
            .Add(garbage.Sweep)
            .Add(_scrub.Work);
        jobs.Checkpoints.Add(_rounds.RunDueAsync).Add(_rounds.ReclaimIfDue).Add(_rounds.HoldReserve);
        jobs.ForcedCheckpoints.Add(ForceCheckpointAsync);
        if (options.BackgroundWork)
        {
            jobs.AddWorker(JobOptions.Periodic)
                .Add(() => _collection.Look(isBusy: _reaper.IsBehind))
                .Add(() => upkeep.AdjustTicks(hasWork: _collection.IsDue || partitions.IsBusy));
        }

        _sync = options.Sync;
        _syncer = new JournalSyncer(journal, SyncInterval);
    }

    /// <inheritdoc/>
    public Origin Origin => _context.Origin;

    /// <inheritdoc/>
    public Guid JournalIdentity => _journal.Identity;

    /// <inheritdoc/>
    public ulong RecordFingerprint => _data.Kinds.Fingerprint;

    /// <inheritdoc/>
    IRecordKinds IReplica.Kinds => _data.Kinds;

    IKeyUsage IReplica.Usage => _eviction.Usage;

    /// <inheritdoc/>
    public VersionVector Applied
    {
        get
        {
            VersionVector applied = _context.Applied.Base;
            applied.Raise(Origin, _context.ClosedStamp());
            return applied;
        }
    }

    /// <inheritdoc/>
    public ReplicaStart Start { get; }

    Stamp IReplica.ClosedAtStart => _incarnations.ClosedAtOpen;

    /// <inheritdoc/>
    public IJournalSource Journal => _journalReader;

    /// <inheritdoc/>
    public IStreamTarget Streams => _streams;

    IEntryRelay IReplica.Relay => _relay;

    /// <inheritdoc/>
    IPartitionStore IReplica.Partitions => _exchange;

    IBulkLoader? IReplica.Loader => _store.CanLoad ? _loader : null;

    bool IReplica.AwaitsStore => _waits.Memory.HoldsPeers;

    bool IReplica.IsSavingIncarnation => !_incarnationSaved.IsCompleted;

    internal ApplyLock ApplyLock { get; }

    /// <inheritdoc/>
    public IKeyCopies Copies => _copies;

    /// <inheritdoc/>
    public IWriteHistory History { get; }

    /// <inheritdoc/>
    public IPartitionHoldings Holdings => _holdings;

    /// <summary>Copies the data while it is in use.</summary>
    public KeyspaceBackup Backup { get; }

    /// <summary>Copies partitions for a backup of the cluster.</summary>
    public PartitionSnapshots Snapshots { get; }

    /// <summary>Takes the strings of an import.</summary>
    public IStringLoader StringLoader { get; }

    /// <summary>Null without <see cref="KeyspaceOptions.IsArchived"/>.</summary>
    public IJournalArchive? Archive => _archive;

    /// <summary>Hands the data to a Redis.</summary>
    public KeyspaceExport Export { get; }

    /// <summary>The node's clock.</summary>
    public HybridClock Clock => _context.Clock;

    /// <summary>Classes of notifications raised; CONFIG SET notify-keyspace-events.</summary>
    public KeyspaceEvents EnabledEvents
    {
        get => _notifications.Enabled;
        set => _notifications.Enabled = value;
    }

    /// <summary>Whether notifications are raised here too for what other nodes wrote.</summary>
    public bool NotifiesRemote
    {
        get => _notifications.IncludesRemote;
        set => _notifications.IncludesRemote = value;
    }

    /// <summary>Learns which keys change.</summary>
    public KeyspaceObserver Observer
    {
        get => _notifications.Observer;
        set => _notifications.Observer = value;
    }

    /// <summary>Bytes that resident data may take; CONFIG SET maxmemory.</summary>
    public long MemoryMax
    {
        get => _data.Memory.BytesMax;
        set => _data.Memory.BytesMax = value;
    }

    /// <summary>How much data there may be in all, and what goes first; set by one thread at a time.</summary>
    public EvictionOptions Eviction
    {
        get => _eviction.Options;
        set => _eviction.Options = value;
    }

    /// <summary>Whether keys past their deadline are looked for; reading one always removes it.</summary>
    public bool ActiveExpiry
    {
        get => _reaper.IsEnabled;
        set => _reaper.IsEnabled = value;
    }

    /// <summary>Existing keys of the partitions held: copies of others are not counted.</summary>
    public long KeyCount => _context.Presence.CountKeys(_data);

    /// <inheritdoc cref="ClusterKnowledge.UsesFences"/>
    public bool UsesFences => _context.Cluster.UsesFences;

    /// <summary>Whether the journal takes writes; it does not when the disk is full or has refused a sync.</summary>
    public bool IsWritable => _journal.IsWritable;

    /// <summary>Whether the disk refused to sync the journal: nothing is written any more until the keyspace is opened
    /// again, and what was not synced may be lost.</summary>
    public bool HasJournalFailed => _journal.HasFailed;

    /// <summary>Completes when journal or store take nothing more until the keyspace is opened again, or a repair needs that.</summary>
    public Task WhenFailed => _whenFailed;

    /// <summary>Why no client may write now: an error with its code, empty when they may. What peers wrote is taken in
    /// nevertheless.</summary>
    public ReadOnlySpan<byte> WriteRefusal => _refusals.Find(freesSpace: false);

    /// <summary>The same for one command, which may be among those that run on a full disk.</summary>
    /// <param name="command">A command that writes.</param>
    public ReadOnlySpan<byte> FindWriteRefusal(CommandSpec command)
    {
        ArgumentNullException.ThrowIfNull(command);
        return _refusals.Find(WriteRefusals.FreesSpace(command));
    }

    /// <summary>Lets records of every kind be written: no other node has to know them.</summary>
    public void UseAllKinds() => _data.Kinds.Use([.. _data.Kinds.Known.Select(kind => kind.Tag)]);

    /// <summary>Refuses writes of clients from now on, or no longer.</summary>
    /// <param name="reason">An error with its code, or null.</param>
    public void RefuseWrites(string? reason) => _refusals.Set(reason);

    /// <summary>Says whether the data is a copy of a master's: see <see cref="CallTicket.IsOfMaster"/>. What expires is
    /// then hidden from clients, and kept until the master deletes it.</summary>
    /// <param name="hasMaster">Whether it is.</param>
    /// <param name="isReadOnly">Whether clients may only read while it is.</param>
    public void FollowMaster(bool hasMaster, bool isReadOnly) =>
        (_context.HasMaster, _refusals.IsReadOnly) = (hasMaster, hasMaster && isReadOnly);

    /// <summary>Where the journal ended when it was opened, how far it is synced, and where it ends.</summary>
    public (long Recovered, long Synced, long End) JournalPositions => (_incarnations.EndAtOpen, _journal.Synced, _journal.End);

    /// <summary>Whether replies to writes must wait for <see cref="WhenSynced"/>.</summary>
    public bool SyncBeforeReply => _sync == SyncMode.Always;

    /// <summary>When writes are made safe against power loss.</summary>
    public SyncMode Sync
    {
        get => _sync;
        set
        {
            if (value != _sync)
            {
                _sync = value;
                _syncer.ChangeInterval(SyncInterval);
            }
        }
    }

    private TimeSpan? SyncInterval =>
        _options.BackgroundWork && _sync == SyncMode.Interval ? _options.SyncInterval : null;

    /// <summary>Figures.</summary>
    public KeyspaceStatistics Statistics => new()
    {
        Keys = KeyCount,
        KeysWithDeadline = _context.Presence.CountKeysWithDeadline(_data),
        ResidentKeys = _data.Shards.Sum(shard => (long)shard.ResidentKeys),
        ResidentBytes = _data.Shards.Sum(shard => shard.ResidentBytes),
        MemoryMax = MemoryMax,
        Hits = _data.Shards.Sum(shard => Volatile.Read(ref shard.Hits)),
        Misses = _data.Shards.Sum(shard => Volatile.Read(ref shard.Misses)),
        ExpiredKeys = _data.Shards.Sum(shard => Volatile.Read(ref shard.Expired)),
        EvictedKeys = _eviction.Evicted,
        DataBytes = _eviction.DataBytes,
        DroppedEntries = _data.Shards.Sum(shard => Volatile.Read(ref shard.Dropped)),
        ColdCalls = _runner.ColdCalls,
        FetchingCalls = _runner.FetchingCalls,
        ParkedCalls = _waits.Counts.Parked,
        WaitingCalls = _waits.Counts.Waiting,
        JournalEntries = _journal.Appended,
        JournalBytes = _journal.End,
        JournalSegments = _journal.SegmentCount,
        BallastBytes = _journal.Room.BallastBytes,
        UnsyncedBytes = Math.Max(0, _journal.End - _journal.Synced),
        DirtyKeys = _data.DirtyKeys,
        Checkpoints = _data.Checkpoints.Completed,
        CheckpointFailures = _rounds.Failures,
        LastCheckpointAt = _rounds.LastAt,
        LastCheckpointMilliseconds = _rounds.LastMilliseconds,
        CheckpointRunning = _rounds.IsRunning,
        IsWritable = _journal.IsWritable,
        StorageFailures = _reader.Failures + (_learner.HasFailed ? 1 : 0),
        KnownOrigins = _context.Origins.Count,
        ScrubRounds = _scrub.Rounds,
        ScrubbedRecords = _scrub.Records,
        ScrubSkipped = _scrub.Skipped,
        DigestMismatches = _scrub.Mismatches,
        DamagedPartitions = _holdings.Damaged.Count,
        StoreBytes = _store.SizeBytes,
    };

    /// <inheritdoc/>
    public Stamp LatestAcceptable => _context.LatestAcceptable;

    /// <inheritdoc/>
    public Stamp ExpiredThrough => _context.Faults.HasFlag(ReplicationFault.WithholdClock)
        ? Stamp.Latest
        : Stamp.FromUnixMilliseconds(_context.Times.Read().Passed);

    /// <inheritdoc/>
    public long TombstoneCount => _data.Tombstones.Count + _data.StoredTombstones.Count;

    /// <summary>Mistakes that a test plants.</summary>
    internal ReplicationFault Faults
    {
        get => _context.Faults;
        set => _context.Faults = value;
    }

    /// <summary>The data.</summary>
    internal KeyspaceData Data => _data;

    /// <summary>Which writes are applied here and everywhere.</summary>
    internal CausalContext Context => _context;

    /// <summary>What records hold that no reader sees.</summary>
    internal Tombstones Tombstones => _tombstones;

    /// <summary>Opens a store for the rows of a keyspace.</summary>
    /// <param name="provider">Its provider.</param>
    /// <param name="context">Where, and with what settings.</param>
    /// <exception cref="StorageException">It cannot be opened.</exception>
    /// <exception cref="JournalException">It is of a later version.</exception>
    public static IStore OpenStore(IStorageProvider provider, StorageContext context)
    {
        ArgumentNullException.ThrowIfNull(provider);
        ArgumentNullException.ThrowIfNull(context);
        var tables = new LookupTables(StorageKeys.Heads, StorageKeys.Elements, StorageKeys.PrefixBytes);
        return provider.Open(context with { LookupTables = tables, BeforeConversion = CheckpointState.RaiseVersion });
    }

    /// <summary>Opens the journal and the store and replays what the store lacks.</summary>
    /// <param name="options">Settings.</param>
    /// <param name="store">The open store; the keyspace disposes it.</param>
    /// <param name="types">What the modules brought.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">Seeds everything random.</param>
    /// <param name="logger">Reports.</param>
    /// <exception cref="JournalException">The journal is damaged or does not belong to the store.</exception>
    public static Keyspace Open(
        KeyspaceOptions options, IStore store, KeyTypeCatalog types, TimeProvider time, Random random, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(types);
        ArgumentNullException.ThrowIfNull(random);
        Invariant.That(options.Shards is > 0 and <= ShardLocks.ShardsMax, "there are 1 to 64 shards");

        byte[]? stateBytes = store.Get(StorageKeys.State);
        CheckpointState? state = stateBytes is null ? null : CheckpointState.Read(stateBytes);
        byte[] fresh = new byte[16];
        random.NextBytes(fresh);
        JournalLog journal = JournalLog.Open(
            options.JournalDirectory, options.SegmentBytes, state?.Identity ?? new Guid(fresh), options.Repair, logger,
            options.SyncFile, preparesAhead: !options.RunsInline, options.HoldsDiskReserve);
        Keyspace? keyspace = null;
        try
        {
            CheckpointState.CheckBelongsTogether(state, store, journal, options.JournalDirectory);
            keyspace = new Keyspace(options, store, journal, state, types, time, random, logger);
            keyspace.Load(state);
            keyspace.Begin();
            return keyspace;
        }
        catch
        {
            keyspace?._data.Jobs.StopAsync().GetAwaiter().GetResult();
            keyspace?._reader.Dispose();
            journal.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Runs a command: enters the shards of its keys in order, runs the handler, commits one journal entry, writes the
    /// reply. Commands without keys run the same way without entering a shard.
    /// </summary>
    /// <param name="command">The row; arity is already checked.</param>
    /// <param name="args">The arguments.</param>
    /// <param name="session">The connection.</param>
    /// <param name="writer">Receives the reply.</param>
    /// <param name="ticket">The session's ticket.</param>
    /// <exception cref="StorageException">Data the command needs could not be read.</exception>
    public ExecuteOutcome Execute(
        CommandSpec command, CommandArgs args, ISession session, RespWriter writer, CallTicket ticket) =>
        Execute(command, args, session, writer, ticket, hashed: default);

    /// <summary>The same for a command of which <see cref="KeysAhead"/> has hashed an argument.</summary>
    public ExecuteOutcome Execute(
        CommandSpec command, CommandArgs args, ISession session, RespWriter writer, CallTicket ticket, HashedKey hashed) =>
        ticket is { WantsBuild: true }
            ? _largeKeys.Execute(command, args, session, writer, ticket)
            : _runner.Execute(command, args, session, writer, ticket, hashed);

    /// <summary>Completes, in the background, the commands that a node of format 3 has left in redo files. Call it once
    /// <see cref="KeyspaceOptions.Cluster"/> answers.</summary>
    public void ResumeCommands()
    {
        foreach (RedoRecovery command in _redone)
        {
            _largeKeys.Start(command.Run);
        }

        _redone.Clear();
    }

    /// <summary>Whether keys were renamed in a way that peers cannot follow. See <see cref="RewriteMovedKeysAsync"/>.</summary>
    public bool HasMovedKeys => _data.Moves.HasMovedKeys;

    /// <summary>Prepares the data of a standalone node for a cluster. No client may run meanwhile; reopen the keyspace afterwards.</summary>
    /// <exception cref="IOException">The disk is full.</exception>
    public async Task RewriteMovedKeysAsync()
    {
        // The redo file of an interrupted rewrite ends first.
        await _largeKeys.WhenIdle().ConfigureAwait(false);
        await CheckpointAsync().ConfigureAwait(false);
        _largeKeys.Start(worker => MovedKeyRewriter.Run(_builds, _store, worker));
        await _largeKeys.WhenIdle().ConfigureAwait(false);
        _data.Moves.NoteRewritten(_journal.End);
        await CheckpointAsync().ConfigureAwait(false);
    }

    /// <summary>Runs a transaction. The reply is an array of all replies; a nil array when a watched key had changed,
    /// and then nothing was run.</summary>
    /// <param name="transaction">The commands and the watched keys.</param>
    /// <param name="session">The connection.</param>
    /// <param name="writer">Receives the reply.</param>
    /// <param name="ticket">The session's ticket.</param>
    /// <exception cref="StorageException">Data the commands need could not be read.</exception>
    public ExecuteOutcome Execute(Transaction transaction, ISession session, RespWriter writer, CallTicket ticket)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return _runner.Execute(transaction, session, writer, ticket);
    }

    /// <summary>Creates an unbuffered temporary file on the data disk, or returns null if that is too full.</summary>
    /// <param name="freeBytesMin">The free space that the disk must have.</param>
    public Stream? TryCreateScratchFile(long freeBytesMin) => _data.Scratch!.TryCreateUnbuffered(freeBytesMin);

    /// <summary>Whether everything up to a journal position is synced.</summary>
    /// <param name="position">See <see cref="CallTicket.JournalPosition"/>.</param>
    public bool IsSynced(long position) => _journal.Synced >= position;

    /// <summary>Completes when everything up to a journal position is synced.</summary>
    /// <param name="position">See <see cref="CallTicket.JournalPosition"/>.</param>
    /// <exception cref="IOException">The disk refused, and so it never will be.</exception>
    public ValueTask WhenSynced(long position) => _syncer.WhenSynced(position);

    /// <inheritdoc/>
    public bool TrySync(long position)
    {
        bool isSynced = _journal.Synced >= position || _sync == SyncMode.No || _context.Faults.HasFlag(ReplicationFault.ClaimSynced);
        if (!isSynced && SyncBeforeReply)
        {
            // No interval does it, and no client waits for what peers wrote.
            _syncer.Hurry();
        }

        return isSynced;
    }

    /// <summary>Writes all changed records to the store and makes them durable.</summary>
    /// <param name="cancellation">Gives up waiting for a running checkpoint.</param>
    /// <exception cref="StorageException">The store failed; nothing is lost, the journal has it all.</exception>
    public Task CheckpointAsync(CancellationToken cancellation = default) => _rounds.RunAsync(flush: true, cancellation);

    /// <summary>Writes all changed records to the store and lets go of them in memory, so that they are read anew.
    /// </summary>
    /// <exception cref="StorageException">The store failed; nothing is lost.</exception>
    public async Task ReloadAsync()
    {
        await CheckpointAsync().ConfigureAwait(false);
        await Task.Run(_data.Memory.DropClean).ConfigureAwait(false);
    }

    /// <summary>One round of background work: expiry, what waited for others to know of it, a checkpoint if one is due.
    /// A timer sees to it unless <see cref="KeyspaceOptions.BackgroundWork"/> is off.</summary>
    public Task TickAsync() => _data.Jobs.TickAsync();

    /// <inheritdoc/>
    public void ReadDigest(ushort partition, Span<ulong> buckets)
    {
        lock (_data.ShardOf(partition).Lock)
        {
            _data.Partitions.Digest(partition, buckets);
        }
    }

    /// <inheritdoc/>
    public void TakeIncarnation(ushort incarnation, bool isComplete) =>
        (TryTakeIncarnation(incarnation, isComplete) ? CheckpointAsync() : Task.CompletedTask).GetAwaiter().GetResult();

    bool IReplica.TryStartIncarnation(ushort incarnation, bool isComplete)
    {
        bool isTaken;
        using (var all = new PartitionLock(_copies, partition: null))
        {
            if (!all.IsHeld || !_journal.CanAppendAtOnce(bytes: 0))
            {
                return false;
            }

            isTaken = TryTakeIncarnation(incarnation, isComplete);
        }

        _incarnationSaved = isTaken ? Task.WhenAll(_incarnationSaved, CheckpointAsync()) : _incarnationSaved;
        return true;
    }

    Task<KeyListing?> IReplica.AnswerAsync(KeyQuery query, CancellationToken cancellation) =>
        _modules.IsRunning ? _modules.Queries.AnswerAsync(query, cancellation) : Task.FromResult<KeyListing?>(null);

    bool IReplica.TryPauseApplies() => _journal.CanAppendAtOnce(bytes: 0) && ApplyLock.TryEnterExclusive();

    void IReplica.ResumeApplies() => ApplyLock.ExitExclusive();

    /// <summary>No peer may learn of the new number before a checkpoint ensures that it is never taken again.</summary>
    private bool TryTakeIncarnation(ushort incarnation, bool isComplete) =>
        !_context.Faults.HasFlag(ReplicationFault.KeepIncarnation) && _incarnations.TryTake(incarnation, isComplete);

    /// <summary>Checkpoints and closes journal and store.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        await _modules.DisposeAsync().ConfigureAwait(false);
        _eviction.Dispose();
        await _largeKeys.DisposeAsync().ConfigureAwait(false);
        _redone.ForEach(static command => command.Dispose());

        await using (_rounds.EndWithin(_options.CloseWithin).ConfigureAwait(false))
        {
            await _data.Jobs.StopAsync().ConfigureAwait(false);
            _state.IsClosing = true;
            if (_holdings.Close() is > 0 and int discarded)
            {
                _logger.LogWarning("Discarded {Count} damaged partitions; the next start copies them from peers.", discarded);
            }

            try
            {
                if (!_journal.HasFailed)
                {
                    await CheckpointAsync().ConfigureAwait(false);
                }
            }
            catch (Exception e) when (e is StorageException or IOException)
            {
                _logger.LogError(e, "The last checkpoint failed; all changes are still in the journal.");
            }
            catch (OperationCanceledException)
            {
                _logger.LogWarning(
                    "The last checkpoint was not done within {Seconds} s; the next start replays the rest from the journal.",
                    _options.CloseWithin.TotalSeconds);
            }
        }

        await _reader.DisposeAsync().ConfigureAwait(false);
        _syncer.Dispose();
        _journal.Dispose();
        _store.Dispose();
        _rounds.Dispose();
    }

    /// <summary>Sees to it that there is a copy here of a key that is not held; its owners tell of changes.</summary>
    /// <param name="name">The key's <see cref="StoredName"/>; it need not exist.</param>
    /// <returns>Null when it is held or copied; else completes when it is, or no owner can be reached.</returns>
    public Task? WhenCopied(ReadOnlySpan<byte> name) => _context.Presence.WhenHere(name);

    /// <summary>Brings copies of keys that the next commands of a client will ask for.</summary>
    /// <param name="database">The client's database.</param>
    /// <param name="names">Their keys.</param>
    /// <param name="ticket">The client's, which may have had a glance at some.</param>
    public Task FetchAheadAsync(int database, IEnumerable<byte[]> names, CallTicket? ticket = null) => _context.Presence.WhenAllHere(
        names.Select(name => StoredName.Of(_data.Databases.Spaces[database], name)).Where(name => ticket?.Glances?.Spare(name) != true));

    /// <summary>Adds a key of the next command that a client has sent to the glance that its parked call is about to take.
    /// </summary>
    /// <param name="ticket">The client's; see <see cref="CallTicket.IsAboutToGlance"/>.</param>
    /// <param name="database">The client's database.</param>
    /// <param name="command">The command.</param>
    /// <param name="name">Its key.</param>
    /// <returns>False when that command takes no glances: none behind it may be added.</returns>
    public bool TryGlanceAhead(CallTicket ticket, int database, CommandSpec command, ReadOnlySpan<byte> name)
    {
        ArgumentNullException.ThrowIfNull(ticket);
        ArgumentNullException.ThrowIfNull(command);
        GlanceUse use = SessionGlances.LikelyUseBy(command);
        ushort partition = KeyspaceData.PartitionOf(name);
        if (use != GlanceUse.None && !_context.Presence.IsHere(partition))
        {
            ticket.Glances!.Add(new KeyName(partition, StoredName.Of(_data.Databases.Spaces[database], name.ToArray())), use);
        }

        return use != GlanceUse.None;
    }

    /// <summary>A client has written at another node: it reads no copy here that lacks this.</summary>
    /// <param name="ticket">The client's.</param>
    /// <param name="node">Where.</param>
    /// <param name="position">Where the write ends in that node's journal.</param>
    /// <param name="partition">Of its keys; null when they may be anywhere.</param>
    public void NoteWriteElsewhere(CallTicket ticket, ushort node, long position, ushort? partition)
    {
        ArgumentNullException.ThrowIfNull(ticket);
        if (_context.Cluster.Leases?.MarkWrite(node, position, partition) is { } mark)
        {
            (ticket.Token ??= new CausalToken()).Add(new CausalDependency(node, position, mark, SpansPartitions: partition is null));
        }
    }

    /// <summary>Whether a key is known to be a large collection that is neither stored nor cached here.</summary>
    /// <param name="name">The key's <see cref="StoredName"/>.</param>
    public bool IsLargeRemote(ReadOnlySpan<byte> name) =>
        !_context.Presence.IsHere(KeyspaceData.PartitionOf(name), name) && _context.Presence.IsLarge(name);

    /// <inheritdoc cref="ILargeKeys.NearestReplicaOf"/>
    public ushort NearestReplicaOf(ushort partition) => _context.Cluster.Leases?.LargeKeys?.NearestReplicaOf(partition) ?? 0;

    /// <summary>Connected nodes have said how far they are: whoever waits for that looks again.</summary>
    public void LookForArrivals() => _waits.Arrivals.RunAgain();

    /// <summary>Keys that commands will soon ask for.</summary>
    public KeysAhead LookAhead() => new(_data, areWritten: false, _context);

    /// <summary>The same for commands that probably write.</summary>
    public KeysAhead LookAheadOfWrites() => new(_data, areWritten: true, _context);

    /// <summary>Reads keys from the store that the next commands of a client will ask for.</summary>
    /// <param name="database">The client's database.</param>
    /// <param name="names">What may be their keys.</param>
    public Task ReadAheadAsync(int database, IEnumerable<byte[]> names) =>
        _reader.ReadAhead(names.Select(name => StoredName.Of(_data.Databases.Spaces[database], name)));

    /// <summary>Keys that clients watch.</summary>
    public int CountWatchedKeys() => _data.Shards.Sum(shard => shard.Watches.Count);

    /// <summary>Keys that calls wait for, and those of them that a call also waits for to go.</summary>
    public (int All, int OfLoss) CountAwaitedKeys() =>
        (_data.Shards.Sum(shard => shard.Waiters.Count), _data.Shards.Sum(shard => shard.Waiters.CountOfLoss));

    /// <summary>Lets the calls run again that wait for a script to leave their shards: the host may have another answer
    /// for them by now. Those that do not get one wait on.</summary>
    public void StirQueues()
    {
        foreach (Shard shard in _data.Shards)
        {
            shard.Queue.Stir();
        }
    }

    /// <inheritdoc cref="ResidentKeys.EstimateTimeToLive"/>
    /// <param name="database">The database that is meant.</param>
    public long EstimateTimeToLive(int database = 0) =>
        _data.Resident.EstimateTimeToLive(_data.Databases.SpaceOf(database));

    /// <summary>How many databases there are.</summary>
    public int Databases => _data.Databases.Count;

    /// <summary>Existing keys of a database on this node, copies of others left out, and those that have a deadline.
    /// </summary>
    /// <param name="database">Its number.</param>
    public (long Keys, long KeysWithDeadline) CountKeys(int database) =>
        _context.Presence.Count(_data, _data.Databases.SpaceOf(database));

    /// <summary>The same for some partitions.</summary>
    /// <param name="database">Its number.</param>
    /// <param name="partitions">Partitions that this node holds.</param>
    public (long Keys, long KeysWithDeadline) CountKeys(int database, IReadOnlyList<ushort> partitions)
    {
        int space = _data.Databases.SpaceOf(database);
        return space != 0 && _data.Databases.CountsOf(space) is null
            ? default
            : (partitions.Sum(partition => _data.CountIn(space, partition)) - _data.Partitions.CountRetained(space, partitions),
                partitions.Sum(partition => _data.CountWithDeadlineIn(space, partition)));
    }

    /// <summary>The spaces of keys that databases stand for, to be changed and given to <see cref="MapDatabases"/>.
    /// </summary>
    public int[] MapOfDatabases => [.. _data.Databases.Spaces];

    /// <summary>Lets databases stand for other spaces of keys. Who watches keys of a database that changes sees a
    /// change, and who waits for one looks again.</summary>
    /// <param name="map">Gives one for each database, no two the same. It is asked while all shards are entered, so no
    /// swap overtakes its answer.</param>
    public void MapDatabases(Func<int[]> map)
    {
        ArgumentNullException.ThrowIfNull(map);
        _locks.Enter(_locks.All);
        try
        {
            int[] spaces = map();
            int[] before = _data.Databases.Spaces;
            if (before.AsSpan().SequenceEqual(spaces))
            {
                return;
            }

            _data.Databases.Spaces = spaces;
            Export.Feed.TellSwaps(before, spaces);
            foreach (Shard shard in _data.Shards)
            {
                shard.Watches.Rename(Renamed, name => MayExist(shard, name));
                shard.Waiters.Stir();
            }

            byte[] Renamed(byte[] stored)
            {
                int database = Array.IndexOf(before, StoredName.SpaceOf(stored));
                return database < 0 || spaces[database] == before[database]
                    ? stored
                    : StoredNameOf(database, StoredName.ForClients(stored));
            }
        }
        finally
        {
            _locks.Leave(_locks.All);
        }
    }

    private bool MayExist(Shard shard, byte[] stored)
    {
        ulong hash = _data.HashOf(stored);
        return shard.Find(hash, stored) is { } entry
            ? entry.HasContent && !_context.Times.Read().IsPast(entry.Deadline)
            : shard.MayHaveCold(hash, stored);
    }

    /// <summary>The <see cref="StoredName"/> of a key.</summary>
    /// <param name="database">Its database.</param>
    /// <param name="name">What clients call it.</param>
    public byte[] StoredNameOf(int database, ReadOnlySpan<byte> name)
    {
        int space = _data.Databases.SpaceOf(database);
        if (StoredName.IsPlain(space, name))
        {
            return name.ToArray();
        }

        byte[] stored = new byte[StoredName.PrefixBytes + name.Length];
        StoredName.Write(space, name, stored);
        return stored;
    }

    /// <summary>Tells who a stored key is for clients.</summary>
    /// <param name="stored">The <see cref="StoredName"/> of the key.</param>
    /// <param name="name">What clients call it.</param>
    /// <returns>Its database; -1 when none has it.</returns>
    public int DatabaseOf(ReadOnlySpan<byte> stored, out ReadOnlySpan<byte> name)
    {
        name = StoredName.ForClients(stored);
        return _data.Databases.NumberOf(StoredName.SpaceOf(stored));
    }

    internal void SyncJournal() => _journal.Sync();

    private Random NewRandom() => new(_random.Next());

    /// <summary>Brings in what the node knew when it stopped, in the order in which one thing builds on
    /// another.</summary>
    private void Load(CheckpointState? state)
    {
        var recovery = new Recovery(_data, _context, _reader, _tombstones, _changes, _holdings, _remembered.Starts);
        _data.Objects.Load(_store);
        _data.ValuePages.Store = _store;
        if (state is not null)
        {
            new StoreMigration(_data, _store, (done, total) => _options.Opening?.Advance(done, total), _time, _logger).Run(state);
        }

        _data.Moves.Load(_store);
        _journalReader.Floor = _data.Moves.FirstForPeers;
        bool isStoreAhead = recovery.LoadPartitions(_store, _journal.Sequence);
        _modules.Load(_store);
        _context.Clears.Load(_store);
        HiddenKeyCleanup.Load(_data, _store, _reader);
        _sweeper.Resume(_store);
        if (state is null)
        {
            // The hash seed orders what the store holds, so it is there before anything else is.
            _rounds.Run(JournalSegment.HeaderBytes);
            _store.Flush();
        }
        else if (state.IsClean || state.IsOutdated || isStoreAhead)
        {
            // From now on it is not clean: what is written next may be lost. The version is raised before the journal grows.
            _rounds.Run((long)_store.Watermark);
            _store.Flush();
        }

        // Before the replay, which needs not look up what the store surely has not.
        _learner.LearnIfDue();
        Replay(recovery);
        if (_data.RangeSweeps.All.Any(static sweep => sweep.Tombstone.WithCounters))
        {
            // The node may be about to meet peers, whose writes do not commute with such a sweep.
            _data.RangeSweeps.FinishAll();
        }

        recovery.End();
        _archive?.Begin(isNew: state is null);
        _redone.AddRange(RedoRecovery.Open(_builds, _journal, _options.JournalDirectory));
        _incarnations.Open();
        _relay.Open();
        _copyStamps.Open(Clock.Last);
        _context.Origins.Add([Origin, .. _context.Applied.Origins, .. _context.Clears.Origins]);
    }

    private void Replay(Recovery recovery)
    {
        const int CheckEveryBytes = 16 * 1024;
        const int ForgetEveryBytes = 256 * 1024;
        long from = Math.Max((long)_store.Watermark, JournalSegment.HeaderBytes);
        long lastCheckpoint = from;
        long started = _time.GetTimestamp();
        _replayed = from;
        new RangeJoins(_data, _context).Resume(_store, _reader);
        _journal.Read(from, (entry, end) =>
        {
            _trims.BeforeReplay(entry);
            recovery.Apply(entry, end - JournalEntry.Padded(entry.Length));
            bool checksMemory = end / CheckEveryBytes != _replayed / CheckEveryBytes;
            bool spillsDeletes = false;
            if (end / ForgetEveryBytes != _replayed / ForgetEveryBytes)
            {
                // The part of the upkeep that frees memory.
                _sweeper.SweepInReplay();
                _data.Packing.PackIdle(_time.GetUtcNow().ToUnixTimeSeconds());
                spillsDeletes = _context.ForgetClears();
            }

            _replayed = end;
            _options.Opening?.Advance(end - from, _journal.End - from);
            if (end - lastCheckpoint > _options.CheckpointBytes || _data.TombstoneRows.NeedsCheckpoint || spillsDeletes ||
                (checksMemory && _data.Memory.IsAnyExceeded()))
            {
                _rounds.Run(end);
                _data.Memory.Relieve();
                lastCheckpoint = end;
            }
        });
        _replayed = null;
        _rounds.BeginAt(from);
        if (recovery.Entries > 0)
        {
            _logger.LogInformation(
                "Journal: {Entries} entries replayed in {Milliseconds} ms.",
                recovery.Entries,
                (long)_time.GetElapsedTime(started).TotalMilliseconds);
        }
    }

    /// <summary>From now on the node works by itself.</summary>
    private void Begin()
    {
        _reader.Begin();
        if (!_options.RunsInline)
        {
            _syncer.Begin();
        }

        _data.Jobs.Begin(_options.BackgroundWork ? _time : null);
        if (_context.Cluster.IsAlone)
        {
            ResumeCommands();
        }
    }

    private async ValueTask<JobStatus> ForceCheckpointAsync()
    {
        if (_replayed is { } position)
        {
            _rounds.Run(position);
        }
        else
        {
            await _rounds.RunAsync(flush: false, CancellationToken.None).ConfigureAwait(false);
        }

        return JobStatus.Idle;
    }

    /// <summary>What a backup needs of the journal, and peers and the archive, as far as it is kept for them at all.</summary>
    private long RetainedFrom => Math.Min(
        Math.Min(Backup.Retained, Snapshots.Retained),
        Math.Max(Math.Min(_journalReader.Retained, _archive?.Retained ?? long.MaxValue), _journal.End - _options.RetainBytes));
}
