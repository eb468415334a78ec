using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A sharded cluster goes on purging while one of its members is dead.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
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
            cluster.Run(holder, "SET", key, "v");
        }

        Stamp written = cluster.Active.Max(node => node.Keyspace.Context.Clock.Last);
        cluster.Run(500);
        cluster.Await(
            () => cluster.Active.All(
                node => keys.All(key => !MovingCluster.Holds(node, key) || MayPurge(node, key, written))),
            () => "expiry waits for the dead node");
        cluster.Await(
            () => cluster.Active.Sum(node => node.Replica.TombstoneCount) == retained,
            () => $"tombstones: {string.Join(' ', cluster.Active.Select(node => node.Replica.TombstoneCount))}");
    }

    private static bool MayPurge(SimulatedNode node, string key, Stamp stamp)
    {
        (KeyspaceData data, CausalContext context) = (node.Keyspace.Data, node.Keyspace.Context);
        byte[] name = Encoding.Latin1.GetBytes(key);
        Shard shard = data.ShardOf(MovingCluster.PartitionOf(key));
        lock (shard.Lock)
        {
            return context.PurgeRule.MayPurge(stamp, stamp.UnixMilliseconds) &&
                context.ReapedThroughOf(shard.Find(data.HashOf(name), name)!) >= stamp.UnixMilliseconds;
        }
    }
}
