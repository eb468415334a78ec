using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text.Json;
using Marekvs.Host.Plugins;
using Marekvs.Host.Settings;
using Marekvs.Host.Settings.RedisConf;
using Marekvs.Host.Startup;
using Marekvs.Host.State;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Tests.Startup;

/// <summary>A whole node inside the test, with plugins loaded from a directory and sockets on free ports.</summary>
internal sealed class TestNode : IAsyncDisposable
{
    /// <summary>For tests that would notice a checkpoint: it syncs the journal and lays keys to rest.</summary>
    public static readonly (string Name, string Value) NoCheckpoints = ("MAREKVS_CHECKPOINT_SECONDS", "86400");

    private static readonly TimeSpan Patience = Eventually.Patience;

    private readonly TemporaryDirectory _directory = new();
    private readonly NodeBlueprint _blueprint;
    private Node? _node;
    private HttpClient? _http;

    private TestNode(byte[] configuration, (string Name, string Value)[] environment, RedisArguments? redis = null)
    {
        File.WriteAllBytes(ConfigFile, configuration);
        var variables = new Dictionary<string, string>
        {
            ["MAREKVS_PLUGINS"] = PluginRoot.OfNodes.Path,
            ["MAREKVS_DATA_DIR"] = _directory.Combine("data"),
            ["MAREKVS_STORAGE"] = "memory",
            ["MAREKVS_RESP_ADDR"] = "127.0.0.1:0",
            ["MAREKVS_HTTP_ADDR"] = "127.0.0.1:0",
            ["MAREKVS_SEGMENT"] = "1mb",
        };
        foreach ((string name, string value) in environment)
        {
            variables[name] = value;
        }

        NodeSettings settings = SettingsReader.Read(ConfigFile, variables, Mistakes, redis);
        _blueprint = NodeBlueprint.Draw(settings, NullLoggerFactory.Instance, TimeProvider.System, Mistakes, Features);
        _blueprint.ValidateCluster(Mistakes);
    }

    /// <summary>The test program has no plugins folder, so it has the features compiled in.</summary>
    public static IReadOnlyList<CompiledInAttribute> Features { get; } = [.. typeof(TestNode).Assembly.GetCustomAttributes<CompiledInAttribute>()];

    public List<string> Mistakes { get; } = [];

    public NodeView Server => new(_blueprint);

    public NodeBlueprint Blueprint => _blueprint;

    public NodeLifetime Lifetime => _blueprint.Lifetime;

    public string ConfigFile => _directory.Combine("modules.json");

    public string DataDirectory => _blueprint.Settings.DataDirectory;

    /// <summary>Whether both sockets are open; the data need not be.</summary>
    public bool IsListening => Server.HttpEndPoint is not null;

    public HttpClient Http => _http ??= new HttpClient
    {
        BaseAddress = new Uri($"http://{Server.HttpEndPoint}"),
        Timeout = Patience,
    };

    /// <summary>Puts a node together without starting it.</summary>
    public static TestNode Draw(
        IReadOnlyList<string> modules, params (string Name, string Value)[] environment) =>
        new(JsonSerializer.SerializeToUtf8Bytes(new { modules }), environment);

    /// <summary>Puts a node together as another would be at its next start, on no data.</summary>
    public static TestNode DrawAgain(TestNode former, params (string Name, string Value)[] environment) =>
        new(File.ReadAllBytes(former.ConfigFile), environment);

    /// <summary>Puts a node together from what redis-server would be started with.</summary>
    public static TestNode DrawAsRedis(string? file, string[] args, params (string Name, string Value)[] environment) => new(
        JsonSerializer.SerializeToUtf8Bytes(new { modules = Access.AclNode.Modules }), environment,
        new RedisArguments(file, Input: null, SplitArguments.Of(args, []).Directives));

    /// <summary>Starts a node.</summary>
    public static async Task<TestNode> StartAsync(
        IReadOnlyList<string> modules, params (string Name, string Value)[] environment)
    {
        TestNode node = Draw(modules, environment);
        Assert.IsEmpty(node.Mistakes, string.Join('\n', node.Mistakes));
        await node.StartAsync();
        return node;
    }

    public async Task StartAsync() => _node = await Node.StartAsync(_blueprint, repairJournal: false);

    /// <summary>Stops in order, as a signal would.</summary>
    public async Task StopAsync()
    {
        if (_node is not null)
        {
            Lifetime.RequestStop();
            await _node.RunAsync().WaitAsync(Patience);
            await _node.DisposeAsync().AsTask().WaitAsync(Patience);
            _node = null;
        }
    }

    /// <summary>A service that plugins can ask for.</summary>
    public T Get<T>()
        where T : notnull => _blueprint.Plugins.Container.GetRequiredService<T>();

    public RedisConnection Connect()
    {
        IPEndPoint address = Server.RespEndPoint!;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(address);
        socket.ReceiveTimeout = (int)Patience.TotalMilliseconds;
        return new RedisConnection(new NetworkStream(socket, ownsSocket: true));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _blueprint.DisposeAsync();
        _http?.Dispose();
        _directory.Dispose();
    }
}
