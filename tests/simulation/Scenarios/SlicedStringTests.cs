using Marekvs.Abstractions;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A long string that is renamed while peers write, or repaired. A command whose client does not run advances one slice per tick.</summary>
[TestClass]
public sealed class SlicedStringTests
{
    private static readonly string Text = new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", 400_000);

    [TestMethod]
    [DataRow("EXISTS b", false, "", null)]
    [DataRow("EXISTS b", true, "", null)]
    [DataRow("SETBIT a 0 1", false, "", null)]
    [DataRow("SET a new", false, "new", null)]
    [DataRow("SET b new", false, "", "new")]
    [DataRow("DEL b", false, "", "")]
    public void WriteOfAPeer_BetweenSlices_LeavesNoMixedValue(string write, bool losesPower, string source, string? destination)
    {
        using var cluster = new ScenarioCluster(default, options => options with { LargeKeyRecords = 64, SegmentBytes = 1024 * 1024 });
        cluster.Run(cluster.B, $"SET a {Text}", $"SET b old{Text} EX 1000");
        cluster.Agree();
        new SteppedClient(cluster.A).Send("RENAME a b").Step();
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.B, "GETRANGE b 0 9") == Text[..10], "the first part arrives");
        Assert.AreNotEqual(Text[^10..], ScenarioCluster.Answer(cluster.B, "GETRANGE b -10 -1"));
        cluster.Run(cluster.B, write);
        if (losesPower)
        {
            cluster.A.Crash(losesTail: true);
            cluster.Start(cluster.A);
        }

        cluster.WaitUntil(new SteppedClient(cluster.A).Send("EXISTS a").GoOn, "the command ends");
        cluster.Agree();
        cluster.Expect("GETRANGE a 0 -1", source);
        cluster.Expect("GETRANGE b 0 -1", destination ?? Text);
        cluster.Expect("TTL b", destination == "" ? "-2" : "-1");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void NodeWithANewDisk_GetsTheValueInParts(bool isCold)
    {
        using var cluster = new ScenarioCluster(default, options => options with { LargeKeyRecords = 64, IsCold = isCold, SegmentBytes = 1024 * 1024 });
        cluster.Run(cluster.C, $"SET a {Text} EX 1000", "APPEND a tail");
        cluster.Agree();
        int longest = 0;
        cluster.Network.Holds = (_, _, message) => (longest = Math.Max(longest, message.Length)) < 0;
        cluster.C.Stop();
        cluster.C.Wipe();
        cluster.Start(cluster.C);
        cluster.Agree();

        Assert.IsInRange(Limits.ValuePartBytes, 2 * Limits.ValuePartBytes, longest);
        cluster.Expect("GETRANGE a 0 -1", Text + "tail");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(true, false)]
    [DataRow(false, true)]
    public void ShardedNode_RenamesRemoteKeys(bool holdsSource, bool holdsDestination)
    {
        var moving = new MovingCluster(MovingOptions.Hasty() with { Reads = new(), SegmentBytes = 1024 * 1024, LargeKeyRecords = 64 }, replicas: 2);
        moving.FormRegions(("", 4));
        moving.Settle();
        using var cluster = new ShardedCluster(moving);
        SimulatedNode node = cluster.Nodes[0];
        string source = moving.Keys("a").First(key => MovingCluster.Holds(node, key) == holdsSource);
        string destination = moving.Keys("b").First(key => MovingCluster.Holds(node, key) == holdsDestination);
        cluster.Run(cluster.OwnersOf(source)[0], $"SET {source} {Text}");
        moving.Run(1000);

        cluster.Run(node, $"RENAME {source} {destination}");
        moving.Run(1000);

        Array.ForEach(cluster.OwnersOf(source), owner => Assert.AreEqual(0, cluster.Run(owner, $"EXISTS {source}").Number));
        Array.ForEach(cluster.OwnersOf(destination), owner => Assert.IsTrue(Text == cluster.Run(owner, $"GET {destination}").Text));
    }
}
