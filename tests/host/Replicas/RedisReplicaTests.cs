using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using static Marekvs.Host.Tests.Replicas.TestMaster;

namespace Marekvs.Host.Tests.Replicas;

/// <summary>Real servers as replicas of a node.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RedisReplicaTests
{
    private const int Rounds = 6;
    private const int WritesInRound = 200;

    private static readonly string[] OfDatabases = ["SELECT #", "MOVE @ #", "SWAPDB # 2", "EVAL redis.call('INCR','n#');redis.call('SPOP','e#') 0"];

    [TestMethod]
    public Task Redis7_UnderWritesAndCuts_HasTheSameData() => FollowAsync("redis-server", []);

    [TestMethod]
    public Task Redis8_UnderWritesAndCuts_HasTheSameData() => FollowAsync(Prerequisites.Redis8, RandomWrites.OfRedis8);

    [TestMethod]
    public Task Valkey9_UnderWritesAndCuts_HasTheSameData() => FollowAsync(Prerequisites.Valkey9, RandomWrites.OfFieldDeadlines);

    private static async Task FollowAsync(string program, string[] further)
    {
        await using TestNode node = await TestNode.StartAsync(
            Families, ("MAREKVS_RESIDENT_ELEMENTS", "16"), ("MAREKVS_REPL_BACKLOG", "1gb"), ("MAREKVS_ENABLE_DEBUG_COMMAND", "yes"));
        using RedisConnection client = node.Connect();
        using var redis = new RedisServer(program);
        var random = new Random(1);
        var writes = new RandomWrites(random, [.. OfDatabases, .. further]);
        client.RunArguments("FUNCTION", "LOAD", Library);
        Write(client, writes, random, WritesInRound);
        await using (node.KeepWriting(writer => Write(writer, writes, random, 1)))
        {
            redis.Connection.RunAll($"REPLICAOF 127.0.0.1 {node.Server.RespEndPoint!.Port}");
            await CatchUpAsync(client);
            Assert.AreEqual(":1\r\n", client.Run("CLIENT KILL TYPE replica"));
            await CatchUpAsync(client);
        }

        Assert.AreEqual(":7\r\n", redis.Run("FCALL_RO hello 0"));
        await AssertSameAsync(client, redis);

        client.RunAll("FUNCTION DELETE greetings", "FLUSHALL");
        random = new Random(2);
        writes = new RandomWrites(random, [.. OfDatabases, .. further]);
        for (int round = 0; round < Rounds; round++)
        {
            // Most collections are read from the store in parts afterwards.
            client.RunAll("DEBUG RELOAD");
            Write(client, writes, random, WritesInRound);
            await AssertSameAsync(client, redis);
        }

        Assert.AreEqual("*0\r\n", redis.Run("FUNCTION LIST"));
        Assert.AreEqual("0", redis.Connection.Info("unexpected_error_replies"), redis.Run("INFO commandstats"));
        Assert.AreEqual(("1", "1"), (client.Info("sync_full"), client.Info("sync_partial_ok")));
    }

    private static void Write(RedisConnection client, RandomWrites writes, Random random, int times)
    {
        for (int i = 0; i < times; i++)
        {
            int queued = random.Next(20) == 0 ? random.Next(2, 60) : 0;
            client.RunAll(queued > 0 ? ["MULTI"] : []);
            for (int j = 0; j <= queued; j++)
            {
                writes.Run(client.RunArguments);
            }

            client.RunAll(queued > 0 ? ["EXEC"] : []);
        }
    }

    private static Task CatchUpAsync(RedisConnection client)
    {
        client.RunAll("INCR marks");
        return Eventually.HoldsAsync("the replica", () => client.Run("WAIT 1 1000") == ":1\r\n");
    }

    /// <summary>Keys may expire between two looks.</summary>
    private static async Task AssertSameAsync(RedisConnection client, RedisServer redis)
    {
        await CatchUpAsync(client);
        string? difference = null;
        await Eventually.HoldsAsync("the same data", () => (difference = FindDifference(client, redis.Connection)) is null)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.IsNull(difference, difference);
    }
}
