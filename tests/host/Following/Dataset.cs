using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>Writes data of every kind to a server, and reads all of it back in a form that can be compared.</summary>
internal static class Dataset
{
    public const string Library = "#!lua name=lib\nredis.register_function{function_name='one',callback=function() return 1 end,flags={'no-writes'}}";

    private const string Later = "4100000000000";

    /// <summary>Commands in which # stands for some digit.</summary>
    private static readonly string[] Writes =
    [
        "SELECT #", "INCR n#", "APPEND s# #", "SET s# v EX 90000", "PERSIST s#", "DEL s# l#", "RPUSH l# a# #", "LPOP l#", "LMOVE l# l# LEFT RIGHT",
        "HINCRBY h# f# 1#", "HSET h# g# v#", "EXPIRE h# 90000", "SADD t# m# #", "SADD i# # 1#", "SPOP t#", "ZINCRBY z# 0.5 m#", "ZPOPMIN z#",
        "INCRBYFLOAT f# 0.25", "SETBIT b# 9#9# 1", "XADD x MAXLEN 5 * f #", "XGROUP CREATE x g 0 MKSTREAM", "XREADGROUP GROUP g c# COUNT 1 STREAMS x >",
        "MOVE n# #", "COPY h# h# DB # REPLACE", "RENAME z# z#", "PUBLISH news #", "SORT i# STORE l#", "PFADD p ###", "PFCOUNT p",
        "XADD y MAXLEN ~ 0 LIMIT 1000 * f #", "XADD y * f #", "XTRIM y MAXLEN ~ 0 LIMIT 1000", "XADD x IDMP p ## * f #", "XADD x IDMPAUTO p * f ##",
        "EVAL \"redis.call('incr','n#') redis.call('select',#) redis.call('rpush','l#','x')\" 0",
    ];

    /// <summary>Runs commands none of which may fail.</summary>
    public static void Do(this RedisConnection client, params string[] lines)
    {
        foreach (string line in lines)
        {
            Assert.DoesNotStartWith("-", client.Run(line), line);
        }
    }

    public static string? Info(this RedisConnection client, string field) =>
        client.Run("INFO stats replication").Split("\r\n").FirstOrDefault(line => line.StartsWith($"{field}:", StringComparison.Ordinal))?[(field.Length + 1)..];

    public static Task AwaitInfoAsync(this RedisConnection client, string field, string part) =>
        Eventually.HoldsAsync($"{field} has {part}", () => client.Info(field)?.Contains(part, StringComparison.Ordinal) == true);

    /// <summary>Ends when a replica has all that its master was sent so far.</summary>
    public static async Task CatchUpAsync(this RedisConnection replica, RedisConnection master, string key = "mark")
    {
        master.Do($"INCR {key}");
        try
        {
            await Eventually.HoldsAsync(
                "the replica has caught up", () => replica.Run($"GET {key}") == master.Run($"GET {key}") && replica.Info("master_link_status") == "up");
        }
        catch (TimeoutException e)
        {
            Assert.Fail($"{e.Message}\n{replica.Run("INFO replication keyspace")}");
        }
    }

    public static void WriteSome(this RedisConnection client, Random random, int count)
    {
        for (; count > 0; count--)
        {
            client.Run(string.Concat(Writes[random.Next(Writes.Length)].Select(c => c == '#' ? (char)('0' + random.Next(3)) : c)));
        }

        client.Do("SELECT 0");
    }

    /// <summary>Small values, and such as come in parts.</summary>
    public static void Fill(this RedisConnection client, bool isNewest)
    {
        client.WriteSome(new Random(1), 300);
        client.RunArguments("FUNCTION", "LOAD", Library);
        client.Do(
            "EVAL \"for i=1,2000 do local v=redis.sha1hex(i) redis.call('rpush','L',v) redis.call('sadd','T',v) redis.call('hset','H',v,i) " +
            "redis.call('zadd','Z',i/4,v) redis.call('xadd','X',i,'f',v) end\" 0",
            "ZADD Z inf top -inf bottom", $"PEXPIREAT L {Later}", "SETRANGE S 300000 x", "SET \"\" \"\"");
        if (isNewest)
        {
            client.Do(
                $"HSETEX H PXAT {Later} FIELDS 1 timed v", $"HSETEX small PXAT {Later} FIELDS 1 timed v", "ARSET array 3 text 7 1.5", "ARINSERT array x",
                "XADD X IDMP producer id * f v", "XGROUP CREATE X g 0", "XREADGROUP GROUP g c COUNT 2 STREAMS X >", "XNACK X g FAIL IDS 1 1-0");
        }
    }

    public static void AssertSame(RedisConnection expected, RedisConnection actual)
    {
        for (int database = 2; database >= 0; database--)
        {
            expected.Do($"SELECT {database}");
            actual.Do($"SELECT {database}");
            Assert.AreEqual(expected.ReadAll(), actual.ReadAll(), $"database {database}");
        }
    }

    /// <summary>The selected database.</summary>
    public static string ReadAll(this RedisConnection client) => string.Concat(Strings(client.Run("KEYS *")).Order(StringComparer.Ordinal).Select(
        key => $"{key} {client.RunArguments("PEXPIRETIME", key)} {ValueOf(client, $"\"{key}\"")}\n"));

    private static string ValueOf(RedisConnection client, string key) => client.Run($"TYPE {key}").Trim() switch
    {
        "+list" => client.Run($"LRANGE {key} 0 -1"),
        "+set" => string.Join(' ', Strings(client.Run($"SMEMBERS {key}")).Order(StringComparer.Ordinal)),
        "+hash" => string.Join(' ', Strings(client.Run($"HGETALL {key}")).Chunk(2).Select(
            pair => $"{pair[0]}={pair[1]}{(pair[0] == "timed" ? client.Run($"HPEXPIRETIME {key} FIELDS 1 timed") : "")}").Order(StringComparer.Ordinal)),
        "+zset" => client.Run($"ZRANGE {key} 0 -1 WITHSCORES"),
        "+stream" => client.Run($"XRANGE {key} - +") + client.Run($"XPENDING {key} g"),
        "+array" => client.Run($"ARGETRANGE {key} 0 9"),
        _ when key == "\"p\"" => client.Run("PFCOUNT p"),
        _ => client.Run($"GET {key}"),
    };

    private static IEnumerable<string> Strings(string reply) => reply.Split("\r\n")[1..^1].Where((_, i) => i % 2 == 1);
}
