using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A node that leaves takes nothing with it.</summary>
[TestClass]
public sealed class LeaveTests
{
    /// <summary>Its streams begin behind the write, and are acknowledged to their end before a comparison has brought it.</summary>
    [TestMethod]
    [DataRow(false, false)]
    [DataRow(false, true)]
    [DataRow(true, true)]
    public void Leave_AfterStreamsLeftAWriteOut_WaitsUntilOwnersHaveIt(bool keepAll, bool isHeld)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 2) { DownAfter = 5000 };
        SimulatedNode[] nodes = cluster.Form(3, keepAll);
        SimulatedNode leaver = nodes[2];
        cluster.Run(3000);
        string key = cluster.KeyOf(nodes[0], isHeld ? leaver : nodes[1]);
        cluster.CutOff(leaver);
        cluster.Run(leaver, "SADD", key, "m");
        cluster.OutrunJournal(leaver);
        cluster.Network.Holds = (from, _, message) => from == leaver.Number && message[0] == (byte)MessageKind.Records;
        cluster.Heal();
        cluster.Leave(leaver);

        cluster.Run(900);
        Assert.IsFalse(!leaver.IsUp || leaver.Replicator.IsTakenIn, "nobody else has the write");
        cluster.Network.Release(cluster.Now);
        cluster.Await(() => !leaver.IsUp);

        CollectionAssert.AreEqual(new[] { "m" }, cluster.Run(nodes[0], "SMEMBERS", key).Texts);
    }

    [TestMethod]
    public void Leave_WhereAllKeepEverything_WaitsForTheDisksOfTheOthers()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { CheckpointMilliseconds = 600_000 }, replicas: 3);
        SimulatedNode[] nodes = cluster.Form(3, keepAll: true);
        nodes[0].StallSyncs();
        cluster.Run(nodes[2], "SET", "key", "v");

        cluster.Leave(nodes[2]);

        cluster.Run(3000);
        Assert.IsTrue(nodes[2].IsUp);
        nodes[0].Sync();
        cluster.Await(() => !nodes[2].IsUp);
    }

    /// <summary>Who leaves waits until its writes count at the owners, which they do where no stream has a hole.</summary>
    [TestMethod]
    public void Owner_OfAllPartitions_ClosesItsHoles_ThoughAStreamBeganInAnEarlierIncarnation()
    {
        using var cluster = new MovingCluster(MovingOptions.AllPartitions, replicas: 2) { DownAfter = 1000 };
        SimulatedNode[] nodes = cluster.Form(3);
        cluster.Run(3000);
        cluster.CutOff(nodes[1]);
        cluster.Run(nodes[1], "SADD", cluster.KeyOf(nodes[1], nodes[2]), "m");
        cluster.Kill(nodes[1]);
        cluster.Kill(nodes[2]);
        cluster.Heal();
        cluster.Await(() => nodes[0].Keeper.Wants.Partitions.IsAll);

        cluster.Start(nodes[1]);

        cluster.Await(() => nodes[0].Keeper.Holding.Whole.IsAll);
    }
}
