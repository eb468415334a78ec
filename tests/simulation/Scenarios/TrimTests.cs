using Marekvs.Abstractions.Records;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A range tombstone removes what its writer had seen, however it arrives.</summary>
[TestClass]
public sealed class TrimTests
{
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void OverlappingTrims_WithConcurrentWrites_Converge(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery, static options => options with { RangeTombstoneElements = 2 });
        cluster.Run(cluster.A, "RPUSH l a b c d e f", "RPUSH gone a b c d", "ZADD z 1 a 2 b 3 c 4 d 5 e 6 f", "6*XADD x * f v");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "LTRIM l 3 -1", "LTRIM gone 0 1", "ZREMRANGEBYSCORE z 1 4", "XTRIM x MAXLEN 2");
        cluster.Run(cluster.B, "LTRIM l 2 3", "LTRIM gone 2 3", "ZREMRANGEBYRANK z 2 4", "XTRIM x MAXLEN 3");
        cluster.Run(cluster.C, "LINSERT l AFTER a new", "ZADD z 2 b 3 new", "ZINCRBY z 10 c", "XADD x * f v");
        cluster.Meet();
        cluster.Agree();

        cluster.Expect("LRANGE l 0 -1", "new d");
        cluster.Expect("EXISTS gone", "0");
        cluster.Expect("ZRANGE z 0 -1 WITHSCORES", "b 2 new 3 f 6 c 10");
        cluster.Expect("XLEN x", "3");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void TrimOfOwnCounters_WithConcurrentWrites_MergesAsRemovalsByNameDo(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery, static options => options with { RangeTombstoneElements = 2 });
        cluster.Run(cluster.A, "ZADD z 1 a 2 b 3 c 4 d 5 e", "ZINCRBY z 1 a", "ZINCRBY z 1 b", "ZINCRBY z 1 c", "ZINCRBY z 10 d");
        cluster.Agree();
        cluster.Cut(cluster.B);
        cluster.Run(cluster.B, "ZINCRBY z 20 a", "ZADD z 3 b", "ZINCRBY z -10 d");
        Assert.AreEqual("4", ScenarioCluster.Answer(cluster.A, "ZREMRANGEBYSCORE z 0 9"));
        Assert.IsFalse(cluster.A.Replica.Partitions.IsComparable(KeyAddress.PartitionOf("z"u8)));
        cluster.Run(cluster.A, "ZINCRBY z 1 c");
        cluster.Meet();
        cluster.Agree();

        cluster.Expect("ZRANGE z 0 -1 WITHSCORES", "c 1 b 3 d 4 a 20");
        cluster.Check();
    }

    /// <summary>The writer's digest shows the trim only as it is swept, so the replica must not take it for its own version until then.</summary>
    [TestMethod]
    public void TrimOfOwnCounters_ThatAReplicaRefuses_IsRepairedAfterItsSweep()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, static options => options with { RangeTombstoneElements = 8 });
        cluster.Run(cluster.A, [.. Enumerable.Range(1, 100).Select(static i => $"ZINCRBY z {i} m{i}")]);
        cluster.Agree();
        Assert.AreEqual("1", ScenarioCluster.Answer(cluster.B, "ZADD z 900 new"));
        Assert.AreEqual("99", ScenarioCluster.Answer(cluster.A, "ZREMRANGEBYSCORE z 0 99"));

        cluster.Wait(2000);
        Assert.AreEqual("2 101 2", string.Join(' ', cluster.Nodes.Select(static node => ScenarioCluster.Answer(node, "ZCARD z"))));
        cluster.Agree();

        cluster.Expect("ZRANGE z 0 -1 WITHSCORES", "m100 100 new 900");
        cluster.Check();
    }
}
