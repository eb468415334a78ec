using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Repair sends a differing key whole, so it must leave alone the differences that end by themselves.</summary>
[TestClass]
public sealed class NeedlessRepairTests
{
    private const string Key = "board";

    [TestMethod]
    public void Trim_ThatOneNodeSweepsMoreSlowly_IsNotRepaired()
    {
        using var cluster = new MovingCluster(new SimulationOptions { RangeTombstoneElements = 8 }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(2, keepAll: true);
        cluster.Run(nodes[0], ["ZADD", Key, .. Enumerable.Range(0, 100).SelectMany(static i => new[] { $"{i}", $"m{i}" })]);
        cluster.Settle();
        long before = Repaired(nodes);

        cluster.Run(nodes[0], "ZREMRANGEBYRANK", Key, "0", "49");

        // This waits for the sweep, which makes the writer finish it at once.
        cluster.Run(nodes[0], "ZSCAN", Key, "0");
        cluster.Run(2000);
        Assert.AreEqual((false, true), (IsSweeping(nodes[0]), IsSweeping(nodes[1])));
        cluster.Await(() => !IsSweeping(nodes[1]));
        cluster.Settle();
        Assert.AreEqual(before, Repaired(nodes));
    }

    private static bool IsSweeping(SimulatedNode node) => node.Replica.Partitions.IsSweeping(MovingCluster.PartitionOf(Key));

    private static long Repaired(SimulatedNode[] nodes) => nodes.SelectMany(static node => node.Replicator.Sessions).Sum(static peer => peer.Comparison.Joined);
}
