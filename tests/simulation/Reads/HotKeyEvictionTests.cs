using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Eviction counts the reads at all nodes.</summary>
[TestClass]
public sealed class HotKeyEvictionTests
{
    private const int KeyBytes = 1024;
    private const int KeysPerNode = 160;

    private static readonly string Value = new('v', KeyBytes - 64);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("allkeys-lru", "at a replica")]
    [DataRow("allkeys-lfu", "at a replica")]
    [DataRow("allkeys-lru", "from a cache")]
    [DataRow("allkeys-lfu", "from a cache")]
    [DataRow("allkeys-lru", "uncached")]
    [DataRow("allkeys-lru", "in another region")]
    [DataRow("allkeys-lfu", "in another region")]
    public void HotKeys_ReadAtAnotherNode_Stay(string policy, string where)
    {
        using MovingCluster cluster = Create(replicas: where == "at a replica" ? 2 : 1, recentKeys: where == "uncached" ? 2 : 1000);
        cluster.FormRegions(where == "in another region" ? [("eu", 2), ("us", 2)] : [("", 2)]);
        cluster.Settle();
        Limit(cluster, policy, KeysPerNode);
        string[] keys = [.. cluster.Keys("k").Take(700)];
        string[] hot = keys[..20];
        foreach (string[] written in keys.Chunk(hot.Length))
        {
            Write(cluster, written);
            Assert.AreEqual(0, hot.Count(key => cluster.Run(cluster.Nodes[^1], "GET", key).Text is null), "hot keys evicted");
        }

        Assert.IsGreaterThan(300, Evicted(cluster.Nodes));
    }

    [TestMethod]
    public void TwoRegions_OverTheLimit_EvictTheExcessOnce()
    {
        using MovingCluster cluster = Create(replicas: 1);
        cluster.FormRegions(("eu", 1), ("us", 1));
        cluster.SetLatency(withinRegion: 0, betweenRegions: 30);
        Write(cluster, cluster.Keys("k").Take(220));

        Limit(cluster, "allkeys-random", keys: 200);

        Assert.IsInRange(195, 200, cluster.Nodes[1].Keyspace.Statistics.Keys);
    }

    [TestMethod]
    public void SmallestRegion_Evicts_AndTheNextOneWithoutIt()
    {
        using MovingCluster cluster = Create(replicas: 2);
        SimulatedNode[][] regions = cluster.FormRegions(("eu", 2), ("us", 1));
        cluster.Settle();
        Write(cluster, cluster.Keys("k").Take(220));
        Limit(cluster, "allkeys-lru", keys: 200);
        Assert.AreEqual((false, true), (Evicted(regions[0]) > 0, Evicted(regions[1]) > 0));

        cluster.CutOff(regions[1]);
        cluster.Run(2000);
        Write(cluster, cluster.Keys("more").Take(15));
        Assert.IsLessThanOrEqualTo(200, regions[0][0].Keyspace.Statistics.Keys);
    }

    [TestMethod]
    [DataRow("noeviction", 0)]
    [DataRow("allkeys-random", 0)]
    [DataRow("allkeys-lru", 1)]
    public void ManyReads_MakeOneBoundedReport_OnlyIfThePolicyNeedsIt(string policy, int reports)
    {
        using MovingCluster cluster = Create(replicas: 2);
        SimulatedNode node = cluster.Form(2)[0];
        Limit(cluster, policy, keys: 0);
        string tag = cluster.Keys("k").First();
        string[] keys = [.. Enumerable.Range(0, 1000).Select(i => $"{{{tag}}}{i}{Value}")];
        cluster.Run(node, ["MSET", .. keys.SelectMany(key => new[] { key, "v" })]);
        cluster.Run(500);
        cluster.Network.Traffic.Clear();

        Assert.IsNotNull(new SteppedClient(node).SendWords(["MGET", .. keys]).Reply);
        cluster.Run(1000);

        Assert.AreEqual(reports, cluster.Network.Traffic.Messages(flow => flow.Kind == MessageKind.Usage));
        Assert.IsLessThan(Limits.UsageReportBytesMax + (3L * keys.Length), cluster.Network.Traffic.Bytes(flow => flow.Kind == MessageKind.Usage));
    }

    private static MovingCluster Create(int replicas, int recentKeys = 1000)
    {
        SimulationOptions options = MovingOptions.Hasty();
        return new MovingCluster(
            options with
            {
                Reads = new ReadOptions { RecentKeysMax = recentKeys },
                Ownership = options.Ownership with { Keeps = Keeping.AllWhileFew },
            },
            replicas);
    }

    private static long Evicted(IEnumerable<SimulatedNode> nodes) => nodes.Sum(node => node.Keyspace.Statistics.EvictedKeys);

    /// <summary>Sets a limit on all nodes, whose evictors then run between the steps.</summary>
    private static void Limit(MovingCluster cluster, string policy, int keys)
    {
        var work = new Queue<Task>();
        cluster.Stepped = () =>
        {
            while (work.TryDequeue(out Task? task))
            {
                task.RunSynchronously();
            }
        };
        foreach (SimulatedNode node in cluster.Nodes)
        {
            node.Keyspace.Context.Cluster.Leads = partition => node.View.Owners.Of(partition)[0] == node.Number;
            node.Keyspace.Data.Jobs.Post = action =>
            {
                var task = new Task(action);
                work.Enqueue(task);
                return task;
            };
            node.Keyspace.Eviction = new EvictionOptions { Policy = EvictionPolicy.Named(policy), BytesMax = keys * KeyBytes };
        }

        cluster.Run(500);
    }

    private static void Write(MovingCluster cluster, IEnumerable<string> keys)
    {
        foreach (string key in keys)
        {
            cluster.Run(cluster.Nodes.First(node => MovingCluster.Holds(node, key)), "SET", key, Value);
        }

        cluster.Run(200);
    }
}
