using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Identity;

/// <summary>A removed node is gone for all nodes, nothing waits for it, and its disk stays out.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RemovalTests
{
    [TestMethod]
    [DataRow(2)]
    [DataRow(4)]
    public void Removal_OfADeadNode_EndsAllWaitingForIt(int nodes)
    {
        using var cluster = new GossipingCluster(nodes);
        (GossipingNode dead, GossipingNode first, GossipingNode[] rest) = (cluster.Nodes[^1], cluster.Nodes[0], [.. cluster.Nodes[..^1]]);
        Origin origin = dead.Data.Replica.Origin;
        Assert.Contains("is alive", first.Remove(dead, cluster.Now)!);
        Assert.Contains("itself", first.Remove(first, cluster.Now)!);
        dead.Kill();
        cluster.Run(5000);
        Stamp afterDeath = first.Data.Replica.History.Clock.Last;
        Array.ForEach(cluster.Keys, key => cluster.Run(first, "SET", key, key));
        cluster.Run(5000);
        Assert.IsTrue(rest.All(node => KnownToAbsent(node) > Stamp.Zero), "the dead node holds tombstones back");
        var journal = (JournalReader)first.Data.Replica.Journal;
        long retainedForDead = first.Data.Replicator.Sessions.Single(peer => peer.Node == dead.Data.Number).Sender.Kept;
        Assert.AreEqual(retainedForDead, journal.Retained);

        Assert.IsNull(first.Remove(dead, cluster.Now));

        cluster.Await(() => rest.All(node => StableAt(node) > afterDeath && node.Data.Replicator.Stability.IsActive(origin)));
        cluster.Await(() => rest.All(node => KnownToAbsent(node) == Stamp.Zero));
        cluster.Await(() => journal.Retained > retainedForDead);
        cluster.Await(() => rest.All(node => node.Data.Keeper.Holding is var holding && holding.Attached.Equals(holding.Held)));
        Assert.IsNull(rest[^1].Remove(dead, cluster.Now), "tools repeat it on every node");
        cluster.AssertComplete(rest);
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public void Removal_ReachesANodeThatWasDown_AndOutlastsRestarts(int seed)
    {
        using var cluster = new GossipingCluster(4, seed);
        (GossipingNode dead, GossipingNode away, GossipingNode[] rest) = (cluster.Nodes[3], cluster.Nodes[2], [.. cluster.Nodes[..3]]);
        dead.Kill();
        cluster.Run(8000);
        away.Kill();
        Assert.IsNull(rest[0].Remove(dead, cluster.Now));
        Array.ForEach(rest[..2], node => node.Kill());

        cluster.Start(rest);
        cluster.AwaitServing(rest);
        cluster.Start(dead);
        cluster.Run(3000);

        Assert.IsTrue(rest.All(node => node.Membership.View is { Members.Count: 3, Unmet: [], Removed: [4] }));
        Assert.Contains("was removed", dead.Membership.Refusal!);
        cluster.AssertComplete(rest);
    }

    [TestMethod]
    public void Removal_OfTheLastReplicas_MustBeForced_AndTheOldDisksThenResurrectNothing()
    {
        using var cluster = new GossipingCluster(4);
        (GossipingNode[] rest, GossipingNode[] dead) = ([.. cluster.Nodes[..2]], [.. cluster.Nodes[2..]]);
        ILookup<bool, string> survives = cluster.Keys.ToLookup(key => rest.Any(node => MovingCluster.Holds(node.Data, key)));
        Assert.HasCount(2, survives);
        Array.ForEach(dead, node => node.Kill());
        cluster.Run(8000);

        Assert.StartsWith("LASTREPLICA", rest[0].Remove(dead[0], cluster.Now));
        Array.ForEach(dead, node => Assert.IsNull(rest[0].Remove(node, cluster.Now, force: true)));
        cluster.Await(() => rest.All(node => node.Data.Keeper.AtRisk.Count == 0 && node.Data.Keeper.OutOfReach == 0));
        Assert.AreEqual(survives[true].Count(), cluster.Keys.Sum(key => cluster.Run(rest[0], "DEL", key).Number));
        cluster.Start(dead);
        cluster.Run(8000);

        Assert.AreEqual(0, rest.Sum(node => cluster.Keys.Sum(key => cluster.Run(node, "EXISTS", key).Number)));
        Assert.DoesNotContain(node => node.IsServing, dead);
    }

    [TestMethod]
    public void RemovedNode_ThatWasOnlyCutOff_StopsServing_AlsoAfterARestartInIsolation()
    {
        using var cluster = new GossipingCluster(2);
        (GossipingNode kept, GossipingNode removed) = (cluster.Nodes[0], cluster.Nodes[1]);
        string counter = cluster.Keys[0];
        cluster.Run(removed, "DEL", counter);
        Assert.AreEqual(5, cluster.Run(removed, "INCRBY", counter, "5").Number);
        cluster.Run(1000);
        cluster.Isolate(removed);
        cluster.Run(5000);
        Assert.IsNull(kept.Remove(removed, cluster.Now));
        cluster.Run(kept, "DEL", counter);
        Assert.AreEqual(6, cluster.Run(removed, "INCR", counter).Number);
        cluster.Run(5000);

        cluster.Network.HealAll();
        cluster.Run(5000);
        Assert.IsFalse(removed.IsServing);
        Assert.AreEqual(0, cluster.Run(kept, "EXISTS", counter).Number);

        removed.Kill();
        cluster.Isolate(removed);
        cluster.Start(removed);
        cluster.Run(5000);
        Assert.IsFalse(removed.IsServing);
    }

    [TestMethod]
    [DataRow(2)]
    [DataRow(4)]
    public void RemovedId_IsReusedByAnEmptyNode_ButNotByABackupOfTheOldOne(int nodes)
    {
        using var cluster = new GossipingCluster(nodes);
        (GossipingNode node, GossipingNode first) = (cluster.Nodes[^1], cluster.Nodes[0]);
        node.BackUp();
        for (int removals = 0; removals < 2; removals++)
        {
            node.Kill();
            cluster.Run(5000);
            Assert.IsNull(first.Remove(node, cluster.Now));
            node.Wipe();
            cluster.Start(node);
            cluster.AwaitServing(node);
            node.Kill();
            cluster.Start(node);
            cluster.Await(() => cluster.Nodes.All(one => one.Membership.View.Members.Count(m => m.State == MemberState.Active) == nodes));
            cluster.AssertComplete(node);
            cluster.Run(3000);
        }

        node.Kill();
        node.Restore();
        cluster.Start(node);
        cluster.Await(() => node.Membership.Refusal is not null);
    }

    private static Stamp KnownToAbsent(GossipingNode node) => node.Data.Replicator.Stability.AbsentKnowThrough;

    private static Stamp StableAt(GossipingNode node) => node.Data.Replicator.Stability is { IsAlone: false } all ? all.Stable : Stamp.Latest;
}
