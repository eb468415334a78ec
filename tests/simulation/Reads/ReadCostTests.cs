using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Counts the messages and round trips of reads and locks, and whom they wait for.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ReadCostTests
{
    /// <summary>One step to take the request, and one for each direction.</summary>
    private const int OneRoundTrip = 30;

    [TestMethod]
    [DataRow(4)]
    [DataRow(8)]
    public void Messages_DependOnTheKeys_NotOnTheClusterSize(int nodes)
    {
        using var rig = new ShardedCluster(nodes);
        AssertMessagesPerCommand(rig);
    }

    internal static void AssertMessagesPerCommand(ShardedCluster rig)
    {
        (SimulatedNode client, string[] keys) = (rig.Nodes[0], rig.Keys(10, "k", rig.Nodes[0]));
        long count(string command, Func<Flow, bool> counts)
        {
            rig.Traffic.Clear();
            rig.Run(client, command);
            rig.Cluster.Run(5 * rig.Cluster.StepMilliseconds);
            return rig.Traffic.Messages(counts);
        }

        int owners = rig.OwnersOf(keys[0]).Union(rig.OwnersOf(keys[1])).Count();
        Assert.AreEqual(10, count($"MGET {string.Join(' ', keys)}", ShardedCluster.IsCoordination), "one fetch per key");
        Assert.AreEqual(0, count($"MGET {string.Join(' ', keys)}", ShardedCluster.IsCoordination));
        Assert.AreEqual(3 * owners, count($"MSETNX {keys[0]} 1 {keys[1]} 1", flow => flow.Kind is >= MessageKind.Fence and <= MessageKind.Lift));
        Assert.AreEqual(3 * owners, count($"EVAL \"return 1\" 2 {keys[0]} {keys[1]}", ShardedCluster.IsCoordination));
        Assert.AreEqual(2 * rig.Cluster.Replicas, count($"XREAD STREAMS {keys[2]} 0", flow => flow.Kind is >= MessageKind.Fence and <= MessageKind.Lift));
    }

    [TestMethod]
    public void HungNode_DelaysNothing_OnKeysThatItNeitherOwnsNorWrites()
    {
        using var rig = new ShardedCluster();
        (SimulatedNode client, SimulatedNode hung) = (rig.Nodes[0], rig.Nodes[5]);
        string[] keys = rig.Keys(4, "k", client, hung);
        rig.Run(hung, $"XREAD STREAMS {keys[3]} 0");
        rig.Run(hung, $"MSET {{{keys[0]}}}other 1 {{{keys[1]}}}other 1");
        rig.Cluster.Step();
        rig.Cluster.Hang(hung);

        AssertFast(rig, client, keys);
    }

    [TestMethod]
    public void OtherRegion_IsNeverAsked()
    {
        using var rig = new ShardedCluster(nodes: 4, nodesElsewhere: 3);
        rig.Cluster.SetLatency(withinRegion: 0, betweenRegions: 300);
        string[] keys = rig.Keys(4, "k", rig.Nodes[0]);
        rig.Run(rig.Cluster.Nodes[^1], $"MSET {keys[0]} 0 {keys[1]} 0");
        rig.Cluster.Run(300);

        AssertFast(rig, rig.Nodes[0], keys);

        Assert.AreEqual(0, rig.Traffic.Messages(flow => ShardedCluster.IsCoordination(flow) && flow.From <= 4 != flow.To <= 4));
    }

    [TestMethod]
    public void ForwardedWrite_ToAHungNode_DelaysNoReadOfAnotherPartition()
    {
        using var rig = new ShardedCluster();
        (var client, SimulatedNode hung) = (new SteppedClient(rig.Nodes[0]), rig.Nodes[5]);
        string[] keys = rig.Keys(2, "k", client.Node, hung);
        SimulatedNode owner = rig.OwnersOf(keys[0])[1];
        rig.Run(owner, $"SET {keys[0]} v");
        client.Node.Keyspace.NoteWriteElsewhere(client.Ticket, hung.Number, long.MaxValue, MovingCluster.PartitionOf(keys[1]));
        client.Node.Keyspace.NoteWriteElsewhere(client.Ticket, owner.Number, owner.Replica.Copies.End, MovingCluster.PartitionOf(keys[0]));
        rig.Cluster.Hang(hung);

        Assert.IsTrue(rig.Cluster.RunUntil(client.Send($"GET {keys[0]}").GoOn, 250));
        Assert.AreEqual("v", client.Reply!.Text);
    }

    [TestMethod]
    [DataRow("GET {0}")]
    [DataRow("SET {0} v")]
    [DataRow("HGET {0} f")]
    public void SlowReplica_IsHedged_AndThenAvoided(string command)
    {
        using var rig = new ShardedCluster();
        (SimulatedNode client, string tag) = (rig.Nodes[0], rig.Keys(1, "k", rig.Nodes[0])[0]);
        long time(int key) => rig.Time(client, string.Format(null, command, $"{{{tag}}}{key}"));
        rig.Cluster.Network.Slow(rig.OwnersOf(tag)[0].Number, 500);

        Assert.IsInRange(OneRoundTrip + 1, 150, time(1));
        Assert.IsLessThanOrEqualTo(OneRoundTrip, time(2));
        rig.Cluster.Run(8000);
        Assert.IsLessThanOrEqualTo(OneRoundTrip, time(3), "its round-trip time is known by now");
    }

    [TestMethod]
    [DataRow(true, 0)]
    [DataRow(false, 1)]
    public void LargeCollection_IsNotFetched_UntilItHasShrunk(bool isAnnounced, int requests)
    {
        using var rig = new ShardedCluster(nodes: 3);
        (var client, string key) = (new SteppedClient(rig.Nodes[0]) { Ticket = { CanForward = true } }, rig.Keys(1, "k", rig.Nodes[0])[0]);
        rig.Cluster.Network.Holds = (_, _, message) => !isAnnounced && message[0] == (byte)MessageKind.LargeKeys;
        rig.Run(rig.OwnersOf(key)[0], $"SADD {key} {string.Join(' ', Enumerable.Range(0, Limits.CachedElementsMax + 1))}");
        rig.Cluster.Run(100);

        Assert.AreEqual(SteppedClient.Forwarded, rig.Finish(client.Send($"SADD {key} x")));
        Assert.AreEqual(SteppedClient.Forwarded, rig.Finish(client.Send($"SCARD {key}")));
        Assert.AreEqual(MovingCluster.PartitionOf(key), client.Ticket.ForwardPartition);
        Assert.AreEqual(requests, rig.Traffic.Messages(ShardedCluster.IsCoordination));
        Assert.AreEqual(0, rig.Traffic.Messages(flow => flow.Kind == MessageKind.Fetched));

        rig.Run(rig.OwnersOf(key)[0], $"DEL {key}", $"SADD {key} x");
        rig.Cluster.Await(() => rig.Finish(client.Send($"SCARD {key}")).Text == ":1");
    }

    private static void AssertFast(ShardedCluster rig, SimulatedNode client, string[] keys)
    {
        (SimulatedNode Node, string Command)[] calls =
        [
            (rig.Nodes[1], $"MSET {keys[0]} 1 {keys[1]} 1"), (client, $"MGET {keys[0]} {keys[1]} {keys[2]}"), (rig.Nodes[1], $"SET {keys[0]} 2"),
            (client, $"RENAME {keys[0]} {keys[2]}"), (client, $"XADD {keys[3]} * f v"), (client, $"XREAD BLOCK 0 STREAMS {keys[3]} 0"),
            (rig.OwnersOf(keys[3])[0], $"XREAD BLOCK 0 STREAMS {keys[3]} 0"),
        ];
        foreach ((SimulatedNode node, string command) in calls)
        {
            rig.Traffic.Clear();
            Assert.IsLessThan(250, rig.Time(node, command), $"{command}: {rig.Traffic}");
        }
    }
}
