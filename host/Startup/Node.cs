using System.Net.Sockets;
using System.Security.Cryptography;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.ClusterWide;
using Marekvs.Host.Commands;
using Marekvs.Host.Extensions;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>A running node: sockets, data and cluster. It answers before its data is open, and stops answering before
/// its data is closed.</summary>
internal sealed class Node : IAsyncDisposable
{
    private static readonly TimeSpan DiskCheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>The shared maps that the host itself needs from its cluster before it serves.</summary>
    private static readonly string[] RequiredMaps = [SwappedDatabases.MapName, ClusterUsers.MapName, ClusterParameters.MapName];

    private readonly NodeBlueprint _blueprint;
    private readonly DataDirectory _data;
    private readonly Keyspace _keyspace;
    private readonly ICluster _cluster;
    private readonly CallRouter? _router;
    private readonly Listeners _listeners;
    private readonly ILogger _logger;
    private readonly RunningExtensions _extensions;

    private Node(
        NodeBlueprint blueprint, DataDirectory data, Keyspace keyspace, ICluster cluster, CallRouter? router, Listeners listeners)
    {
        _blueprint = blueprint;
        _data = data;
        _keyspace = keyspace;
        _cluster = cluster;
        _router = router;
        _listeners = listeners;
        _logger = blueprint.Logs.CreateLogger("Marekvs");
        _extensions = new RunningExtensions([.. blueprint.Plugins.Extensions, blueprint.ModuleServices], blueprint.Time, blueprint.Logs.CreateLogger("modules"));
    }

    /// <summary>Opens a node and listens.</summary>
    /// <param name="blueprint">A blueprint without mistakes.</param>
    /// <param name="repairJournal">Cut the journal where it is damaged.</param>
    /// <exception cref="StartException">It cannot start; the message says what to do.</exception>
    /// <exception cref="OperationCanceledException">It was asked to stop before its data was open.</exception>
    public static async Task<Node> StartAsync(NodeBlueprint blueprint, bool repairJournal)
    {
        Node node = await CreateAsync(blueprint, repairJournal);
        if (await node.StartExtensionsAsync() is { } failure)
        {
            bool wasStopped = blueprint.Lifetime.IsStopping;
            blueprint.Lifetime.RequestStop();
            await node.DisposeAsync();
            throw wasStopped ? new OperationCanceledException() : new StartException(failure);
        }

        node.Serve();
        return node;
    }

    /// <summary>Serves until somebody asks to stop, or until journal or store take nothing more before they are opened
    /// again.</summary>
    /// <returns>Whether the node is to be started again on its data.</returns>
    public async Task<bool> RunAsync()
    {
        Task stop = _blueprint.Lifetime.WhenStopRequested;
        await Task.WhenAny(stop, _keyspace.WhenFailed);

        // A node alone goes on for those who read until the disk is sound. Of a cluster others have the data and take
        // over, while this one could take in nothing of what they write, and would answer with ever older data.
        while (!stop.IsCompleted && !_cluster.IsDistributed && !_data.TakesWrites())
        {
            await stop.WaitAsync(DiskCheckInterval, _blueprint.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool isAgain = !stop.IsCompleted;
        if (isAgain)
        {
            _logger.LogCritical("Restarting: reopening the store and replaying the journal");
            _blueprint.Lifetime.RequestStop();
        }

        return isAgain;
    }

    public async ValueTask DisposeAsync()
    {
        _blueprint.State.RaiseChanged();
        bool arePeersInStep = await _blueprint.Cluster.LeaveAsync();
        await Task.WhenAll(_blueprint.Phases.Select(static phases => phases.BeforeStopAsync()));
        _logger.LogInformation("Stopping: no new commands, then a last checkpoint");
        await _listeners.DisposeAsync();
        await _extensions.DisposeAsync();
        _blueprint.Commands.Close();
        await _blueprint.Jobs.EndAsync();
        if (arePeersInStep)
        {
            // What clients wrote until now: this node may never come back.
            await _blueprint.Cluster.LeaveAsync();
        }

        _blueprint.Sampler.Dispose();
        _blueprint.Shared.Dispose();
        await _cluster.DisposeAsync();
        _router?.Dispose();
        await _keyspace.DisposeAsync();
        _data.Dispose();
        _logger.LogInformation("Stopped");
    }

    private static async Task<Node> CreateAsync(NodeBlueprint blueprint, bool repairJournal)
    {
        DataDirectory data = DataDirectory.Hold(blueprint.Settings.DataDirectory);
        Listeners? listeners = null;
        try
        {
            string dump = new RedisDataFiles(blueprint.Settings).Dump;
            if (RemovedData.SetAside(data.Path, blueprint.Plugins.Cluster!.Name, dump) is { } aside)
            {
                blueprint.Logs.CreateLogger("cluster").LogWarning(
                    "This node was removed from the cluster, and starts empty. Its old data is in {Directory}", aside);
            }

            // Clients can log in as soon as the ports are open.
            blueprint.Shared.Preload(ClusterUsers.MapName, Path.Combine(data.Path, DataLayout.Shared), (ushort)blueprint.Settings.Get(SettingTable.NodeId));
            listeners = Listeners.Build(blueprint);
            await ListenAsync(blueprint, listeners);
            (Keyspace keyspace, ICluster cluster, CallRouter? router) = await OpenAsync(blueprint, data, repairJournal);
            return new Node(blueprint, data, keyspace, cluster, router, listeners);
        }
        catch (Exception e)
        {
            if (listeners is not null)
            {
                await listeners.DisposeAsync();
            }

            data.Dispose();
            if (e is StorageException or JournalException or ClusterException or IOException or SocketException)
            {
                throw new StartException(e.Message, e);
            }

            throw;
        }
    }

    private static Keyspace OpenKeyspace(
        NodeBlueprint blueprint, DataDirectory data, ClusterKnowledge knowledge, bool repairJournal)
    {
        NodeSettings settings = blueprint.Settings;
        IStore store = blueprint.OpenStore(data.StoreOf(blueprint.Plugins.Storage!.Name));
        var options = new KeyspaceOptions
        {
            JournalDirectory = data.Journal,
            RecordKindsFile = data.RecordKinds,
            Node = (ushort)settings.Get(SettingTable.NodeId),
            Shards = settings.Shards,
            CheckpointWriters = settings.CheckpointWriters,
            Databases = settings.Get(SettingTable.Databases),
            MemoryMax = settings.MemoryMax,
            WriteLimit = settings.WriteLimit,
            Sync = settings.Get(SettingTable.Sync),
            SyncInterval = TimeSpan.FromMilliseconds(settings.Get(SettingTable.SyncIntervalMs)),
            SegmentBytes = (int)settings.Get(SettingTable.SegmentBytes),
            HoldsDiskReserve = settings.Get(SettingTable.HoldsBallast),
            CheckpointInterval = settings.CheckpointIntervals.Usual,
            CheckpointIntervalUnderLoad = settings.CheckpointIntervals.UnderLoad,
            CheckpointBytes = settings.Get(SettingTable.CheckpointBytes),
            ResidentElementsMax = settings.Get(SettingTable.ResidentElements),
            ReaderThreads = settings.Get(SettingTable.ReaderThreads),
            ScrubRecordsPerSecond = settings.Get(SettingTable.ScrubRecords),
            IsArchived = settings.Get(SettingTable.ArchiveLocation).Length > 0,
            Opening = blueprint.Data.Opening,
            Cluster = knowledge,
            Modules = blueprint.ModuleServices,
            Repair = repairJournal,
            EventSink = (_, eventName, key) => blueprint.Extensions.EventPublisher?.Publish(
                blueprint.Data.Keyspace.EnabledEvents, eventName,
                blueprint.Data.Keyspace.DatabaseOf(key, out ReadOnlySpan<byte> name), name),
            SubkeySink = (eventName, key, subkeys) => blueprint.Extensions.EventPublisher?.PublishSubkeys(
                blueprint.Data.Keyspace.EnabledEvents, eventName,
                blueprint.Data.Keyspace.DatabaseOf(key, out ReadOnlySpan<byte> name), name, subkeys),
        };
        try
        {
            blueprint.Memory.Attach(store);
            return Keyspace.Open(
                options, store, blueprint.Registry.Types, blueprint.Time,
                NewRandom(), blueprint.Logs.CreateLogger("keyspace"));
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    private static async Task<ICluster> OpenClusterAsync(
        NodeBlueprint blueprint, DataDirectory data, Keyspace keyspace, PeerExecutor executor)
    {
        IClusterProvider provider = blueprint.Plugins.Cluster!;
        try
        {
            return provider.Open(new ClusterContext(
                keyspace, blueprint.ClusterSettings!, data.ClusterOf(provider.Name), blueprint.Time, NewRandom(),
                blueprint.Logs.CreateLogger("cluster"))
            {
                Messages = blueprint.Messages,
                Executor = executor,
                Tls = blueprint.Tls.ForPeers,
                HeapBytes = () => blueprint.Memory.HeapShareBytes,
                CatchUp = () => Task.WhenAll(
                    blueprint.Phases.SelectMany(static phases => phases.RequiredMaps).Concat(RequiredMaps).Select(blueprint.Shared.CatchUpAsync)),
            });
        }
        catch
        {
            await keyspace.DisposeAsync();
            throw;
        }
    }

    private static Random NewRandom() => new(RandomNumberGenerator.GetInt32(int.MaxValue));

    /// <summary>Answers probes, and clients that all is being loaded: a start may take longer than whoever watches it
    /// waits for a sign of life.</summary>
    private static async Task ListenAsync(NodeBlueprint blueprint, Listeners listeners)
    {
        blueprint.Admission.FollowCluster();
        ClientRoom.Fit(blueprint.Live, blueprint.Logs.CreateLogger("Marekvs"));
        await listeners.StartAsync();
        blueprint.Logs.CreateLogger("Marekvs").LogInformation(
            "Opening the data in {Directory}; clients get LOADING meanwhile", blueprint.Settings.DataDirectory);
    }

    /// <summary>Opens data and cluster; clients still get LOADING.</summary>
    private static async Task<(Keyspace Keyspace, ICluster Cluster, CallRouter? Router)> OpenAsync(
        NodeBlueprint blueprint, DataDirectory data, bool repairJournal)
    {
        NodeSettings settings = blueprint.Settings;
        List<INodePhases> plugins = [.. blueprint.Phases];
        plugins.ForEach(static phases => phases.BeforeOpen());
        var knowledge = new ClusterKnowledge();
        blueprint.Shared.Load(data.Shared, (ushort)settings.Get(SettingTable.NodeId));
        Keyspace keyspace = OpenKeyspace(blueprint, data, knowledge, repairJournal);
        if (keyspace.HasMovedKeys && blueprint.Plugins.Cluster!.IsDistributed)
        {
            await keyspace.DisposeAsync();
            await RewriteMovedKeysAsync(blueprint, data);
            keyspace = OpenKeyspace(blueprint, data, knowledge, repairJournal);
        }

        blueprint.Swapped.Open(keyspace);
        blueprint.Replication.Recovered = keyspace;
        plugins.ForEach(static phases => phases.OnRecovered());
        PeerExecutor executor = NodeRouting.CreateExecutor(blueprint, keyspace);
        ICluster cluster = await OpenClusterAsync(blueprint, data, keyspace, executor);
        if (!cluster.DecidesOnKinds)
        {
            keyspace.UseAllKinds();
        }

        knowledge.Ask(cluster, awaitsWriters: settings.Get(SettingTable.ReadsStable));
        knowledge.ReadsWhole = settings.Get(SettingTable.ReadsWhole);
        LocalConsistency.Configure(knowledge, settings);
        keyspace.Observer = blueprint.Clients.Tracking;
        blueprint.Messages.Relay = cluster as IMessageRelay;
        keyspace.NotifiesRemote = settings.Get(SettingTable.RemoteEvents);
        if (cluster is ICommandRouter peers)
        {
            blueprint.Addresses.Ports.Announce((ushort)settings.Get(SettingTable.NodeId));
            blueprint.Shared.Connect(peers);
            blueprint.Lookups.Connect(peers);
            blueprint.Requests.Connect(peers);
        }

        blueprint.Cluster.Current = cluster;
        blueprint.Data.Open(keyspace);
        keyspace.ResumeCommands();
        CallRouter? calls = NodeRouting.Start(blueprint, executor);
        await LoadAsync(blueprint);
        return (keyspace, cluster, calls);
    }

    private static async Task RewriteMovedKeysAsync(NodeBlueprint blueprint, DataDirectory data)
    {
        blueprint.Logs.CreateLogger("Marekvs").LogInformation("Rewriting the large collections that were renamed while this node was standalone");
        await using Keyspace alone = OpenKeyspace(blueprint, data, ClusterKnowledge.Alone, repairJournal: false);
        alone.ActiveExpiry = false;
        await alone.RewriteMovedKeysAsync();
    }

    private static async Task LoadAsync(NodeBlueprint blueprint)
    {
        try
        {
            foreach (INodePhases phases in blueprint.Phases)
            {
                await phases.LoadAsync();
            }
        }
        catch
        {
            await blueprint.Cluster.Current.DisposeAsync();
            await blueprint.Data.Keyspace.DisposeAsync();
            throw;
        }
    }

    private Task<string?> StartExtensionsAsync()
    {
        // The host's own commands need a connection.
        var table = new CommandTable(_blueprint.Registry.Rows.Where(row => _blueprint.Plugins.Modules.Any(module => module.Name == row.Module)));
        _blueprint.Commands.Open(_keyspace, table, () => _cluster.Refusal);
        return _extensions.StartAsync(_blueprint.Lifetime.StopRequested);
    }

    /// <summary>Lets the connections that are there reach the data.</summary>
    private void Serve()
    {
        _listeners.Open(_blueprint, _router);
        _blueprint.Phases.ToList().ForEach(static phases => phases.OnServing());
        _cluster.OnChange(() =>
        {
            _blueprint.Admission.FollowCluster();
            _blueprint.State.RaiseChanged();
        });
        _blueprint.Admission.FollowCluster();
        _blueprint.Sampler.Start();
        _cluster.Announce(_blueprint.Addresses.AnnouncedPort, _blueprint.Addresses.HttpEndPoint?.Port ?? 0);
        _blueprint.Lifetime.BeginServing();
        _blueprint.State.RaiseChanged();
        StartBanner.Show(_logger, _blueprint, _listeners.Ports);
    }
}
