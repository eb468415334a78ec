using System.Collections.Concurrent;
using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: scripts behave on three nodes as on one Redis.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[DoNotParallelize]
public sealed class ScriptTests
{
    private const int Jobs = 300;

    private const string Move =
        "local job = redis.call('lpop', KEYS[1]) if job then redis.call('rpush', KEYS[2], job) end return job";

    private const string MoveUnnamed =
        "local job = redis.call('lpop', 'work') if job then redis.call('rpush', 'done', job) end return job";

    private const string Release =
        "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

    /// <summary>Workers take jobs by a script that names both lists, by one that names none and by a transaction, while
    /// others pop them.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task Jobs_TakenByScriptsAndCommandsOnAllNodes_AreGivenOnce()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        using (RespClient client = cluster.Nodes[0].Connect())
        {
            for (int i = 0; i < Jobs; i++)
            {
                client.Call("RPUSH", "work", Text(i));
            }

            Assert.AreEqual(2, client.Call("WAIT", "2", "0").Integer);
        }

        var taken = new ConcurrentBag<string>();
        OnAllNodes(cluster, 12, (client, i) =>
        {
            while (Take(client, i / 3) is { } job)
            {
                taken.Add(job);
            }
        });
        Assert.HasCount(Jobs, taken.Distinct().ToArray(), "nothing is lost");
        Assert.HasCount(Jobs, taken, "and nothing is given twice");
    }

    /// <summary>The script is resumed by the thread that has read its key, and has to move on from there.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(120_000)]
    public async Task SlowScript_ForwardedToANodeThatHasItsKeyOnDisk_Completes()
    {
        const string Slow = "local n = redis.call('incr', KEYS[1]) for i = 1, 2e7 do end return n";
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, settings: new() { ["MAREKVS_ENABLE_DEBUG_COMMAND"] = "yes" }, isPatient: true);
        using RespClient first = cluster.Nodes[0].Connect();
        using RespClient second = cluster.Nodes[1].Connect();
        for (int run = 1; run <= 10; run++)
        {
            RespClient client = run % 2 == 0 ? first : second;
            Assert.AreEqual(run, client.Call("EVAL", Slow, "1", "runs").Integer);
            Assert.AreEqual(1, client.Call("WAIT", "1", "0").Integer);
            Assert.AreEqual(("OK", "OK"), (first.Call("DEBUG", "RELOAD").TextOrNull, second.Call("DEBUG", "RELOAD").TextOrNull));
        }
    }

    /// <summary>The lock of SET NX, released by the usual script at another node.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task Lock_TakenOnOneNodeAndReleasedOnAnother_HasOneHolderAtATime()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        int holders = 0;
        OnAllNodes(cluster, 9, (client, i) =>
        {
            using RespClient other = cluster.Nodes[(i + 1) % 3].Connect();
            for (int round = 0; round < 15;)
            {
                if (client.Call("SET", "lock", Text(i), "NX", "PX", "60000").TextOrNull != "OK")
                {
                    continue;
                }

                Assert.AreEqual(1, Interlocked.Increment(ref holders));
                round++;
                Interlocked.Decrement(ref holders);
                Assert.AreEqual(1, other.Call("EVAL", Release, "1", "lock", Text(i)).Integer);
            }
        });
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task ScriptsAndFunctions_AreKnownOnEveryNode()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        using RespClient first = cluster.Nodes[0].Connect();
        using RespClient second = cluster.Nodes[1].Connect();
        using RespClient third = cluster.Nodes[2].Connect();

        // One that was run once, and one that was loaded.
        Assert.AreEqual(7, first.Call("EVAL_RO", "return 7", "0").Integer);
        Assert.AreEqual(7, third.Call("EVALSHA_RO", Digest("return 7"), "0").Integer);
        string loaded = second.Call("SCRIPT", "LOAD", "return redis.call('incr', KEYS[1])").Text;
        for (int i = 0; i < 6; i++)
        {
            Assert.AreEqual(1, first.Call("EVALSHA", loaded, "1", $"counter:{i}").Integer);
            Assert.AreEqual(2, third.Call("EVALSHA", loaded, "1", $"counter:{i}").Integer);
        }

        Assert.AreEqual(1, third.Call("SCRIPT", "EXISTS", Digest("return 7")).Items[0].Integer);
        Assert.AreEqual("OK", third.Call("SCRIPT", "FLUSH").Text);
        Assert.StartsWith("NOSCRIPT", first.Call("EVALSHA", loaded, "1", "counter").Text);
        Assert.AreEqual(0, second.Call("SCRIPT", "EXISTS", loaded).Items[0].Integer);

        const string Library = "#!lua name=shop\nredis.register_function('sell', function(keys) " +
            "return redis.call('decr', keys[1]) end)";
        Assert.AreEqual("shop", first.Call("FUNCTION", "LOAD", Library).Text);
        Assert.AreEqual(-1, second.Call("FCALL", "sell", "1", "stock").Integer);
        Assert.AreEqual(-2, third.Call("FCALL", "sell", "1", "stock").Integer);
        first.Call("FLUSHALL");
        cluster.Nodes[2].Kill();
        await cluster.Nodes[2].RestartAsync();
        await cluster.WaitForMembersAsync(3);
        using RespClient again = cluster.Nodes[2].Connect();
        Assert.AreEqual("shop", again.Call("FUNCTION", "LIST").Items[0].Items[1].Text);
    }

    /// <summary>What a script runs obeys the client's rules on whatever node it runs.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task Script_OfARestrictedUser_MayNoMoreElsewhere()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        foreach (NodeProcess node in cluster.Nodes)
        {
            using RespClient client = node.Connect();
            client.Call("ACL", "SETUSER", "clerk", "on", "nopass", "+@all", "-get", "~till:*");
            client.Call("AUTH", "clerk", "any");
            for (int i = 0; i < 6; i++)
            {
                string key = $"till:{i}";
                Assert.AreEqual("OK", client.Call("EVAL", "return redis.call('set', KEYS[1], 1)", "1", key).Text);
                Assert.Contains("ACL", client.Call("EVAL", "return redis.call('get', KEYS[1])", "1", key).Text);
                Assert.Contains("ACL", client.Call("EVAL", "return redis.call('set', 'safe', 1)", "1", key).Text);
            }
        }
    }

    private static string? Take(RespClient client, int way)
    {
        if (way != 3)
        {
            return way switch
            {
                0 => client.Call("EVAL", Move, "2", "work", "done"),
                1 => client.Call("EVAL", MoveUnnamed, "0"),
                _ => client.Call("LPOP", "work"),
            } is { IsError: false } reply ? reply.TextOrNull : throw new InvalidOperationException("a job is refused");
        }

        client.Call("MULTI");
        client.Call("LPOP", "work");
        client.Call("INCR", "taken");
        return client.Call("EXEC").Items[0].TextOrNull;
    }

    private static void OnAllNodes(ProcessCluster cluster, int clients, Action<RespClient, int> work) =>
        Task.WaitAll([.. Enumerable.Range(0, clients).Select(i => Task.Factory.StartNew(
            () =>
            {
                using RespClient client = cluster.Nodes[i % 3].Connect();
                work(client, i);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))]);

#pragma warning disable CA5350 // It is the name that Redis gives to a script.
    private static string Digest(string script) => Convert.ToHexStringLower(
        System.Security.Cryptography.SHA1.HashData(System.Text.Encoding.UTF8.GetBytes(script)));
#pragma warning restore CA5350

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
