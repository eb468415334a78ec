using System.Net;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Parameters;
using Marekvs.Host.Settings;
using Marekvs.Host.Sharing;
using Marekvs.Host.Tls;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Builtins;

/// <summary>The state of a node that the server commands share. Plugins see parts of it through the services.</summary>
internal sealed class ServerContext
{
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(20);

    private readonly Lock _opening = new();
    private readonly Lock _refusing = new();
    private volatile Keyspace? _keyspace;
    private ICluster? _cluster;
    private long? _memoryMax;
    private KeyspaceEvents? _events;
    private SyncMode? _sync;

    public required NodeSettings Settings { get; init; }

    public required LiveSettings Live { get; init; }

    public required NodeMemory Memory { get; init; }

    public required ClientRegistry Clients { get; init; }

    /// <summary>Runs commands for handlers.</summary>
    public required NestedCommands Nested { get; init; }

    public required NodeLifetime Lifetime { get; init; }

    public required BackgroundJobs Jobs { get; init; }

    public IReadOnlyList<IModule> Modules { get; set; } = [];

    public required TimeProvider Time { get; init; }

    /// <summary>What databases stand for.</summary>
    public required SwappedDatabases Swapped { get; init; }

    /// <summary>Forty hexadecimal digits, new at each start.</summary>
    public required string RunId { get; init; }

    /// <summary>The plugin that replicates with Redis servers.</summary>
    public IRedisReplication? Replication { get; set; }

    public required RdbModuleCatalog RdbModules { get; init; }

    public IReadOnlyList<IInfoFields> InfoFields { get; set; } = [];

    public RuntimeConfig Config { get; } = new();

    /// <summary>Hands over to the other nodes while the node runs.</summary>
    public required NodeDrain Drain { get; init; }

    /// <summary>When the process started.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>The data, once it is open.</summary>
    public Keyspace Keyspace => _keyspace ?? throw new InvalidOperationException("the keyspace is not open yet");

    /// <summary>Whether the data is open.</summary>
    public bool IsOpen => _keyspace is not null;

    /// <summary>How far the data is on its way to being open.</summary>
    public required KeyspaceOpening Opening { get; init; }

    /// <summary>The figures of the data, as far as there are any.</summary>
    public KeyspaceStatistics Figures => _keyspace?.Statistics ?? new KeyspaceStatistics
    {
        MemoryMax = MemoryMax,
        IsWritable = true,
        LastCheckpointAt = StartedAt.ToUnixTimeMilliseconds(),
    };

    /// <summary>Bytes that data may take in memory.</summary>
    public long MemoryMax
    {
        get => _keyspace?.MemoryMax ?? _memoryMax ?? Settings.MemoryMax;
        set => Change(keyspace => keyspace.MemoryMax = value, () => _memoryMax = value);
    }

    /// <summary>Classes of notifications raised.</summary>
    public KeyspaceEvents EnabledEvents
    {
        get => _keyspace?.EnabledEvents ?? _events ?? Settings.Get(SettingTable.Events);
        set => Change(keyspace => keyspace.EnabledEvents = value, () => _events = value);
    }

    /// <summary>When writes are made safe against power loss.</summary>
    public SyncMode Sync
    {
        get => _keyspace?.Sync ?? _sync ?? Settings.Get(SettingTable.Sync);
        set => Change(keyspace => keyspace.Sync = value, () => _sync = value);
    }

    /// <summary>The cluster; one that is awaited until the data is open.</summary>
    public ICluster Cluster
    {
        get => _cluster ?? throw new InvalidOperationException("the cluster is not known yet");
        set
        {
            _cluster = value;
            Clients.Mode = ShowsCluster ? "cluster" : "standalone";
            Clients.Zone = value.View.Self.Zone;
        }
    }

    /// <summary>Whether clients that look for a cluster without being told to are to find one.</summary>
    public bool ShowsCluster => Cluster.IsDistributed && Settings.Get(SettingTable.ShowsCluster);

    /// <summary>The command table; complete once every builtin has registered.</summary>
    public CommandTable Table { get; set; } = new([]);

    public required NodeTls Tls { get; init; }

    public required MemberPorts Ports { get; init; }

    /// <summary>The port that the cluster tells of: the plain one, else that for TLS.</summary>
    public int AnnouncedPort => RespEndPoint?.Port ?? Ports.Own.Tls;

    /// <summary>Where clients connect without TLS, once the node listens.</summary>
    public IPEndPoint? RespEndPoint { get; set; }

    /// <summary>Where HTTP is served, once the node listens.</summary>
    public IPEndPoint? HttpEndPoint { get; set; }

    public ServerStatistics Statistics => Clients.Statistics;

    public TimeSpan Uptime => Time.GetUtcNow() - StartedAt;

    /// <summary>A number that a plugin supplies for INFO, or null.</summary>
    public long? ReadField(string name) => InfoFields.Select(fields => fields.ReadField(name)).FirstOrDefault(static value => value is not null);

    /// <summary>Serves clients, lets them only read or refuses them, as the cluster says.</summary>
    public void FollowCluster()
    {
        if (_keyspace is null)
        {
            Clients.Refuse(Cluster.Refusal);
            return;
        }

        // Whoever has looked last has the last word.
        lock (_refusing)
        {
            Clients.Scripts.Bans = Replication?.Bans ?? ReplicaBans.None;
            string? refusal = Cluster.Refusal ?? RefusalOf(Clients.Scripts.Bans);
            string? writeRefusal = Cluster.WriteRefusal;
            Lifetime.IsRefusing = refusal is not null || writeRefusal is not null;
            Clients.Refuse(refusal);
            Keyspace.RefuseWrites(writeRefusal);
        }
    }

    /// <summary>Lets bound and policy hold as they are set now: together, for either alone might evict what both would
    /// keep.</summary>
    public void FollowEviction() => Change(keyspace => keyspace.Eviction = Live.EvictionInForce, static () => { });

    /// <summary>Refuses clients while a script runs for too long, those too that wait for it already.</summary>
    public void FollowScripts()
    {
        Clients.FollowScripts();
        _keyspace?.StirQueues();
    }

    /// <summary>Hands over to the other nodes, as long as the grace period lasts; clients are served meanwhile.</summary>
    /// <returns>Whether they took over in time.</returns>
    public async Task<bool> LeaveClusterAsync()
    {
        using var grace = new CancellationTokenSource(LeaveWithin, Time);
        await Cluster.LeaveAsync(grace.Token);
        return !grace.IsCancellationRequested;
    }

    /// <summary>Builtins register before the data is touched, so that all mistakes show first; they run after this.
    /// </summary>
    public void Open(Keyspace keyspace, ICluster cluster)
    {
        ArgumentNullException.ThrowIfNull(keyspace);
        lock (_opening)
        {
            keyspace.MemoryMax = MemoryMax;
            Memory.Governor.Attach(keyspace);
            keyspace.Eviction = Live.EvictionInForce;
            keyspace.EnabledEvents = EnabledEvents;
            keyspace.Sync = Sync;
            Cluster = cluster;
            _keyspace = keyspace;
        }
    }

    /// <summary>Why clients must not be served now: an error with its code, or null.</summary>
    private static string? RefusalOf(ReplicaBans bans) =>
        bans.HasFlag(ReplicaBans.AllData) ? Encoding.ASCII.GetString(RespErrors.Loading)
        : bans.HasFlag(ReplicaBans.StaleData) ? Encoding.ASCII.GetString(RespErrors.MasterDown)
        : null;

    /// <summary>Changes the data's own setting, or what it is to begin with.</summary>
    private void Change(Action<Keyspace> ofKeyspace, Action before)
    {
        lock (_opening)
        {
            if (_keyspace is { } keyspace)
            {
                ofKeyspace(keyspace);
            }
            else
            {
                before();
            }
        }
    }
}
