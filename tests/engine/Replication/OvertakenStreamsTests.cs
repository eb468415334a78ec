using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Tests.Replication;

[TestClass]
public sealed class OvertakenStreamsTests
{
    private const ushort Partition = 7;

    [TestMethod]
    [DataRow(false, 0, DisplayName = "the stream brings it")]
    [DataRow(true, 1, DisplayName = "the stream goes on behind it")]
    public async Task Partition_AheadOfAStream_IsDoubted_OnlyWhenThatLeavesItOut(bool jumps, int doubted)
    {
        await using var sites = new Sites(2);
        (IReplica a, IReplica b) = (Sites.Of(sites.A), Sites.Of(sites.B));
        sites.A.Run("SET k v");
        Assert.IsTrue(b.Partitions.Adopt([Partition], a.Applied));
        Assert.AreEqual(0, b.Copies.TakeOvertaken([a.Origin]).Count);

        if (jumps)
        {
            (long position, Stamp floor) = a.Journal.Jump();
            b.Streams.Begin(a.Origin, a.Journal.End with { Position = position }, floor, StreamFilter.None);
        }

        a.Journal.Beat();
        Sites.Pull(sites.B, sites.A);
        Assert.AreEqual(doubted, b.Copies.TakeOvertaken(writers: []).Count);
        Assert.AreEqual(0, b.Copies.TakeOvertaken(writers: []).Count);
    }
}
