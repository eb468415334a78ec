using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Regions;

[TestClass]
[TestCategory(Tier.Extended)]
public sealed class IdleTrafficTests(TestContext context)
{
    [TestMethod]
    public void FiftyNodes_SendEachPeerFewMessagesWhenIdle_AndNoMorePerCommand()
    {
        const int Nodes = 50;
        const int Seconds = 4;
        using var rig = new ShardedCluster(LargeCluster.Form(Nodes));
        MovingCluster cluster = rig.Cluster;
        cluster.Run(cluster.Options.Ownership.QuietMilliseconds + 1000);

        TrafficCounts traffic = cluster.Network.Traffic;
        traffic.Clear();
        cluster.Run(1000 * Seconds);

        (long messages, long bytes) = (traffic.Messages() / Nodes / Seconds, traffic.Bytes() / Nodes / Seconds);
        string report = $"Per node and second: {messages} messages, {bytes} bytes. In all: {traffic}";
        context.WriteLine(report);
        Assert.IsInRange(Nodes, 4 * Nodes, messages, report);
        Assert.IsLessThan(1000 * Nodes, bytes, report);
        ReadCostTests.AssertMessagesPerCommand(rig);
    }
}
