using System.Globalization;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>
/// Runs commands drawn from Redis's own documentation here and on a real redis-server: replies must be the same, and so must
/// what the keys hold afterwards. Members and fields count as sets, and numbers by their worth.
/// </summary>
[TestClass]
public sealed class DocumentedSyntaxTests
{
    private const int Steps = 10_000;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [TestCategory(RedisServer.Category)]
    [DataRow(1, 2)]
    [DataRow(2, 3)]
    [DataRow(3, 2)]
    public async Task EveryOption_InAnyOrder_AnswersAsRedis(int seed, int protocol)
    {
        using var redis = new RedisServer();
        var commands = new DocumentedCommands(redis, new Random(seed));
        redis.Run($"HELLO {protocol}");
        await using KeyspaceRunner ours = ModuleSet.Open(TimeProvider.System.GetUtcNow());
        ours.Connection.ProtocolVersion = protocol;
        for (int step = 0; step < Steps; step++)
        {
            ours.Time.SetUtcNow(TimeProvider.System.GetUtcNow());
            string[] command = commands.Next();
            string shown = $"seed {seed}, step {step}: {string.Join(' ', command.Select(word => word.Length == 0 ? "\"\"" : word))}";
            string expected = redis.Connection.RunArguments(command);
            string found = ours.Connection.RunArguments(command);
            if (!IsOfLaterVersions(command, expected, found))
            {
                Assert.AreEqual(Neutral(expected), Neutral(found), shown);
            }

            foreach (string key in command.Intersect(DocumentedCommands.Keys))
            {
                Assert.AreEqual(Content(redis.Run, key), Content(ours.Run, key), $"{key} after {shown}");
            }
        }
    }

    /// <summary>Errors that Redis words otherwise since 7.2, or knows only since then.</summary>
    private static bool IsOfLaterVersions(string[] command, string redis, string ours) => redis[0] == '-' && ours[0] == '-' &&
        (command[0] is "zrank" or "zrevrank" or "lpos" || redis.StartsWith("-ERR Unbalanced", StringComparison.Ordinal));

    private static string Content(Func<string, string> run, string key)
    {
        string type = run($"TYPE {key}");
        string? read = type.Trim('+', '\r', '\n') switch
        {
            "string" => $"GET {key}",
            "hash" => $"HGETALL {key}",
            "list" => $"LRANGE {key} 0 -1",
            "set" => $"SMEMBERS {key}",
            "zset" => $"ZRANGE {key} 0 -1 WITHSCORES",
            "stream" => $"XRANGE {key} - +",
            _ => null,
        };
        bool hasDeadline = run($"PTTL {key}") is [':', not '-', ..];
        return type + hasDeadline + (read is null ? "" : Neutral(run(read)));
    }

    /// <summary>The lines of a reply in any order, with numbers as they read back.</summary>
    private static string Neutral(string reply) => reply[0] == '-' ? reply : string.Join('\n', reply.Split("\r\n")
        .Where(line => !line.StartsWith('$'))
        .Select(line => double.TryParse(line.TrimStart(','), CultureInfo.InvariantCulture, out double number)
            ? number.ToString("R", CultureInfo.InvariantCulture)
            : line)
        .Order(StringComparer.Ordinal));
}
