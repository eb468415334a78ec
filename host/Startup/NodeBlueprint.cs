using System.Security.Cryptography;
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
using Marekvs.Host.Access;
using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Parameters;
using Marekvs.Host.Plugins;
using Marekvs.Host.Services;
using Marekvs.Host.Settings;
using Marekvs.Host.Sharing;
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
    private NodeBlueprint(NodeSettings settings, ILoggerFactory logs, ServerContext server)
    {
        Settings = settings;
        Logs = logs;
        Server = server;
        Sampler = new RateSampler(server);
        Directives = new ConfigDirectives(settings);
        State = new StateService(server);
        Ports = new PortService(server, logs);
        Replication = new ReplicationService(server);
    }

    public NodeSettings Settings { get; }

    public ConfigDirectives Directives { get; }

    public ILoggerFactory Logs { get; }

    public ServerContext Server { get; }

    public LoadedPlugins Plugins { get; private set; } = null!;

    public ModuleRegistry Registry { get; } = new();

    public StateService State { get; }

    public PortService Ports { get; }

    public ReplicationService Replication { get; }

    public IEnumerable<INodePhases> Phases => Plugins.Extensions.OfType<INodePhases>();

    public ClientGateway Gateway { get; } = new();

    /// <summary>Brings messages to the connections that listen.</summary>
    public MessageHub Messages => Server.Clients.Messages;

    public RateSampler Sampler { get; }

    /// <summary>What modules share with other nodes beside the data.</summary>
    public required SharedMaps Shared { get; init; }

    /// <summary>Lets modules ask those of other nodes.</summary>
    public required PeerLookups Lookups { get; init; }

    /// <summary>What the keyspace offers to the modules' extensions.</summary>
    public required ModuleServices ModuleServices { get; init; }

    /// <summary>Runs commands for the modules' extensions.</summary>
    public required NodeCommands Commands { get; init; }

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
        var services = new ServiceCollection();
        services.AddSingleton(time);
        services.AddSingleton(logs);
        var messages = new MessageHub();
        services.AddSingleton(messages);
        var shared = new SharedMaps(time, logs.CreateLogger("shared"));
        services.AddSingleton<ISharedMaps>(shared);
        var scripts = new ScriptStatus
        {
            RedisVersion = ConnectionAccess.RedisVersion,
            BusyMilliseconds = settings.Get(SettingTable.BusyMilliseconds),
        };
        services.AddSingleton(scripts);
        var idempotency = new IdempotencyDefaults
        {
            Seconds = settings.Get(SettingTable.IdempotencySeconds),
            IdsMax = settings.Get(SettingTable.IdempotentIdsMax),
        };
        services.AddSingleton(idempotency);
        var nested = new NestedCommands();
        services.AddSingleton<INestedCommands>(nested);
        var lookups = new PeerLookups();
        services.AddSingleton<IPeerLookups>(lookups);
        var commands = new NodeCommands();
        services.AddSingleton<INodeCommands>(commands);
        var rdbModules = new RdbModuleCatalog();
        services.AddSingleton(rdbModules);
        var moduleServices = new ModuleServices();
        services.AddSingleton<IMemoryReservations>(moduleServices).AddSingleton<IDerivedStorage>(moduleServices).AddSingleton<IScatterGather>(moduleServices);
        services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));

        var live = new LiveSettings
        {
            MaxClients = settings.Get(SettingTable.ClientsMax),
            TimeoutSeconds = settings.Get(SettingTable.IdleSeconds),
            KeepAliveSeconds = settings.Get(SettingTable.KeepAliveSeconds),
            ProtoMaxBulkLength = settings.Get(SettingTable.BulkBytesMax),
            QueryBufferLimit = settings.Get(SettingTable.QueryBufferMax),
            TrackedKeysMax = settings.Get(SettingTable.TrackedKeysMax),
            Idempotency = idempotency,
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
        var lifetime = new NodeLifetime();
        var jobs = new BackgroundJobs(lifetime.StopRequested);
        var server = new ServerContext
        {
            Settings = settings,
            Live = live,
            Memory = new NodeMemory(settings, time),
            Clients = new ClientRegistry(live, new ServerStatistics(), time, logs.CreateLogger<ClientRegistry>())
            {
                Messages = messages,
                Scripts = scripts,
            },
            Tls = new NodeTls(settings, time, logs.CreateLogger("tls")),
            Ports = new MemberPorts(shared, logs.CreateLogger("shared")),
            Nested = nested,
            Swapped = new SwappedDatabases(shared, logs.CreateLogger("shared")),
            Lifetime = lifetime,
            Jobs = jobs,
            RdbModules = rdbModules,
            Drain = new NodeDrain(lifetime, logs.CreateLogger("Marekvs")),
            Time = time,
            RunId = RandomNumberGenerator.GetHexString(40, lowercase: true),
            StartedAt = time.GetUtcNow(),
            Opening = new KeyspaceOpening(time, lifetime.StopRequested)
            {
                Databases = settings.Get(SettingTable.Databases),
            },
        };
        server.Clients.Users.AllowsChannelsAtFirst = settings.Get(SettingTable.AllowsChannelsAtFirst);
        scripts.RefusalChanged = server.FollowScripts;
        lifetime.StopRequested.Register(() => scripts.Stop());
        DiagnosticParameters.Begin(settings, live, server.Clients.CallTimes, server.Clients.Accounts);
        var blueprint = new NodeBlueprint(settings, logs, server)
        {
            Shared = shared,
            Lookups = lookups,
            Commands = commands,
            ModuleServices = moduleServices,
        };
        blueprint.Load(services, compiledIn ?? CompiledInAttribute.OfProgram, mistakes);
        blueprint.Register(mistakes);
        return blueprint;
    }

    /// <summary>Opens a store of the chosen provider in a directory.</summary>
    public IStore OpenStore(string directory)
    {
        IStore store = Plugins.Storage!.Open(new StorageContext(directory, StorageSettings!, Logs.CreateLogger("storage")));
        store.Resize(Server.Memory.Budget.StoreOffer);
        return store;
    }

    public async ValueTask DisposeAsync()
    {
        Sampler.Dispose();
        Server.Lifetime.Dispose();
        Server.Clients.Dispose();
        Server.Tls.Dispose();
        await Plugins.DisposeAsync();
    }

    private void Load(ServiceCollection services, IReadOnlyList<CompiledInAttribute> compiledIn, List<string> mistakes)
    {
        var observers = new StoreObservers(Server.Time);
        var extensions = new LoadedExtensions();
        services.AddSingleton(observers).AddSingleton<ILoadedExtensions>(extensions);
        AddNodeServices(services);
        var selection = new PluginSelection(Settings.Get(SettingTable.Modules), Settings.Storage.Name, Settings.Cluster.Name)
        {
            Features = FeaturePlugins.Select(compiledIn, Settings.Get(SettingTable.DisabledFeatures), mistakes),
        };
        Plugins = PluginCatalog.Load(Settings.PluginRoots, compiledIn, selection, services, mistakes);
        observers.All = [.. Plugins.Extensions.OfType<IStoreObserver>()];
        extensions.All = Plugins.Extensions;
        extensions.Modules = [.. Plugins.Modules.Select(static module => (module, CodeFile.Of(module.GetType())))];
        Server.Clients.CallTimes.Observers = Server.Clients.Accounts.Observers = [.. extensions.OfType<ICommandObserver>()];
        Server.Clients.Tracking.Tracker = AtMostOne<IClientTracker>(mistakes);
        Server.Replication = AtMostOne<IRedisReplication>(mistakes);
        Server.InfoFields = [.. extensions.OfType<IInfoFields>()];
        Server.Modules = Plugins.Modules;
        Server.Cluster = new AwaitedCluster((ushort)Settings.Get(SettingTable.NodeId), Plugins.Cluster is { IsDistributed: true });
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

    private void AddNodeServices(ServiceCollection services)
    {
        var commands = new CommandService(Server);
        var keyspace = new KeyspaceService(Server, OpenStore);
        var clients = new ClientService(Server.Clients);
        var rewrite = new ConfigRewrite(Settings, Server.Clients.Users, Server.Config, Logs.CreateLogger("config"));
        services
            .AddSingleton<INodeSettings>(new SettingsService(Settings))
            .AddSingleton<INodeState>(State)
            .AddSingleton<INodeDrain>(State)
            .AddSingleton<INodeShutdown>(State)
            .AddSingleton<INodePorts>(Ports)
            .AddSingleton<INodeTls>(Server.Tls)
            .AddSingleton<INodeStatistics>(new StatisticsService(Server, Sampler))
            .AddSingleton<IClientStatistics>(new ClientStatisticsService(Server.Clients, Sampler))
            .AddSingleton<IMemoryBudget>(new BudgetService(Server.Memory, Server.Live))
            .AddSingleton<ICheckpoints>(new CheckpointService(Server, Sampler))
            .AddSingleton<IWriteProgress>(new WriteProgressService(Server, Server.Time))
            .AddSingleton<IDatabaseSwaps>(Server.Swapped)
            .AddSingleton<IClusterTopology>(new TopologyService(Server))
            .AddSingleton<IAccessControl>(new AccessService(Server.Clients))
            .AddSingleton<IClientGateway>(Gateway)
            .AddSingleton<ICommandCatalog>(commands)
            .AddSingleton<ICommandStatistics>(commands)
            .AddSingleton<IKeyspaceCalls>(keyspace)
            .AddSingleton<IKeyspaceStatistics>(keyspace)
            .AddSingleton<IBackupSource>(keyspace)
            .AddSingleton<IRuntimeConfig>(Server.Config)
            .AddSingleton<IConfigEditor>(new ConfigEditor(Server.Config, rewrite, Server.Tls, Server.FollowEviction))
            .AddSingleton<IKeyCostFeed>(Server.Clients.Accounts)
            .AddSingleton<IClientDirectory>(clients)
            .AddSingleton<IReplicaConnections>(clients)
            .AddSingleton<IReplicaMode>(Replication)
            .AddSingleton<IReplicatedWrites>(Replication)
            .AddSingleton<IDataExport>(Replication)
            .AddSingleton<IRedisDataFiles>(new RedisDataFiles(Settings))
            .AddSingleton<IBackgroundTasks>(Server.Jobs)
            .AddSingleton<IDebugHooks>(new DebugHooks(Server, rewrite));
    }

    private void Register(List<string> mistakes)
    {
        IReadOnlyList<ConfigParameter> parameters = ConfigTable.Build(Server);
        Directives.Apply(parameters, mistakes);
        Server.Config.Open(parameters);
        var providers = new ProviderVariables(Settings, mistakes);
        var moduleSettings = new ModuleSettings(Settings, providers);
        IModule[] builtin = [new ConnectionModule(), new AclModule(Server.Clients), new TransactionModule()];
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

        mistakes.AddRange(Server.RdbModules.Fill(Registry.Types.Types, Plugins.Extensions.OfType<IRdbAuxiliaryData>()));
        Registry.Register(Server.RdbModules);
        mistakes.AddRange(ModuleServices.Register(Plugins.Extensions));
        mistakes.AddRange(moduleSettings.Unknown);
        mistakes.AddRange(Registry.Collisions);
        Server.Table = Registry.ToTable();
        Server.Table.Rename(Settings.Get(SettingTable.RenamedCommands), mistakes);
        Server.Nested.Open(Server.Table, Server.Clients);
        Server.Clients.Users.Open(
            Server.Table, Settings.Get(SettingTable.Users), Settings.AclFile, mistakes);
        if (Server.Tls.Apply() is { } mistake)
        {
            mistakes.Add(mistake);
        }

        if (Server.Memory.Error is { } conflict)
        {
            mistakes.Add(conflict);
        }

        StorageSettings = providers.Check(Settings.Storage, Plugins.Storage?.Settings);
        ClusterSettings = providers.Check(Settings.Cluster, Plugins.Cluster?.Settings);
        providers.ReportUnknown();
    }
}
