using Marekvs.Abstractions;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>RENAME of a large collection while peers write. A command whose client does not run advances one slice per tick.</summary>
[TestClass]
public sealed class SlicedRenameTests
{
    private static readonly string Members = string.Join(' ', Enumerable.Range(0, 70));

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void WritesOfAPeer_BetweenSlices_Survive(bool losesPower)
    {
        using var cluster = new ScenarioCluster(default, options => options with { LargeKeyRecords = 64 });
        cluster.Run(cluster.B, $"SADD a {Members}", "SADD b old older", "EXPIRE b 1000");
        cluster.Agree();
        new SteppedClient(cluster.A).Send("RENAME a b").Step();
        cluster.Run(cluster.B, "SADD a late 7", "SADD b early");
        cluster.WaitUntil(() => cluster.B.Run("SISMEMBER", "b", "7") == ":1\r\n", "the destination fills");
        cluster.Run(cluster.B, "SADD b late");
        Assert.AreEqual("71", ScenarioCluster.Answer(cluster.B, "SCARD a"));
        if (losesPower)
        {
            cluster.A.Crash(losesTail: true);
            cluster.Start(cluster.A);
        }

        cluster.WaitUntil(new SteppedClient(cluster.A).Send("EXISTS a").GoOn, "the command ends");
        cluster.Agree();
        cluster.Expect("SMEMBERS a", "7 late");
        cluster.Expect("SMISMEMBER b old early late", "0 1 1");
        cluster.Expect("SCARD b", "72");
        cluster.Expect("TTL b", "-1");
        cluster.Check();
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(true, false)]
    [DataRow(false, true)]
    [DataRow(false, false)]
    public void ShardedNode_RenamesRemoteKeys(bool holdsSource, bool holdsDestination)
    {
        const int Size = Limits.CachedElementsMax + 1000;
        var moving = new MovingCluster(MovingOptions.Hasty() with { Reads = new(), SegmentBytes = 1024 * 1024, LargeKeyRecords = 2000 }, replicas: 2);
        moving.FormRegions(("", 4));
        moving.Settle();
        using var cluster = new ShardedCluster(moving);
        SimulatedNode node = cluster.Nodes[0];
        string source = moving.Keys("a").First(key => MovingCluster.Holds(node, key) == holdsSource);
        string destination = moving.Keys("b").First(key => MovingCluster.Holds(node, key) == holdsDestination);
        cluster.Run(cluster.OwnersOf(source)[0], $"SADD {source} {string.Join(' ', Enumerable.Range(0, Size))}");
        cluster.Run(cluster.OwnersOf(destination)[0], $"SET {destination} old");

        cluster.Run(node, $"RENAME {source} {destination}");
        moving.Run(1000);

        Assert.IsGreaterThan(40, node.Keyspace.Statistics.JournalEntries);
        Array.ForEach(cluster.OwnersOf(source), owner => Assert.AreEqual(0, cluster.Run(owner, $"EXISTS {source}").Number));
        Array.ForEach(cluster.OwnersOf(destination), owner => Assert.AreEqual(Size, cluster.Run(owner, $"SCARD {destination}").Number));
    }
}
