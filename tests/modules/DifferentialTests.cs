using System.Globalization;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>
/// Runs the same random commands here and on a real redis-server and compares the exact replies and notifications.
/// Both see the same time of day; ours restarts now and then, cleanly or not. What may differ, and how it is compared
/// all the same:
/// <list type="bullet">
/// <item>Times to live and deadlines counted from now, by the time that passes between the two: by no more than Redis
/// ever took to answer. None ends while commands are run: what is to expire has expired on both before the next.</item>
/// <item>INCRBYFLOAT and HINCRBYFLOAT beyond 19 digits, where Redis rounds to binary and we keep decimals: within 1e-15 of the value;
/// both go on from Redis's value then.</item>
/// <item>KEYS and SCAN, by the order of keys: as sets.</item>
/// <item>Notifications of expiry, by when a key is found expired: not compared. A time to live of a millisecond may be over
/// before Redis gives it, which then tells that it deleted the key.</item>
/// <item>OBJECT ENCODING of what APPEND or SETRANGE (raw in Redis) or INCRBYFLOAT (embstr) made: we say what SET would
/// make of it. Of small sets: 7.0 knows no listpack, and an intset that once held something else stays a hashtable. Of
/// short lists: to 7.0 all are quicklists.
/// </item>
/// <item>SINTERSTORE and the like with an empty result: Redis tells that it deleted a destination which had expired
/// before.</item>
/// <item>SORT ALPHA, where Redis asks the machine's locale, and SORT BY a constant: as sets. SORT ... STORE, which needs no
/// locale, exactly.</item>
/// <item>Members of sets, and fields of hashes that Redis no longer packs: as sets. So are members that ZSCAN and ZRANDMEMBER
/// answer.</item>
/// <item>Scores of many digits, since 7.0 writes 17 of them: as numbers.</item>
/// <item>OBJECT ENCODING of a sorted set that was larger once: it stays a skiplist in Redis.</item>
/// <item>SCAN's cursor when it is no number Redis 7.4 accepts: 7.0 accepted more spellings; none is drawn.</item>
/// </list>
/// </summary>
[TestClass]
public sealed class DifferentialTests
{
    private const int RestartEvery = 500;

    private static readonly int Steps = TestSize.Of(4_000, whenLong: 8_000);

    private static readonly int[] Databases = [0, 1, 9];

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [TestCategory(RedisServer.Category)]
    [DataRow(1, 2)]
    [DataRow(2, 3)]
    [DataRow(3, 2)]
    [DataRow(4, 3)]
    [DataRow(5, 2)]
    [DataRow(6, 3)]
    [DataRow(7, 2, false)]
    [DataRow(8, 3, false)]
    public async Task AllModules_RandomCommands_AnswerAsRedis(int seed, int protocol, bool isAlone = true)
    {
        using var redis = new RedisServer();
        redis.Run($"HELLO {protocol}");
        using var events = new RedisEvents(redis);
        await using KeyspaceRunner ours = ModuleSet.Open(TimeProvider.System.GetUtcNow());
        var commands = new RandomCommands(new Random(seed));
        var history = new Queue<string>();
        TimeSpan apart = TimeSpan.Zero;
        var choices = new Random(-seed);
        int database = 0;
        for (int step = 0; step < Steps; step++)
        {
            string[] command = commands.Next();
            if (choices.Next(20) == 0)
            {
                database = Databases[choices.Next(Databases.Length)];
                redis.Run($"SELECT {database}");
            }

            history.Enqueue($"[{database}] {string.Join(' ', command.Select(Quote))}");
            if (history.Count > 40)
            {
                history.Dequeue();
            }

            if (step % RestartEvery == RestartEvery - 1)
            {
                await (step / RestartEvery % 2 == 0 ? ours.ReopenAsync() : ours.CrashAsync());
            }

            // A cluster's node writes other records for counters and conditions.
            ours.Cluster.IsAlone = isAlone;
            ours.Connection.ProtocolVersion = protocol;
            ours.Connection.Database = database;
            DateTimeOffset now = TimeProvider.System.GetUtcNow();
            ours.Time.SetUtcNow(now);
            if (command[0] is "SORT" or "SORT_RO")
            {
                // Redis 7.0 takes an overflow that an earlier command left in errno for one of its own; ZADD clears it.
                redis.Run("ZADD none XX 1 m");
            }

            string expected = redis.Connection.RunArguments(command);
            DateTimeOffset answered = TimeProvider.System.GetUtcNow();
            apart = answered - now > apart ? answered - now : apart;
            string actual = ours.Connection.RunArguments(command);
            if (command is ["PEXPIRE", _, RandomCommands.ShortDelay])
            {
                SpinWait.SpinUntil(() => (TimeProvider.System.GetUtcNow() - answered).TotalMilliseconds > 2);
            }

            if (command[0] is "INCRBYFLOAT" or "HINCRBYFLOAT" && expected != actual && AreNearNumbers(expected, actual))
            {
                string[] set = command[0] == "INCRBYFLOAT"
                    ? ["SET", command[1], RespReading.String(expected), "KEEPTTL"]
                    : ["HSET", command[1], command[2], RespReading.String(expected)];
                expected = redis.Connection.RunArguments(set);
                actual = ours.Connection.RunArguments(set);
            }

            string[] raised = [.. ours.TakeEvents().Select(line => line[2..]).Where(IsCommandEvent)];
            string[] published = [.. events.Take().Where(IsCommandEvent)];
            if (actual == Resp.Integer(0) && raised is [] && DestinationOf(command) is { } destination)
            {
                published = [.. published.Where(line => line != $"del {RedisEvents.KeyIn(database, destination)}")];
            }

            if (command is ["PEXPIRE", _, RandomCommands.ShortDelay])
            {
                string key = RedisEvents.KeyIn(database, command[1]);
                published = [.. published.Select(line => line == $"del {key}" ? $"expire {key}" : line)];
            }

            CollectionAssert.AreEqual(
                published, raised, $"seed {seed}, step {step}: {history.Last()} raised {string.Join(", ", raised)}");

            bool isMisordered = expected != actual && command is ["HGETALL" or "HKEYS" or "HVALS" or "HSCAN" or "HRANDFIELD", _, ..] &&
                redis.Connection.RunArguments("OBJECT", "ENCODING", command[1]) == Resp.Bulk("listpack");
            Assert.IsTrue(
                !isMisordered && AreEqual(command, expected, actual, apart),
                $"seed {seed}, step {step}: {history.Last()}\nredis {Quote(expected)}\n ours {Quote(actual)}\n" +
                string.Join('\n', history));
        }
    }

    private static string? DestinationOf(string[] command) =>
        command[0].EndsWith("STORE", StringComparison.Ordinal) ? command[1]
            : command[0] == "BITOP" ? command[2]
            : command.SkipWhile(word => !word.StartsWith("STORE", StringComparison.Ordinal)).Skip(1).FirstOrDefault();

    // When a key is found expired depends on who looks at it and when.
    private static bool IsCommandEvent(string line) => !line.StartsWith("expired ", StringComparison.Ordinal);

    private static bool AreEqual(string[] command, string redis, string ours, TimeSpan apart)
    {
        if (redis == ours)
        {
            return true;
        }

        // The deadline may have been given so far apart, and the time to live asked for; and parts of a unit count.
        return command[0] switch
        {
            "TTL" or "EXPIRETIME" => AreNear(redis, ours, (long)(2 * apart).TotalSeconds + 1),
            "PTTL" or "PEXPIRETIME" => AreNear(redis, ours, (long)(2 * apart).TotalMilliseconds + 2),
            "KEYS" => redis[0] == '*' && ours[0] == '*' &&
                RespReading.Strings(redis).Order().SequenceEqual(RespReading.Strings(ours).Order()),
            "SMEMBERS" or "SINTER" or "SUNION" or "SDIFF" or "SPOP" or "SRANDMEMBER" =>
                redis[0] is '*' or '~' && ours[0] == redis[0] &&
                RespReading.Strings(redis).Order().SequenceEqual(RespReading.Strings(ours).Order()),
            "SORT" or "SORT_RO" => command is [_, _, "ALPHA", ..] or [_, _, "BY", "1" or "x"] &&
                RespReading.Strings(redis).Order().SequenceEqual(RespReading.Strings(ours).Order()),
            "HKEYS" or "HVALS" => RespReading.Leaves(redis).Order().SequenceEqual(RespReading.Leaves(ours).Order()),
            "HGETALL" => HavePairsEqual(redis, ours),
            "HRANDFIELD" => command.Length == 3
                ? RespReading.Strings(redis).Order().SequenceEqual(RespReading.Strings(ours).Order())
                : HavePairsEqual(redis, ours),
            "HSCAN" => redis[0] == '*' && ours[0] == '*' && HavePairsEqual(redis, ours),
            "SCAN" or "SSCAN" => redis[0] == '*' && ours[0] == '*' && HavePagesEqual(redis, ours),
            "OBJECT" => (redis == Resp.Bulk("raw") && ours == Resp.Bulk("embstr")) ||
                (redis == Resp.Bulk("raw") && ours == Resp.Bulk("int")) ||
                (redis == Resp.Bulk("embstr") && ours == Resp.Bulk("int")) ||
                (redis == Resp.Bulk("hashtable") && ours == Resp.Bulk("listpack")) ||
                (redis == Resp.Bulk("quicklist") && ours == Resp.Bulk("listpack")) ||
                (redis == Resp.Bulk("skiplist") && ours == Resp.Bulk("listpack")) ||
                (redis == Resp.Bulk("hashtable") && ours == Resp.Bulk("intset")),
            _ => command[0][0] == 'Z' && HaveEqualScores(redis, ours, command[0] is "ZSCAN" or "ZRANDMEMBER"),
        };
    }

    /// <summary>Headers alike, and the same strings in pairs of any order; HSCAN's cursor must stand alone.</summary>
    private static bool HavePairsEqual(string redis, string ours)
    {
        string[] left = [.. RespReading.Leaves(redis)];
        string[] right = [.. RespReading.Leaves(ours)];
        int alone = left.Length % 2;
        return redis[..2] == ours[..2] && left.Length == right.Length && left.Take(alone).SequenceEqual(right.Take(alone)) &&
            left.Skip(alone).Chunk(2).Select(pair => (pair[0], pair[1])).Order()
                .SequenceEqual(right.Skip(alone).Chunk(2).Select(pair => (pair[0], pair[1])).Order());
    }

    private static bool HavePagesEqual(string redis, string ours)
    {
        (string redisCursor, List<string> redisNames) = RespReading.Page(redis);
        (string ourCursor, List<string> ourNames) = RespReading.Page(ours);
        return redisCursor == ourCursor && redisNames.Order().SequenceEqual(ourNames.Order());
    }

    /// <summary>Compares replies word by word, numbers by their worth.</summary>
    private static bool HaveEqualScores(string redis, string ours, bool inAnyOrder)
    {
        IEnumerable<string> left = Words(redis);
        IEnumerable<string> right = Words(ours);
        return inAnyOrder ? left.Order().SequenceEqual(right.Order()) : left.SequenceEqual(right);
    }

    private static IEnumerable<string> Words(string reply) => reply.Split("\r\n")
        .Where(line => !line.StartsWith('$'))
        .Select(line => line.StartsWith(',') ? line[1..] : line)
        .Select(line => double.TryParse(line, CultureInfo.InvariantCulture, out double number)
            ? number.ToString("R", CultureInfo.InvariantCulture)
            : line);

    private static bool AreNear(string redis, string ours, long distance) =>
        TryReadPositive(redis, out long left) && TryReadPositive(ours, out long right) &&
        Math.Abs(left - right) <= distance;

    private static bool AreNearNumbers(string redis, string ours)
    {
        const double Precision = 1e-15;
        if (redis[0] != '$' || ours[0] != '$')
        {
            return false;
        }

        double left = double.Parse(RespReading.String(redis), CultureInfo.InvariantCulture);
        double right = double.Parse(RespReading.String(ours), CultureInfo.InvariantCulture);
        return Math.Abs(left - right) <= Precision * Math.Abs(left);
    }

    private static bool TryReadPositive(string reply, out long value) =>
        long.TryParse(reply.AsSpan(1).TrimEnd("\r\n"), CultureInfo.InvariantCulture, out value) && value >= 0;

    private static string Quote(string text) => $"\"{string.Concat(text.Select(Quote))}\"";

    private static string Quote(char c) =>
        c is >= ' ' and < '\x7f' and not ('"' or '\\') ? $"{c}" : $"\\x{(int)c:x2}";
}
