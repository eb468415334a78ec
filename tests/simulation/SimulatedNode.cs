using System.Buffers.Binary;
using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Simulation.Tests;

/// <summary>A whole node: engine and replication over a disk that can lose what was not synced.</summary>
internal sealed class SimulatedNode : IDisposable
{
    private readonly SimulationOptions _options;
    private readonly Random _random;
    private readonly ulong[] _roots = new ulong[Limits.Partitions];
    private readonly long[] _rootVersions = new long[Limits.Partitions];
    private int _rootsOf;
    private TemporaryDirectory _directory = TemporaryDirectory.InMemory();
    private SortedStore _store = new();
    private (TemporaryDirectory Directory, SortedStore Store, ushort[] Members, byte[]? RunFile)? _backup;
    private Keyspace? _keyspace;
    private long _tickAt;
    private long _syncAt;
    private CatchUp _catchUp = null!;
    private LateApplier _applier = null!;
    private bool _lacksPast = true;

    public SimulatedNode(ushort number, SimulationOptions options, Random random, long startMilliseconds)
    {
        Number = number;
        Members = new KnownMembers(number);
        _options = options;
        _random = random;
        long wrong = random.Next(-options.ClockSpread, options.ClockSpread + 1);
        Time = new JumpingTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(startMilliseconds + wrong));
    }

    public ushort Number { get; }

    /// <summary>The members, as far as gossip has told it of them.</summary>
    public KnownMembers Members { get; }

    public JumpingTimeProvider Time { get; }

    /// <summary>How much its clock gains, in thousandths.</summary>
    public int Drift { get; init; }

    /// <summary>Its region; change it only while the node is down.</summary>
    public string Region { get; set; } = "";

    /// <summary>Whether the process is suspended: it gets no ticks, and network events queue up.</summary>
    public bool IsHung { get; set; }

    public bool IsUp => _keyspace is not null;

    /// <summary>Whether clients are sent here: not before a node that is new, or lost something, has what the others that it
    /// reaches had when it met them. One that still has all it ever told them of goes on by itself.</summary>
    public bool IsServing => IsUp && (!_lacksPast || _catchUp.IsDone);

    public Keyspace Keyspace => _keyspace!;

    public IReplica Replica => Keyspace;

    public ModuleServices Modules { get; } = new();

    /// <summary>What it keeps from its next start on, if not what the options of all say.</summary>
    public Keeping? Keeps { get; set; }

    /// <summary>What subscribers would hear, once a test has switched that on.</summary>
    public List<(string Key, string Event)> Notifications { get; } = [];

    /// <summary>Whether the disk was replaced since the last start.</summary>
    public bool HasOldDisk { get; set; }

    /// <summary>The run history of budgets, a file that is synced whenever it is written.</summary>
    public byte[]? RunFile { get; set; }

    public SortedStore Store => _store;

    public Replicator Replicator { get; private set; } = null!;

    public RegionCatchUp RegionCatchUp { get; private set; } = null!;

    public LateReader Reader { get; private set; } = new();

    /// <summary>Reads what this node does not hold; null when clients ask holders only.</summary>
    public ReadThrough? Reads { get; private set; }

    public Conversations Conversations { get; private set; } = null!;

    public KeyspaceConnection Connection { get; private set; } = null!;

    /// <summary>Routes the commands of <see cref="RoutedClient"/>s.</summary>
    public SimulatedRouting Routing { get; private set; } = null!;

    /// <summary>Grows with every start: what was sent to an earlier life does not arrive.</summary>
    public int Life { get; private set; }

    /// <summary>Sees to it that the node keeps what it owns.</summary>
    public PartitionKeeper Keeper { get; private set; } = null!;

    /// <summary>Starts the node, which knows nobody then.</summary>
    public void Start(long now)
    {
        Members.Begin();
        Start(ViewOf(Members), now);
    }

    /// <summary>Starts the node.</summary>
    /// <param name="view">What it knows by itself.</param>
    /// <param name="now">Milliseconds.</param>
    public void Start(ClusterView view, long now)
    {
        _store.FailsCommits = false;
        var cluster = new ClusterKnowledge();
        Modules.Register([.. _options.Extensions?.Invoke(this) ?? [], new ConflictCheck()]);
        var options = new KeyspaceOptions
        {
            JournalDirectory = _directory.Path,
            Node = Number,
            Shards = 2,
            SegmentBytes = _options.SegmentBytes,
            RetainBytes = _options.RetainBytes,
            ResidentElementsMax = _options.IsCold && !_options.PromotesCollections ? 1 : 4096,
            PagesEagerly = _options.IsCold && _options.PromotesCollections,
            CommitsEachPartition = _options.InterruptsCheckpoints,
            ScrubRecordsPerSecond = _options.ScrubRecords,
            ScrubInterval = TimeSpan.FromSeconds(3),
            CheckpointInterval = TimeSpan.FromMilliseconds(_options.CheckpointMilliseconds),
            ReaderThreads = 1,
            BackgroundWork = false,
            RunsInline = true,
            LargeKeyRecords = _options.LargeKeyRecords,
            SentWholeBytes = _options.SentWholeBytes,
            SplitsEveryEntry = _options.SplitsEveryEntry,
            RangeTombstoneElements = _options.RangeTombstoneElements,
            PacksEagerly = Number % 2 == 0,
            Cluster = cluster,
            Modules = Modules,
            EventSink = (_, name, key) => Notifications.Add((System.Text.Encoding.Latin1.GetString(key), name)),
            Partitions = _options.Ownership.Partitions,
            Faults = _options.Faults & ReplicationFault.ForgetCopyWrites,
        };
        _keyspace = Keyspace.Open(
            options, _store, SimulatedModules.Table.Types, Time, new Random(_random.Next()), NullLogger.Instance);
        _keyspace.Faults = _options.Faults;
        _keyspace.Context.PendingDeleteBytesMax = _options.PendingDeleteBytesMax;
        _keyspace.Data.Tombstones.WeightMaxInTests = _options.StoresEveryTombstone ? 0 : null;
        _keyspace.Context.HadPeers |= _options.StoresEveryTombstone;

        if (_options.GuardsStore)
        {
            StoreGuard.Attach(_store);
        }

        // It works before there is a cluster.
        Keyspace.TickAsync().GetAwaiter().GetResult();
        IncarnationGuard.Start(_keyspace, _random);
        var outbox = new Queue<Outgoing>();
        Keeper = new PartitionKeeper(_keyspace, _options.Ownership with { Keeps = Keeps ?? _options.Ownership.Keeps }, outbox);
        Reader = new LateReader();
        ((StreamTarget)_keyspace.Streams).Runs.IsEager = _options.AppliesInRuns;
        _applier = new LateApplier(_keyspace, _options.DefersApplies ? _random.Next() : null) { StallsShards = _options.StallsShards };
        Replicator = new Replicator(_keyspace, Keeper, _options.Replication with { Fault = _options.ExchangeFault }, _random, outbox)
        {
            Background = Reader.Read,
            Applies = _applier.Queues,
        };
        Reads = _options.Reads is { } reads
            ? new ReadThrough(_keyspace, reads, outbox, _random.Next(), Keeper, Replicator, Reader.Read, wake: static () => { })
            : null;
        cluster.Leases = Keeper.IsPartial ? Reads?.Table : null;
        Routing?.Dispose();
        Routing = new SimulatedRouting(this, _options, outbox);
        var clocks = new ClockWatch(() => Time.GetUtcNow().ToUnixTimeMilliseconds(), outbox) { RoundTrips = Replicator.RoundTrips };
        IPeerProtocol[] protocols = [Keeper, Replicator, Replicator.Barrier, Routing.Protocol, clocks, new UsageReports(Replica.Usage, Keeper, outbox)];
        RegionCatchUp = new RegionCatchUp(_keyspace, Keeper, Replicator, outbox);
        protocols = [.. protocols, RegionCatchUp];
        Conversations = new Conversations(outbox, Reads is null ? protocols : [.. protocols, Reads]);
        Reads?.Holder.Applies = _applier.Queues;
        _applier.Attach(Conversations);
        _catchUp = new CatchUp(_keyspace, Keeper);
        cluster.IsActive = Replicator.IsActive;
        cluster.StableThrough = Replicator.StableThrough;
        cluster.AbsentKnowThrough = () => Replicator.Stability.AbsentKnowThrough;

        // Replication has its own thread, which can run before the first view.
        Conversations.Tick(now);
        Keyspace.TickAsync().GetAwaiter().GetResult();
        Follow(view, now);
        Reads?.BlindWrites.Clocks = clocks;
        cluster.ClocksBehind = () => clocks.Behind;
        cluster.AwaitedWriters = _options.ReadsStable ? () => Replicator.ConnectedWriters : null;
        cluster.AwaitedRegions = _options.ReadsStable ? Replicator.Barrier.Regions : null;
        Connection = new KeyspaceConnection(1, _keyspace, SimulatedModules.Table);
        _keyspace.ResumeCommands();
        Modules.StartAsync(CancellationToken.None).GetAwaiter().GetResult();
        _tickAt = _syncAt = now;
        Life++;
    }

    /// <summary>How it sees the members.</summary>
    public ClusterView View { get; private set; } = null!;

    /// <summary>The node sees the members otherwise.</summary>
    public void Follow(ClusterView view, long now)
    {
        View = view;
        Keeper.IsSettled = view.Unmet.Count == 0;
        Conversations.Follow(view, now);
    }

    /// <summary>The cluster ID in its handshakes; null while it connects to nobody.</summary>
    public ClusterId? MeshId { get; set; } = default(ClusterId);

    /// <summary>Whether it knows where a node is, and would connect to it.</summary>
    public bool Knows(SimulatedNode other) => MeshId is not null && MeshId == other.MeshId && View.Find(other.Number) is not null;

    public void Tick(long now)
    {
        if (IsHung)
        {
            return;
        }

        if (now >= _syncAt && _options.SyncMilliseconds is { } interval)
        {
            _syncAt = now + interval;
            Sync();
        }

        RunTurn(() =>
        {
            Reader.CatchUp(now);
            _applier.CatchUp(now);
            Routing.Tick(now);
            Conversations.Tick(now);
        });
        if (now >= _tickAt)
        {
            _tickAt = now + _options.TickMilliseconds;
            Keyspace.TickAsync().GetAwaiter().GetResult();
            if (_options.IsCold)
            {
                Keyspace.Data.Memory.DropClean();
            }
        }
    }

    /// <summary>Runs a turn of the replication thread, which survives a failure of the store. Only an injected one is expected.</summary>
    public void RunTurn(Action turn)
    {
        try
        {
            turn();
        }
        catch (StorageException) when (_store.FailsCommits || _store.IsDamaged)
        {
            // A real node logs it.
        }
    }

    /// <summary>Kills the node.</summary>
    /// <param name="losesTail">Whether the machine lost power: what was not synced is gone.</param>
    public void Crash(bool losesTail)
    {
        if (_options.InterruptsCheckpoints && Keyspace.Statistics.JournalEntries % 3 > 0)
        {
            InterruptCheckpoint();
        }

        long synced = Keyspace.Statistics.JournalBytes - Keyspace.Statistics.UnsyncedBytes;
        TemporaryDirectory directory = CopyJournal(losesTail ? synced : long.MaxValue);
        SortedStore store = _store.Clone();
        Close();
        _lacksPast |= losesTail;
        _directory.Dispose();
        (_directory, _store) = (directory, store);
    }

    /// <summary>Stops the node in good order.</summary>
    public void Stop() => Close();

    public void Sync() => Keyspace.SyncJournal();

    /// <summary>Until the next start only checkpoints sync the journal.</summary>
    public void StallSyncs() => _syncAt = long.MaxValue;

    /// <summary>Until the next start, neither background expiry nor checkpoints run.</summary>
    public void StallBackgroundWork() => _tickAt = long.MaxValue;

    /// <summary>The disk is replaced by an empty one; the node is down.</summary>
    public void Wipe()
    {
        _lacksPast = true;
        _directory.Dispose();
        (_directory, _store) = (TemporaryDirectory.InMemory(), new SortedStore());
        RunFile = null;
        Members.Restore([]);
    }

    /// <summary>Copies the disk.</summary>
    /// <param name="isSnapshot">Whether it copies all files, unlike a node backup.</param>
    public void BackUp(bool isSnapshot = false)
    {
        _backup?.Directory.Dispose();
        _keyspace?.SyncJournal();
        _backup = (CopyJournal(long.MaxValue), _store.Clone(), Members.Memory, isSnapshot ? RunFile : null);
    }

    /// <summary>Puts the copy of the disk in place; the node is down.</summary>
    /// <returns>False when there is none.</returns>
    public bool Restore()
    {
        if (_backup is not var (directory, store, members, runFile))
        {
            return false;
        }

        _lacksPast = HasOldDisk = true;
        _directory.Dispose();
        (_directory, _store, RunFile) = (directory, store, runFile);
        Members.Restore(members);
        _backup = null;
        return true;
    }

    /// <summary>Looks whether this node has what others had when it met them.</summary>
    /// <param name="serving">Nodes that clients are sent to.</param>
    /// <returns>Whether it has, from now on.</returns>
    public bool CatchUpWith(IReadOnlyCollection<SimulatedNode> serving)
    {
        HashSet<ushort> reached = [];
        foreach (PeerSession session in Replicator.Sessions)
        {
            if (!session.IsConnected)
            {
                _catchUp.Forget(session.Node);
            }
            else if (serving.Any(node => node.Number == session.Node))
            {
                reached.Add(session.Node);
            }
        }

        return (reached.Count > 0 || serving.Count == 0) && _catchUp.Look(ViewOf(reached), Replicator.Sessions);
    }

    /// <summary>The databases of keys; what is not named is in database 0.</summary>
    public IReadOnlyDictionary<string, int> Databases { get; set; } = new Dictionary<string, int>();

    /// <summary>Runs a command in the database of its keys.</summary>
    public string Run(params string[] args)
    {
        Select(args);
        return Connection.RunArguments(args);
    }

    /// <summary>Runs a command in a database.</summary>
    public string RunIn(int database, params string[] args)
    {
        Connection.Database = database;
        return Connection.RunArguments(args);
    }

    /// <summary>Lets the connection be in the database of the keys of a command.</summary>
    public void Select(string[] args) =>
        Connection.Database = args.Select(word => Databases.GetValueOrDefault(word))
            .FirstOrDefault(static number => number != 0);

    /// <summary>Time passes for this node.</summary>
    public void Advance(int milliseconds) =>
        Time.Advance(TimeSpan.FromTicks(TimeSpan.TicksPerMillisecond * milliseconds * (1000 + Drift) / 1000));

    /// <summary>The bulk strings of an answer.</summary>
    public string[] RunMany(params string[] args)
    {
        string[] lines = Run(args).Split("\r\n");
        return [.. lines.Where((_, i) => i >= 2 && i % 2 == 0).Where(line => line.Length > 0)];
    }

    /// <summary>The roots of all partitions; only those that changed are asked for again.</summary>
    public ReadOnlySpan<ulong> Roots()
    {
        if (_rootsOf != Life)
        {
            _rootsOf = Life;
            Array.Fill(_rootVersions, -1);
        }

        for (ushort i = 0; i < _roots.Length; i++)
        {
            long version = Replica.Partitions.VersionOf(i);
            if (_rootVersions[i] != version)
            {
                (_rootVersions[i], _roots[i]) = (version, Replica.Partitions.RootOf(i));
            }
        }

        return _roots;
    }

    public void Dispose()
    {
        Close();
        _directory.Dispose();
        _backup?.Directory.Dispose();
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"n{Number}");

    /// <summary>What gossip has told.</summary>
    public ClusterView ViewOf(KnownMembers members) =>
        ViewOf(members.Met.Where(node => node != Number)) with { Unmet = members.Unmet, Removed = members.Removed };

    /// <summary>All nodes keep everything, and the others are active.</summary>
    public ClusterView ViewOf(IEnumerable<ushort> others)
    {
        ushort[] nodes = [.. others.Append(Number).Order()];
        OwnerTable owners = Placements.Of(nodes, nodes.Length);
        MemberState own = _options.HasNewcomers && _lacksPast && !IsServing ? MemberState.Joining : MemberState.Active;
        return new ClusterView(
            1,
            [.. nodes.Select(n => new ClusterMember(new Origin(n, 1), n == Number, n == Number ? own : MemberState.Active))],
            nodes.Length, owners, owners);
    }

    /// <summary>Stores some partitions, or all, but not the watermark.</summary>
    private void InterruptCheckpoint()
    {
        long entries = Keyspace.Statistics.JournalEntries;
        long batches = entries % 2 == 0 ? entries % 7 : long.MaxValue;
        _store.RefusesBatch = batch => batch.Watermark is not null || batches-- <= 0;
        Assert.ThrowsExactly<StorageException>(() => Keyspace.CheckpointAsync().GetAwaiter().GetResult());
    }

    private void Close()
    {
        if (IsUp)
        {
            _options.Closing?.Invoke(this);
        }

        _lacksPast &= !(IsUp && _catchUp.IsDone);
        _keyspace?.DisposeAsync().AsTask().GetAwaiter().GetResult();
        (_keyspace, IsHung) = (null, false);
    }

    private TemporaryDirectory CopyJournal(long synced)
    {
        var copy = TemporaryDirectory.InMemory();
        foreach (string path in Directory.GetFiles(_directory.Path, "*.journal"))
        {
            byte[] bytes = File.ReadAllBytes(path);
            long first = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(24));
            if (first >= synced)
            {
                continue;
            }

            if (first + bytes.Length >= synced)
            {
                // The file ends here, and so does the journal.
                bytes.AsSpan((int)(synced - first)).Clear();
                BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(64), 0);
            }

            File.WriteAllBytes(copy.Combine(Path.GetFileName(path)), bytes);
        }

        return copy;
    }
}
