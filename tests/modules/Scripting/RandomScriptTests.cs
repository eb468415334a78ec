using System.Text;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Scripting;

/// <summary>Scripts of random commands answer as on a redis-server beside this test, and leave the same behind: errors
/// that are caught and errors that are not, on keys that are named and keys that are not.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[TestCategory(RedisServer.Category)]
public sealed class RandomScriptTests
{
    private const int Scripts = 2_000;
    private const int LongScripts = 100;

    private const string Prepare = """
        local replies, at = {}, 1
        local function nextCommand()
          local count = tonumber(ARGV[at])
          at = at + count + 1
          return unpack(ARGV, at - count, at - 1)
        end
        local function keep(reply)
          if type(reply) == 'table' and reply.err then reply = 'error ' .. reply.err end
          replies[#replies + 1] = reply or 'nothing'
        end

        """;

    // Each runs all commands, or those up to an error.
    private static readonly string[] Bodies =
    [
        "while at <= #ARGV do keep(redis.pcall(nextCommand())) end return replies",
        "while at <= #ARGV do keep(redis.call(nextCommand())) end return replies",
        "while at <= #ARGV do local ok, reply = pcall(redis.call, nextCommand()) keep(reply) end return replies",
        "while at <= #ARGV do keep(redis.pcall(nextCommand())) end error('at the end')",
        "local last while at <= #ARGV do last = redis.pcall(nextCommand()) end return last",
    ];

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public async Task RandomScripts_AnswerAsOnRedis(int seed)
    {
        using var redis = new RedisServer();
        await using KeyspaceRunner ours = ModuleSet.Open(TimeProvider.System.GetUtcNow());
        var random = new Random(seed);
        var commands = new RandomCommands(random);
        for (int i = 0; i < Scripts; i++)
        {
            Compare(redis, ours, NextCall(random, commands, random.Next(1, 7)), $"seed {seed}, script {i}");
        }
    }

    /// <summary>They miss so much that they read the store between their commands.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(1, 0)]
    [DataRow(2, 2)]
    [DataRow(3, 4096)]
    public async Task LongScripts_OnDataOnDisk_AnswerAsOnRedis(int seed, int residentElementsMax)
    {
        using var redis = new RedisServer();
        await using KeyspaceRunner ours = ModuleSet.Open(new RunnerSettings(
            MemoryMax: 16 * 1024, Start: TimeProvider.System.GetUtcNow(), ResidentElementsMax: residentElementsMax));
        var random = new Random(seed);
        var commands = new RandomCommands(random);
        for (int i = 0; i < LongScripts; i++)
        {
            await (i % 2 == 0 ? ours.ReopenAsync() : ours.CrashAsync());
            Compare(redis, ours, NextCall(random, commands, count: 150), $"seed {seed}, script {i}");
        }
    }

    private static string[] NextCall(Random random, RandomCommands commands, int count)
    {
        List<string> arguments = [];
        List<string> keys = [];
        for (; count > 0; count--)
        {
            string[] command = commands.NextSteady();
            arguments.AddRange([$"{command.Length}", .. command]);
            keys.AddRange(command.Length > 1 && random.Next(2) == 0 ? [command[1]] : []);
        }

        return ["EVAL", Prepare + Bodies[random.Next(Bodies.Length)], $"{keys.Count}", .. keys, .. arguments];
    }

    private static void Compare(RedisServer redis, KeyspaceRunner ours, string[] call, string place)
    {
        ours.Time.SetUtcNow(TimeProvider.System.GetUtcNow());
        string expected = redis.Connection.RunArguments(call);
        string actual = ours.Connection.RunArguments(call);
        Assert.AreEqual(Readable(expected), Readable(actual), $"{place}: {Readable(string.Join(' ', call[1..]))}");
    }

    private static string Readable(string text)
    {
        var readable = new StringBuilder();
        foreach (char c in text)
        {
            readable.Append(c is >= ' ' and <= '~' ? $"{c}" : $"\\x{(int)c:x2}");
        }

        return readable.ToString();
    }
}
