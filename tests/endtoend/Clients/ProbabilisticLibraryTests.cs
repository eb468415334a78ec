using Marekvs.Testing;
using Marekvs.Testing.Processes;
using NRedisStack.RedisStackCommands;
using StackExchange.Redis;

namespace Marekvs.EndToEnd.Clients;

/// <summary>NRedisStack and node-redis with filters and sketches, on four nodes that each hold half of the data.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class ProbabilisticLibraryTests
{
    private static readonly Lazy<Task<ProcessCluster>> s_cluster = new(StartShardedAsync);

    [ClassCleanup]
    public static async Task StopAsync()
    {
        if (s_cluster.IsValueCreated)
        {
            (await s_cluster.Value).Dispose();
        }
    }

    [TestMethod]
    public async Task NodeRedis_UsesAllFamilies()
    {
        using NodeScripts scripts = await NodeScripts.InstallAsync();
        await scripts.AssertAsync("probabilistic.mjs", $"{(await s_cluster.Value).Nodes[^1].Resp}");
    }

    [TestMethod]
    [DataRow(RedisProtocol.Resp2)]
    [DataRow(RedisProtocol.Resp3)]
    public async Task NRedisStack_UsesAllFamilies(RedisProtocol protocol)
    {
        await using ConnectionMultiplexer client = await ConnectAsync(0, protocol);
        IDatabase database = client.GetDatabase();
        RedisKey key(string name) => $"{protocol}:{name}";

        CollectionAssert.AreEqual(new[] { true, false }, database.BF().Insert(key("seen"), ["a", "a"], capacity: 5000, error: 0.001));
        Assert.AreEqual(5000, database.BF().Info(key("seen")).Capacity);
        for (long iterator = 0; database.BF().ScanDump(key("seen"), iterator) is { Item1: not 0 } chunk; iterator = chunk.Item1)
        {
            database.BF().LoadChunk(key("copy"), chunk.Item1, chunk.Item2);
        }

        CollectionAssert.AreEqual(new[] { true, false }, database.BF().MExists(key("copy"), ["a", "b"]));

        database.CF().Reserve(key("held"), 1000, bucketSize: 4);
        CollectionAssert.AreEqual(new[] { true, false }, database.CF().InsertNX(key("held"), ["a", "a"]));
        Assert.IsTrue(database.CF().Del(key("held"), "a"));
        Assert.AreEqual(4, database.CF().Info(key("held")).BucketSize);

        database.CMS().InitByDim(key("hits"), 100, 4);
        database.CMS().InitByDim(key("sum"), 100, 4);
        Assert.AreEqual(3, database.CMS().IncrBy(key("hits"), "a", 3));
        database.CMS().Merge(key("sum").ToString(), 1, [key("hits").ToString()], [5]);
        Assert.AreEqual(15, database.CMS().Info(key("sum")).Count);

        database.TOPK().Reserve(key("top"), 2, 50, 3, 0.9);
        database.TOPK().Add(key("top"), "a", "b", "b");
        CollectionAssert.AreEqual(new[] { true, false }, database.TOPK().Query(key("top"), "b", "c"));
        Assert.AreEqual(0.9, database.TOPK().Info(key("top")).Decay);

        database.TDIGEST().Create(key("times"));
        database.TDIGEST().Add(key("times"), 1, 2, 3.5);
        database.TDIGEST().Merge(key("all"), sourceKeys: key("times"));
        CollectionAssert.AreEqual(new[] { 2, 3.5 }, database.TDIGEST().Quantile(key("all"), 0.5, 1));
        Assert.AreEqual(3, database.TDIGEST().Info(key("all")).Observations);
    }

    /// <summary>Two of the nodes do not hold the keys.</summary>
    [TestMethod]
    public async Task ConcurrentWriters_OnAllNodes_AllCount()
    {
        const int Each = 50;
        await using ConnectionMultiplexer reader = await ConnectAsync(0, RedisProtocol.Resp2);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async node =>
        {
            await using ConnectionMultiplexer client = await ConnectAsync(node, RedisProtocol.Resp2);
            IDatabase database = client.GetDatabase();
            await database.ScriptEvaluateAsync("redis.pcall('CMS.INITBYDIM', KEYS[1], 100, 3) return 1", ["counts"]);
            for (int i = 0; i < Each; i++)
            {
                await database.CMS().IncrByAsync("counts", "x", 1);
                await database.BF().AddAsync("bloom", (node * Each) + i);
                await database.CF().AddAsync("cuckoo", (node * Each) + i);
            }
        }));

        IDatabase merged = reader.GetDatabase();
        RedisValue[] items = [.. Enumerable.Range(0, 4 * Each).Select(static number => (RedisValue)number)];
        await Eventually.HoldsAsync("every add is seen", () =>
            merged.CMS().Query("counts", "x")[0] == 4 * Each && !merged.BF().MExists("bloom", items).Contains(false) && !merged.CF().MExists("cuckoo", items).Contains(false));
    }

    private static async Task<ProcessCluster> StartShardedAsync()
    {
        ProcessCluster cluster = await ProcessCluster.StartAsync(4, settings: new(ProcessCluster.Partial) { ["MAREKVS_PORT_STANDALONE"] = "auto" }, isPatient: true);
        await cluster.WaitForOwnersAsync();
        return cluster;
    }

    private static async Task<ConnectionMultiplexer> ConnectAsync(int node, RedisProtocol protocol)
    {
        ConfigurationOptions options = StackExchangeOptions.For((await s_cluster.Value).Nodes[node].Standalone);
        options.Protocol = protocol;
        return await ConnectionMultiplexer.ConnectAsync(options);
    }
}
