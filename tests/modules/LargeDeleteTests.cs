using Marekvs.Testing;
using static Marekvs.Modules.Tests.LargeKeys;

namespace Marekvs.Modules.Tests;

/// <summary>A node of a cluster resets each counter of a deleted key by name. That works beyond the write limit.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LargeDeleteTests
{
    private const string Counters = "HINCRBY c f# 7";
    private const int Count = 1200;

    private static readonly RunnerSettings Small =
        new(MemoryMax: 2 * 1024 * 1024, ResidentElementsMax: 256) { WriteLimit = 128 * 1024 };

    public static IEnumerable<(string, string)> Payloads =>
    [
        .. Types.Select(static fill => (fill, "0")), ("SET a v#", "0"), ("HSET a f# new", "5000"), ("HSET a f# new", "1 ABSTTL"),
        ("XADD a IDMP p # * f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c# STREAMS a >", "0 IDLETIME 5"),
    ];

    [TestMethod]
    [DynamicData(nameof(Payloads))]
    public async Task Restore_OverManyCounters_MatchesASmallOne(string fill, string options)
    {
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), "ZINCRBY c 7 m#");
        await using KeyspaceRunner small = await OpenAsync(Small, "ZINCRBY c 7 m#");
        Fill(plain, fill, count: 10);
        string dump = plain.Run("DUMP a");
        plain.Run("DEL a");
        plain.TakeEvents();
        string[] words = options.Split(' ');
        string[] command = ["RESTORE", "c", words[0], PayloadOf(dump), "REPLACE", .. words[1..]];
        await AssertSameAsync(plain, small, node => node.Connection.RunArguments(command));
    }

    [TestMethod]
    public async Task Restore_OfABadPayload_KeepsTheCounters()
    {
        await using KeyspaceRunner node = await OpenAsync(Small, Counters);

        // A set with one member twice.
        Assert.AreEqual("-ERR Bad data format\r\n", node.Connection.RunArguments("RESTORE", "c", "0", Seal([2, 2, 1, 120, 1, 120]), "REPLACE"));
        Assert.AreEqual($":{Count}\r\n", node.Run("HLEN c"));
    }

    [TestMethod]
    [DataRow("HIMPORT PREPARE names f3 new", "HIMPORT SET c names 1 2")]
    [DataRow("EXISTS c", "DEL c")]
    [DataRow("EXISTS c", "SET c new")]
    [DataRow("EXISTS c", "SUNIONSTORE c none")]
    [DataRow("SADD s m", "RENAME s c")]
    [DataRow("EXISTS c", "EVAL \"redis.call('INCR', 'runs') return redis.call('DEL', 'c')\" 0")]
    [DataRow("PEXPIRE c 5", "HINCRBY c f3 1")]
    [DataRow("PEXPIRE c 5", "DEL c")]
    [DataRow("PEXPIRE c 5", "SET c new")]
    [DataRow("PEXPIRE c 5", "EVAL \"redis.call('RPUSH', 'c', 'new') return redis.call('INCR', 'runs')\" 0")]
    public async Task Replacement_OfManyCounters_MatchesASmallOne(string before, string command)
    {
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), Counters);
        await using KeyspaceRunner small = await OpenAsync(Small, Counters);
        await AssertSameAsync(plain, small, node =>
        {
            node.Run(before);
            node.Advance(10);
            return node.Run(command);
        });
    }

    [TestMethod]
    public async Task Del_OfKeysThatHaveManyCountersTogether_MatchesASmallOne()
    {
        const string Keys = "HINCRBY a f# 1; HINCRBY b f# 1; HINCRBY c f# 1; HINCRBY d f# 1; HINCRBY e f# 1";
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), Keys, count: 300);
        await using KeyspaceRunner small = await OpenAsync(Small, Keys, count: 300);
        await AssertSameAsync(plain, small, static node => node.Run("DEL a b c d e"));
    }

    [TestMethod]
    [DataRow("ZREMRANGEBYRANK c 0 -1")]
    [DataRow("ZREMRANGEBYSCORE c -inf +inf")]
    [DataRow("ZREMRANGEBYLEX c [a +")]
    public async Task Trim_OfAllCounters_IsADelete(string command)
    {
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), "ZINCRBY c 7 m#");
        await using KeyspaceRunner small = await OpenAsync(Small, "ZINCRBY c 7 m#");
        await AssertSameAsync(plain, small, node => node.Run(command));
        Assert.AreEqual(":0\r\n", small.Run("EXISTS c"));
    }

    private static string Seal(byte[] value)
    {
        var writer = new Abstractions.Rdb.RdbWriter();
        writer.WriteBytes(value);
        return System.Text.Encoding.Latin1.GetString(Abstractions.Rdb.RdbPayload.Seal(writer));
    }

    private static async Task AssertSameAsync(KeyspaceRunner plain, KeyspaceRunner small, Func<KeyspaceRunner, string> run)
    {
        string expected = run(plain);
        Assert.DoesNotStartWith("-", expected);
        Assert.AreEqual(expected, run(small));
        CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), small.TakeEvents().ToArray());
        AssertSameData(plain, small);
        await small.CrashAsync();
        AssertSameData(plain, small);
    }

    private static async Task<KeyspaceRunner> OpenAsync(RunnerSettings settings, string fill, int count = Count)
    {
        KeyspaceRunner node = ModuleSet.Open(settings);
        node.Cluster.IsAlone = false;
        Fill(node, fill, count);
        await node.Keyspace.ReloadAsync();
        node.TakeEvents();
        return node;
    }
}
