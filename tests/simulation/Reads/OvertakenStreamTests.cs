using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>An element is added at one copy and removed at another. The owner that gave the first its lease learns of both by a
/// comparison, so none of its records ever changes.</summary>
[TestClass]
public sealed class OvertakenStreamTests
{
    public enum RemoversStream
    {
        IsLate,
        Ends,
        HasAHole,
    }

    [TestMethod]
    [DataRow(RemoversStream.IsLate, false)]
    [DataRow(RemoversStream.Ends, false)]
    [DataRow(RemoversStream.Ends, true)]
    [DataRow(RemoversStream.HasAHole, false)]
    public void Copy_HearsOfTheRemoval(RemoversStream stream, bool isPartitionLeased)
    {
        var reads = new ReadOptions { WholePartitionFrom = isPartitionLeased ? 1 : 4096 };

        // Repair overtakes only streams that are held up or have a gap. Here it may overtake any.
        SimulationOptions options = MovingOptions.Hasty() with { Reads = reads, RetainBytes = 0, ExchangeFault = ExchangeFault.OvertakeStreams };
        using var cluster = new MovingCluster(options, replicas: 2) { DownAfter = 60_000 };
        SimulatedNode[] nodes = cluster.Form(4);
        cluster.Settle();
        string key = cluster.Keys("key").First();
        SimulatedNode[] owners = Array.ConvertAll(cluster.Owners.Of(MovingCluster.PartitionOf(key)).ToArray(), number => nodes[number - 1]);
        (SimulatedNode source, SimulatedNode other) = (owners[0], owners[1]);
        (SimulatedNode adder, SimulatedNode remover) = (nodes.Except(owners).First(), nodes.Except(owners).Last());
        cluster.Run(adder, "SADD", key, "stays");
        cluster.Settle(withCopies: true);

        // The remover gets its copy from the other owner.
        cluster.Network.Holds = (from, to, message) => to == source.Number && (MessageKind)message[0] switch
        {
            MessageKind.Batch => true,
            MessageKind.Fetch => from == remover.Number,
            _ => false,
        };
        cluster.Run(adder, "SADD", key, "goes");
        cluster.Await(() => cluster.Run(remover, "SREM", key, "goes").Number == 1);
        cluster.Run(500);
        if (stream == RemoversStream.HasAHole)
        {
            cluster.OutrunJournal(remover);
            cluster.Run(3000);
        }

        cluster.Run(other, "SET", $"{{{key}}}sibling", "differs");
        cluster.Await(() => source.Run("EXISTS", $"{{{key}}}sibling") == ":1\r\n");
        if (stream == RemoversStream.Ends)
        {
            cluster.Kill(remover);
            cluster.Run(1000);
        }

        // What was held is lost, and asked for again.
        cluster.Network.Holds = static (_, _, _) => false;
        cluster.Run(15_000);
        Assert.AreEqual("stays", string.Join(' ', cluster.Run(adder, "SMEMBERS", key).Texts));
    }
}
