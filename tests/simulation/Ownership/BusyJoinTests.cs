using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;

namespace Marekvs.Simulation.Tests.Ownership;

[TestClass]
public sealed class BusyJoinTests
{
    [TestMethod]
    [DataRow("", true)]
    [DataRow("", false)]
    [DataRow("far", true)]
    [DataRow("far", false)]
    public void EmptyNode_JoinsAFullyReplicatedCluster_WhileEveryPartitionIsWrittenInEveryStep(string region, bool loadsInBulk)
    {
        var replication = new ReplicationOptions { CloserPartitions = 4, BacklogBytes = 64 * 1024, LoadLagBytes = loadsInBulk ? long.MaxValue : 0 };
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { Replication = replication }, replicas: 3) { StepMilliseconds = 25 };
        cluster.SetLatency(withinRegion: 0, betweenRegions: 100);
        SimulatedNode[] writers = cluster.Form(2, keepAll: true);
        string[] keys = [.. cluster.Keys("k").DistinctBy(MovingCluster.PartitionOf).Take(cluster.Options.Ownership.Partitions.Count)];
        int steps = 0;
        cluster.Stepped = () =>
        {
            SimulatedNode writer = writers[steps++ % 2];
            Array.ForEach(keys, key => writer.Run("INCR", key));
        };
        cluster.Run(1500);

        SimulatedNode joiner = cluster.Add(Keeping.All, region);

        Assert.IsTrue(cluster.RunUntil(() => cluster.Active.Contains(joiner), 30_000));
        cluster.Stepped = static () => { };
        cluster.Settle();
        Array.ForEach(keys, key => Assert.AreEqual($"{steps}", cluster.Run(joiner, "GET", key).Text));
    }
}
