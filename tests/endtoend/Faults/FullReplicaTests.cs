using Marekvs.EndToEnd.Processes;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A replica with a full disk refuses its peer's writes, but not its deletes.</summary>
[TestClass]
public sealed class FullReplicaTests : IDisposable
{
    private const int DiskMegabytes = 200;
    private const int ValueBytes = 100_000;

    private readonly ReservedPorts _ports = new();
    private readonly MemoryDisk _disk = new(DiskMegabytes);
    private readonly TemporaryDirectory _roomy = new();
    private readonly string _seed;

    public FullReplicaTests() => _seed = $"127.0.0.1:{_ports.Next()}";

    /// <summary>The writes are shorter than the deletes, so none of those would fit into what they leave of the journal.</summary>
    [TestMethod]
    [DataRow("FLUSHALL", 0)]
    [DataRow("DEL string hash list; HDEL partly b", 2)]
    [DataRow("UNLINK string; HDEL hash a b; LPOP list 2; HDEL partly b", 2)]
    public async Task FullDisk_TakesDeletesFromItsPeer(string deletes, int keysLeft)
    {
        using NodeProcess peer = await StartPeerAsync(), replica = await StartReplicaAsync(segment: "1mb");
        using RespClient writer = peer.Connect(), reader = replica.Connect();
        await AwaitServingAsync(writer, reader);
        Run(writer, "SET string v; HSET hash a 1 b 2; RPUSH list a b; HSET partly a 1 b 2");
        await Eventually.HoldsAsync("the replica has the keys", () => reader.Call("DBSIZE").Integer == 5);
        _disk.Fill();
        await Eventually.HoldsAsync("the replica's journal is full", () =>
        {
            Enumerable.Range(0, 2000).ToList().ForEach(_ => writer.Call("SET", "k", ""));
            return IsFull(reader);
        });
        Assert.AreEqual(5, reader.Call("DBSIZE").Integer);

        Run(writer, deletes);

        await Eventually.HoldsAsync("the replica has deleted them", () =>
            reader.Call("DBSIZE").Integer == keysLeft && reader.Call("HEXISTS", "partly", "b").Integer == 0);
    }

    /// <summary>The replica lags by many windows, and most partitions have keys that it cannot take.</summary>
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task FullOfItsOwnData_KeysDeletedOnItsPeer_CatchesUp(bool restarts)
    {
        const int Keys = 2200;
        const int Left = 200;
        using NodeProcess peer = await StartPeerAsync(), replica = await StartReplicaAsync(segment: "8mb");
        using RespClient writer = peer.Connect();
        using (RespClient reader = replica.Connect())
        {
            await AwaitServingAsync(writer, reader);
        }

        SampleData.Write(writer, 0, Keys, ValueBytes);
        await Reconnecting.HoldsAsync("the replica's disk is full", Eventually.Patience, replica, IsFull);
        if (restarts)
        {
            replica.Kill();
            await replica.RestartAsync();
        }

        Assert.AreEqual(Keys - Left, writer.Call(["DEL", .. Enumerable.Range(0, Keys - Left).Select(SampleData.Key)]).Integer);

        await Reconnecting.HoldsAsync(
            "the replica has caught up",
            2 * Eventually.Patience,
            replica,
            static reader => reader.Call("DBSIZE") is { IsError: false, Integer: Left + 1 } && !IsFull(reader),
            static reader => SampleData.AssertAllThere(reader, Keys - Left, Left, ValueBytes));
    }

    /// <summary>Each has writes that the other has no room for, so neither can catch up.</summary>
    [TestMethod]
    public async Task AllFull_WhenShardedAndRestarted_OneServesDeletes()
    {
        using NodeProcess first = await StartAsync("1", DirectoryOnDisk("first"), _seed, segment: "1mb", replicas: 2);
        using NodeProcess second = await StartAsync("2", DirectoryOnDisk("second"), $"127.0.0.1:{_ports.Next()}", segment: "1mb", replicas: 2);
        NodeProcess[] nodes = [first, second];
        using (RespClient writer = first.Connect(), reader = second.Connect())
        {
            await AwaitServingAsync(writer, reader);
        }

        second.Kill();
        await WriteAloneAsync(first, from: 0);
        await second.RestartAsync();
        await WriteAloneAsync(second, from: 100);
        using (FileStream ballast = File.OpenWrite(_disk.Fill()))
        {
            ballast.SetLength(ballast.Length - (10 * 1024 * 1024));
        }

        await Task.WhenAll(nodes.Select(static node => node.RestartAsync()));

        await Eventually.HoldsAsync("a node takes a flush", () => Array.Exists(nodes, static node =>
        {
            using RespClient client = node.Connect();
            return !client.Call("FLUSHALL").IsError;
        }));
    }

    /// <summary>Each key has one owner, and each node has about half of them.</summary>
    [TestMethod]
    public async Task AllFull_WhenSharded_RemoteKeysCanBeReadAndDeleted()
    {
        const int Keys = 200;
        using NodeProcess first = await StartAsync("1", DirectoryOnDisk("first"), _seed, segment: "8mb", replicas: 1);
        using NodeProcess second = await StartAsync("2", DirectoryOnDisk("second"), $"127.0.0.1:{_ports.Next()}", segment: "8mb", replicas: 1);
        using RespClient writer = first.Connect(), client = second.Connect();
        await AwaitServingAsync(writer, client);
        SampleData.Write(writer, 0, Keys, valueBytes: 4000);
        await _disk.FillToReserveAsync(writer, client);

        SampleData.AssertAllThere(client, 0, Keys, valueBytes: 4000);
        Assert.AreEqual($":{Keys}", SampleData.Answer(client.Call(["DEL", .. Enumerable.Range(0, Keys).Select(SampleData.Key)])));
    }

    public void Dispose()
    {
        _roomy.Dispose();
        _disk.Dispose();
        _ports.Dispose();
    }

    private static void Run(RespClient client, string commands) =>
        Array.ForEach(commands.Split("; "), command => Assert.IsFalse(client.Call(command.Split(' ')).IsError, command));

    private static bool IsFull(RespClient client) =>
        client.Call("INFO", "persistence").Text.Contains("aof_last_write_status:err", StringComparison.Ordinal);

    private static Task AwaitServingAsync(RespClient writer, RespClient reader) =>
        Eventually.HoldsAsync("both serve", () => !writer.Call("SET", "k", "").IsError && !reader.Call("GET", "k").IsError);

    private static async Task WriteAloneAsync(NodeProcess node, int from)
    {
        using RespClient client = node.Connect();
        await Eventually.HoldsAsync("it serves alone", () => !client.Call("SET", "k", "").IsError);

        // More than half of a segment.
        SampleData.Write(client, from, 7, ValueBytes);
        node.Kill();
    }

    private string DirectoryOnDisk(string name) => Directory.CreateDirectory(_disk.File(name)).FullName;

    private Task<NodeProcess> StartPeerAsync() => StartAsync("1", _roomy.Path, _seed, segment: "8mb");

    private Task<NodeProcess> StartReplicaAsync(string segment) => StartAsync("2", DirectoryOnDisk("data"), $"127.0.0.1:{_ports.Next()}", segment);

    private Task<NodeProcess> StartAsync(string id, string directory, string gossip, string segment, int? replicas = null) => NodeProcess.StartAsync(new()
    {
        DataDirectory = directory,
        RespAddress = $"127.0.0.1:{_ports.Next()}",
        Environment = new Dictionary<string, string>
        {
            ["MAREKVS_SEGMENT"] = segment,
            ["MAREKVS_STORAGE_COMPRESSION"] = "none",
            ["MAREKVS_CLUSTER"] = "gossip",
            ["MAREKVS_PARTIAL"] = replicas is null ? "false" : "true",
            ["MAREKVS_REPLICAS"] = $"{replicas ?? 2}",
            ["MAREKVS_NODE_ID"] = id,
            ["MAREKVS_GOSSIP_ADDR"] = gossip,
            ["MAREKVS_MESH_ADDR"] = $"127.0.0.1:{_ports.Next()}",
            ["MAREKVS_SEEDS"] = _seed,
        },
    });
}
