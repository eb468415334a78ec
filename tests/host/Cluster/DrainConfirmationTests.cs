using Marekvs.Abstractions.Services;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Cluster;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class DrainConfirmationTests
{
    [TestMethod]
    [DataRow("false")]
    [DataRow("true")]
    public async Task Drain_IsConfirmedOnlyIfANodeThatStaysHasTheWrites(string isSharded)
    {
        await using TestNode first = await GossipNode.ServeAsync(1, ("MAREKVS_PARTIAL", isSharded));
        await using TestNode second = await GossipNode.ServeAsync(2, ("MAREKVS_PARTIAL", isSharded), GossipNode.SeedOf(first));
        await Eventually.HoldsAsync("both are active", () => first.Server.Cluster.ReadFigures().Single(figure => figure.Name == "members_active").Value == 2);
        using RedisConnection one = first.Connect(), other = second.Connect();

        Assert.AreEqual("+OK\r\n", other.Run("SET order:1 paid"));
        Assert.IsTrue(await DrainAsync(second));
        Assert.AreEqual("$4\r\npaid\r\n", one.Run("GET order:1"));

        Assert.IsFalse(await DrainAsync(first), "its only peer is draining too");
        await second.StopAsync();
        Assert.AreEqual("+OK\r\n", one.Run("SET order:2 paid"));
        Assert.IsFalse(await DrainAsync(first));
    }

    [TestMethod]
    public async Task Drain_OfAStandaloneNode_IsNotConfirmed()
    {
        await using TestNode node = await TestNode.StartAsync(["strings"]);

        Assert.IsFalse(await DrainAsync(node));
    }

    private static async Task<bool> DrainAsync(TestNode node)
    {
        INodeDrain drain = node.Get<INodeDrain>();
        drain.Begin();
        await Eventually.HoldsAsync("the drain ends", () => drain.Checkpoint == "done");
        return drain.IsConfirmed;
    }
}
