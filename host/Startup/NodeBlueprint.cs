using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Access;
using Marekvs.Host.Builtins;
using Marekvs.Host.ClusterWide;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Parameters;
using Marekvs.Host.Plugins;
using Marekvs.Host.Services;
using Marekvs.Host.Settings;
using Marekvs.Host.State;
using Marekvs.Host.Tls;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>
/// Everything of a node that can be put together and checked before its data is touched: plugins, what they register,
/// the command table.
/// </summary>
internal sealed class NodeBlueprint : IAsyncDisposable
{
    private readonly NestedCommands _nested = new();
    private readonly RdbModuleCatalog _rdbModules = new();
    private readonly CommandService _catalog;
    private readonly ClusterUsers _clusterUsers;
    private readonly ClusterParameters _clusterParameters;

    private NodeBlueprint(NodeSettings settings, ILoggerFactory logs, TimeProvider time)
    {
        (Settings, Logs, Time) = (settings, logs, time);
        Directives = new ConfigDirectives(settings);
        Live = CreateLiveSettings(settings);
        Run = new NodeRun(time);
        Jobs = new BackgroundJobs(Lifetime.StopRequested);
        Memory = new NodeMemory(settings, time);
        Tls = new NodeTls(settings, time, logs.CreateLogger("tls"));
        Shared = new SharedMaps(time, logs.CreateLogger("shared"));
        Addresses = new NodeAddresses(new MemberPorts(Shared, logs.CreateLogger("shared")));
        Swapped = new SwappedDatabases(Shared, logs.CreateLogger("shared"));
        var scripts = new ScriptStatus
        {
            RedisVersion = ConnectionAccess.RedisVersion,
            BusyMilliseconds = settings.Get(SettingTable.BusyMilliseconds),
        };
        Clients = new ClientRegistry(Live, new ServerStatistics(), time, logs.CreateLogger<ClientRegistry>()) { Scripts = scripts };
        Clients.Memory.Budget.HeapShareBytes = () => Memory.HeapShareBytes;
        Clients.Users.AllowsChannelsAtFirst = settings.Get(SettingTable.AllowsChannelsAtFirst);
        Data = new NodeKeyspace(settings, Live, Memory.Governor, Run.StartedAt)
        {
            Opening = new KeyspaceOpening(time, Lifetime.StopRequested) { Databases = settings.Get(SettingTable.Databases) },
        };
        Cluster = new NodeCluster(settings, Clients, time);
        Requests = new PeerRequests(() => Cluster.Current.View, () => Data.Keyspace.JournalPositions.End, time);
        Admission = new ClientAdmission(Clients, Data, Cluster, Lifetime, Extensions);
        scripts.RefusalChanged = Admission.FollowScripts;
        Lifetime.StopRequested.Register(() => scripts.Stop());
        Sampler = new RateSampler(Clients, Data, time);
        State = new StateService(Run, Lifetime, new NodeDrain(Lifetime, logs.CreateLogger("Marekvs")), Data, Cluster, Clients);
        Ports = new PortService(settings, Live, Addresses, time, logs);
        Replication = new ReplicationService(Data, Cluster, Clients, Admission);
        _catalog = new CommandService(Clients);
        _clusterUsers = new ClusterUsers(Shared, Clients, logs.CreateLogger("users"));
        _clusterParameters = new ClusterParameters(Shared, Config, Data.FollowEviction, logs.CreateLogger("config"));
    }

    public NodeSettings Settings { get; }

    public LiveSettings Live { get; }

    public RuntimeConfig Config { get; } = new();

    public ConfigDirectives Directives { get; }

    public ILoggerFactory Logs { get; }

    public TimeProvider Time { get; }

    public NodeRun Run { get; }

    public NodeLifetime Lifetime { get; } = new();

    public BackgroundJobs Jobs { get; }

    public NodeMemory Memory { get; }

    public NodeKeyspace Data { get; }

    public NodeCluster Cluster { get; }

    public NodeAddresses Addresses { get; }

    public NodeTls Tls { get; }

    public ClientRegistry Clients { get; }

    public ClientAdmission Admission { get; }

    public SwappedDatabases Swapped { get; }

    public LoadedExtensions Extensions { get; } = new();

    /// <summary>Complete once every module has registered.</summary>
    public CommandTable Table
    {
        get => _catalog.Table;
        set => _catalog.Table = value;
    }

    public LoadedPlugins Plugins { get; private set; } = null!;

    public ModuleRegistry Registry { get; } = new();

    public StateService State { get; }

    public PortService Ports { get; }

    public ReplicationService Replication { get; }

    public IEnumerable<INodePhases> Phases => Plugins.Extensions.OfType<INodePhases>();

    public ClientGateway Gateway { get; } = new();

    /// <summary>Brings messages to the connections that listen.</summary>
    public MessageHub Messages => Clients.Messages;

    public RateSampler Sampler { get; }

    /// <summary>What modules share with other nodes beside the data.</summary>
    public SharedMaps Shared { get; }

    /// <summary>Lets modules ask those of other nodes.</summary>
    public PeerLookups Lookups { get; } = new();

    public PeerRequests Requests { get; }

    /// <summary>What the keyspace offers to the modules' Extensions.</summary>
    public ModuleServices ModuleServices { get; } = new();

    /// <summary>Runs commands for the modules' Extensions.</summary>
    public NodeCommands Commands { get; } = new();

    /// <summary>The storage provider's settings, checked.</summary>
    public ProviderSettings? StorageSettings { get; private set; }

    /// <summary>The cluster provider's settings, checked.</summary>
    public ProviderSettings? ClusterSettings { get; private set; }

    /// <summary>Loads the plugins and lets them register.</summary>
    /// <param name="settings">The settings.</param>
    /// <param name="logs">Loggers for all parts.</param>
    /// <param name="time">The clock.</param>
    /// <param name="mistakes">Receives what is wrong; the blueprint is of no use then.</param>
    /// <param name="compiledIn">The plugins that need no folder; by default those of the entry assembly.</param>
    public static NodeBlueprint Draw(
        NodeSettings settings, ILoggerFactory logs, TimeProvider time, List<string> mistakes, IReadOnlyList<CompiledInAttribute>? compiledIn = null)
    {
        var blueprint = new NodeBlueprint(settings, logs, time);
        blueprint.Load(compiledIn ?? CompiledInAttribute.OfProgram, mistakes);
        blueprint.Register(mistakes);
        return blueprint;
    }

    /// <summary>Lets the cluster provider refuse its settings, now and whenever the TLS options change. Tools that open no cluster skip this.</summary>
    public void ValidateCluster(List<string> errors)
    {
        Tls.Validate = options => Plugins.Cluster?.Validate(ClusterSettings!, requiresTls: options.BetweenNodes == Demand.Yes);
        if (Tls.Validate(Tls.Options) is { } error)
        {
            errors.Add(error);
        }
    }

    /// <summary>Opens a store of the chosen provider in a directory.</summary>
    public IStore OpenStore(string directory)
    {
        IStore store = Keyspace.OpenStore(Plugins.Storage!, new StorageContext(directory, StorageSettings!, Logs.CreateLogger("storage")));
        store.Resize(Memory.Budget.StoreOffer);
        return store;
    }

    public async ValueTask DisposeAsync()
    {
        Sampler.Dispose();
        Lifetime.Dispose();
        Clients.Dispose();
        Tls.Dispose();
        await Plugins.DisposeAsync();
    }

    private static LiveSettings CreateLiveSettings(NodeSettings settings) => new()
    {
        MaxClients = settings.Get(SettingTable.ClientsMax),
        TimeoutSeconds = settings.Get(SettingTable.IdleSeconds),
        KeepAliveSeconds = settings.Get(SettingTable.KeepAliveSeconds),
        ProtoMaxBulkLength = settings.Get(SettingTable.BulkBytesMax),
        QueryBufferLimit = settings.Get(SettingTable.QueryBufferMax),
        Idempotency = new IdempotencyDefaults
        {
            Seconds = settings.Get(SettingTable.IdempotencySeconds),
            IdsMax = settings.Get(SettingTable.IdempotentIdsMax),
        },
        BacklogBytes = settings.Get(SettingTable.BacklogBytes),
        ProtectedMode = settings.Get(SettingTable.ProtectedMode),
        RequirePass = settings.Get(SettingTable.Password),
        AclLogLength = settings.Get(SettingTable.AclLogLength),
        OutputLimits = settings.Get(SettingTable.OutputBytesMax),
        ClientMemoryMax = settings.Get(SettingTable.ClientMemoryMax),
        MaxMemory = settings.GivenMemoryMax,
        Eviction = settings.Eviction,
        LogFrom = settings.Get(SettingTable.LogFrom),
    };

    private void Load(IReadOnlyList<CompiledInAttribute> compiledIn, List<string> mistakes)
    {
        var observers = new StoreObservers(Time);
        var services = new ServiceCollection();
        services.AddSingleton(observers).AddSingleton<ILoadedExtensions>(Extensions);
        AddModuleServices(services);
        AddNodeServices(services);
        var selection = new PluginSelection(Settings.Get(SettingTable.Modules), Settings.Storage.Name, Settings.Cluster.Name)
        {
            Features = FeaturePlugins.Select(compiledIn, Settings.Get(SettingTable.DisabledFeatures), mistakes),
        };
        Plugins = PluginCatalog.Load(Settings.PluginRoots, compiledIn, selection, services, mistakes);
        observers.All = [.. Plugins.Extensions.OfType<IStoreObserver>()];
        Extensions.All = Plugins.Extensions;
        Extensions.Modules = [.. Plugins.Modules.Select(static module => (module, CodeFile.Of(module.GetType())))];
        Clients.CallTimes.Observers = Clients.Accounts.Observers = [.. Extensions.OfType<ICommandObserver>()];
        Clients.Tracking.Tracker = AtMostOne<IClientTracker>(mistakes);
        Extensions.Replication = AtMostOne<IRedisReplication>(mistakes);
        Extensions.EventPublisher = AtMostOne<IKeyspaceEventPublisher>(mistakes);
        Cluster.Current = new AwaitedCluster((ushort)Settings.Get(SettingTable.NodeId), Plugins.Cluster is { IsDistributed: true });
    }

    private T? AtMostOne<T>(List<string> errors)
    {
        T[] all = [.. Plugins.Extensions.OfType<T>()];
        if (all.Length > 1)
        {
            errors.Add($"{typeof(T).Name} is implemented by {string.Join(" and ", all.Select(static one => one!.GetType().FullName))}; keep one");
        }

        return all.FirstOrDefault();
    }

    private void AddModuleServices(ServiceCollection services) => services
        .AddSingleton(Time)
        .AddSingleton(Logs)
        .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
        .AddSingleton(Messages)
        .AddSingleton(Clients.Scripts)
        .AddSingleton(Live.Idempotency)
        .AddSingleton(_rdbModules)
        .AddSingleton<ISharedMaps>(Shared)
        .AddSingleton<INestedCommands>(_nested)
        .AddSingleton<IPeerLookups>(Lookups)
        .AddSingleton<IPeerRequests>(Requests)
        .AddSingleton<INodeCommands>(Commands)
        .AddSingleton<IMemoryReservations>(ModuleServices)
        .AddSingleton<IDerivedStorage>(ModuleServices)
        .AddSingleton<IScatterGather>(ModuleServices);

    private void AddNodeServices(ServiceCollection services)
    {
        var keyspace = new KeyspaceService(Data, OpenStore);
        var snapshots = new SnapshotService(Data, Shared);
        var clients = new ClientService(Clients);
        var rewrite = new ConfigRewrite(Settings, Clients.Users, Config, Logs.CreateLogger("config"));
        var drift = new ConfigurationDrift(_clusterUsers, _clusterParameters, Clients.Users, Config);
        services
            .AddSingleton<INodeSettings>(new SettingsService(Settings))
            .AddSingleton<INodeState>(State)
            .AddSingleton<INodeDrain>(State)
            .AddSingleton<INodeShutdown>(State)
            .AddSingleton<INodePorts>(Ports)
            .AddSingleton<INodeTls>(Tls)
            .AddSingleton<INodeStatistics>(new StatisticsService(Clients, Data, Cluster, Lifetime, _catalog, Extensions, Sampler, drift))
            .AddSingleton<IClientStatistics>(new ClientStatisticsService(Clients, Sampler))
            .AddSingleton<IMemoryBudget>(new BudgetService(Memory, Live))
            .AddSingleton<IScratchSpace>(new ScratchService(Data))
            .AddSingleton<ICheckpoints>(new CheckpointService(Data, Sampler))
            .AddSingleton<IWriteProgress>(new WriteProgressService(Data, Cluster, Time))
            .AddSingleton<INodeJournal>(new JournalService(Data))
            .AddSingleton<IDatabaseSwaps>(Swapped)
            .AddSingleton<IClusterTopology>(new TopologyService(Cluster, Addresses.Ports))
            .AddSingleton<IClusterMaintenance>(new MaintenanceService(Cluster))
            .AddSingleton<IAccessControl>(new AccessService(Clients))
            .AddSingleton<IClientGateway>(Gateway)
            .AddSingleton<ICommandCatalog>(_catalog)
            .AddSingleton<ICommandStatistics>(_catalog)
            .AddSingleton<IKeyspaceCalls>(keyspace)
            .AddSingleton<IKeyspaceStatistics>(keyspace)
            .AddSingleton<IBackupSource>(keyspace)
            .AddSingleton<IStringLoader>(keyspace)
            .AddSingleton<ISnapshotSource>(snapshots)
            .AddSingleton<IJournalArchive>(snapshots)
            .AddSingleton<IRuntimeConfig>(Config)
            .AddSingleton<IConfigEditor>(new ConfigEditor(Config, rewrite, Tls, Data.FollowEviction))
            .AddSingleton<IKeyCostFeed>(Clients.Accounts)
            .AddSingleton<IClientDirectory>(clients)
            .AddSingleton<IReplicaConnections>(clients)
            .AddSingleton<IReplicaMode>(Replication)
            .AddSingleton<IReplicatedWrites>(Replication)
            .AddSingleton<IDataExport>(Replication)
            .AddSingleton<IRedisDataFiles>(new RedisDataFiles(Settings))
            .AddSingleton<IBackgroundTasks>(Jobs)
            .AddSingleton<IDebugHooks>(new DebugHooks(Data, _nested, Extensions, rewrite));
    }

    private void Register(List<string> mistakes)
    {
        IReadOnlyList<ConfigParameter> parameters = ConfigTable.Build(Settings, Clients, Data, Memory, Cluster, Addresses, Tls, Extensions);
        Directives.Apply(parameters, mistakes);
        Config.Open(parameters);
        var providers = new ProviderVariables(Settings, mistakes);
        var moduleSettings = new ModuleSettings(Settings, providers);
        IModule[] builtin = [new ConnectionModule(), new AclModule(Clients), new TransactionModule()];
        foreach (IModule module in builtin.Concat(Plugins.Features).Concat(Plugins.Modules))
        {
            try
            {
                if (module is IConfigurableModule configurable)
                {
                    configurable.Configure(moduleSettings.Of(configurable));
                }

                Registry.Register(module);
            }
#pragma warning disable CA1031 // A module is foreign code: whatever it throws is one more mistake to report.
            catch (Exception e)
            {
                string file = CodeFile.Of(module.GetType());
                mistakes.Add($"module '{module.Name}' ({file}) cannot register: {e.Message}");
            }
#pragma warning restore CA1031
        }

        // A node without CLUSTER still follows the cluster-wide users and parameters, but cannot change them.
        if (Registry.Rows.Any(static row => row.Spec.Name == "CLUSTER|INFO"))
        {
            Registry.Register(new ClusterWideModule(
                new ClusterAclCommands(_clusterUsers), new ClusterConfigCommands(_clusterParameters, _clusterUsers, Config), Clients.Users));
        }

        Extensions.KeyTypes = Registry.Types.Types;
        mistakes.AddRange(_rdbModules.Fill(Registry.Types.Types, Plugins.Extensions.OfType<IRdbAuxiliaryData>()));
        Registry.Register(_rdbModules);
        mistakes.AddRange(ModuleServices.Register(Plugins.Extensions));
        mistakes.AddRange(moduleSettings.Unknown);
        mistakes.AddRange(Registry.Collisions);
        Table = Registry.ToTable();
        Table.Rename(Settings.Get(SettingTable.RenamedCommands), mistakes);
        _nested.Open(Table, Clients);
        Clients.Users.Open(
            Table, Settings.Get(SettingTable.Users), Settings.AclFile, mistakes);
        if (Tls.Apply() is { } mistake)
        {
            mistakes.Add(mistake);
        }

        if (Memory.Error is { } conflict)
        {
            mistakes.Add(conflict);
        }

        StorageSettings = providers.Check(Settings.Storage, Plugins.Storage?.Settings);
        ClusterSettings = providers.Check(Settings.Cluster, Plugins.Cluster?.Settings);
        providers.ReportUnknown();
    }
}
