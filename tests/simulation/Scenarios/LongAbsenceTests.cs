namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Tombstones are retained for as long as a member is absent, but only those that concern it.</summary>
[TestClass]
public sealed class LongAbsenceTests
{
    private const int DayMilliseconds = 24 * 60 * 60 * 1000;

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Entry_ThatBothSidesReadAndOneAcknowledges_IsNotPendingAfterAWeek(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "XADD s 99999999999999-1 f a", "XGROUP CREATE s g 0");
        cluster.Agree();
        cluster.Cut(cluster.C);
        PassDays(cluster, 1);
        cluster.Run(cluster.C, "XREADGROUP GROUP g c2 STREAMS s >");
        cluster.Run(cluster.A, "XREADGROUP GROUP g c1 STREAMS s >", "XACK s g 99999999999999-1");
        PassDays(cluster, 3);
        cluster.A.Crash(losesTail: false);
        cluster.Start(cluster.A);
        PassDays(cluster, 3);

        cluster.Meet();
        cluster.Agree();
        cluster.Expect("XPENDING s g - + 10", "");
        cluster.WaitUntil(() => cluster.Nodes.All(node => Retained(node) == 0), "the tombstones are purged");
        cluster.Expect("XPENDING s g - + 10", "");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void ResetsAndFlushes_HoldAgainstAMemberThatReturnsAfterAWeek(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.C, "5*INCR reset");
        cluster.C.RunIn(1, "INCRBY", "flushed", "5");
        cluster.Agree();
        cluster.Cut(cluster.C);
        PassDays(cluster, 1);
        cluster.Run(cluster.A, "DEL reset");
        cluster.A.RunIn(1, "FLUSHDB");
        PassDays(cluster, 6);
        cluster.Run(cluster.C, "2*INCR reset");
        cluster.C.RunIn(1, "INCR", "flushed");

        cluster.Meet();
        cluster.Agree();
        cluster.Expect("GET reset", "2");
        Assert.IsTrue(cluster.Nodes.All(node => ReplyText.Read(node.RunIn(1, "DBSIZE")).Number == 0));
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void RetainedTombstones_DoNotGrowWithTheAbsence(bool isAlone)
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.A.Keyspace.Context.HadPeers = true;
        cluster.Run(cluster.A, "XGROUP CREATE s g 0 MKSTREAM", "XADD s 1-0 f old", "INCR old");
        cluster.Agree();
        cluster.Cut(isAlone ? cluster.A : cluster.C);
        PassDays(cluster, 1);
        cluster.Run(cluster.A, "XREADGROUP GROUP g c STREAMS s >", "XACK s g 1-0", "DEL old");

        for (int day = 2; day <= 5; day++)
        {
            for (int i = 0; i < 5; i++)
            {
                cluster.Run(cluster.A, $"XADD s {day}-{i} f v", "XREADGROUP GROUP g c STREAMS s >");
                cluster.Run(cluster.A, $"XACK s g {day}-{i}", $"INCR n{day}.{i}", $"DEL n{day}.{i}");
            }

            PassDays(cluster, 1);
            Assert.AreEqual(2, Retained(cluster.A), $"day {day}");
            Assert.AreEqual(isAlone ? 0 : 2, Retained(cluster.B), $"day {day}");
        }

        Assert.AreEqual(0, cluster.A.Keyspace.Data.Tombstones.Count, "they take no memory");
        cluster.Meet();
        cluster.Agree();
        cluster.WaitUntil(() => cluster.Nodes.All(node => Retained(node) == 0), "the tombstones are purged");
        cluster.Expect("XPENDING s g - + 10", "");
        cluster.Expect("DBSIZE", "1");
    }

    private static long Retained(SimulatedNode node) =>
        node.Keyspace.Data.Tombstones.Count + node.Keyspace.Data.StoredTombstones.Count;

    /// <summary>The clocks skip the days, and the nodes run for some seconds before and after.</summary>
    private static void PassDays(ScenarioCluster cluster, int days)
    {
        cluster.Wait(4000);
        foreach (SimulatedNode node in cluster.Nodes)
        {
            node.Advance(days * DayMilliseconds);
        }

        cluster.Wait(4000);
    }
}
