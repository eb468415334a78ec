using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Regions;

/// <summary>Replication over slow links and to nodes that hang.</summary>
[TestClass]
public sealed class LinkTests
{
    [TestMethod]
    public void RoundTripTime_FollowsTheLatencyOfEachLink()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        cluster.SetLatency(withinRegion: 10, betweenRegions: 100);
        IStreamProgress streams = cluster.FormRegions(("eu", 2), ("us", 1))[0][0].Replicator;
        cluster.Settle();
        Assert.AreEqual((20, 200), (streams.RoundTripTo(2), streams.RoundTripTo(3)));

        cluster.SetLatency(withinRegion: 10, betweenRegions: 30);
        cluster.Run(7000);

        Assert.AreEqual((20, 60), (streams.RoundTripTo(2), streams.RoundTripTo(3)));
    }

    [TestMethod]
    [DataRow(100, true)]
    [DataRow(2000, false)]
    public void HungNode_IsDisconnectedAfterTheTimeout_AndCatchesUpWhenItResumes(int milliseconds, bool staysConnected)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(2);
        string key = cluster.KeyOf(nodes);

        cluster.Hang(nodes[1]);
        cluster.Network.Traffic.Clear();
        cluster.Run(nodes[0], "SET", key, "v");
        cluster.Run(milliseconds);

        Assert.AreEqual(0, cluster.Network.Traffic.Messages(flow => flow.From == 2));
        Assert.AreEqual(staysConnected, nodes[0].Replicator.Sessions.Single().IsConnected);
        cluster.Resume(nodes[1]);
        cluster.Settle();
        Assert.AreEqual("v", cluster.Run(nodes[1], "GET", key).Text);
    }
}
