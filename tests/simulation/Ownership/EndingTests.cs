using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Keys that expire or are flushed while partitions move.</summary>
[TestClass]
public sealed class EndingTests
{
    /// <summary>Its deadline is not final before vectors are level, which they become only after the hand-over.</summary>
    [TestMethod]
    public void Partition_WithAKeyThatCameAfterItsDeadline_IsHandedOver()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2) { StepMilliseconds = 50 };
        SimulatedNode[] nodes = cluster.Form(4);
        cluster.Settle();
        cluster.Network.Holds = (from, to, _) => from == 1 && to != 2;
        cluster.Run(300);
        cluster.Kill(nodes[0]);
        cluster.Network.Holds = static (_, _, _) => false;
        foreach (string key in cluster.Keys("key").Take(60).Where(key => MovingCluster.Holds(nodes[1], key)))
        {
            cluster.Run(nodes[1], "SET", key, "v", "PX", "1");
        }

        cluster.Settle();
        cluster.Add();
        cluster.Settle();
    }

    [TestMethod]
    public void Flush_AtANodeThatLostItsDisk_AndRestartedWhileItJoined_TakesWhatItWroteBefore()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(4);
        string[] keys = [.. cluster.Keys("key").Take(40)];
        Array.ForEach(keys, key => cluster.Run(nodes[0], "SET", key, "v"));
        cluster.Settle();
        cluster.Kill(nodes[0], backAfter: 10);
        cluster.Of(nodes[0]).Wipe();
        cluster.Run(100);
        Array.ForEach(nodes, node => cluster.Kill(node, backAfter: 10));
        cluster.Await(() => cluster.Active.Count() == nodes.Length);
        cluster.Run(nodes[0], "FLUSHALL");
        cluster.Settle();

        Assert.AreEqual(0, cluster.Run(nodes[1], ["EXISTS", .. keys]).Number);
    }

    [TestMethod]
    public void Key_ThatExpiresAfterANodeHasLeftForGood_IsReaped() => ExpireAfterALeave(OwnershipFault.None);

    [TestMethod]
    public void AwaitLeft_Planted_IsFound() => Assert.Throws<AssertFailedException>(() => ExpireAfterALeave(OwnershipFault.AwaitLeft));

    [TestMethod]
    public void Key_KeptInTimeByAClockThatIsBehind_Stays() => PersistLate(ReplicationFault.None);

    [TestMethod]
    public void WithholdClock_Planted_IsFound() => Assert.Throws<AssertFailedException>(() => PersistLate(ReplicationFault.WithholdClock));

    private static void ExpireAfterALeave(OwnershipFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(5);
        cluster.Settle();
        cluster.Leave(nodes[1]);
        cluster.Settle();

        // Only one peer has the end of this incarnation, so the vectors have to be levelled.
        cluster.Network.Isolate([nodes[4]], [nodes[2], nodes[3], nodes[4]]);
        cluster.Run(nodes[4], "SET", cluster.Keys("last").First(key => MovingCluster.Holds(nodes[4], key)), "v");
        nodes[4].StallSyncs();
        cluster.Run(800);
        cluster.Kill(nodes[4], backAfter: 100, losesPower: true);
        cluster.Heal();
        cluster.Settle();
        cluster.Run(11_000);
        string key = cluster.Keys("key").First(key => MovingCluster.Holds(nodes[2], key) &&
            nodes[2].Replica.Holdings.KeysIn(MovingCluster.PartitionOf(key)) == 0);
        cluster.Run(nodes[2], "SET", key, "v", "EX", "4");
        cluster.Run(15_000);

        Assert.AreEqual(0, nodes[2].Replica.Holdings.KeysIn(MovingCluster.PartitionOf(key)));
    }

    /// <summary>The clock is not known to be behind any more once its node is cut off, and its stamps were ahead.</summary>
    private static void PersistLate(ReplicationFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { Faults = fault, ClockSpread = 0 }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[0], nodes[1]);
        Array.ForEach(nodes[1..], node => node.Advance(8000));
        cluster.Run(5000);
        cluster.Run(nodes[0], "SET", key, "v", "EX", "10");
        cluster.Run(4000);
        cluster.CutOff(nodes[0]);
        cluster.Run(4000);
        Assert.AreEqual(1, cluster.Run(nodes[0], "PERSIST", key).Number);
        cluster.Heal();

        cluster.Settle();
        Assert.AreEqual("v", cluster.Run(nodes[1], "GET", key).Text);
    }
}
