using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Tests.Transport;

[TestClass]
public sealed class PeerBudgetTests
{
    [TestMethod]
    [DataRow(128, 1, 2048)]
    [DataRow(128, 3, 2048)]
    [DataRow(128, 12, 512)]
    [DataRow(128, 100, 128)]
    [DataRow(8192, 12, 4096)]
    public void Window_FollowsTheHeapAndTheNumberOfPeers(int heapMegabytes, int peers, int windowKilobytes)
    {
        long heap = long.MaxValue;
        var options = new ReplicationOptions { Budget = new PeerBudget(() => heap) };

        (heap, options.Budget.Peers) = (heapMegabytes * 1024L * 1024, peers);

        Assert.AreEqual(windowKilobytes * 1024L, options.WindowBytes);
    }
}
