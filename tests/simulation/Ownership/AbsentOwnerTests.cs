using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A sharded cluster goes on purging while one of its members is dead.</summary>
[TestClass]
public sealed class AbsentOwnerTests
{
    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public void DeadOwner_HoldsBackOnlyWhatItCanKnow(int seed)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2, seed);
        SimulatedNode[] nodes = cluster.Form(5);
        cluster.Settle();
        string old = cluster.Keys("old").First(key => MovingCluster.Holds(nodes[4], key));
        cluster.Run(nodes[4], "INCR", old);
        cluster.Run(500);

        // Its peers have its stream up to different timestamps.
        cluster.Network.Cut(nodes[4].Number, nodes[1].Number);
        cluster.Run(1500);
        cluster.Kill(nodes[4], losesPower: true);
        cluster.Run(15_000);
        cluster.Run(cluster.Active.First(node => MovingCluster.Holds(node, old)), "DEL", old);
        cluster.Run(2000);
        long retained = cluster.Active.Sum(node => node.Replica.TombstoneCount);
        Assert.IsGreaterThan(0, retained);

        string[] keys = [.. cluster.Keys("new").Take(20)];
        foreach (string key in keys)
        {
            SimulatedNode holder = cluster.Active.First(node => MovingCluster.Holds(node, key));
            cluster.Run(holder, "INCR", key);
            cluster.Run(holder, "DEL", key);
        }

        Stamp written = cluster.Active.Max(node => node.Keyspace.Context.Clock.Last);
        bool mayPurge(SimulatedNode node) =>
            node.Keyspace.Context is CausalContext context && context.PurgeRule.MayPurge(written, written.UnixMilliseconds) &&
            keys.Where(key => MovingCluster.Holds(node, key))
                .All(key => context.Applied.IsEven(MovingCluster.PartitionOf(key), context.Origin));
        cluster.Await(() => cluster.Active.All(mayPurge), () => "expiry waits for the dead node");
        cluster.Await(
            () => cluster.Active.Sum(node => node.Replica.TombstoneCount) == retained,
            () => $"tombstones: {string.Join(' ', cluster.Active.Select(node => node.Replica.TombstoneCount))}");
    }
}
