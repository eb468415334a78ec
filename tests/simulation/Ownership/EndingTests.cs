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
}
