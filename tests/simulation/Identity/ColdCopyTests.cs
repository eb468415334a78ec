using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Identity;

/// <summary>A copy of a cleanly stopped node's directory looks like the original, but lacks what the node wrote afterwards.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ColdCopyTests
{
    private const string Later = "later";

    public static IEnumerable<(int, int)> Variants => from nodes in (int[])[2, 4] from seed in Enumerable.Range(1, 2) select (nodes, seed);

    [TestMethod]
    [DynamicData(nameof(Variants))]
    public void Copy_ThatStartsAloneAndTakesWrites_LosesNothingThatPeersHave(int nodes, int seed)
    {
        using var cluster = new GossipingCluster(nodes, seed);
        GossipingNode node = cluster.Nodes[0];
        CopyAndOverwrite(cluster, node);
        node.Kill();
        node.Restore();

        cluster.Isolate(node);
        cluster.Start(node);
        cluster.AwaitServing(node);
        cluster.Run(node, "SET", cluster.Keys.First(key => Ownership.MovingCluster.Holds(node.Data, key)), Later);
        cluster.Network.HealAll();

        AssertOverwritten(cluster);
    }

    [TestMethod]
    [DynamicData(nameof(Variants))]
    public void Copy_ThatIsStoppedBeforeItMeetsAPeer_LosesNothingThatPeersHave(int nodes, int seed)
    {
        using var cluster = new GossipingCluster(nodes, seed);
        GossipingNode node = cluster.Nodes[0];
        CopyAndOverwrite(cluster, node);
        node.Kill();
        node.Restore();

        cluster.Isolate(node);
        cluster.Start(node);
        cluster.Run(500);
        node.Data.Stop();
        cluster.Network.HealAll();
        cluster.Start(node);

        AssertOverwritten(cluster);
    }

    /// <summary>The first peer that it meets has been down since before the copy, and so has nothing to object to.</summary>
    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public void Copy_ThatFirstMeetsAPeerAsOldAsItself_LosesNothingThatOthersHave(int seed)
    {
        using var cluster = new GossipingCluster(3, seed);
        (GossipingNode node, GossipingNode old) = (cluster.Nodes[0], cluster.Nodes[1]);
        old.Kill();
        CopyAndOverwrite(cluster, node);
        node.Kill();
        node.Restore();

        cluster.Isolate(node, old);
        cluster.Start(node, old);
        cluster.Run(5000);
        cluster.Network.HealAll();

        AssertOverwritten(cluster);
    }

    /// <summary>Each origin stays in the version vectors for good.</summary>
    [TestMethod]
    [DynamicData(nameof(Variants))]
    public void CleanRestart_OfOneNodeOrOfAll_KeepsTheOrigins(int nodes, int seed)
    {
        using var cluster = new GossipingCluster(nodes, seed);
        Origin[] origins = [.. cluster.Nodes.Select(static node => node.Data.Keyspace.Origin)];

        foreach (GossipingNode[] restarted in (GossipingNode[][])[[cluster.Nodes[0]], [.. cluster.Nodes]])
        {
            Array.ForEach(restarted, static node => node.Data.Stop());
            cluster.Start(restarted);
            cluster.AwaitServing(restarted);
        }

        CollectionAssert.AreEqual(origins, cluster.Nodes.Select(static node => node.Data.Keyspace.Origin).ToArray());
        cluster.AssertComplete([.. cluster.Nodes]);
    }

    private static void CopyAndOverwrite(GossipingCluster cluster, GossipingNode node)
    {
        node.Data.Stop();
        node.BackUp(isMarked: false);
        cluster.Start(node);
        cluster.AwaitServing(node);
        cluster.Run(10_000);
        Array.ForEach(cluster.Keys, key => Assert.AreEqual("OK", cluster.Run(node, "SET", key, Later).Text));
        cluster.Run(2000);
    }

    private static void AssertOverwritten(GossipingCluster cluster)
    {
        cluster.AwaitServing([.. cluster.Nodes]);
        cluster.Run(15_000);
        foreach (GossipingNode node in cluster.Nodes)
        {
            Array.ForEach(cluster.Keys, key => Assert.AreEqual(Later, cluster.Run(node, "GET", key).Text, $"{key} at {node.Data}"));
        }
    }
}
