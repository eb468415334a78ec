using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>A running cluster moves to this version one node after the other.</summary>
[TestClass]
[DoNotParallelize]
public sealed class UpgradeTests
{
    private const string AddOnce = "XADD jobs IDMP p a * f v";

    [TestMethod]
    [Timeout(1_200_000)]
    [DataRow(3, DisplayName = "as many nodes as copies")]
    [DataRow(2, DisplayName = "more nodes than copies, which go over to keeping a part")]
    public async Task Nodes_ReplacedOneByOne_UnderLoad_LoseNothing(int copies)
    {
        string earlier = EarlierVersion.Build(EarlierVersion.First);
        var settings = new Dictionary<string, string> { ["MAREKVS_REPLICAS"] = $"{copies}", ["MAREKVS_DROP_SECONDS"] = "1" };
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, secret: "hush", settings, assembly: earlier, isPatient: true);
        using var run = new RecordedRun();
        run.StartRoaming(cluster.Nodes);
        foreach (NodeProcess node in cluster.Nodes)
        {
            await StopEarlierAsync(node);
            await node.UpgradeAsync();
            await cluster.WaitForMembersAsync(3);
            if (node == cluster.Nodes[0])
            {
                await UseStreamsBesideEarlierNodesAsync(cluster, node);
            }

            await AppendToLongStringsAsync(cluster, node);
            PopInPipelines(node);
        }

        if (copies < cluster.Nodes.Count)
        {
            await cluster.WaitForOwnersAsync();
        }

        Assert.HasCount(1, cluster.Nodes.Select(ProcessCluster.IdOf).Distinct());
        await run.StopAsync();
        run.CheckNoneRefused();
        await run.CheckAsync(cluster.Nodes, TimeProvider.System.GetTimestamp());
        await cluster.WaitAsync("receipts may be written", node => char.IsDigit(Call(node, AddOnce).Text[0]));
        Assert.HasCount(1, Call(cluster.Nodes[2], "XCLAIM jobs g b 999999 1").Items);
    }

    /// <summary>The first version may wait for its own thread once it has handed over and closed its connections. It is
    /// killed then, as service managers do, and nothing may be lost by that either.</summary>
    private static async Task StopEarlierAsync(NodeProcess node)
    {
        try
        {
            Assert.AreEqual(0, await node.StopAsync());
        }
        catch (TimeoutException) when (node.Log.Contains("Stopping: no new commands", StringComparison.Ordinal))
        {
            node.Kill();
        }
    }

    private static async Task UseStreamsBesideEarlierNodesAsync(ProcessCluster cluster, NodeProcess upgraded)
    {
        Call(upgraded, "XADD jobs 1 f v");
        Call(upgraded, "XGROUP CREATE jobs g 0 MKSTREAM");
        await cluster.WaitAsync("the group is everywhere", node => Call(node, "XINFO GROUPS jobs").Items.Count == 1);
        Assert.AreEqual(1, Call(upgraded, "XNACK jobs g FAIL IDS 1 1 FORCE").Integer);
        await cluster.WaitAsync("the entry is idle", node => Call(node, "XPENDING jobs g IDLE 999999 - + 9").Items.Count == 1);
        Assert.Contains("records", Call(upgraded, AddOnce).Text);
        Assert.AreEqual(1, Call(upgraded, "XLEN jobs").Integer);
    }

    private static RespReply Call(NodeProcess node, string line)
    {
        using RespClient client = node.Connect();
        return client.Call(line.Split(' '));
    }

    /// <summary>Owners of the earlier version take commands one by one only.</summary>
    private static void PopInPipelines(NodeProcess upgraded)
    {
        using RespClient client = upgraded.Connect();
        foreach (string key in Enumerable.Range(0, 20).Select(i => $"piped:{i}"))
        {
            client.Call("RPUSH", key, "a", "b", "c");
            client.Send(new CommandBuffer().Add("LPOP", key).Add("RPOP", key).Add("LPOP", key).Written);
            Assert.AreEqual("acb", client.Read().Text + client.Read().Text + client.Read().Text);
        }
    }

    /// <summary>Nodes of the earlier version cannot read patches: while there is one, long strings go whole.</summary>
    private static async Task AppendToLongStringsAsync(ProcessCluster cluster, NodeProcess upgraded)
    {
        // Some of them are its own.
        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"long:{i}")];
        using RespClient client = upgraded.Connect();
        long[] lengths = [.. keys.Select(key =>
        {
            client.Call("SETRANGE", key, "2000", "x");
            return client.Call("APPEND", key, "y").Integer;
        })];
        await cluster.WaitAsync(
            "what was appended is everywhere",
            node => keys.Select(key => Call(node, $"STRLEN {key}").Integer).SequenceEqual(lengths));
    }
}
