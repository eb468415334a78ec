using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Search;

/// <summary>Random queries against a brute-force scan.</summary>
[TestClass]
public sealed class SearchModelTests
{
    private static readonly (string, string) Modules = ("MAREKVS_MODULES", string.Join(',', SearchClient.Modules));

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("rocksdb", false, 1)]
    [DataRow("litedb", true, 2)]
    public async Task OneNode_WithLittleMemory_ThroughRestarts(string storage, bool isJson, int seed)
    {
        using var data = new TemporaryDirectory();
        var model = new SearchModel(seed, keys: 500, isJson);
        for (int start = 0; start < TestSize.Of(3, whenLong: 20); start++)
        {
            // The second start lacks the module, so the third rebuilds the index.
            await using TestNode node = await TestNode.StartAsync(
                start == 1 ? SearchClient.Modules[..^1] : SearchClient.Modules, ("MAREKVS_DATA_DIR", data.Path), ("MAREKVS_STORAGE", storage), ("MAREKVS_MEMORY_MAX", "16mb"),
                ("MAREKVS_MORE_PLUGINS", PluginRoot.HostPlugins));
            using RedisConnection client = node.Connect();
            if (start == 0)
            {
                model.CreateIndex(client);
            }

            for (int round = 0; round < 3; round++)
            {
                model.Write(client, start == 0 ? 400 : 60);
                if (start != 1)
                {
                    model.Check(client, count: 15);
                }
            }
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task ShardedCluster_WhilePartitionsMove_AnswersForEachDocumentOnce()
    {
        (string, string)[] sharded = [("MAREKVS_PARTIAL", "true"), ("MAREKVS_REPLICAS", "2"), ("MAREKVS_DROP_SECONDS", "1"), Modules];
        var model = new SearchModel(seed: 3, keys: 300);
        await using TestNode first = await GossipNode.ServeAsync(1, sharded);
        using RedisConnection one = first.Connect();
        model.CreateIndex(one);
        model.Write(one, 400);

        await using TestNode second = await GossipNode.ServeAsync(2, [.. sharded, GossipNode.SeedOf(first)]);
        await using TestNode third = await GossipNode.StartAsync(3, [.. sharded, GossipNode.SeedOf(first)]);
        await Eventually.HoldsAsync("the partitions are divided", () =>
        {
            model.Write(one, 10);
            model.Check(one, count: 2);
            return new[] { first, second, third }.Sum(node => node.Server.Keyspace.Holdings.Held.Count) == 2 * PartitionSet.All.Count && !first.Server.Keyspace.Holdings.Held.IsAll;
        });

        using RedisConnection other = third.Connect();
        model.Write(other, 100);
        model.Check(other, count: 25);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task OtherRegion_GetsTheDefinition_AndIndexesWhatArrives()
    {
        await using TestNode eu = await GossipNode.ServeAsync(1, ("MAREKVS_REGION", "eu"), Modules);
        await using TestNode us = await GossipNode.ServeAsync(2, ("MAREKVS_REGION", "us"), Modules, GossipNode.SeedOf(eu));
        await Eventually.HoldsAsync("both serve", () => eu.Server.Cluster.View.OwnersIn("us").Width == 1);
        using RedisConnection near = eu.Connect();
        using RedisConnection far = us.Connect();
        var model = new SearchModel(seed: 4, keys: 100, isJson: true);
        model.CreateIndex(near);
        model.Write(near, 200);
        Assert.AreEqual("1", near.Ask("WAIT 1 0"));
        await Eventually.HoldsAsync("the index is built there", () => far.Ask("FT.INFO model").Contains("indexing, 0,", StringComparison.Ordinal));
        model.Check(far, count: 10);

        Assert.AreEqual("OK", far.Ask("FLUSHALL"));
        await Eventually.HoldsAsync("the index is dropped here", () => near.Ask("FT._LIST") == "[]");
    }
}
