using System.Net.Sockets;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Sentinel;

[TestClass]
public sealed class SentinelTests
{
    private const string Question = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";

    private static readonly (string, string) WithSentinel = ("MAREKVS_PORT_SENTINEL", "auto");

    [TestMethod]
    public async Task NodeAlone_NamesItself_AndShowsNothingOfItsData()
    {
        await using TestNode node = await TestNode.StartAsync(
            ["strings", "pubsub"], WithSentinel, ("MAREKVS_SENTINEL_PASSWORD", "own"), ("MAREKVS_SENTINEL_NAMES", "mymaster,cache"));
        using RedisConnection sentinel = Connect(node), data = node.Connect();

        Assert.StartsWith("-NOAUTH", sentinel.Run(Question));
        Assert.Contains("sentinel", sentinel.Run("HELLO 2 AUTH default own"));
        Assert.AreEqual(AddressOf(node), sentinel.Run(Question));
        Assert.AreEqual(Replies.NilArray, sentinel.Run($"{Question}2"));
        Assert.AreEqual("-ERR No such master with that name\r\n", sentinel.Run("SENTINEL MASTER other"));
        Assert.AreEqual(
            Replies.Array(sentinel.Run("SENTINEL MASTER mymaster"), sentinel.Run("SENTINEL MASTER cache")), sentinel.Run("SENTINEL MASTERS"));
        Assert.AreEqual(Replies.Array(), sentinel.Run("SENTINEL REPLICAS cache"));
        Assert.StartsWith("+OK 1 usable Sentinels", sentinel.Run("SENTINEL CKQUORUM cache"));
        Assert.AreEqual(Replies.Array(Replies.Bulk("sentinel"), Replies.Bulks("mymaster", "cache")), sentinel.Run("ROLE"));
        Assert.Contains($"master1:name=cache,status=ok,address={node.Server.RespEndPoint},", sentinel.Run("INFO"));

        Assert.StartsWith("-ERR unknown command", sentinel.Run("GET k"));
        Assert.StartsWith("-ERR unknown command", data.Run(Question));
        Assert.StartsWith("-ERR too many", sentinel.Run($"SUBSCRIBE {string.Join(' ', Enumerable.Range(0, 65))}"));
        sentinel.Run("PSUBSCRIBE *");
        Assert.AreEqual(Replies.Integer(0), data.Run("PUBLISH private words"));
        Assert.AreEqual(Replies.Array(Replies.Bulk("punsubscribe"), Replies.Bulk("*"), Replies.Integer(0)), sentinel.Run("PUNSUBSCRIBE"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task DrainedNode_NamesItsNeighbour_AndBothPublishTheSwitch()
    {
        await using TestNode first = await GossipNode.ServeAsync(1, WithSentinel);
        await using TestNode second = await GossipNode.ServeAsync(2, WithSentinel, GossipNode.SeedOf(first));
        using RedisConnection here = Connect(first), there = Connect(second);
        await Eventually.HoldsAsync("they know each other", () => Knows(here, second) && Knows(there, first) &&
            here.Run(Question) == AddressOf(first) && there.Run(Question) == AddressOf(second));
        here.Run("SUBSCRIBE +switch-master");
        there.Run("SUBSCRIBE +switch-master");

        (await first.Http.PostAsync(new Uri("/drain", UriKind.Relative), content: null)).Dispose();

        string message = Replies.Bulks(
            "message", "+switch-master", $"mymaster 127.0.0.1 {first.Server.AnnouncedPort} 127.0.0.1 {second.Server.AnnouncedPort}");
        await Eventually.HoldsAsync("the node tells", () => here.ReadReply() == message);
        await Eventually.HoldsAsync("its neighbour tells", () => there.ReadReply() == message);
        using RedisConnection late = Connect(first);
        await Eventually.HoldsAsync("the neighbour is named", () => late.Run(Question) == AddressOf(second));
    }

    private static bool Knows(RedisConnection sentinel, TestNode other) =>
        sentinel.Run("SENTINEL REPLICAS mymaster").Contains(Replies.Bulk("flags") + Replies.Bulk("slave"), StringComparison.Ordinal) &&
        sentinel.Run("SENTINEL SENTINELS mymaster").Contains(Replies.Bulk($"{other.Server.Ports.Own.Sentinel}"), StringComparison.Ordinal);

    private static string AddressOf(TestNode node) => Replies.Bulks("127.0.0.1", $"{node.Server.RespEndPoint!.Port}");

    private static RedisConnection Connect(TestNode node) => new(new TcpClient("127.0.0.1", node.Server.Ports.Own.Sentinel)
    {
        ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds,
    }.GetStream());
}
