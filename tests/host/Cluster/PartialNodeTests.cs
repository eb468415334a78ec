using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Cluster;

/// <summary>What the simulation cannot show of nodes that keep a part, since it has no host.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class PartialNodeTests
{
    private const int Rounds = 30;
    private const string CountBoth =
        "EVAL \"local n = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('MSET', KEYS[1], n, KEYS[2], n) return n\" 2 a b";

    private static readonly (string, string)[] Partial =
        [("MAREKVS_PARTIAL", "true"), ("MAREKVS_REPLICAS", "1"), ("MAREKVS_DROP_SECONDS", "1")];

    [TestMethod]
    public async Task Databases_AreCountedSwappedAndFlushed_AsAWhole()
    {
        await using TestNode first = await GossipNode.ServeAsync(1, Partial);
        await using TestNode second = await GossipNode.ServeAsync(2, [.. Partial, GossipNode.SeedOf(first)]);
        await Eventually.HoldsAsync("both serve", () => SeeEachOther(first, second) && !second.Server.Keyspace.Holdings.Held.IsAll);
        using RedisConnection client = second.Connect();
        for (int i = 0; i < Rounds; i++)
        {
            client.Run(i % 2 == 0 ? $"INCR k{i}" : $"SET k{i} v");
            Assert.AreEqual($":{i + 1}\r\n", client.Run("DBSIZE"));
        }

        client.Run("SWAPDB 0 1");
        client.Run("MSET a 1 b 2");
        Assert.AreEqual(":2\r\n", client.Run("DBSIZE"));
        client.Run("FLUSHDB");
        Assert.AreEqual("*0\r\n", client.Run("KEYS *"));
        client.Run("SELECT 1");
        Assert.StartsWith($"*{Rounds}\r\n", client.Run("KEYS *"));
    }

    [TestMethod]
    public async Task NodeThatHadTheLead_CountsTogetherWithOneThatKeepsAPart()
    {
        await using TestNode whole = await GossipNode.ServeAsync(1, ("MAREKVS_REPLICAS", "1"));
        Count(whole);
        await using TestNode part = await GossipNode.ServeAsync(2, [.. Partial, GossipNode.SeedOf(whole)]);
        await Eventually.HoldsAsync("both use fences", () => SeeEachOther(whole, part) && whole.Server.Keyspace.UsesFences);

        string[][] counted = await Task.WhenAll(Task.Run(() => Count(whole)), Task.Run(() => Count(part)));
        CollectionAssert.AreEquivalent(
            Enumerable.Range(Rounds + 1, 2 * Rounds).Select(n => $":{n}\r\n").ToArray(), counted.SelectMany(some => some).ToArray());
    }

    private static bool SeeEachOther(params TestNode[] nodes) => Array.TrueForAll(nodes, node =>
        node.Server.Cluster is ICommandRouter router &&
        PartitionSet.All.Members.Select(partition => router.SoftOwnerOf(partition)).ToHashSet().SetEquals([1, 2]));

    private static string[] Count(TestNode node)
    {
        using RedisConnection client = node.Connect();
        return [.. Enumerable.Range(0, Rounds).Select(i => client.Run(i % 2 == 0 ? CountBoth : "INCR a"))];
    }
}
