using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

[TestClass]
[TestCategory(Tier.Extended)]
public sealed class TimeSeriesTests
{
    private const int Sensors = 12;
    private const int Samples = 90;

    /// <summary>With two replicas on three nodes, most sources have other holders than their destinations.</summary>
    [TestMethod]
    public async Task ShardedSeries_AreFoundAtOnce_Downsampled_AndSealed_AlsoAcrossAKill()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, settings: ProcessCluster.Partial, isPatient: true);
        await cluster.WaitForOwnersAsync();
        NodeProcess creator = cluster.Nodes[1];
        for (int sensor = 0; sensor < Sensors; sensor++)
        {
            Assert.AreEqual("OK", ProcessCluster.Ask(creator, "TS.CREATE", $"raw{sensor}", "LABELS", "kind", "raw", "sensor", $"{sensor}"));
            Assert.AreEqual("OK", ProcessCluster.Ask(creator, "TS.CREATE", $"sum{sensor}", "LABELS", "kind", "sum"));
            Assert.AreEqual("OK", ProcessCluster.Ask(creator, "TS.CREATERULE", $"raw{sensor}", $"sum{sensor}", "AGGREGATION", "sum", "30"));
            Assert.HasCount(sensor + 1, Call(creator, "TS.QUERYINDEX kind=raw").Items);
        }

        await cluster.WaitAsync("it knows every rule", node => Enumerable.Range(0, Sensors).All(sensor => Call(node, $"TS.INFO raw{sensor}").Items.ElementAtOrDefault(23)?.Items.Count == 1));
        Add(cluster, from: 0, to: Samples + 1);
        Assert.HasCount(Sensors, Call(creator, "TS.QUERYLABELS VALUES sensor").Items);
        await cluster.WaitAsync("the samples have united", node => Totals(node, "raw") == $"{Sensors * (Samples + 1)}");
        await cluster.WaitAsync("the closed buckets are written", node => Totals(node, "sum") == $"{Sensors * Samples}");

        Add(cluster, from: Samples + 1, to: (2 * Samples) + 1);
        await cluster.WaitAsync("it has every sample", node => Totals(node, "raw") == $"{Sensors * ((2 * Samples) + 1)}");
        cluster.Nodes[0].Kill();
        await cluster.Nodes[0].RestartAsync();
        await cluster.WaitForServingAsync();
        await cluster.WaitForOwnersAsync();
        await cluster.WaitAsync("no sample is lost or counted twice", node => Totals(node, "sum") == $"{Sensors * 2 * Samples}");
        await cluster.WaitAsync("the samples are in chunks", node => Enumerable.Range(0, Sensors).All(sensor =>
            Call(node, $"TS.INFO raw{sensor} DEBUG") is { IsError: false } info && info.Items[^1].Items.Sum(chunk => chunk.Items[5].Integer) >= 2 * Samples));
        await cluster.WaitAsync("sealing has changed no sample", node => Totals(node, "raw") == $"{Sensors * ((2 * Samples) + 1)}");
    }

    /// <summary>The nodes take turns, so each series gets samples from all of them, out of order.</summary>
    private static void Add(ProcessCluster cluster, int from, int to)
    {
        foreach ((int turn, NodeProcess node) in cluster.Nodes.Index())
        {
            using RespClient client = node.Connect();
            for (int time = from + turn; time < to; time += cluster.Nodes.Count)
            {
                for (int sensor = 0; sensor < Sensors; sensor++)
                {
                    Assert.AreEqual(time, client.Call("TS.ADD", $"raw{sensor}", $"{time}", "1").Integer);
                }
            }
        }
    }

    private static string? Totals(NodeProcess node, string kind) =>
        Call(node, $"TS.MRANGE - + AGGREGATION sum 1000 FILTER kind={kind} GROUPBY kind REDUCE sum") is { Items: [{ Items: [_, _, { Items: [var bucket] }] }] }
            ? bucket.Items[1].Text
            : null;

    private static RespReply Call(NodeProcess node, string line)
    {
        using RespClient client = node.Connect();
        return client.Call(line.Split(' '));
    }
}
