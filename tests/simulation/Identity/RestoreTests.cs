using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Identity;

/// <summary>A restore stays restored, and is complete or reports what is missing.</summary>
[TestClass]
public sealed class RestoreTests
{
    private static readonly IdentityOptions Labelled = new() { RestoreTimeline = ClusterId.PartOf("monday") };

    public static IEnumerable<(int, bool, int)> Variants =>
        from nodes in (int[])[2, 5] from isLabelled in (bool[])[false, true] from seed in Enumerable.Range(1, 3) select (nodes, isLabelled, seed);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Variants))]
    public void OldDisk_ThatReturnsAfterARestore_DoesNotRepeatItsFlush(int nodes, bool isLabelled, int seed)
    {
        using GossipingCluster cluster = BackUpFlushAndStop(new GossipingCluster(nodes, seed));
        GossipingNode old = cluster.Nodes[^1];
        GossipingNode[] restored = [.. cluster.Nodes[..^1]];
        cluster.Settings = isLabelled ? Labelled : new IdentityOptions();
        Array.ForEach(restored, node => node.Restore());
        cluster.Start(restored);
        cluster.AwaitServing(restored);

        cluster.Start(old);
        cluster.Run(5000);

        cluster.AssertComplete(restored);
        Assert.AreNotEqual(old.Id, Assert.ContainsSingle(restored.Select(node => node.Id).Distinct()));
        Assert.IsFalse(old.IsServing);
        Assert.Contains("restored from a backup", old.Log.Text);
    }

    [TestMethod]
    public void LabelledRestore_NodeByNodeBesideARunningOldNode_EndsInOneCluster()
    {
        using GossipingCluster cluster = BackUpFlushAndStop(new GossipingCluster(4));
        cluster.Start(cluster.Nodes[0]);
        cluster.AwaitServing(cluster.Nodes[0]);
        cluster.Settings = Labelled;
        foreach (GossipingNode node in Enumerable.Reverse(cluster.Nodes[1..]))
        {
            node.Restore();
            cluster.Start(node);
            cluster.AwaitServing(node);
        }

        cluster.Run(5000);
        cluster.AssertComplete([.. cluster.Nodes[1..]]);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(true, 1)]
    [DataRow(false, 3)]
    public void Partitions_WithoutABackup_AreUnavailableUntilGivenUp(bool awaitsOwners, int index)
    {
        using var cluster = new GossipingCluster(5, awaitsOwners: awaitsOwners);
        GossipingNode[] nodes = [.. cluster.Nodes];
        ILookup<bool, string> isInBackup = cluster.Keys.ToLookup(key => MovingCluster.Holds(nodes[index].Data, key));
        Assert.HasCount(2, isInBackup);
        BackUpFlushAndStop(cluster).Nodes.ForEach(node => node.Wipe());
        nodes[index].Restore();

        foreach (bool givesUp in (bool[])[false, false, true])
        {
            cluster.Settings = new IdentityOptions { GivesUpMissingPartitions = givesUp };
            cluster.Start(nodes);
            cluster.AwaitServing(nodes);
            cluster.Run(10_000);
            foreach (GossipingNode node in nodes)
            {
                Assert.IsTrue(isInBackup[true].All(key => cluster.Run(node, "GET", key).Text == key));
                string[] answers = [.. isInBackup[false].Select(key => cluster.Run(node, "TYPE", key).Text!)];
                Array.ForEach(answers, answer => Assert.Contains(givesUp ? "none" : "-CLUSTERDOWN", answer));
                Assert.AreEqual(givesUp, node.Data.Keeper.OutOfReach == 0);
            }

            Array.ForEach(nodes, node => node.Kill());
        }
    }

    [TestMethod]
    public void Backups_ThatArriveLate_CompleteTheRestore()
    {
        using GossipingCluster cluster = BackUpFlushAndStop(new GossipingCluster(5));
        foreach (GossipingNode node in cluster.Nodes)
        {
            node.Restore();
            cluster.Start(node);
            cluster.AwaitServing(node);
        }

        cluster.Run(5000);
        cluster.AssertComplete([.. cluster.Nodes]);
        Assert.DoesNotContain(node => node.Data.Keeper.AwaitsBackups, cluster.Nodes);
    }

    [TestMethod]
    [DataRow(2)]
    [DataRow(4)]
    public void OneNode_RestoredIntoItsRunningCluster_KeepsTheIdAndCatchesUp(int nodes)
    {
        using var cluster = new GossipingCluster(nodes);
        (GossipingNode node, GossipingNode other) = (cluster.Nodes[0], cluster.Nodes[1]);
        node.BackUp();
        Array.ForEach(cluster.Keys, key => cluster.Run(other, "DEL", key));
        cluster.Run(2000);
        node.Kill();
        node.Restore();
        cluster.Start(node);
        cluster.AwaitServing(node);

        Assert.AreEqual(other.Id, node.Id);
        Assert.AreEqual(0, cluster.Keys.Sum(key => cluster.Run(node, "EXISTS", key).Number));
    }

    private static GossipingCluster BackUpFlushAndStop(GossipingCluster cluster)
    {
        cluster.Nodes.ForEach(node => node.BackUp());
        cluster.Run(cluster.Nodes[^1], "FLUSHALL");
        cluster.Run(1000);
        Assert.AreEqual(0, cluster.Run(cluster.Nodes[0], "EXISTS", cluster.Keys[0]).Number);
        cluster.Nodes.ForEach(node => node.Kill());
        return cluster;
    }
}
