using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>What clients write at nodes that do not own their keys.</summary>
[TestClass]
public sealed class RoamingTests
{
    [TestMethod]
    public void Write_WhileTheOnlyOwnerIsDown_GetsThere_ThoughNoJournalIsKept()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 1);
        SimulatedNode[] nodes = cluster.Form(2);
        (SimulatedNode owner, SimulatedNode other, string key) = (nodes[0], nodes[1], cluster.KeyOf(nodes[0]));
        cluster.Run(other, "SADD", key, "before");
        cluster.Run(1000);
        cluster.Kill(owner);
        cluster.Run(other, "SADD", key, "alone");
        cluster.OutrunJournal(other);
        cluster.Start(owner);

        cluster.Settle();
        CollectionAssert.AreEquivalent(new[] { "alone", "before" }, cluster.Run(owner, "SMEMBERS", key).Texts);
    }

    /// <summary>A node offers what it wrote to an owner out of reach, and then has to keep the partition itself.
    /// </summary>
    [TestMethod]
    public void Leave_OfANode_ThatTookOverWhatItHadOffered_Ends()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        (SimulatedNode writer, SimulatedNode leaver, SimulatedNode owner) = (nodes[0], nodes[1], nodes[2]);
        cluster.Settle();
        string key = cluster.KeyOf(leaver, owner);
        cluster.Network.Cut(writer.Number, owner.Number);
        cluster.Network.Holds = (_, to, message) => to == owner.Number && message[0] == (byte)MessageKind.Records;
        cluster.Run(2000);
        cluster.Run(writer, "SADD", key, "m");
        cluster.Run(2000);
        cluster.Leave(leaver);
        cluster.Await(() => MovingCluster.Holds(writer, key));
        Assert.IsFalse(writer.Keeper.HasDelivered, "the other owner has not got it");

        cluster.Heal();
        cluster.Network.Release(cluster.Now);
        cluster.Leave(writer);
        cluster.Await(() => !writer.IsUp);
        CollectionAssert.AreEqual(new[] { "m" }, cluster.Run(owner, "SMEMBERS", key).Texts);
    }

    [TestMethod]
    public void Key_DeletedAtACopyJustBeforeACrash_StaysDeleted() => DeleteAndCrash(ReplicationFault.None);

    [TestMethod]
    public void Key_DeletedJustBeforeACrash_PlantedFaultIsFound() =>
        Assert.Throws<AssertFailedException>(() => DeleteAndCrash(ReplicationFault.ForgetCopyWrites));

    [TestMethod]
    public void Key_ThatOutlivedItsPartition_SurvivesACrashAfterThatCameBack() => RetakeAndCrash(OwnershipFault.None);

    [TestMethod]
    public void KeyInUse_IsFetchedOnce_WhileItsPartitionGoes()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { Reads = new ReadOptions() }, replicas: 2);
        SimulatedNode user = cluster.Form(2)[0];
        string key = cluster.Keys("key").First(key => !Placements.Of([1, 2, 3], 2).Owns(MovingCluster.PartitionOf(key), 1));
        cluster.Run(user, "SADD", key, "a");
        cluster.Add();
        cluster.Await(() => cluster.Run(user, "SCARD", key).Number == 1 && user.Keeper.HasCopies(MovingCluster.PartitionOf(key)));
        Assert.AreEqual((1L, 1L), (cluster.Run(user, "SCARD", key).Number, user.Reads!.Holder.Asked));
    }

    [TestMethod]
    public void RetakeAtOnce_Planted_IsFound() =>
        Assert.Throws<AssertFailedException>(() => RetakeAndCrash(OwnershipFault.RetakeAtOnce));

    [TestMethod]
    public void Counter_RaisedAgainInAPartitionThatBeganAnew_KeepsBoth() => CountTwice(OwnershipFault.None);

    [TestMethod]
    public void CountAnew_Planted_IsFound() =>
        Assert.Throws<AssertFailedException>(() => CountTwice(OwnershipFault.CountAnew));

    /// <summary>A stream has brought the key, so that the owner finds nothing to tell. But it lacks the share that was let go of here.
    /// </summary>
    [TestMethod]
    public void Counter_RaisedAgainAtACopyOfAPartitionThatBeganAnew_KeepsBoth()
    {
        SimulationOptions options = MovingOptions.Hasty();
        using var cluster = new MovingCluster(options with { Ownership = options.Ownership with { AwaitsOwners = false } }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(4);
        (SimulatedNode writer, SimulatedNode founder, string key) = (nodes[0], nodes[1], cluster.KeyOf(nodes[2], nodes[3]));
        cluster.Run(writer, "INCRBY", key, "5");
        cluster.Settle();
        cluster.CutOff(writer, founder);
        cluster.Network.Holds = (_, to, message) => to == writer.Number && message[0] == (byte)MessageKind.Verdict;
        cluster.Stepped = () => writer.Keeper.IsSettled = MovingCluster.Holds(founder, key);
        cluster.Await(() => writer.Keeper.Wants.Partitions.Contains(MovingCluster.PartitionOf(key)));
        cluster.Stepped = static () => { };
        cluster.Run(200);
        cluster.Run(founder, "INCRBY", key, "30");
        cluster.Run(200);
        Assert.IsFalse(MovingCluster.Holds(writer, key));

        Assert.AreEqual(230, cluster.Run(writer, "INCRBY", key, "200").Number);
        cluster.Network.Holds = static (_, _, _) => false;
        cluster.Heal();

        cluster.Settle();
        Assert.AreEqual("235", cluster.Run(nodes[2], "GET", key).Text);
    }

    private static void RetakeAndCrash(OwnershipFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault) with { CheckpointMilliseconds = 600_000 }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(2);
        string key = cluster.Keys("key").First(key => !Placements.Of([1, 2, 3], 2).Owns(MovingCluster.PartitionOf(key), 1));
        cluster.Run(nodes[1], "SET", key, "v");
        cluster.Settle();
        SimulatedNode third = cluster.Add();
        cluster.Await(() => cluster.Run(nodes[0], "GET", key).Text == "v" && nodes[0].Keeper.DropsOf(MovingCluster.PartitionOf(key)) > 0);
        cluster.Kill(third);
        cluster.Await(() => cluster.Run(nodes[0], "GET", key).Text == "v" && MovingCluster.Holds(nodes[0], key));
        cluster.Kill(nodes[0], backAfter: 10);

        cluster.Settle();
        Assert.AreEqual("v", cluster.Run(nodes[1], "GET", key).Text);
    }

    private static void CountTwice(OwnershipFault fault)
    {
        SimulationOptions options = MovingOptions.Hasty(fault);
        using var cluster = new MovingCluster(options with { Ownership = options.Ownership with { AwaitsOwners = false } }, replicas: 1);
        SimulatedNode[] nodes = cluster.Form(2);
        string key = cluster.KeyOf(nodes[1]);
        cluster.Run(nodes[0], "INCRBY", key, "5");
        cluster.Settle();
        cluster.CutOff(nodes[0]);
        cluster.Await(() => MovingCluster.Holds(nodes[0], key));
        cluster.Run(nodes[0], "INCRBY", key, "2");
        cluster.Heal();

        cluster.Settle();
        Assert.AreEqual("7", cluster.Run(nodes[1], "GET", key).Text);
    }

    private static void DeleteAndCrash(ReplicationFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { Faults = fault, RetainBytes = 0 }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        (SimulatedNode writer, string key) = (nodes[0], cluster.KeyOf(nodes[1], nodes[2]));
        cluster.Run(writer, "SET", key, "v");
        cluster.Settle();
        writer.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        Assert.AreEqual(1, cluster.Run(writer, "DEL", key).Number);
        cluster.Kill(writer, backAfter: 10);
        cluster.CutOff(writer);
        cluster.Run(500);
        cluster.OutrunJournal(writer);
        cluster.Heal();

        cluster.Settle();
        Assert.IsNull(cluster.Run(nodes[1], "GET", key).Text);
    }
}
