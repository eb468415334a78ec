using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions;

namespace Marekvs.Testing.Processes;

/// <summary>
/// Real nodes that find each other through the first one: on loopback, or each in its own part of a network.
/// </summary>
public sealed class ProcessCluster : IDisposable
{
    private static readonly TimeSpan Patience = Eventually.Patience;

    private readonly Dictionary<NodeProcess, TemporaryDirectory> _directories = [];
    private readonly IReadOnlyDictionary<string, string> _settings;
    private readonly NodeNetwork? _network;
    private readonly ReservedPorts _ports = new();
    private readonly int _seedPort;
    private readonly bool _showsLogs;
    private readonly string _assembly;

    private ProcessCluster(
        IReadOnlyDictionary<string, string> settings, NodeNetwork? network, bool showsLogs, string assembly) =>
        (_settings, _network, _seedPort, _showsLogs, _assembly) = (settings, network, _ports.Next(), showsLogs, assembly);

    /// <summary>Settings of nodes that keep only what they own, of which there are two copies, and soon let go of the rest.
    /// </summary>
    public static Dictionary<string, string> Partial => new()
    {
        ["MAREKVS_PARTIAL"] = "true",
        ["MAREKVS_REPLICAS"] = "2",
        ["MAREKVS_DROP_SECONDS"] = "1",
    };

    /// <summary>The same, of nodes that answer from what they have where no owner does.</summary>
    public static Dictionary<string, string> PartialAndAvailable => new(Partial) { ["MAREKVS_OUT_OF_REACH"] = "answer" };

    /// <summary>The setting of a node that must find others, though they stand still for seconds: it serves by itself after some
    /// rounds without an answer.</summary>
    public static Dictionary<string, string> SlowRounds => new() { ["MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS"] = "1200" };

    public List<NodeProcess> Nodes { get; } = [];

    public IEnumerable<NodeProcess> Running => Nodes.Where(node => !node.HasExited);

    /// <summary>Whether nodes keep only what they own where a test does not say what they keep.</summary>
    private static bool KeepsOwn => Environment.GetEnvironmentVariable("MAREKVS_TEST_PARTIAL") == "1";

    private string Seed => _network is null ? $"127.0.0.1:{_seedPort}" : $"{_network.AddressOf(1)}";

    /// <summary>Starts nodes and waits until all serve and are in step.</summary>
    /// <param name="count">How many.</param>
    /// <param name="secret">What they all know. Nodes in a <paramref name="network"/> need one.</param>
    /// <param name="settings">Further variables of every node.</param>
    /// <param name="network">Where they live; null: on loopback.</param>
    /// <param name="showsLogs">Whether their logs are shown in the end.</param>
    /// <param name="assembly">An earlier version of the node; null: the one built beside the tests.</param>
    /// <param name="isPatient">Whether a node that stands still stays connected and a member, so that what holds among
    /// connected nodes holds on a slow machine. One that is killed loses its connections, but never counts as down.</param>
    /// <param name="directories">A ZIP file with the data directory of each node; null: they start empty.</param>
    public static async Task<ProcessCluster> StartAsync(
        int count, string secret = "", Dictionary<string, string>? settings = null, NodeNetwork? network = null,
        bool showsLogs = true, string? assembly = null, bool isPatient = false, string[]? directories = null)
    {
        var variables = new Dictionary<string, string>(settings ?? []) { ["MAREKVS_CLUSTER_SECRET"] = secret };
        if (isPatient)
        {
            variables["MAREKVS_CLUSTER_DOWN_MS"] = "600000";
        }

        var cluster = new ProcessCluster(variables, network, showsLogs, assembly ?? BuiltFiles.HostAssembly);
        try
        {
            await Task.WhenAll(Enumerable.Range(0, count).Select(i => cluster.AddAsync(directory: directories?[i])));
            await cluster.WaitForMembersAsync(count);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Starts one more node and waits until it listens.</summary>
    /// <param name="settings">Variables of this node only.</param>
    /// <param name="within">How long it may take, if not as long as usual.</param>
    /// <param name="directory">A ZIP file with its data directory; null: it starts empty.</param>
    public async Task<NodeProcess> AddAsync(IReadOnlyDictionary<string, string>? settings = null, TimeSpan? within = null, string? directory = null)
    {
        var data = new TemporaryDirectory();
        if (directory is not null)
        {
            ZipFile.ExtractToDirectory(directory, data.Path);
        }

        NodeSettings usual = SettingsOf(Nodes.Count + 1, data, settings ?? new Dictionary<string, string>());
        var node = NodeProcess.Begin(usual with { ReadyWithin = within ?? usual.ReadyWithin });
        _directories.Add(node, data);
        Nodes.Add(node);
        await node.WaitForReadyAsync();
        return node;
    }

    /// <summary>Where a node keeps its data.</summary>
    public string DirectoryOf(NodeProcess node) => _directories[node].Path;

    /// <summary>A node that does not run loses its disk.</summary>
    public void Wipe(NodeProcess node)
    {
        foreach (string directory in Directory.GetDirectories(_directories[node].Path))
        {
            Directory.Delete(directory, recursive: true);
        }

        foreach (string file in Directory.GetFiles(_directories[node].Path))
        {
            File.Delete(file);
        }
    }

    /// <summary>Waits until every running node serves, sees the same active members, and is in step with them: all then agree
    /// on where a command runs.</summary>
    public Task WaitForMembersAsync(int active) => WaitAsync($"{active} active members in step", node =>
    {
        string[] members = ActiveMembers(node);
        return members.Length == active && members.SequenceEqual(ActiveMembers(Running.First())) && InStep(node) == active &&
            Serves(node);
    });

    /// <summary>Waits until no running node is joining, and no longer.</summary>
    public Task WaitForServingAsync() => WaitAsync("it serves", Serves);

    /// <summary>Waits until no partition moves any more.</summary>
    public Task WaitForOwnersAsync() => WaitAsync("every node holds what it owns and keeps nothing else", node =>
    {
        string info = Ask(node, "INFO", "cluster");
        return FigureIn(info, "cluster_partitions_owned") is > 0 and < Limits.Partitions and long owned &&
            FigureIn(info, "cluster_partitions_held") == owned && FigureIn(info, "cluster_partitions_kept") == owned;
    });

    /// <summary>Waits until as many clients wait for keys, on all nodes together.</summary>
    public Task WaitForBlockedAsync(int clients) => Eventually.HoldsAsync(
        $"{clients} clients wait", () => Running.Sum(node => Figure(node, "blocked_clients")) == clients);

    /// <summary>Waits until something holds of every running node.</summary>
    public async Task WaitAsync(string what, Func<NodeProcess, bool> holds)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (Running.FirstOrDefault(node => !holds(node)) is { } late)
        {
            if (TimeProvider.System.GetElapsedTime(start) > Patience)
            {
                throw new TimeoutException(
                    $"Waited in vain at node {Nodes.IndexOf(late) + 1}: {what}\n" +
                    string.Join("; ", Nodes.Select((node, i) => $"node {i + 1} {Describe(node)}")));
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
        }
    }

    /// <summary>A whole number of INFO. Those of the cluster may be a second old.</summary>
    public static long Figure(NodeProcess node, string name) =>
        FigureIn(Ask(node, "INFO", "all"), name) ?? throw new InvalidOperationException($"INFO has no {name}");

    /// <summary>The text of a node's answer.</summary>
    public static string Ask(NodeProcess node, params string[] command) =>
        Find(node, command) ?? throw new InvalidOperationException($"no text for {string.Join(' ', command)}");

    /// <summary>The text of a node's answer; null when it has none yet.</summary>
    public static string? Find(NodeProcess node, params string[] command)
    {
        using RespClient client = node.Connect();
        return client.Call(command).TextOrNull;
    }

    /// <summary>The keys of the partitions that a node holds; DBSIZE counts those of all nodes.</summary>
    public static long KeysHeldBy(NodeProcess node) => Ask(node, "INFO", "keyspace").Split(":keys=").Skip(1)
        .Sum(database => long.Parse(database.Split(',')[0], CultureInfo.InvariantCulture));

    /// <summary>The line of INFO with the cluster ID.</summary>
    public static string IdOf(NodeProcess node) =>
        Ask(node, "INFO", "cluster").Split("\r\n").Single(line => line.StartsWith("cluster_id:", StringComparison.Ordinal));

    /// <summary>The time of day on a node, in seconds.</summary>
    public static long SecondsOf(NodeProcess node)
    {
        using RespClient client = node.Connect();
        return long.Parse(client.Call("TIME").Items[0].Text, CultureInfo.InvariantCulture);
    }

    public void Dispose()
    {
        Nodes.ForEach(node => node.Dispose());
        foreach (TemporaryDirectory directory in _directories.Values)
        {
            directory.Dispose();
        }

        _ports.Dispose();
    }

    private static bool Serves(NodeProcess node) => !Ask(node, "PING").StartsWith("LOADING", StringComparison.Ordinal);

    private static long? FigureIn(string info, string name) => info.Split($"\n{name}:") is [_, string rest, ..]
        ? long.Parse(rest.AsSpan(0, rest.IndexOf('\r', StringComparison.Ordinal)), CultureInfo.InvariantCulture)
        : null;

    /// <summary>The members as a node sees them, each with its fields.</summary>
    private static IEnumerable<Dictionary<string, string>> Members(NodeProcess node) =>
        from line in Ask(node, "INFO", "replication").Split("\r\n")
        where line.StartsWith("member", StringComparison.Ordinal) && line.Contains(":id=", StringComparison.Ordinal)
        select line.Split(':', 2)[1].Split(',').Select(field => field.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);

    /// <summary>With their incarnations: a node that was killed and is back may still be seen as it was.</summary>
    private static string[] ActiveMembers(NodeProcess node) =>
        [.. Members(node).Where(member => member["state"] == "active").Select(member => $"{member["id"]} {member["incarnation"]}")];

    private static long InStep(NodeProcess node) => FigureIn(Ask(node, "INFO", "cluster"), "cluster_members_in_step") ?? 0;

    private static string Describe(NodeProcess node)
    {
        try
        {
            return node.HasExited
                ? "has ended"
                : $"sees {string.Join(' ', Members(node).Select(member => member["state"]))}, {InStep(node)} in step";
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return "does not answer";
        }
    }

    private NodeSettings SettingsOf(
        int number, TemporaryDirectory data, IReadOnlyDictionary<string, string> ownSettings)
    {
        var variables = new Dictionary<string, string>(KeepsOwn ? Partial : [])
        {
            ["MAREKVS_CLUSTER"] = "gossip",
            ["MAREKVS_NODE_ID"] = number.ToString(CultureInfo.InvariantCulture),
            ["MAREKVS_SEEDS"] = Seed,
        };
        foreach ((string name, string value) in _settings.Concat(ownSettings))
        {
            variables[name] = value;
        }

        var settings = new NodeSettings
        {
            DataDirectory = data.Path,
            Environment = variables,
            ShowsLog = _showsLogs,
            Assembly = _assembly,
        };
        return _network is null ? OnLoopback(settings, number) : InNetwork(settings, number, _network);
    }

    private NodeSettings OnLoopback(NodeSettings settings, int number)
    {
        int gossip = number == 1 ? _seedPort : _ports.Next();
        return settings with
        {
            RespAddress = $"127.0.0.1:{_ports.Next()}",
            Environment = new Dictionary<string, string>(settings.Environment)
            {
                ["MAREKVS_GOSSIP_ADDR"] = $"127.0.0.1:{gossip}",
                ["MAREKVS_MESH_ADDR"] = $"127.0.0.1:{_ports.Next()}",
            },
        };
    }

    private static NodeSettings InNetwork(NodeSettings settings, int number, NodeNetwork network)
    {
        IPAddress address = network.AddressOf(number);
        return settings with
        {
            Launcher = network.LauncherOf(number),
            Host = address,
            RespAddress = $"{address}:6379",
            HttpAddress = $"{address}:9121",
            Environment = new Dictionary<string, string>(settings.Environment)
            {
                ["MAREKVS_GOSSIP_ADDR"] = $"{address}:7946",
                ["MAREKVS_MESH_ADDR"] = $"{address}:7373",
                ["MAREKVS_PROTECTED_MODE"] = "false",
            },
        };
    }
}
