using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Tests;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Builtins;

/// <summary>What programs that were written for Redis set and read with CONFIG.</summary>
[TestClass]
public sealed class ConfigParameterTests
{
    private static TestNode? s_node;

    private readonly RedisConnection _client = s_node!.Connect();

    [ClassInitialize]
    public static async Task StartAsync(TestContext context) => s_node = await TestNode.StartAsync(["strings"]);

    [ClassCleanup]
    public static async Task StopAsync() => await s_node!.DisposeAsync();

    [TestCleanup]
    public void Disconnect() => _client.Dispose();

    [TestMethod]
    public void ParameterWithoutEffect_IsKept_UnderBothItsNames()
    {
        Assert.AreEqual(Replies.Ok, _client.Run("CONFIG SET list-max-ziplist-size 5 hz 50 repl-backlog-size 2mb"));
        Assert.AreEqual(Replies.Bulks("list-max-listpack-size", "5"), _client.Run("CONFIG GET list-max-listpack-size"));
        Assert.AreEqual(Replies.Bulks("repl-backlog-size", "2097152"), _client.Run("CONFIG GET repl-backlog-size"));
        Assert.AreEqual(
            "-ERR CONFIG SET failed (possibly related to argument 'repl-timeout') - " +
            "argument must be between 1 and 2147483647 inclusive\r\n",
            _client.Run("CONFIG SET hz 20 repl-timeout 0"));
        Assert.AreEqual(Replies.Bulks("hz", "50"), _client.Run("CONFIG GET hz"), "all or none");
    }

    /// <summary>What would have an effect that is missing here is refused.</summary>
    [TestMethod]
    [DataRow("tls-port 6380")]
    [DataRow("min-replicas-to-write 1")]
    public void ParameterThatPromisesSomething_IsRefused(string change) =>
        Assert.StartsWith("-ERR CONFIG SET failed (possibly related to argument '", _client.Run($"CONFIG SET {change}"));

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task EveryParameterOfRedis_IsKnown_AndWrongValuesAreRefusedAlike()
    {
        using var redis = new RedisServer();
        string[] all = Names(redis.Run("CONFIG GET *"));
        Assert.IsGreaterThan(150, all.Length);

        // It has more letters since.
        await AssertKnownAsync(redis, [.. all.Except(["notify-keyspace-events"])]);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task EveryParameterThatRedis8Added_IsKnown_AndWrongValuesAreRefusedAlike()
    {
        using RedisServer redis = Redis8.Start();
        using var earlier = new RedisServer();
        IEnumerable<string> added = Names(redis.Run("CONFIG GET *")).Except(Names(earlier.Run("CONFIG GET *")));

        // Vector sets are a module; the other may have a unit here, as its like for hashes has in Redis.
        await AssertKnownAsync(redis, [.. added.Except(["vset-force-single-threaded-execution", "set-max-listpack-value"])]);
    }

    [TestMethod]
    public async Task Appendfsync_ChangesWhenTheJournalIsSynced_AndIsRewritten()
    {
        await using TestNode node = await TestNode.StartAsync(
            ["strings"], ("MAREKVS_SYNC", "no"), TestNode.NoCheckpoints);
        using RedisConnection client = node.Connect();
        client.Run("SET a 1");
        Assert.AreEqual(Replies.Ok, client.Run("CONFIG SET appendfsync everysec"));
        for (int round = 0; round < 2; round++)
        {
            await Eventually.HoldsAsync("it is synced by itself", () => node.Server.Figures.UnsyncedBytes == 0);
            client.Run("INCR a");
        }

        Assert.AreEqual(Replies.Ok, client.Run("CONFIG SET appendfsync ALWAYS lua-time-limit 77"));
        client.Run("INCR a");
        Assert.IsTrue(node.Server.Keyspace.IsSynced(node.Server.Clients.Sessions[0].Ticket.JournalPosition));

        client.Run("CONFIG REWRITE");
        await using TestNode again = TestNode.DrawAgain(node);
        Assert.AreEqual(SyncMode.Always, again.Server.Sync);
        Assert.AreEqual(77, again.Server.Clients.Scripts.BusyMilliseconds, "set under its second name");
    }

    private static async Task AssertKnownAsync(RedisServer redis, string[] all)
    {
        // Some values are taken, such as a password.
        await using TestNode node = await TestNode.StartAsync(["strings"]);
        using RedisConnection client = node.Connect();
        Assert.AreEqual("", string.Join(' ', all.Except(Names(client.Run("CONFIG GET *")))));
        foreach (string name in all)
        {
            // What this node has in one way only says so.
            foreach (string value in new[] { "abc", "-99999999" })
            {
                string here = client.Run($"CONFIG SET {name} {value}");
                if (here.StartsWith('-') && !here.Contains("in no other way", StringComparison.Ordinal) &&
                    !here.Contains("following: ", StringComparison.Ordinal) &&
                    !here.Contains("can't set", StringComparison.Ordinal))
                {
                    Assert.AreEqual(redis.Run($"CONFIG SET {name} {value}"), here, name);
                }
            }
        }
    }

    /// <summary>Each name and each value is a line with its length and one with its text.</summary>
    private static string[] Names(string map) => [.. map.Split("\r\n").Where((_, i) => i % 4 == 2)];
}
