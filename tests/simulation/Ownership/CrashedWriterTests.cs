using System.Buffers.Binary;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A fully replicated node restarts while its only peer has writes of a crashed node that the peer's reported version vector
/// does not cover, because repair from that node was left unfinished in one partition.</summary>
[TestClass]
public sealed class CrashedWriterTests
{
    /// <summary>The offset of the partition in a message with repair records.</summary>
    private const int PartitionOffset = 5;

    [TestMethod]
    [DataRow(true, DisplayName = "the peer got the write by repair")]
    [DataRow(false, DisplayName = "the peer got the write after a gap in the stream")]
    public void RestartedNode_HasTheWriteWhenItServes(bool isRepaired)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 3);
        SimulatedNode[] nodes = cluster.Form(3, keepAll: true);
        (SimulatedNode peer, SimulatedNode restarted, SimulatedNode writer) = (nodes[0], nodes[1], nodes[2]);
        string[] keys = [.. cluster.Keys("key").DistinctBy(MovingCluster.PartitionOf).Take(2)];
        (string stuck, string repaired, string later) = (keys[0], keys[1], $"{{{keys[0]}}}later");
        string key = isRepaired ? repaired : later;

        cluster.CutOff(writer);
        cluster.Run(2000);
        restarted.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        cluster.Kill(restarted);
        Array.ForEach(keys, name => cluster.Run(writer, "SET", name, "v"));
        cluster.OutrunJournal(writer);
        cluster.Network.Holds = (from, _, message) => from == writer.Number && message[0] == (byte)MessageKind.Records &&
            BinaryPrimitives.ReadUInt16LittleEndian(message.AsSpan(PartitionOffset)) == MovingCluster.PartitionOf(stuck);
        cluster.Heal();
        cluster.Run(2000);
        cluster.Run(writer, "SET", later, "v");
        cluster.Run(2000);
        cluster.Kill(writer);
        cluster.Run(3000);
        Assert.AreEqual("v", cluster.Run(peer, "GET", key).Text);

        cluster.Start(restarted);
        cluster.Await(() => cluster.Active.Contains(restarted));

        Assert.AreEqual("v", cluster.Run(restarted, "GET", key).Text);
    }
}
