using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisCluster;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Cluster;

[TestClass]
public sealed class ClusterScanTests
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 300).Select(i => $"key{i}")];

    [TestMethod]
    public async Task NodeWithAllKeys_ShowsEachThatIsAskedForOnce()
    {
        await using TestNode node = await GossipNode.ServeAsync(1);
        Fill(node);
        Call(node, "SADD", "{a}set", "m");

        CollectionAssert.AreEquivalent(Names, Scan([node], "0", "TYPE", "string"));
        Assert.HasCount(10, Scan([node], "0", "MATCH", "key?", "COUNT", "50"));
        Assert.AreEqual("{a}set", Scan([node], "0", "COUNT", "5", "SLOT", "15495", "MATCH", "*").Single());
        Assert.HasCount(301, Scan([node], $"other-{{a}}-{long.MaxValue / 2}"), "a position of another process");
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task NodesWithPartsOfTheKeys_AreWalkedInTurn_AndNoneIsLostWhenOwnersChange()
    {
        (string, string)[] partial = [("MAREKVS_PARTIAL", "true"), ("MAREKVS_REPLICAS", "1"), ("MAREKVS_DROP_SECONDS", "1")];
        await using TestNode first = await GossipNode.ServeAsync(1, partial);
        Fill(first);
        RespReply begun = Call(first, "CLUSTERSCAN", "0", "COUNT", "150");
        await using TestNode second = await GossipNode.ServeAsync(2, [.. partial, GossipNode.SeedOf(first)]);
        TestNode[] nodes = [first, second];
        await Eventually.HoldsAsync("each has its slots and no others", () => nodes.All(HasItsPart));

        CollectionAssert.AreEquivalent(Names, Scan(nodes, "0"));
        CollectionAssert.AreEquivalent(
            Names, Scan(nodes, begun.Items[0].Text).Union(begun.Items[1].Items.Select(name => name.Text)).ToArray());
        int foreign = SlotRanges.OfSelf(second.Server.Cluster.View).First();
        Assert.AreEqual(
            $"MOVED {foreign} {second.Server.RespEndPoint}", Call(first, "CLUSTER", "FLUSHSLOT", $"{foreign}").Text);
        Assert.IsEmpty(Call(first, "SFLUSH", $"{foreign}", $"{foreign}").Items);
    }

    private static bool HasItsPart(TestNode node)
    {
        int[] own = [.. SlotRanges.OfSelf(node.Server.Cluster.View)];
        return own.Length is > 0 and < Limits.Slots &&
            own.SequenceEqual(Enumerable.Range(0, Limits.Slots).Where(node.Get<IClusterTopology>().Holds));
    }

    /// <summary>Sends each cursor to the owner of its slot, as clients of a cluster do.</summary>
    private static List<string> Scan(TestNode[] nodes, string cursor, params string[] options)
    {
        List<string> names = [];
        int calls = 0;
        do
        {
            ushort slot = KeyAddress.SlotOf(Encoding.ASCII.GetBytes(cursor));
            TestNode owner = nodes.First(node => node.Server.Cluster.View.OwnerOf(slot)!.IsSelf);
            RespReply reply = Call(owner, ["CLUSTERSCAN", cursor, .. options]);
            Assert.IsFalse(reply.IsError || ++calls > Names.Length, $"{reply}");
            names.AddRange(reply.Items[1].Items.Select(name => name.Text));
            cursor = reply.Items[0].Text;
        }
        while (cursor != "0");
        return names;
    }

    private static void Fill(TestNode node) => Call(node, ["MSET", .. Names.SelectMany(name => new[] { name, "1" })]);

    private static RespReply Call(TestNode node, params ReadOnlySpan<string> command)
    {
        using RespClient client = RespClient.Connect(node.Server.RespEndPoint!);
        return client.Call(command);
    }
}
