using System.Globalization;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Clocks that do not agree.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ClockTests
{
    private const int Entries = 10_000;

    /// <summary>Who was first is who says so, by clocks: all nodes believe the same one.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Lock_TakenOnBothSides_IsThatOfTheEarlierStamp(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.A.Time.Advance(TimeSpan.FromSeconds(3));
        cluster.Part();
        cluster.Run(cluster.A, "SET lock a NX PX 30000", "SET other a NX PX 30000");
        cluster.Run(cluster.B, "SET lock b NX", "SET other b NX PX 30000");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("GET lock", "b");
        cluster.Expect("TTL lock", "-1");
        cluster.Expect("GET other", "b");
        Assert.AreEqual("", ScenarioCluster.Answer(cluster.A, "SET lock c NX"));
        cluster.Check();
    }

    /// <summary>All add in one moment, of which one clock says that it is three seconds ago.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Ids_GivenByAllInOneMillisecond_AreDifferentAndGrow(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.A.Time.Advance(TimeSpan.FromSeconds(3));
        cluster.B.Time.Advance(TimeSpan.FromSeconds(3));
        cluster.Part();
        var all = new HashSet<(ulong, ulong)>();
        foreach (SimulatedNode node in cluster.Nodes)
        {
            (ulong, ulong) last = default;
            for (int i = 0; i < Entries; i++)
            {
                (ulong, ulong) id = Parse(ScenarioCluster.Answer(node, "XADD s * f v"));
                Assert.IsGreaterThan(0, id.CompareTo(last));
                Assert.IsTrue(all.Add(id), $"{id} was given twice");
                last = id;
            }
        }

        cluster.Meet();
        cluster.Agree();
        cluster.Expect("XLEN s", (cluster.Nodes.Count * Entries).ToString(CultureInfo.InvariantCulture));
        Assert.IsGreaterThan(0, Parse(ScenarioCluster.Answer(cluster.C, "XADD s * f v")).CompareTo(all.Max()));
        cluster.Agree();
        cluster.Check();
    }

    /// <summary>A lock lasts as long as the clock of its node says, though all stamps follow a clock that is
    /// ahead.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Lock_WhereAnotherClockIsAhead_LastsAsLongAsItShould(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.B.Time.Advance(TimeSpan.FromSeconds(3));
        cluster.Wait(4000);
        cluster.Run(cluster.B, "SET other v");
        cluster.Run(cluster.A, "SET lock a NX PX 5000");
        for (int i = 0; i < 24; i++)
        {
            cluster.Run(cluster.B, "INCR n");
            Assert.AreEqual("a", ScenarioCluster.Answer(cluster.A, "GET lock"));
            Assert.AreEqual("", ScenarioCluster.Answer(cluster.A, "SET lock c NX"));
            cluster.Wait(180);
        }

        cluster.Wait(1000);
        cluster.Expect("GET lock", "");
        cluster.Agree();
        cluster.Check();
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void KeptInTime_WhereAnotherClockSaysItIsTooLate_Stays(Delivery delivery) => KeepInTime(delivery);

    /// <summary>To one node a key has expired when another, for which it has not, adds to it and keeps it.</summary>
    internal static void KeepInTime(Delivery delivery, ReplicationFault faults = ReplicationFault.None)
    {
        using var cluster = new ScenarioCluster(delivery, options => options with { Faults = faults });
        cluster.B.Time.Advance(TimeSpan.FromSeconds(3));
        cluster.Wait(4000);
        cluster.Run(cluster.A, "SADD s a", "PEXPIRE s 5000", "SET n 5 PX 5000");
        cluster.Run(cluster.B, "SET other v");
        cluster.Wait(3500);
        Assert.AreEqual("", ScenarioCluster.Answer(cluster.B, "GET n"));
        cluster.Run(cluster.A, "SADD s b", "PERSIST s", "INCR n", "PEXPIRE n 600000");

        // Peers also know of the slow clock from its status. A replay has only the entry.
        cluster.A.Crash(losesTail: false);
        cluster.Start(cluster.A);
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "a b");
        cluster.Expect("GET n", "6");
        cluster.Check();
    }

    private static (ulong, ulong) Parse(string id)
    {
        string[] parts = id.Split('-');
        return (ulong.Parse(parts[0], CultureInfo.InvariantCulture), ulong.Parse(parts[1], CultureInfo.InvariantCulture));
    }
}
