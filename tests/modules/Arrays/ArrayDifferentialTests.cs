using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

/// <summary>The same random commands here and on Redis 8.8: replies and notifications are the same.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[TestCategory(RedisServer.Category)]
public sealed class ArrayDifferentialTests : CommandTests
{
    private const int Steps = 4_000;

    [TestMethod]
    [DataRow(1, 2)]
    [DataRow(2, 3)]
    public async Task Arrays_RandomCommands_AnswerAsRedis(int seed, int protocol)
    {
        using RedisServer redis = Redis8.Start();
        redis.Run($"HELLO {protocol}");
        Compare(redis, "SET", "text", "v");
        Keyspace.TakeEvents();
        using var events = new RedisEvents(redis);
        var commands = new RandomArrayCommands(new Random(seed), slots: 12);
        for (int step = 1; step <= Steps; step++)
        {
            Keyspace.Connection.ProtocolVersion = protocol;
            Compare(redis, commands.Next());
            if (step % 100 == 0)
            {
                SwapDumps(redis);
                Assert.AreEqual(
                    string.Join(", ", events.Take()), string.Join(", ", Keyspace.TakeEvents().Select(line => line[2..])));
            }

            if (step % 1_000 == 0)
            {
                await (step % 2_000 == 0 ? Keyspace.ReopenAsync() : Keyspace.CrashAsync());
            }
        }
    }

    [TestMethod]
    public void Argrep_RandomExpressions_FindWhatRedisFinds()
    {
        using RedisServer redis = Redis8.Start();
        var random = new Random(1);
        var commands = new RandomArrayCommands(random, slots: 1);
        Compare(redis, ["ARINSERT", "a", .. Enumerable.Range(0, 80).Select(i => random.GetString("aaabbbA 1.", i % 7))]);
        for (int step = 0; step < Steps; step++)
        {
            Compare(redis, "ARGREP", "a", "-", "+", "RE", commands.Expression(), step % 4 == 0 ? "NOCASE" : "OR");
        }
    }

    /// <summary>Each goes on with what the other has dumped.</summary>
    private void SwapDumps(RedisServer redis)
    {
        Compare(redis, "ARSET", "a", "3", "1.5");
        (string theirs, string ours) = (RespReading.String(redis.Run("DUMP a")), RespReading.String(Run("DUMP a")));
        Assert.AreEqual(Resp.Ok, redis.Connection.RunArguments("RESTORE", "a", "0", ours, "REPLACE"));
        Assert.AreEqual(Resp.Ok, Keyspace.Connection.RunArguments("RESTORE", "a", "0", theirs, "REPLACE"));
        Compare(redis, "ARSCAN", "a", "0", "18446744073709551614");
    }

    private void Compare(RedisServer redis, params string[] command) => Assert.AreEqual(
        redis.Connection.RunArguments(command), Keyspace.Connection.RunArguments(command), string.Join(' ', command));
}
