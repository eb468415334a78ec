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
    public void TrimOfCounters_KeepsConcurrentIncrements(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery, static options => options with { RangeTombstoneElements = 2 });
        cluster.Run(cluster.A, "ZADD z 1 a 2 b 3 c 4 d 5 e", "ZINCRBY z 1 a", "ZINCRBY z 1 b", "ZINCRBY z 1 c", "ZINCRBY z 10 d");
        cluster.Agree();
        cluster.Cut(cluster.B);
        cluster.Run(cluster.B, "ZINCRBY z 20 a", "ZADD z 3 b", "ZINCRBY z -10 d");
        Assert.AreEqual("4", ScenarioCluster.Answer(cluster.A, "ZREMRANGEBYSCORE z 0 9"));
        cluster.Run(cluster.A, "ZINCRBY z 1 c");
        cluster.Meet();
        cluster.Agree();

        cluster.Expect("ZRANGE z 0 -1 WITHSCORES", "c 1 b 3 d 4 a 20");
        cluster.Check();
    }
}
