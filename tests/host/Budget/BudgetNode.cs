using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Commands;
using Marekvs.Host.Plugins;
using Marekvs.Host.Startup;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Budget;

/// <summary>A node with all modules and one client. It runs on RocksDB, so stored data is outside the measured heap.</summary>
internal sealed class BudgetNode : IAsyncDisposable
{
    private readonly TestNode _node;
    private readonly TcpClient _client = new() { NoDelay = true, ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds };

    private BudgetNode(TestNode node)
    {
        _node = node;
        _client.Connect(node.Server.RespEndPoint!);
        Replies = new ReplySummary(new BufferedStream(_client.GetStream(), 16 * 1024));
    }

    public ReplySummary Replies { get; }

    public static TestNode Draw(params (string Name, string Value)[] settings) => TestNode.Draw(
        [.. new DirectoryInfo(Path.Combine(PluginRoot.HostPlugins, "modules")).EnumerateDirectories().Select(module => module.Name)],
        [("MAREKVS_PLUGINS", PluginRoot.HostPlugins), .. settings]);

    public static async Task<BudgetNode> StartAsync(
        string directory, long budget, LiveMemory memory, bool isCluster = false, long writeLimit = 0)
    {
        (string, string)[] cluster = [("MAREKVS_CLUSTER", "gossip"), ("MAREKVS_GOSSIP_ADDR", "127.0.0.1:0"), ("MAREKVS_MESH_ADDR", "127.0.0.1:0")];
        TestNode node = Draw([
            ("MAREKVS_DATA_DIR", directory), ("MAREKVS_STORAGE", "rocksdb"), ("MAREKVS_MEMORY_MAX", $"{budget}"), ("MAREKVS_NODE_ID", "1"),
            ("MAREKVS_RESIDENT_ELEMENTS", "1024"), ("MAREKVS_SHARDS", "2"), ("MAREKVS_SCRUB_RECORDS", "0"),
            ("MAREKVS_ENABLE_DEBUG_COMMAND", "yes"), ("MAREKVS_WRITE_LIMIT", $"{writeLimit}"), .. isCluster ? cluster : [],
        ]);
        Assert.IsEmpty(node.Mistakes, string.Join('\n', node.Mistakes));
        AddSampling(node.Blueprint, memory);
        await node.StartAsync();
        var started = new BudgetNode(node);
        await Eventually.HoldsAsync(
            "the node serves", () => (!isCluster || node.Server.Cluster.View.Owners.Width > 0) && started.Run(Encode(["DEL", "none"])) == "0");
        return started;
    }

    public static byte[] Encode(string[] command) =>
        System.Text.Encoding.Latin1.GetBytes($"*{command.Length}\r\n{string.Concat(command.Select(word => $"${word.Length}\r\n{word}\r\n"))}");

    /// <summary>Sends commands and summarizes the first reply.</summary>
    public string Run(byte[] commands)
    {
        _client.GetStream().Write(commands);
        return Replies.Read();
    }

    /// <summary>Whether a command, or one that its script calls, may write.</summary>
    public bool IsWrite(string[] command) => command is ["EVAL", var script, ..]
        ? script.Split("redis.call('").Skip(1).Any(call => IsWrite([call[..call.IndexOf('\'', StringComparison.Ordinal)]]))
        : _node.Server.Table.Find(Testing.CommandLine.ToArgs(Testing.CommandLine.ToBytes(command)), out _)!.Spec.Has(CommandFlags.Write);

    /// <summary>Leaves all data in the store alone.</summary>
    public Task UnloadAsync() => _node.Server.Keyspace.ReloadAsync();

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _node.DisposeAsync();
    }

    /// <summary>When a handler returns, its pages, its undo steps and its journal entry are all still held.</summary>
    private static void AddSampling(NodeBlueprint blueprint, LiveMemory memory)
    {
        PluginsOf(blueprint) = blueprint.Plugins with { Storage = new SampledStorage(blueprint.Plugins.Storage!, memory) };
        blueprint.Table = new CommandTable(blueprint.Registry.Rows.Select(row => row with
        {
            Spec = row.Spec.Guarded(handler => (in call) =>
            {
                Reply reply = handler(call);
                memory.Sample();
                return reply;
            }),
        }));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = $"<{nameof(NodeBlueprint.Plugins)}>k__BackingField")]
    private static extern ref LoadedPlugins PluginsOf(NodeBlueprint blueprint);
}
