using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A node takes a partition over, and has an element then that its vector does not cover. A delete there has to name it.
/// </summary>
[TestClass]
public sealed class UntidyTakeOverTests
{
    private static readonly KeyName Bag = new(KeyAddress.PartitionOf("bag"u8), "bag"u8.ToArray());

    [TestMethod]
    public async Task Delete_OfWhatCameToANewNode_BeyondTheVector_ReachesOthers()
    {
        await using var sites = new Sites(2);
        IReplica b = Sites.Of(sites.B);
        sites.A.Run("BAG.PUT bag x 1");
        _ = new FakeLeases(sites.B, sites.A, isHolding: true);
        b.Holdings.HoldNothing();
        var chunk = new RecordWriter();
        Sites.Of(sites.A).Partitions.ReadChunk(Bag.Partition, Bag.Name, [], 1 << 20, chunk);
        Assert.AreEqual(ApplyOutcome.Applied, b.Partitions.Join(Bag.Partition, chunk.Written, new VersionVector()));
        Assert.IsTrue(b.Holdings.Hold([Bag.Partition]));

        Assert.AreEqual(Resp.Integer(1), sites.B.Run("DEL bag"));
        Sites.Pull(sites.A, sites.B);
        Assert.AreEqual(Resp.Integer(0), sites.A.Run("EXISTS bag"));
    }

    [TestMethod]
    public async Task RemovedElement_StreamedAfterTheFirstRepairOfANewNode_StaysRemoved()
    {
        await using var sites = new Sites(3);
        sites.A.Run("BAG.PUT bag x 1");
        Sites.Pull(sites.C, sites.A);
        sites.C.Run("DEL bag");
        IReplica b = Sites.Of(sites.B);
        _ = new FakeLeases(sites.B, sites.A, isHolding: true);
        b.Holdings.HoldNothing();
        Assert.IsTrue(b.Partitions.Adopt([Bag.Partition], Sites.Of(sites.C).Partitions.AppliedIn(Bag.Partition)));

        Sites.Pull(sites.B, sites.A);
        Assert.IsTrue(b.Holdings.Hold([Bag.Partition]));
        Sites.Pull(sites.B, sites.C);

        Assert.AreEqual(Resp.Integer(0), sites.B.Run("EXISTS bag"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Delete_OfACopyThatOutlastedADrop_ReachesOthers(bool restarts)
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A) { KeepsCopies = true };
        sites.A.Run("BAG.PUT bag x 1");
        leases.Copy(Bag);
        Assert.IsTrue(Sites.Of(sites.B).Holdings.Drop([Bag.Partition], Stamp.Zero));
        await sites.B.Keyspace.TickAsync();
        if (restarts)
        {
            await sites.B.ReopenAsync();
        }

        IReplica b = Sites.Of(sites.B);
        sites.B.Cluster.Leases = null;
        Assert.IsTrue(b.Holdings.Hold([Bag.Partition]));
        Assert.AreEqual(Resp.Ok, sites.B.Run("FLUSHALL"));
        Sites.Pull(sites.A, sites.B);
        Assert.AreEqual(Resp.Integer(0), sites.A.Run("EXISTS bag"));
    }
}
