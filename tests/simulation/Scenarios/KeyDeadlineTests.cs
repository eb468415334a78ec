using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Keys that have ended, as far as a node knows, while others are yet to be heard.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class KeyDeadlineTests
{
    private static readonly string[] Reads =
    [
        "SMEMBERS s", "HMGET h f g", "ZRANGE z 0 -1", "LRANGE l 0 -1", "SCARD s", "ZCARD z", "LLEN l", "TTL s",
    ];

    /// <summary>B says when keys end, and C hears of it when it has added to them since. A may have made them stay and
    /// cannot be asked: all is kept for it, and what came later is shown.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream, false)]
    [DataRow(Delivery.Exchange, false)]
    [DataRow(Delivery.Unreliable, false)]
    [DataRow(Delivery.Stream, true)]
    [DataRow(Delivery.Exchange, true)]
    public void Deadline_HeardLateWhileANodeIsAway_EndsWhatWasThereForReaders(Delivery delivery, bool restarts)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "SADD s old", "HSET h f old", "ZADD z 1 old", "RPUSH l old", "INCRBY n 5");
        cluster.Agree();
        cluster.Part();
        cluster.Wait(1000);
        cluster.A.Crash(losesTail: false);
        cluster.Run(cluster.B, "PEXPIRE s 300", "PEXPIRE h 300", "PEXPIRE z 300", "PEXPIRE l 300", "PEXPIRE n 300");
        cluster.Run(cluster.C, "SADD s before", "ZADD z 2 before", "RPUSH l before");
        cluster.Wait(400);
        cluster.Run(cluster.C, "SADD s after", "HSET h g after", "ZADD z 3 after", "RPUSH l after", "INCR n");
        cluster.Meet();
        cluster.Agree();
        ExpectOnlyLater(cluster);
        if (restarts)
        {
            cluster.C.Crash(losesTail: false);
            cluster.Start(cluster.C);
            cluster.Agree();
            ExpectOnlyLater(cluster);
        }

        cluster.Run(cluster.C, "EXPIRE s 100", "SADD s last", "INCR n", "APPEND n 0", "EXPIRE n 100");
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "after last");
        cluster.Expect("GET n", "20");
        cluster.Start(cluster.A);
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "after last");
        cluster.Expect("GET n", "20");
        cluster.Expect("LRANGE l 0 -1", "after");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Deadline_HeardLateJustBeforeACrash_KeepsWhatCameAfterIt(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "SADD s old");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Wait(1000);
        cluster.Run(cluster.B, "PEXPIRE s 300");
        cluster.Wait(400);
        cluster.Run(cluster.C, "SADD s after");
        cluster.Meet();
        cluster.WaitUntil(() => cluster.Nodes.All(node => ScenarioCluster.Answer(node, "SMEMBERS s") == "after"), "all hide the old member");
        foreach (SimulatedNode node in cluster.Nodes)
        {
            node.Crash(losesTail: false);
            cluster.Start(node);
            Assert.AreEqual("after", ScenarioCluster.Answer(node, "SMEMBERS s"), $"{node}");
        }

        cluster.Wait(5000);
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "after");
    }

    /// <summary>A had made the keys stay. They are whole again once it is heard.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Deadline_CancelledByTheNodeThatWasAway_HasEndedNothing(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "SADD s old", "HSET h f old", "ZADD z 1 old", "RPUSH l old");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Wait(1000);
        cluster.Run(cluster.B, "PEXPIRE s 1500", "PEXPIRE h 1500", "PEXPIRE z 1500", "PEXPIRE l 1500");
        cluster.Wait(300);
        cluster.Cut(cluster.A);
        cluster.Run(cluster.A, "PERSIST s", "PERSIST h", "PERSIST z", "PERSIST l");
        cluster.Run(cluster.C, "SADD s before", "HSET h b before", "ZADD z 2 before", "RPUSH l before");
        cluster.Wait(2000);
        cluster.Run(cluster.C, "SADD s after", "HSET h g after", "ZADD z 3 after", "RPUSH l after");
        cluster.Network.HealAll();
        cluster.Cut(cluster.A);
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.C, "SMEMBERS s") == "after", "C hears of the deadline");
        cluster.Wait(1000);
        Assert.AreEqual("after", ScenarioCluster.Answer(cluster.B, "SMEMBERS s"));
        cluster.Meet();
        cluster.Agree();
        string[] whole =
            ["after before old", "old after", "old before after", "old before after", "3", "3", "3", "-1"];
        for (int i = 0; i < Reads.Length; i++)
        {
            cluster.Expect(Reads[i], whole[i]);
        }

        cluster.Check();
    }

    /// <summary>C sees keys end that B had made to stay, and writes to them. The old content stays too.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Key_WrittenAnewAfterAnEndThatWasCancelled_KeepsItsContent(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "SADD s x", "SADD read x", "INCRBY n 5", "SET text old");
        cluster.Agree();
        cluster.Run(cluster.B, "PEXPIRE s 2500", "PEXPIRE read 2500", "PEXPIRE n 2500", "PEXPIRE text 2500");
        cluster.Wait(500);
        cluster.Part();
        cluster.Run(cluster.B, "PERSIST s", "PERSIST read", "PERSIST n", "PERSIST text", "SADD s later");
        cluster.Wait(3000);
        Assert.AreEqual("0", ScenarioCluster.Answer(cluster.C, "EXISTS s read n text"));
        cluster.Run(cluster.C, "SADD s y", "INCR n", "APPEND text new");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "later x y");
        cluster.Expect("GET n", "6");
        cluster.Expect("GET text", "oldnew");
        cluster.Expect("SMEMBERS read", "x");
        cluster.Check();
    }

    /// <summary>A's DEL has cancelled the deadline, and C hears only of what B added behind it. C sees that end with
    /// the rest, but it stays.</summary>
    [TestMethod]
    public void Key_WrittenAnewAfterAnEndThatADeleteHadCancelled_LosesNothing()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.A, "SADD s x", "SADD read x", "PEXPIRE s 2500", "PEXPIRE read 2500");
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.C, "TTL read") is not ['-', ..], "C has the keys");
        cluster.Cut(cluster.A, cluster.C);
        cluster.Run(cluster.A, "DEL s read");
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.B, "EXISTS s read") == "0", "B hears of the DEL");
        cluster.Run(cluster.B, "SADD read seen", "SADD s seen");
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.C, "SMEMBERS s") == "seen x", "C hears of B");
        cluster.Part();
        cluster.Run(cluster.B, "SADD s unseen");
        cluster.Wait(3000);
        Assert.AreEqual("0", ScenarioCluster.Answer(cluster.C, "EXISTS s read"));
        cluster.Run(cluster.C, "SADD s y");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "seen unseen y");
        cluster.Expect("SMEMBERS read", "seen");
        cluster.Check();
    }

    /// <summary>C hides what a deadline ended that A had extended. Neither a write nor a new deadline removes that.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Deadline_GivenWhileOldContentIsHidden_LeavesItToARenewal(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "SADD s old", "SADD added old");
        cluster.Agree();
        cluster.Part();
        cluster.Wait(1000);
        cluster.Run(cluster.A, "EXPIRE s 1000", "EXPIRE added 1000", "SADD s unseen");
        cluster.Run(cluster.B, "PEXPIRE s 300", "PEXPIRE added 300");
        cluster.Run(cluster.C, "SADD s before", "SADD added before");
        cluster.Wait(400);
        cluster.Run(cluster.C, "SADD s after", "SADD added after");
        cluster.Network.HealAll();
        cluster.Cut(cluster.A);
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.C, "SUNION s added") == "after", "C hears of the end");
        cluster.Run(cluster.C, "EXPIRE s 100", "SADD added last");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "after before old unseen");
        cluster.Expect("SMEMBERS added", "after before last old");
        cluster.Check();
    }

    private static void ExpectOnlyLater(ScenarioCluster cluster)
    {
        string[] later = ["after", "after", "after", "after", "1", "1", "1", "-1"];
        for (int i = 0; i < Reads.Length; i++)
        {
            cluster.Expect(Reads[i], later[i]);
        }

        cluster.Expect("GET n", "1");
    }
}
