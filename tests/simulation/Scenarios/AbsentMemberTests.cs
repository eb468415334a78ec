using Marekvs.Abstractions.Crdt;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>What the connected members conclude about one that is absent.</summary>
[TestClass]
public sealed class AbsentMemberTests
{
    [TestMethod]
    public void Partition_LetsExpiryAdvanceOnBothSides_AndFreezesWhatTheOtherSideCanKnow()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        Assert.IsTrue(cluster.Nodes.All(node => KnownToAbsent(node) == Stamp.Zero));
        Stamp shared = Write(cluster, cluster.A);
        cluster.Cut(cluster.C);
        cluster.Wait(6000);
        Stamp[] bounds = [.. cluster.Nodes.Select(KnownToAbsent)];
        Stamp later = Write(cluster, cluster.A);
        cluster.Wait(5000);

        CollectionAssert.AreEqual(bounds, cluster.Nodes.Select(KnownToAbsent).ToArray());
        foreach (SimulatedNode node in cluster.Nodes)
        {
            Assert.IsFalse(node.Keyspace.Context.PurgeRule.MayPurge(shared, shared.UnixMilliseconds), $"{node}");
            Assert.IsTrue(node.Keyspace.Context.PurgeRule.MayPurge(later, later.UnixMilliseconds), $"{node}");
        }

        cluster.Meet();
        cluster.WaitUntil(() => cluster.Nodes.All(node => MayPurge(node, shared)), "nothing is retained any more");
    }

    [TestMethod]
    public void Write_ThatAThirdNodeCanRelay_CountsAsKnownToTheAbsentMember()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Cut(cluster.A, cluster.C);
        cluster.Wait(6000);
        Stamp relayed = Write(cluster, cluster.A);
        cluster.Wait(3000);
        cluster.Cut(cluster.C);
        cluster.Wait(6000);

        Assert.IsGreaterThan(relayed.UnixMilliseconds, cluster.A.Keyspace.Context.ReapedThrough);
        Assert.IsFalse(MayPurge(cluster.A, relayed));
    }

    [TestMethod]
    public void Write_ThatAReturningMemberHasPassedOn_CountsAsKnownToTheOneThatStaysAway()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Cut(cluster.C);
        cluster.Wait(6000);
        Stamp passedOn = Write(cluster, cluster.A);

        // B changes sides, and comes back.
        cluster.Meet();
        cluster.Cut(cluster.A);
        cluster.Wait(6000);
        cluster.Meet();
        cluster.Cut(cluster.C);
        cluster.Wait(6000);
        Stamp later = Write(cluster, cluster.A);

        cluster.WaitUntil(() => MayPurge(cluster.A, later), "C cannot know the later write");
        Assert.IsFalse(MayPurge(cluster.A, passedOn));
    }

    [TestMethod]
    public void Node_ThatRestartsAlone_RetainsWhatItHadSent()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        Stamp shared = Write(cluster, cluster.A);
        cluster.A.Crash(losesTail: true);
        cluster.Part();
        cluster.Start(cluster.A);
        cluster.Wait(11_000);

        Assert.IsFalse(MayPurge(cluster.A, shared));
        Assert.IsTrue(MayPurge(cluster.A, Write(cluster, cluster.A)));
    }

    private static Stamp KnownToAbsent(SimulatedNode node) => node.Keyspace.Context.AbsentKnowThrough;

    private static bool MayPurge(SimulatedNode node, Stamp stamp) =>
        node.Keyspace.Context.PurgeRule.MayPurge(stamp, stamp.UnixMilliseconds);

    private static Stamp Write(ScenarioCluster cluster, SimulatedNode node)
    {
        node.Run("SET", "k", "v");
        Stamp stamp = node.Keyspace.Context.Clock.Last;
        cluster.Wait(200);
        return stamp;
    }
}
