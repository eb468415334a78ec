using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Access;
using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Parameters;
using Marekvs.Host.Services;
using Marekvs.Host.Settings;
using Marekvs.Host.Tests.Routing;
using Marekvs.Modules.Diagnostics;
using Marekvs.Modules.Tracking;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Host.Tests;

/// <summary>The wire side of a node over a real keyspace, with connections in memory and a clock that stands still.
/// </summary>
internal sealed class NodeRunner : IAsyncDisposable
{
    private static readonly TimeSpan Patience = Eventually.Patience;

    private readonly KeyspaceRunner _runner;
    private readonly ConcurrentDictionary<MemoryConnection, Task> _served = new();
    private readonly RespConnectionHandler _handler;

    /// <param name="router">The way to other nodes; this one has the number 1.</param>
    /// <param name="isParallel">Whether commands of a pipeline go to all owners at once.</param>
    /// <param name="allowsGlobal">Whether the node may switch to a global coordinator.</param>
    public NodeRunner(ICommandRouter? router = null, bool isParallel = false, bool allowsGlobal = false)
    {
        Probe = new ProbeModule();
        var bags = new BagModule();
        _runner = new KeyspaceRunner(bags, Probe);
        ModuleRegistry registry = new();
        registry.Register(new ConnectionModule());
        registry.Register(new TransactionModule());
        registry.Register(bags);
        registry.Register(Probe);
        ScriptLike = new ScriptLikeModule(Nested);
        registry.Register(ScriptLike);
        Clients = new ClientRegistry(
            Settings, new ServerStatistics(), _runner.Time, NullLogger<ClientRegistry>.Instance);
        _runner.Keyspace.Observer = Clients.Tracking;
        registry.Register(new AclModule(Clients));
        registry.Register(new TransactionModule());
        var clients = new ClientService(Clients);
        var tracking = new ClientTracking(clients, Config);
        Host.Settings.NodeSettings defaults = SettingsReader.Read(file: "", new Dictionary<string, string>(), []);
        Logs = new CommandLogModule(new SettingsService(defaults), Config, Time);
        HotKeys = new HotKeysModule(Clients.Accounts, Time, Config);
        Clients.CallTimes.Observers = Clients.Accounts.Observers = [Logs];
        Clients.Tracking.Tracker = Tracking = tracking;
        Config.Open(
        [
            .. DiagnosticParameters.Create(defaults, Clients.CallTimes, Clients.Accounts),
            ConfigParameter.Stored("tracking-table-max-keys", defaults, SettingTable.TrackedKeysMax),
            new("cluster-enabled", () => "yes"),
        ]);
        registry.Register(new TrackingModule(tracking, clients));
        registry.Register(Logs);
        registry.Register(HotKeys);
        Probe.Clock = _runner.Time;
        Table = registry.ToTable();
        Nested.Open(Table, Clients);
        Clients.Users.Open(Table, [], "", []);
        var rules = new RoutingRules(new RoutingSettings(true, []) { SendsInParallel = isParallel, AllowsGlobalCoordinator = allowsGlobal });
        Executor = new PeerExecutor(new RoutingContext(Keyspace, new RoutingHost(Table, Clients, () => false), rules, Time, NullLogger.Instance));
        Coordinators = new Coordinators(Executor.Context, router ?? new FakeRouter { Owners = [1] }, region: "");
        Executor.Open(Coordinators);
        Dispatcher = new Dispatcher(_runner.Keyspace, Table, Clients, NullLogger<Dispatcher>.Instance)
        {
            Router = router is null ? null : new CallRouter(Executor, Coordinators),
        };
        _handler = new RespConnectionHandler(Clients, Dispatcher, NullLogger<RespConnectionHandler>.Instance);
    }

    public ProbeModule Probe { get; }

    public ScriptLikeModule ScriptLike { get; }

    public NestedCommands Nested { get; } = new();

    public LiveSettings Settings { get; } = new();

    public RuntimeConfig Config { get; } = new();

    public CommandLogModule Logs { get; }

    public HotKeysModule HotKeys { get; }

    public ClientTracking Tracking { get; }

    public CommandTable Table { get; }

    public ClientRegistry Clients { get; }

    public Dispatcher Dispatcher { get; }

    /// <summary>Runs what other nodes send.</summary>
    public PeerExecutor Executor { get; }

    public Coordinators Coordinators { get; }

    public Keyspace Keyspace => _runner.Keyspace;

    public FakeTimeProvider Time => _runner.Time;

    public ServerStatistics Statistics => Clients.Statistics;

    /// <summary>Connects a client.</summary>
    public MemoryConnection Connect(MemoryConnection? connection = null)
    {
        connection ??= new MemoryConnection();
        _served[connection] = ServeAsync(connection);
        return connection;
    }

    /// <summary>Waits until the node has let go of a connection.</summary>
    public Task EndOf(MemoryConnection connection) =>
        _served[connection].WaitAsync(Patience);

    /// <summary>Sends inline text on a new connection, ends it, and returns all that came back.</summary>
    public async Task<string> ConverseAsync(string text)
    {
        MemoryConnection client = Connect();
        await client.SendAsync(text);
        client.FinishSending();
        string answer = await client.ReceiveToEndAsync();
        await EndOf(client);
        return answer;
    }

    public async ValueTask DisposeAsync()
    {
        foreach ((MemoryConnection connection, Task served) in _served)
        {
            if (!served.IsCompleted)
            {
                connection.Leave();
            }
        }

        await Task.WhenAll(_served.Values).WaitAsync(Patience);

        Coordinators.Dispose();
        HotKeys.Dispose();
        Clients.Dispose();
        await _runner.DisposeAsync();
    }

    private async Task ServeAsync(MemoryConnection connection)
    {
        await _handler.OnConnectedAsync(connection);
        connection.EndOutput();
    }
}
