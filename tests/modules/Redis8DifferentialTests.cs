using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>What hashes, strings and the commands that store a result have gained since Redis 7.0, beside Redis 8.8.
/// Deadlines lie far ahead or are past, so that no clock matters.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[TestCategory(RedisServer.Category)]
public sealed class Redis8DifferentialTests
{
    private const int Steps = 3000;
    private const string Expiry = "(EXAT (4100000000|4200000000|1)|PXAT 4100000000123|(EX|PX) (0|-1|x))";

    [TestMethod]
    [DataRow(1, 2)]
    [DataRow(2, 3)]
    public Task Hashes_RandomCommands_AnswerAsRedis(int seed, int protocol)
    {
        const string Key = "(h|h|h|h|h|i|text)";
        const string Fields = "FIELDS (1 (a|b|c)|2 a (a|b|nx)|3 c fields a)";
        const string Condition = "(|||NX|XX|GT|lt)";
        const string Set = $"(|||FNX|FXX|KEEPTTL|{Expiry}|{Expiry})";
        const string Get = $"(|||PERSIST|{Expiry})";
        return CompareAsync(
            seed,
            protocol,
            $"(HSET|HMSET) {Key} (a|b|c) 1 (|a 2)",
            $"(HSETNX|HINCRBY|HINCRBYFLOAT) {Key} (a|b|c) 1",
            $"(HDEL|HMGET) {Key} (a|b|c) (|a|x 0 -1 1 2)",
            $"HSETEX {Key} {Set} FIELDS (1 (a|b|c) 5|2 a 6 (b|c) 7) {Set}",
            $"HGETEX {Key} {Get} {Fields} {Get}",
            $"(HEXPIREAT|HPEXPIREAT) {Key} (1|4100000000|4200000000|4100000000123) {Condition} {Fields} {Condition}",
            $"(HGETDEL|HPERSIST|HEXPIRETIME|HPEXPIRETIME) {Key} {Fields}");
    }

    [TestMethod]
    [DataRow(1, 2)]
    [DataRow(2, 3)]
    public Task Strings_RandomCommands_AnswerAsRedis(int seed, int protocol)
    {
        const string Key = "(k|k|l)";
        const string Value = "(1|1|2|2.5|\"Hello world\")";
        const string Condition = $"((IFEQ|IFNE) {Value}|(IFDEQ|IFDNE) (b6acb9d84a38ff74|B6ACB9D84A38FF74|zzzzzzzzzzzzzzzz))";
        const string Large = "(-9223372036854775808|9223372036854775807|-5|5)";
        return CompareAsync(
            seed,
            protocol,
            $"SET {Key} {Value} (|NX|{Condition}|{Condition}) (|GET) (||KEEPTTL|EXAT (4100000000|0))",
            $"DELEX {Key} (|{Condition}|{Condition}|IFDEQ b6)",
            $"(DIGEST|GET|PEXPIRETIME) {Key}",
            $"MSETEX (1 {Key} 1|2 {Key} 2 {Key} 3|(0|x|3) k 1) (||NX|XX) (||KEEPTTL|EXAT (4100000000|0))",
            $"INCREX {Key} (|BYINT (2|-3|0)|BYFLOAT (0.5|-2|inf)) (||LBOUND (0|3)) (||UBOUND (2|5|2.5)) (|SATURATE) " +
                $"(||PERSIST|{Expiry}|{Expiry}) (|||ENX)",
            $"INCREX n BYINT {Large} (||LBOUND {Large}) (||UBOUND {Large}) (|SATURATE)",
            "SADD l m");
    }

    [TestMethod]
    [DataRow(1, 2)]
    public Task StoredResults_RandomCommands_AnswerAsRedis(int seed, int protocol) => CompareAsync(
        seed,
        protocol,
        "(SET|GETSET|MSET|APPEND) (a|b|d) (3|xyz|\"\"|0123456789abcdefghijklmnopqrstuvwxyz)",
        "BITOP (DIFF|diff1|ANDOR|ONE) d (a|b|none) (|b|none|s) (|a|d)",
        "(GET|DEL) (d|d|a)",
        "(ZADD (y|z) (1|2|inf)|ZREM (y|z)|SADD s) (1|2|3|4)",
        "(ZUNION|ZINTER|ZUNIONSTORE d|ZINTERSTORE d) 2 (y|s|d) (z|none) (|WEIGHTS (2|0|inf) (0.5|-inf)) AGGREGATE COUNT (|WITHSCORES)",
        "(SUNIONSTORE d (s|none)|SORT s STORE d|ZRANGESTORE d y 0 -1|COPY (a|s|y) d REPLACE|RENAME (a|s|y) d)");

    private static async Task CompareAsync(int seed, int protocol, params string[] patterns)
    {
        await using var both = new Redis8Comparison(protocol);
        both.Given("SET text t");

        // Redis 8.8 answers twice to a SET with GET whose digest is too short.
        await both.RunAsync(new CommandDraws(new Random(seed), patterns) { Unspoiled = ["SORT", "SET"] }.Next, Steps);
    }
}
