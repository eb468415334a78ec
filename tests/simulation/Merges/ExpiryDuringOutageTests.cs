using Marekvs.Abstractions.Records;
using Marekvs.Simulation.Tests.Scenarios;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Merges;

/// <summary>While a member is away, keys expire on time, and only what that member could renew is retained.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ExpiryDuringOutageTests
{
    /// <summary>More than a node keeps in memory of one collection.</summary>
    private const int Members = 5000;

    [TestMethod]
    [DataRow(Delivery.Stream, 1)]
    [DataRow(Delivery.Exchange, 1)]
    [DataRow(Delivery.Stream, 2)]
    public void ExpiredEventsAndKeyCount_DoNotWaitForAbsentNodes(Delivery delivery, int absent)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.A.Keyspace.EnabledEvents = KeyspaceEvents.Expired | KeyspaceEvents.Keyevent;
        long before = cluster.A.Keyspace.KeyCount;
        cluster.Run(cluster.A, "SET known v EX 10", "SADD members a b", "EXPIRE members 10");
        cluster.Agree();
        SimulatedNode[] down = [.. cluster.Nodes.TakeLast(absent)];
        Array.ForEach(down, static node => node.Crash(losesTail: false));
        cluster.Run(cluster.A, "SET unknown v EX 5", "INCR counter", "EXPIRE counter 5");
        cluster.Wait(15_000);

        (string, string)[] events =
            [("known", "expired"), ("members", "expired"), ("unknown", "expired"), ("counter", "expired")];
        CollectionAssert.AreEquivalent(events, cluster.A.Notifications);
        cluster.Expect("DBSIZE", $"{before}");

        cluster.Meet();
        Array.ForEach(down, cluster.Start);
        cluster.Agree();
        cluster.Wait(5000);
        CollectionAssert.AreEquivalent(events, cluster.A.Notifications, "the purge publishes no second event");
        cluster.Check();
    }

    [TestMethod]
    public void FieldEventsAndKeyCount_DoNotWaitForAnAbsentNode()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.A.Keyspace.EnabledEvents = KeyspaceEvents.All | KeyspaceEvents.Keyevent;
        cluster.Run(cluster.A, "HSETEX lone EX 10 FIELDS 1 f v", "HSET both g v", "HSETEX both EX 10 FIELDS 1 f v");
        cluster.Agree();
        cluster.C.Crash(losesTail: false);
        cluster.Wait(15_000);

        Assert.ContainsSingle(cluster.A.Notifications.Where(static heard => heard == ("both", "hexpired")));
        cluster.Expect("HLEN both", "1");
        cluster.Expect("DBSIZE", "1");
    }

    [TestMethod]
    [DataRow(Delivery.Stream, true)]
    [DataRow(Delivery.Exchange, true)]
    [DataRow(Delivery.Stream, false)]
    [DataRow(Delivery.Exchange, false)]
    public void PagedSet_WrittenAfterItsExpiry_KeepsItsMembersOnlyIfRenewed(Delivery delivery, bool isRenewed)
    {
        using var cluster = new ScenarioCluster(delivery, static options => options with { IsCold = true });
        foreach (int[] members in Enumerable.Range(0, Members).Chunk(50))
        {
            cluster.A.Run(["SADD", "s", .. members.Select(static member => $"m{member}")]);
        }

        cluster.Run(cluster.A, "EXPIRE s 100");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Run(cluster.C, isRenewed ? "PERSIST s" : "SADD s early");
        cluster.SkipTo(5 * 86_400);
        cluster.Run(cluster.A, "SADD s late m7");
        cluster.Wait(3000);
        Assert.AreEqual("late m7", ScenarioCluster.Answer(cluster.B, "SMEMBERS s"));
        Assert.AreEqual("2", ScenarioCluster.Answer(cluster.B, "SCARD s"));

        cluster.Meet();
        cluster.WaitUntil(() => cluster.Nodes.All(node => isRenewed || node.Store.Count < Members / 10), "the purge");
        cluster.Agree();
        cluster.Expect("SCARD s", isRenewed ? $"{Members + 1}" : "2");
        cluster.Expect("SMISMEMBER s m0 m7 late early", isRenewed ? "1 1 1 0" : "0 1 1 0");
        cluster.Expect("TTL s", "-1");

        cluster.Check();
    }

    /// <summary>The journals are short, so the absent node can receive none of what has expired since it left. Hash
    /// tags keep the number of used partitions, which have rows of their own, constant.</summary>
    [TestMethod]
    [DataRow("SET {session}# value EX 600")]
    [DataRow("INCR {attempts}#; EXPIRE {attempts}# 600")]
    [DataRow("SADD reused #; EXPIRE reused 600")]
    [DataRow("HSETEX devices EX 600 FIELDS 1 # value")]
    public void RetainedData_DoesNotGrowWithTheLengthOfTheAbsence(string commands)
    {
        const int PerDay = 100;
        using var cluster = new ScenarioCluster(Delivery.Exchange);
        cluster.Run(cluster.A, "SET renewed v EX 600", "SADD reused old", "EXPIRE reused 600", "HSET devices stays v");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Run(cluster.C, "PERSIST renewed");

        List<long> sizes = [];
        for (int day = 0; day < 6; day++)
        {
            foreach (int number in Enumerable.Range(day * PerDay, PerDay))
            {
                string[] lines = commands.Replace("#", $"{number}", StringComparison.Ordinal).Split("; ");
                Array.ForEach(lines, line => cluster.A.Run(line.Split(' ')));
            }

            cluster.SkipTo((day + 1) * 86_400);
            cluster.ForgetJournals();
            sizes.Add(cluster.A.Store.SizeBytes + cluster.B.Store.SizeBytes);
        }

        // Keeping the last four days would take well over 10 bytes for each key or element.
        Assert.IsLessThan(sizes[1] + (PerDay * 40), sizes[^1], $"bytes by day: {string.Join(' ', sizes)}");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("GET renewed", "v");
        cluster.Expect("EXISTS reused {session}0 {attempts}0", "0");
        cluster.Expect("HKEYS devices", "stays");
        cluster.Check();
    }
}
