using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Sentinel;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Cluster;

[TestClass]
public sealed class RegionNodeTests
{
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task OtherRegion_IsHiddenFromClients_AndGetsACompressedStream()
    {
        const int ValueBytes = 2_000_000;
        await using TestNode eu = await GossipNode.ServeAsync(1, ("MAREKVS_REGION", "eu"));
        await using TestNode us = await GossipNode.ServeAsync(2, ("MAREKVS_REGION", "us"), GossipNode.SeedOf(eu));
        ICluster cluster = eu.Server.Cluster;
        await Eventually.HoldsAsync("both serve", () => cluster.View.OwnersIn("us").Width == 1);
        using RedisConnection client = eu.Connect();

        foreach (string command in (string[])["CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER SHARDS"])
        {
            Assert.Contains(cluster.View.Self.Id, client.Run(command));
            Assert.DoesNotContain(us.Server.Cluster.View.Self.Id, client.Run(command));
        }

        var sentinel = new SentinelView(eu.Get<INodeSettings>(), eu.Get<INodeState>(), eu.Get<IClusterTopology>(), eu.Get<INodePorts>(), messages: null!);
        Assert.IsTrue(sentinel.Members.Single().IsSelf);

        client.Run($"SET k {new string('v', ValueBytes)}");
        Assert.AreEqual(":1\r\n", client.Run("WAIT 1 0"));
        double sent() => cluster.ReadFigures().Single(figure => figure.Name == "mesh_sent_bytes_total").Value;
        double stale = sent();
        await Eventually.HoldsAsync("the metrics are refreshed", () => sent() > stale);
        Assert.IsLessThan(ValueBytes / 2, sent());
    }
}
