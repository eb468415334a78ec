using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

[TestClass]
[TestCategory(Tier.Extended)]
public sealed class VectorSetTests
{
    private const int Count = 700;

    private readonly Random _random = new(1);

    /// <summary>The set is too large to be cached, so the node that does not hold it forwards its commands.</summary>
    [TestMethod]
    public async Task ShardedSet_IsSearchedFromAnyNode_AndKeepsItsGraphAcrossAKill()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, settings: ProcessCluster.Partial, isPatient: true);
        await cluster.WaitForOwnersAsync();
        Assert.AreEqual("OK", ProcessCluster.Ask(cluster.Nodes[0], "SET", "{set}neighbour", "1"));
        await Eventually.HoldsAsync("the partition's holders are known", () => cluster.Nodes.Sum(ProcessCluster.KeysHeldBy) == 2);
        NodeProcess holder = cluster.Nodes.First(node => ProcessCluster.KeysHeldBy(node) > 0);
        using (RespClient writer = holder.Connect())
        {
            for (int i = 0; i < Count; i++)
            {
                Assert.AreEqual(1, writer.Call("VADD", "set", "FP32", NextVector(), $"e{i}", "NOQUANT", "EF", "20").Integer);
            }
        }

        await Eventually.HoldsAsync("the holders have graphs", () => cluster.Nodes.Where(node => ProcessCluster.KeysHeldBy(node) > 0).All(node => Info(node)[^1].Integer == Count));
        await cluster.WaitAsync("every node answers from a graph", node => Info(node)[^1].Integer == Count);
        foreach (NodeProcess node in cluster.Nodes)
        {
            using RespClient client = node.Connect();
            (string vector, string name) = (NextVector(), $"of{node.Resp.Port}");
            Assert.AreEqual(1, client.Call("VADD", "set", "FP32", vector, name, "NOQUANT").Integer);
            Assert.AreEqual(name, client.Call("VSIM", "set", "FP32", vector, "EF", "1000").Items[0].Text);
            Assert.AreEqual(name, client.Call("EVAL", "return redis.call('VSIM', KEYS[1], 'ELE', ARGV[1], 'EF', 1000)[1]", "1", "set", name).Text);
        }

        // A rebuild would insert the elements in another order, and so link them differently.
        await Eventually.HoldsAsync("the graph has the new elements", () => Info(holder)[^1].Integer == Count + 3);
        Assert.AreEqual("OK", ProcessCluster.Ask(holder, "SAVE"));
        string links = Links(holder);
        holder.Kill();
        await holder.RestartAsync();
        await cluster.WaitForServingAsync();
        await Eventually.HoldsAsync("the graph is open", () => Info(holder)[^1].Integer == Count + 3);
        Assert.AreEqual(links, Links(holder));
    }

    private static string Links(NodeProcess node)
    {
        using RespClient client = node.Connect();
        return string.Concat(Enumerable.Range(0, 20).Select(i => client.Call("VLINKS", "set", $"e{i}")));
    }

    private static IReadOnlyList<RespReply> Info(NodeProcess node)
    {
        using RespClient client = node.Connect();
        return client.Call("VINFO", "set") is { Items.Count: > 0 } info ? info.Items : [new RespReply(':', "0"u8.ToArray(), [])];
    }

    private string NextVector() => string.Concat(Enumerable.Range(0, 400).Select(_ => $"\0\0{(char)_random.Next(256)}{(char)(0x3F + (0x80 * _random.Next(2)))}"));
}
