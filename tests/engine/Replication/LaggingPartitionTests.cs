using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A partition that is given up, and of which streams tell no more.</summary>
[TestClass]
public sealed class LaggingPartitionTests
{
    private static readonly ushort Partition = KeyAddress.PartitionOf("k"u8);

    /// <summary>Its vector is beyond the deadline, since stamps are ahead of the clock, and the life may be prolonged behind it.</summary>
    [TestMethod]
    [DataRow(false, 0)]
    [DataRow(true, 1)]
    public async Task Key_PastItsDeadline_IsReaped_OnlyWhileThePartitionHasAll(bool lags, int left)
    {
        await using var sites = new Sites(2);
        (IReplica a, IReplica b) = (Sites.Of(sites.A), Sites.Of(sites.B));
        long now = sites.A.Time.GetUtcNow().ToUnixTimeMilliseconds();
        sites.A.Keyspace.Clock.Observe(Stamp.FromUnixMilliseconds(now + 3000));
        sites.A.Run("SET k v PX 1000");
        sites.A.Run("SET other v");
        Sites.Pull(sites.B, sites.A);
        Assert.IsTrue(b.Holdings.Detach([Partition]));
        if (lags)
        {
            JournalCursor at = b.Streams.CursorOf(a.Origin.Node);
            Assert.IsTrue(b.Streams.Begin(a.Origin, at, Stamp.Zero, new StreamFilter(b.Holdings.Attached, Stamp.Zero)));
            b.Streams.Apply(a.Origin, new JournalRange(at.Position, at.Position, Stamp.FromUnixMilliseconds(now + 4000)), []);
        }

        sites.B.Cluster.StableThrough = static (_, stamp) => stamp;
        sites.B.Advance(2000);
        await sites.B.Keyspace.TickAsync();
        Assert.AreEqual(left, b.Holdings.KeysIn(Partition));
    }
}
