using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>What one node has synced stays, though all owners lose power before they have synced it.</summary>
[TestClass]
public sealed class PowerLossTests
{
    [TestMethod]
    public void Write_ThatOnlyItsWriterHasSynced_Stays() => WriteAtACopy(ReplicationFault.None);

    [TestMethod]
    public void Partition_ThatOnlyItsLastOwnerHasSynced_Stays() => HandOver(ReplicationFault.None);

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Write_OfANodeThatLeavesForGood_Stays(bool isHeld) => WriteAndLeave(ReplicationFault.None, isHeld);

    [TestMethod]
    public void ClaimSynced_Planted_IsFound()
    {
        Assert.Throws<AssertFailedException>(() => WriteAtACopy(ReplicationFault.ClaimSynced));
        Assert.Throws<AssertFailedException>(() => HandOver(ReplicationFault.ClaimSynced));
        Assert.Throws<AssertFailedException>(() => WriteAndLeave(ReplicationFault.ClaimSynced, isHeld: true));
    }

    private static MovingCluster Create(ReplicationFault fault, int replicas) =>
        new(MovingOptions.Hasty() with { Faults = fault, RetainBytes = 0, CheckpointMilliseconds = 600_000 }, replicas);

    private static void WriteAtACopy(ReplicationFault fault)
    {
        using MovingCluster cluster = Create(fault, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[1], nodes[2]);
        cluster.Settle();
        Array.ForEach(nodes[1..], owner => owner.StallSyncs());
        cluster.Run(nodes[0], "SET", key, "v");
        LosePower(cluster, nodes[1..], key);
    }

    private static void HandOver(ReplicationFault fault)
    {
        using MovingCluster cluster = Create(fault, replicas: 1);
        SimulatedNode[] nodes = cluster.Form(2);
        string key = cluster.Keys("key").First(key =>
            MovingCluster.Holds(nodes[0], key) && Placements.Of([1, 2, 3], 1).Owns(MovingCluster.PartitionOf(key), 3));
        cluster.Run(nodes[0], "SET", key, "v");
        SimulatedNode newcomer = cluster.Add();
        newcomer.StallSyncs();
        LosePower(cluster, [newcomer], key);
    }

    private static void WriteAndLeave(ReplicationFault fault, bool isHeld)
    {
        using MovingCluster cluster = Create(fault, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        (SimulatedNode[] others, SimulatedNode leaver) = (nodes[..2], nodes[2]);
        string key = cluster.KeyOf(nodes[0], isHeld ? leaver : nodes[1]);
        cluster.Settle();

        // Once they have taken its partitions over and synced them, only the write is not on their disks.
        cluster.Network.Holds = (from, _, message) => from == leaver.Number && message[0] == (byte)MessageKind.Batch;
        cluster.Run(leaver, "SET", "first", "v");
        cluster.Leave(leaver);
        cluster.Await(() => leaver.Keeper.IsHandedOver && others.All(other => other.Keeper.HasAll));
        Array.ForEach(others, other => other.StallSyncs());
        cluster.Run(leaver, "SET", key, "v");
        cluster.Network.Release(cluster.Now);
        cluster.Run(3000);
        Array.ForEach(others, other => cluster.Kill(other, backAfter: 100, losesPower: true));

        cluster.Settle();
        Assert.AreEqual("v", cluster.Run(nodes[0], "GET", key).Text);
    }

    private static void LosePower(MovingCluster cluster, SimulatedNode[] owners, string key)
    {
        cluster.Run(8000);
        Array.ForEach(owners, owner => cluster.Kill(owner, backAfter: 100, losesPower: true));
        cluster.OutrunJournal(cluster.Nodes[0]);

        cluster.Settle();
        Assert.AreEqual("v", cluster.Run(owners[0], "GET", key).Text);
    }
}
