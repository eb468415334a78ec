using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;

namespace Marekvs.Cluster.Tests.Replication;

/// <summary>In which order a bulk load reaches the store, and how much of it waits.</summary>
[TestClass]
public sealed class ArrivedPiecesTests
{
    private const int BatchBytes = 100;

    private readonly ArrivedPieces _arrived = new(BatchBytes);

    [TestMethod]
    public void Batch_EndsAtTheFrontier_AndWhenItIsFull()
    {
        Add(bytes: 20, 9, 7, 5, 3, 1, 2);
        Assert.AreEqual("", Take(frontier: 4));
        Add(bytes: 20, 4, 6);
        Assert.AreEqual("1 2 3 4 5", Take(frontier: 8));
        Assert.AreEqual("", Take(frontier: 8));
        Assert.AreEqual("6 7 9", Take(frontier: null));
    }

    [TestMethod]
    public void LargePartition_BeyondTheFrontier_DoesNotWaitForIt()
    {
        Add(bytes: 10, 1, 2);
        Add(bytes: 90, 7);
        Assert.AreEqual("7", Take(frontier: 1));
    }

    [TestMethod]
    public void Donors_Wait_ButForTheOneThatAllWaitFor()
    {
        Add(bytes: 20, 11, 12, 13, 14, 15, 16, 17, 18, 19);
        Assert.IsTrue(_arrived.HasRoom(next: 20, frontier: 1));
        Add(bytes: 20, 20);
        Assert.AreEqual((false, true), (_arrived.HasRoom(next: 21, frontier: 1), _arrived.HasRoom(next: 1, frontier: 1)));
        Add(bytes: BatchBytes, 1);
        Assert.IsFalse(_arrived.HasRoom(next: 1, frontier: 1));
    }

    private void Add(int bytes, params ushort[] partitions) =>
        Array.ForEach(partitions, partition => _arrived.Add(partition, new VersionVector(), new byte[bytes], isComplete: true));

    private string Take(int? frontier) => string.Join(' ', _arrived.Take(frontier).Select(one => one.Partition));
}
