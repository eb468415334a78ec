using Marekvs.Testing;
using Marekvs.Testing.Processes;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace Marekvs.EndToEnd.Clients;

/// <summary>Libraries of which everything is a script, or a row of steps that must not be mixed: job queues, locks and
/// rate limiters, against one node and against a cluster over whose nodes their clients are spread.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ScriptLibraryTests
{
    private static readonly Lazy<Task<NodeScripts>> s_scripts = new(() => NodeScripts.InstallAsync("scripting"));
    private static readonly Lazy<Task<ProcessCluster>> s_cluster = new(() => ProcessCluster.StartAsync(3, isPatient: true));
    private static readonly TemporaryDirectory s_data = new();
    private static readonly Lazy<Task<NodeProcess>> s_node = new(
        () => NodeProcess.StartAsync(new NodeSettings { DataDirectory = s_data.Path }));

    [ClassCleanup]
    public static async Task StopAsync()
    {
        if (s_scripts is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
        {
            (await s_scripts.Value).Dispose();
        }

        if (s_cluster.IsValueCreated)
        {
            (await s_cluster.Value).Dispose();
        }

        if (s_node.IsValueCreated)
        {
            (await s_node.Value).Dispose();
        }

        s_data.Dispose();
    }

    [TestMethod]
    [DataRow("bullmq.mjs", 1)]
    [DataRow("bullmq.mjs", 3)]
    [DataRow("bull.mjs", 1)]
    [DataRow("bull.mjs", 3)]
    [DataRow("locks.mjs", 1)]
    [DataRow("locks.mjs", 3)]
    public async Task Program_OfNodeJs_Works(string program, int nodes)
    {
        NodeScripts scripts = await s_scripts.Value;
        await scripts.AssertAsync(program, [.. (await NodesAsync(nodes)).Select(node => $"{node.Resp}")]);
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    public async Task GlobalQueue_OfBullMq_RunsEachJobOnce_InTwoRegions()
    {
        NodeScripts scripts = await s_scripts.Value;
        string[] regions = ["eu", "us"];
        using NodeNetwork network = NodeNetwork.Create(regions.Length);
        network.DelayBetween(regions, TimeSpan.FromMilliseconds(60));
        using ProcessCluster cluster = await ProcessCluster.StartAsync(0, secret: "a secret of the queue test", network: network, isPatient: true);
        await Task.WhenAll(regions.Select(region => cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_REGION"] = region })));
        await cluster.WaitForMembersAsync(regions.Length);

        const string Prefixes = "bull:{mail}: home=us";
        Assert.AreEqual("OK", ProcessCluster.Ask(cluster.Nodes[0], "CLUSTER", "CONFIG", "SET", "routing.global", Prefixes));
        await scripts.AssertAsync("bullmq-regions.mjs", ["{mail}", .. cluster.Nodes.Select(node => $"{node.Resp}")]);
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(3)]
    public async Task Jobs_OfCelery_HaveTheirResults(int nodes)
    {
        await PythonScripts.RequireAsync("celery", "redis");
        await PythonScripts.AssertAsync(
            "celery_jobs.py", [.. (await NodesAsync(nodes)).Select(node => $"{node.Resp}")]);
    }

    [TestMethod]
    public async Task LuaScript_OfStackExchange_IsPreparedAndRun()
    {
        NodeProcess node = (await NodesAsync(1))[0];
        await using ConnectionMultiplexer client = await ConnectionMultiplexer.ConnectAsync(StackExchangeOptions.For(node.Resp));
        IDatabase database = client.GetDatabase();

        LuaScript script = LuaScript.Prepare(
            "local old = redis.call('get', @key) redis.call('set', @key, @value) return old");
        RedisKey key = "k";
        Assert.IsTrue((await database.ScriptEvaluateAsync(script, new { key, value = "1" })).IsNull);
        Assert.AreEqual("1", (string?)await database.ScriptEvaluateAsync(script, new { key, value = 2 }));

        LoadedLuaScript loaded = await script.LoadAsync(client.GetServers()[0]);
        Assert.AreEqual("2", (string?)await loaded.EvaluateAsync(database, new { key, value = 3 }));
        Assert.AreEqual("3", (string?)await database.StringGetAsync("k"));

        ITransaction transaction = database.CreateTransaction();
        Task<RedisResult> sum = transaction.ScriptEvaluateAsync(
            "return redis.call('incrby', KEYS[1], ARGV[1])", [key], [4]);
        Assert.IsTrue(await transaction.ExecuteAsync());
        Assert.AreEqual(7, (long)await sum);

        RedisServerException error = await Assert.ThrowsExactlyAsync<RedisServerException>(
            () => database.ScriptEvaluateAsync("return redis.error_reply('SOLD OUT')"));
        Assert.AreEqual("SOLD OUT", error.Message);
    }

    /// <summary>The client finds the other nodes by itself, and sends each script to the owner of its keys.</summary>
    [TestMethod]
    public async Task LuaScript_OfStackExchange_CountsOnAllNodes()
    {
        IReadOnlyList<NodeProcess> nodes = await NodesAsync(3);
        LuaScript script = LuaScript.Prepare(
            "local seen = redis.call('get', @key) or 0 redis.call('set', @key, seen + 1) return seen + 1");
        ConnectionMultiplexer[] clients = await Task.WhenAll(
            nodes.Select(node => ConnectionMultiplexer.ConnectAsync(StackExchangeOptions.For(node.Resp))));
        try
        {
            RedisKey[] keys = ["counter:a", "counter:b", "counter:c", "counter:d"];
            foreach (RedisKey key in keys)
            {
                RedisResult[] answers = await Task.WhenAll(Enumerable.Range(0, 30).Select(
                    i => clients[i % clients.Length].GetDatabase().ScriptEvaluateAsync(script, new { key })));
                CollectionAssert.AreEqual(
                    Enumerable.Range(1, 30).ToArray(), answers.Select(answer => (int)answer).Order().ToArray());
            }
        }
        finally
        {
            foreach (ConnectionMultiplexer client in clients)
            {
                await client.DisposeAsync();
            }
        }
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(3)]
    public async Task Locks_OfRedLock_KeepOthersOut(int nodes)
    {
        int patience = StackExchangeOptions.PatienceMilliseconds;
        RedLockFactory[] locks = [.. (await NodesAsync(nodes)).Select(node => RedLockFactory.Create(
            [new RedLockEndPoint(node.Resp) { ConnectionTimeout = patience, SyncTimeout = patience }]))];
        try
        {
            int inside = 0;
            await Task.WhenAll(Enumerable.Range(0, 10).Select(async i =>
            {
                await using IRedLock held = await locks[i % nodes].CreateLockAsync(
                    "thing", TimeSpan.FromHours(1), Eventually.Patience, TimeSpan.FromMilliseconds(10));
                Assert.IsTrue(held.IsAcquired);
                Assert.AreEqual(1, Interlocked.Increment(ref inside));
                await Task.Yield();
                Interlocked.Decrement(ref inside);
            }));

            await using IRedLock first = await locks[0].CreateLockAsync("other", TimeSpan.FromHours(1));
            await using IRedLock second = await locks[^1].CreateLockAsync("other", TimeSpan.FromHours(1));
            Assert.IsTrue(first.IsAcquired);
            Assert.IsFalse(second.IsAcquired);
        }
        finally
        {
            Array.ForEach(locks, factory => factory.Dispose());
        }
    }

    /// <summary>One node alone, or those of a cluster; each serves all tests, whose keys have names of their own.</summary>
    private static async Task<IReadOnlyList<NodeProcess>> NodesAsync(int count) =>
        count == 1 ? [await s_node.Value] : (await s_cluster.Value).Nodes;
}
