using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Tests.Reads;

[TestClass]
public sealed class ChangedRecordsTests
{
    [TestMethod]
    public void ByteLimit_FollowsTheBudget()
    {
        long heap = long.MaxValue;
        var changes = new ChangedRecords(new ReadOptions { Budget = new PeerBudget(() => heap) });
        Assert.IsTrue(changes.Add(new ChangedKey(1, "large"u8), new byte[10 * 1024 * 1024]));

        heap = 128 * 1024 * 1024;

        Assert.IsFalse(changes.Add(new ChangedKey(1, "small"u8), "field"u8));
    }
}
