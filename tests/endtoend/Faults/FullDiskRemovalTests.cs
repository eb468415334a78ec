using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A large removal may use the disk's reserve for its journal entries.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class FullDiskRemovalTests : IDisposable
{
    private const int Elements = 60_000;
    private const int Left = 10;

    private readonly FullDiskNodes _nodes = new() { Settings = { ["MAREKVS_MEMORY_MAX"] = "16mb" } };

    [TestMethod]
    public async Task DeleteOfCounters_InACluster_IsAccepted()
    {
        using NodeProcess node = await _nodes.StartOnSmallDiskAsync(1), peer = await _nodes.StartOnRoomyDiskAsync(2);
        using RespClient client = node.Connect(), other = peer.Connect();
        await FullDiskNodes.AwaitServingAsync(client, other);
        Add(client, "HINCRBY big {0} 1");
        await _nodes.Disk.FillToReserveAsync(client);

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
        _nodes.Settings["MAREKVS_CLUSTER"] = "standalone";
        using NodeProcess node = await _nodes.StartOnSmallDiskAsync(1);
        using (RespClient writer = node.Connect())
        {
            Add(writer, add);
        }

        // The collection is then on disk.
        node.Kill();
        await node.RestartAsync();
        using RespClient client = node.Connect();
        await _nodes.Disk.FillToReserveAsync(client);

        Assert.AreEqual($":{Elements - Left}", SampleData.Answer(client.Call(Removal(remove))));
        if (crashes)
        {
            node.Kill();
            await node.RestartAsync();
        }

        using RespClient reader = node.Connect();
        await Eventually.HoldsAsync("it is complete", () => reader.Call(count, "big") is { IsError: false, Integer: Left });
    }

    public void Dispose() => _nodes.Dispose();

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
}
