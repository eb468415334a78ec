using Marekvs.EndToEnd.Processes;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A removal that runs in slices may use the disk's reserve for its redo file and its journal entries.</summary>
[TestClass]
public sealed class FullDiskSliceTests : IDisposable
{
    private const int Elements = 60_000;
    private const int Left = 10;

    private readonly ReservedPorts _ports = new();
    private readonly MemoryDisk _disk = new(megabytes: 200);

    [TestMethod]
    public async Task DeleteOfCounters_InACluster_IsAccepted()
    {
        using var roomy = new TemporaryDirectory();
        string seed = $"127.0.0.1:{_ports.Next()}";
        using NodeProcess node = await StartAsync(DataDirectory(), Member("1", seed, seed));
        using NodeProcess peer = await StartAsync(roomy.Path, Member("2", $"127.0.0.1:{_ports.Next()}", seed));
        using RespClient client = node.Connect(), other = peer.Connect();
        await Eventually.HoldsAsync("both serve", () => !client.Call("SET", "k", "").IsError && !other.Call("GET", "k").IsError);
        Add(client, "HINCRBY big {0} 1");
        await _disk.FillToReserveAsync(client);

        Assert.AreEqual(":1", SampleData.Answer(client.Call("DEL", "big")));

        Assert.AreEqual(0, client.Call("EXISTS", "big").Integer);
        await Eventually.HoldsAsync("the peer has deleted it", () => other.Call("EXISTS", "big").Integer == 0);
    }

    [TestMethod]
    [DataRow("HSET big {0} v", "HDEL big {0}", "HLEN", false)]
    [DataRow("HSET big {0} v", "HDEL big {0}", "HLEN", true)]
    [DataRow("RPUSH big the-same-element", "LREM big 59990 the-same-element", "LLEN", false)]
    public async Task LargeRemoval_IsCompleted(string add, string remove, string count, bool crashes)
    {
        using NodeProcess node = await StartAsync(DataDirectory(), []);
        using (RespClient writer = node.Connect())
        {
            Add(writer, add);
        }

        // The collection is then on disk.
        node.Kill();
        await node.RestartAsync();
        using RespClient client = node.Connect();
        await _disk.FillToReserveAsync(client);

        client.Send(Removal(remove));
        if (crashes)
        {
            await Eventually.HoldsAsync("it is committed", () => Directory.EnumerateFiles(_disk.Path, "*.redo", SearchOption.AllDirectories).Any());
            node.Kill();
            await node.RestartAsync();
        }
        else
        {
            Assert.AreEqual($":{Elements - Left}", SampleData.Answer(client.Read()));
        }

        using RespClient reader = node.Connect();
        await Eventually.HoldsAsync("it is complete", () => reader.Call(count, "big") is { IsError: false, Integer: Left });
    }

    public void Dispose()
    {
        _disk.Dispose();
        _ports.Dispose();
    }

    private static string Name(int number) => $"element-{number:D20}";

    private static string[] Removal(string template) =>
        [.. template.Split(' ').SelectMany(static word => word == "{0}" ? Enumerable.Range(Left, Elements - Left).Select(Name) : [word])];

    private static void Add(RespClient client, string add)
    {
        foreach (int[] numbers in Enumerable.Range(0, Elements).Chunk(1000))
        {
            Array.ForEach(numbers, number => client.Send(add.Replace("{0}", Name(number), StringComparison.Ordinal).Split(' ')));
            Array.ForEach(numbers, _ => Assert.IsFalse(client.Read().IsError));
        }

        Assert.IsFalse(client.Call("SAVE").IsError);
    }

    private string DataDirectory() => Directory.CreateDirectory(_disk.File("data")).FullName;

    private Dictionary<string, string> Member(string id, string gossip, string seed) => new()
    {
        ["MAREKVS_CLUSTER"] = "gossip",
        ["MAREKVS_NODE_ID"] = id,
        ["MAREKVS_GOSSIP_ADDR"] = gossip,
        ["MAREKVS_MESH_ADDR"] = $"127.0.0.1:{_ports.Next()}",
        ["MAREKVS_SEEDS"] = seed,
    };

    private Task<NodeProcess> StartAsync(string directory, Dictionary<string, string> environment) => NodeProcess.StartAsync(new NodeSettings
    {
        DataDirectory = directory,
        RespAddress = $"127.0.0.1:{_ports.Next()}",
        Environment = new Dictionary<string, string>(environment) { ["MAREKVS_SEGMENT"] = "8mb", ["MAREKVS_MEMORY_MAX"] = "16mb" },
    });
}
