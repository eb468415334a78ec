using Marekvs.Abstractions;
using Marekvs.Cluster.Coordination;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Simulation.Tests.Workloads;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests;

/// <summary>What a simulated cluster is like; drawn from the seed unless a test says otherwise.</summary>
internal sealed record SimulationOptions
{
    public RoutingSettings Routing { get; init; } = new(RoutesDestructive: true, RoutingSettings.AllCounters) { AllowsGlobalCoordinator = true };

    /// <summary>A time between comparisons that lets none come.</summary>
    public const long NeverMilliseconds = 1L << 40;

    /// <summary>Most runs are short, so that there are many; what takes long to go wrong shows in some that are not.
    /// </summary>
    private const int LongEvery = 25;

    public int Nodes { get; init; } = 3;

    /// <summary>How long commands and faults go on, in virtual milliseconds.</summary>
    public long ChaosMilliseconds { get; init; } = 6000;

    /// <summary>Within this time after everything works again all must be the same.</summary>
    public long SettleMilliseconds { get; init; } = 2000;

    /// <summary>Within this time after that all is forgotten that waits for everybody to know, or for a deadline to pass by the
    /// slowest clock.</summary>
    public long RestMilliseconds { get; init; } = 25_000;

    /// <summary>Time between checkpoints.</summary>
    public long CheckpointMilliseconds { get; init; } = 2000;

    /// <summary>Time between two looks of a node at what is due in its own data.</summary>
    public long TickMilliseconds { get; init; } = 100;

    /// <summary>Time between syncs of the journal; null where only checkpoints and the story sync it.</summary>
    public long? SyncMilliseconds { get; init; }

    /// <summary>How long a connection is silent before it counts as broken, on average.</summary>
    public int SilenceMilliseconds { get; init; } = 500;

    public int SegmentBytes { get; init; } = 64 * 1024;

    public long RetainBytes { get; init; } = 1L << 30;

    /// <summary>As with data far larger than memory: what the store has leaves memory soon, and every collection counts as large.
    /// </summary>
    public bool IsCold { get; init; }

    /// <summary>Whether the collections of a cold node count as medium instead: they are loaded as paged, and promoted after a few reads.</summary>
    public bool PromotesCollections { get; init; }

    /// <summary>Whether clients flush in any case; otherwise they do in one seed of four.</summary>
    public bool HasFlushes { get; init; }

    /// <summary>Records above which a result is built hidden.</summary>
    public int? LargeKeyRecords { get; init; }

    /// <summary>Bytes above which repair sends a value in parts.</summary>
    public int? SentWholeBytes { get; init; }

    /// <inheritdoc cref="Abstractions.Limits.PendingDeleteBytesMax"/>
    public int PendingDeleteBytesMax { get; init; } = Abstractions.Limits.PendingDeleteBytesMax;

    /// <summary>Whether counter resets, final removals and expired content leave memory at once.</summary>
    public bool StoresEveryTombstone { get; init; }

    /// <summary>Whether replicas apply all entries in parts.</summary>
    public bool SplitsEveryEntry { get; init; }

    /// <summary>Elements from which a trim is written as a range tombstone.</summary>
    public int RangeTombstoneElements { get; init; } = Limits.RangeTombstoneElementsMin;

    /// <summary>Peers' writes are applied late and interleaved; see <see cref="LateApplier"/>.</summary>
    public bool DefersApplies { get; init; }

    /// <summary>See <see cref="StoreGuard"/>.</summary>
    public bool GuardsStore { get; init; }

    /// <summary>See <see cref="LateApplier.StallsShards"/>; needs <see cref="DefersApplies"/>.</summary>
    public bool StallsShards { get; init; }

    /// <summary>Peers' entries are applied shard by shard wherever they can be; see <see cref="ParallelRuns.IsEager"/>.</summary>
    public bool AppliesInRuns { get; init; }

    /// <summary>Whether stores refuse all writes for a while, as on a full disk.</summary>
    public bool FailsCheckpoints { get; init; }

    /// <summary>Whether all clocks jump ahead by hours or days while nodes are cut off.</summary>
    public bool HasLongPartitions { get; init; }

    /// <summary>Whether most crashes interrupt a checkpoint.</summary>
    public bool InterruptsCheckpoints { get; init; }

    public ReplicationOptions Replication { get; init; } = new();

    /// <summary>Records whose digests are checked in a second; enough for some rounds in most runs.</summary>
    public int ScrubRecords { get; init; } = 500;

    /// <summary>How far a clock is wrong at most, in milliseconds.</summary>
    public int ClockSpread { get; init; } = 1500;

    public OwnershipOptions Ownership { get; init; } = new();

    /// <summary>How keys are read that a node does not hold; null when clients ask holders only.</summary>
    public ReadOptions? Reads { get; init; }

    /// <summary>Planted in the engine.</summary>
    public ReplicationFault Faults { get; init; }

    /// <summary>Planted in anti-entropy.</summary>
    public ExchangeFault ExchangeFault { get; init; }

    /// <summary>Faults of the network and of disks happen at all.</summary>
    public bool HasChaos { get; init; } = true;

    /// <summary>The steps from one chance of a fault to the next.</summary>
    public int StepsPerFault { get; init; } = 1;

    /// <summary>Disks are lost and nodes come and go, so that streams alone cannot bring everything.</summary>
    public bool LosesDisks { get; init; } = true;

    /// <summary>How long a message is under way at most; 0 when the seed says so.</summary>
    public int DelayMax { get; init; }

    /// <summary>XREAD sees an entry only once no older one can arrive from a connected node.</summary>
    public bool ReadsStable { get; init; }

    /// <summary>Few keys, which are often deleted.</summary>
    public bool IsNarrow { get; init; }

    /// <summary>Makes the families of which a seed takes all, or a few.</summary>
    public Func<IReadOnlyList<Family>> Families { get; init; } = Workload.All;

    /// <summary>Clients send scripts.</summary>
    public bool HasScripts { get; init; }

    /// <summary>Nodes often fail, and see nobody when they start again.</summary>
    public bool StartsAlone { get; init; }

    /// <summary>Disks are often lost, and a node knows that it is joining until it serves: so it takes bulk loads.</summary>
    public bool HasNewcomers { get; init; }

    /// <summary>Makes the extensions of a node at each start.</summary>
    public Func<SimulatedNode, object[]>? Extensions { get; init; }

    /// <summary>Called before a node's keyspace closes. After a crash, the disk has been copied by then.</summary>
    public Action<SimulatedNode>? Closing { get; init; }

    /// <summary>Whether nothing is ever compared.</summary>
    public bool HasOnlyStreams => Replication.CompareMilliseconds == NeverMilliseconds;

    /// <summary>
    /// Nothing is compared, and nothing needs to be: journals are kept, and no disk is lost. Messages overtake each other
    /// on their way over different links. What comparing would repair, and hide, shows.
    /// </summary>
    public static SimulationOptions StreamsAlone(int seed)
    {
        SimulationOptions options = From(seed);
        return options with
        {
            Nodes = 3,
            ChaosMilliseconds = 2500,
            SegmentBytes = 64 * 1024,
            RetainBytes = 1L << 30,
            LosesDisks = false,
            DelayMax = 400,
            IsNarrow = true,
            Replication = options.Replication with { CompareMilliseconds = NeverMilliseconds, BatchBytes = 300 },
        };
    }

    /// <summary>Clients send scripts; in every second seed nothing is compared, and what a script did must be there whole or not
    /// at all whenever somebody looks.</summary>
    public static SimulationOptions WithScripts(int seed) =>
        (seed % 2 == 0 ? StreamsAlone(seed) : From(seed)) with { HasScripts = true };

    /// <summary>Counters are reset, everything is deleted and jobs are acknowledged on nodes that start
    /// alone.</summary>
    public static SimulationOptions StartingAlone(int seed) =>
        From(seed) with { StartsAlone = true, ChaosMilliseconds = 3000 };

    /// <summary>Nodes begin empty where the journals of the others are short.</summary>
    public static SimulationOptions WithNewcomers(int seed)
    {
        SimulationOptions options = From(seed);
        return options with
        {
            HasNewcomers = true,
            ChaosMilliseconds = 4000,
            SegmentBytes = 4 * 1024,
            RetainBytes = 0,
            CheckpointMilliseconds = 200,

            // A load waits so long for a stream that does not begin, and again for a message that was lost.
            SettleMilliseconds = options.SettleMilliseconds + (2 * options.Replication.CompareTimeoutMilliseconds),
        };
    }

    /// <summary>What a seed stands for, at a pace of its own.</summary>
    public static SimulationOptions From(int seed)
    {
        SimulationOptions options = AtUsualPace(seed);
        var pace = new Pace(new Random(~seed));
        return options with
        {
            IsCold = seed % 5 == 2,
            PromotesCollections = seed % 10 == 7,
            DefersApplies = seed % 7 < 4,
            StallsShards = seed % 7 < 2,
            AppliesInRuns = seed % 7 is 1 or 3,
            GuardsStore = StoreGuard.Covers(seed),
            Replication = Pace.VaryLoads(pace.Vary(options.Replication), seed),
            CheckpointMilliseconds = pace.Time(seed % 10 == 2 ? 200 : options.CheckpointMilliseconds),
            TickMilliseconds = pace.Time(options.TickMilliseconds),
            SilenceMilliseconds = (int)pace.Time(options.SilenceMilliseconds),
            SettleMilliseconds = (long)(options.SettleMilliseconds * pace.Slowest),
            RestMilliseconds = (long)(options.RestMilliseconds * pace.Slowest),
        };
    }

    /// <summary>What a seed stands for, at the pace of real nodes.</summary>
    public static SimulationOptions AtUsualPace(int seed)
    {
        var random = new Random(seed);
        bool isTiny = random.Next(3) == 0;
        return new SimulationOptions
        {
            Nodes = random.Next(6) switch { 0 => 4, 1 => 5, _ => 3 },
            SegmentBytes = isTiny ? 4 * 1024 : 64 * 1024,
            RetainBytes = isTiny ? 0 : 1L << 30,
            ChaosMilliseconds = seed % LongEvery == 0 ? random.Next(4000, 12_000) : random.Next(400, 2000),
            Replication = new ReplicationOptions
            {
                BatchBytes = random.Next(2) == 0 ? 300 : 256 * 1024,
                WindowBytes = random.Next(3) == 0 ? 2000 : 4 * 1024 * 1024,
                ChunkBytes = random.Next(2) == 0 ? 100 : 128 * 1024,
                AbsentAfterMilliseconds = random.Next(4) == 0 ? 1500 : 3000,
            },
        };
    }

    /// <summary>Network partitions and TTLs last for days.</summary>
    public static SimulationOptions WithLongPartitions(int seed)
    {
        SimulationOptions options = From(seed);
        return options with
        {
            Families = Workload.Lasting,
            HasLongPartitions = true,
            StoresEveryTombstone = seed % 4 == 0,

            // A journal can deliver an expired value that its writer has purged. Only later rounds of repair remove it.
            SettleMilliseconds = 3 * options.SettleMilliseconds,
        };
    }

    /// <summary>Repair lists one key per page.</summary>
    public static SimulationOptions WithPagedKeyLists(int seed)
    {
        SimulationOptions options = From(seed);
        return options with { Replication = options.Replication with { KeyPageBytes = 1 } };
    }

    /// <summary>Repair sends every string as it sends a large one: beside patches, in bulk loads, and in the usual mix.</summary>
    public static SimulationOptions WithValueParts(int seed) =>
        (seed % 3 == 0 ? WithPatches(2 * seed) : seed % 3 == 1 ? WithNewcomers(seed) : From(seed)) with { SentWholeBytes = 0 };

    /// <summary>Time series are sealed only when writes become stable, so that happens quickly and between the faults.</summary>
    public static SimulationOptions WithSeries(int seed)
    {
        SimulationOptions options = From(seed);
        return options with
        {
            Families = Workload.Series,
            RangeTombstoneElements = seed % 2 == 0 ? 2 : 2048,
            ChaosMilliseconds = 3000,
            StepsPerFault = 4,
            ClockSpread = 20,
            Replication = options.Replication with { BeatMilliseconds = 20, StatusMilliseconds = 30 },
        };
    }

    /// <summary>Clients change parts of long strings; in every other seed nothing is compared.</summary>
    public static SimulationOptions WithPatches(int seed)
    {
        bool compares = seed % 2 == 0;
        SimulationOptions options = compares ? From(seed) : StreamsAlone(seed);
        return options with
        {
            IsNarrow = false,
            Families = () => Workload.Patched(compares),

            // Only repair brings a peer what was in a deleted segment, so the journal has to fit into its first.
            SegmentBytes = compares ? options.SegmentBytes : 16 * 1024 * 1024,
        };
    }
}
