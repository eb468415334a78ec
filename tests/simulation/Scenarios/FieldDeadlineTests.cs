using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Fields whose own deadline was cancelled in time by a node that others have yet to hear.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class FieldDeadlineTests
{
    /// <summary>C believes that fields have ended. It shows them no more, but who reads there, or writes something
    /// else, takes nothing away from B, which has made them stay.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream, false)]
    [DataRow(Delivery.Exchange, false)]
    [DataRow(Delivery.Unreliable, false)]
    [DataRow(Delivery.Stream, true)]
    [DataRow(Delivery.Exchange, true)]
    public void Field_MadeToStayInTime_OutlivesWhoDoesNotKnow(Delivery delivery, bool restarts)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "HSET h f v g w", "HSET lone f v", "HSET gone f v g w");
        cluster.Agree();
        cluster.Run(
            cluster.B, "HPEXPIRE h 2500 FIELDS 1 f", "HPEXPIRE lone 2500 FIELDS 1 f", "HPEXPIRE gone 2500 FIELDS 1 f");
        cluster.Wait(500);
        cluster.Part();
        cluster.Run(cluster.B, "HPERSIST h FIELDS 1 f", "HPERSIST lone FIELDS 1 f");
        cluster.Wait(3000);
        Assert.AreEqual("1", ScenarioCluster.Answer(cluster.C, "HLEN h"));
        Assert.AreEqual("g w", ScenarioCluster.Answer(cluster.C, "HGETALL h"));
        Assert.AreEqual("0", ScenarioCluster.Answer(cluster.C, "HEXISTS h f"));
        Assert.AreEqual("0", ScenarioCluster.Answer(cluster.C, "EXISTS lone"));
        Assert.AreEqual("none", ScenarioCluster.Answer(cluster.C, "TYPE lone"));
        cluster.Run(cluster.C, "HSET h x y", "HSET gone x y");
        if (restarts)
        {
            cluster.C.Crash(losesTail: false);
            cluster.Start(cluster.C);
            Assert.AreEqual("2", ScenarioCluster.Answer(cluster.C, "HLEN h"));
        }

        cluster.Meet();
        cluster.Agree();
        cluster.Expect("HMGET h f g x", "v w y");
        cluster.Expect("HGETALL lone", "f v");
        cluster.Expect("HLEN gone", "2");
        cluster.Expect("HEXISTS gone f", "0");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(Delivery.Stream, "HINCRBY h f 1")]
    [DataRow(Delivery.Exchange, "HINCRBY h f 1")]
    [DataRow(Delivery.Stream, "HSET h f 1")]
    [DataRow(Delivery.Exchange, "HSET h f 1")]
    public void Counter_BegunAfterAnUnknownTtlEnded_Stays(Delivery delivery, string first)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, first, "HSET h g v");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.B, "HPEXPIRE h 1000 FIELDS 1 f");
        cluster.Wait(3000);
        cluster.Run(cluster.C, "HINCRBY h f 10");

        cluster.Meet();
        cluster.Agree();

        cluster.Expect("HGET h f", "10");
        cluster.Expect("HPTTL h FIELDS 1 f", "-1");
        cluster.Check();
    }
}
