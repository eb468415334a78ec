using Marekvs.Abstractions;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A long string that is renamed while peers write, or repaired. A command whose client does not run advances one slice per tick.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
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

    [TestMethod]
    [DataRow("none")]
    [DataRow("power loss")]
    [DataRow("owner lost")]
    [DataRow("cut off")]
    [DataRow("lease ends")]
    [DataRow("replaced")]
    public void ShardedNode_WritesARemoteDestinationInSlices(string fault)
    {
        using var cluster = new ShardedCluster(nodes: 4, adjust: options => options with
        {
            SegmentBytes = 1024 * 1024,
            LargeKeyRecords = 64,
            Reads = fault == "lease ends" ? options.Reads! with { LeaseMilliseconds = 400, RenewBeforeMilliseconds = 100 } : options.Reads,
        });
        (MovingCluster moving, SimulatedNode node) = (cluster.Cluster, cluster.Nodes[0]);
        (string source, string destination) = (moving.Keys("a").First(key => MovingCluster.Holds(node, key)), cluster.Keys(1, "b", node)[0]);
        SimulatedNode owner = cluster.OwnersOf(destination)[0];
        cluster.Run(node, $"SET {source} {Text} EX 1000");
        cluster.Run(owner, $"SET {destination} old{Text}");
        moving.Run(500);

        SteppedClient client = new SteppedClient(node).Send($"RENAME {source} {destination}");
        moving.Await(client.GoOnUntilSliced);
        moving.Await(() => moving.Run(owner, "GETRANGE", destination, "0", "9").Text == Text[..10]);
        Assert.AreNotEqual(Text[^10..], moving.Run(owner, "GETRANGE", destination, "-10", "-1").Text);
        switch (fault)
        {
            case "power loss":
                moving.Kill(node, backAfter: 500, losesPower: true);
                break;
            case "owner lost":
                moving.Kill(owner);
                break;
            case "cut off":
                moving.CutOff(node);
                moving.Run(5000);
                moving.Heal();
                break;
            case "replaced":
                cluster.Run(owner, $"SET {destination} new");
                break;
        }

        moving.Await(() => node.IsUp && node.Keyspace.Data.Reservations.All.Length == 0);
        moving.Settle(withCopies: true);
        foreach (SimulatedNode reader in moving.Active)
        {
            Assert.AreEqual(0, cluster.Run(reader, $"EXISTS {source}").Number);
            Assert.IsTrue((fault == "replaced" ? "new" : Text) == cluster.Run(reader, $"GET {destination}").Text, $"at {reader}");
        }
    }
}
