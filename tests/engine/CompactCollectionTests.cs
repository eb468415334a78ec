using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A collection of 100 short elements is one compact block in memory and one row in the store.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class CompactCollectionTests
{
    private const int Keys = 50;

    /// <summary>The sizes are Redis 8.8's MEMORY USAGE for these elements.</summary>
    [TestMethod]
    [DataRow("RPUSH", 531)]
    [DataRow("LPUSH", 531)]
    [DataRow("SADD", 432)]
    [DataRow("ZADD", 731)]
    [DataRow("HSET", 731)]
    public async Task Cache_OfOneAndAHalfTimesTheSizeInRedis_KeepsAllKeys(string add, int bytesInRedis)
    {
        await using KeyspaceRunner runner = Open(new RunnerSettings(Shards: 1));
        int bound = Keys * bytesInRedis * 3 / 2;
        runner.Keyspace.Eviction = new EvictionOptions { Policy = EvictionPolicy.Named("allkeys-lru"), BytesMax = bound };
        for (int i = 0; i < Keys; i++)
        {
            runner.Run($"{add} k{i} {Elements(add, 0, 100)}");
            runner.Advance(100);
            await runner.Keyspace.TickAsync();
        }

        await runner.Keyspace.CheckpointAsync();
        Assert.AreEqual(Keys, runner.Keyspace.Data.Keys);
        Assert.IsLessThan(bound, runner.Keyspace.Data.Shards[0].ResidentBytes);
        Assert.IsLessThan(3 * Keys, ((SortedStore)runner.Store).Count, "a head row and a digest for each key");
    }

    [TestMethod]
    [DataRow("ZADD", "ZINCRBY k 3 1007919", "ZSCORE k 1007919", "4")]
    [DataRow("ZADD", "ZINCRBY k 0.25 new", "ZSCORE k new", "0.25")]
    [DataRow("ZADD", "ZADD k GT 7 1007919", "ZSCORE k 1007919", "7")]
    [DataRow("ZADD", "ZADD k LT 0 1007919", "ZSCORE k 1007919", "0")]
    [DataRow("ZADD", "ZADD k NX 7 new", "ZSCORE k new", "7")]
    [DataRow("HSET", "HINCRBY k 1 -19", "HGET k 1", "1007900")]
    [DataRow("HSET", "HSETNX k new v", "HGET k new", "v")]
    public async Task Collection_OfAStandaloneNode_StaysCompact_AfterAWriteThatAClusterWouldHaveToMerge(string add, string write, string read, string value)
    {
        await using KeyspaceRunner runner = Open(new RunnerSettings(Shards: 1));
        runner.Run($"{add} k {Elements(add, 0, 100)}");
        runner.Run(write);
        runner.Keyspace.Data.Packing.PackIdle(long.MaxValue);

        Assert.AreEqual(1, runner.Keyspace.Data.Shards[0].PackedKeys);
        await runner.ReopenAsync();
        Assert.AreEqual($"${value.Length}\r\n{value}\r\n", runner.Run(read));
    }

    [TestMethod]
    [DataRow("RPUSH", "LPOP k 150", "LRANGE k 0 -1", "LINDEX k -7", "LPOS k 1007919 RANK -1", "SORT_RO k DESC LIMIT 0 3")]
    [DataRow("SADD", "SREM k 1007919", "SMEMBERS k", "SMISMEMBER k 1007919 5", "SINTERCARD 2 k k", "SSCAN k 99999 COUNT 5")]
    [DataRow("ZADD", "ZPOPMAX k 150", "ZRANGE k 0 -1 WITHSCORES", "ZREVRANK k 1007919", "ZREVRANGEBYSCORE k (70 20", "ZCOUNT k 5 999")]
    [DataRow("HSET", "HDEL k 1 2", "HGETALL k", "HMGET k 0 99 none", "HLEN k", "HSCAN k 0")]
    public async Task Reads_AsAKeyOutgrowsItsBundleAndShrinks_AnswerAsFromRows(string add, string remove, params string[] reads)
    {
        await using KeyspaceRunner compact = Open(new RunnerSettings());
        await using KeyspaceRunner rows = Open(RunnerSettings.RowForEach);
        string[] writes =
        [
            $"{add} k {Elements(add, 0, 100)}", "EXPIRE k 100000", $"{add} k {Elements(add, 90, 30)}", $"{add} k 7 text",
            $"{add} k {Elements(add, 120, 150)}", remove, "DEL k", $"{add} k {Elements(add, 0, 80)}", remove,
        ];
        foreach (string write in writes)
        {
            Assert.AreEqual(rows.Run(write), compact.Run(write));
            await compact.Keyspace.CheckpointAsync();
            foreach (bool restarts in new[] { false, true })
            {
                compact.Advance(100_000);
                await (restarts ? compact.ReopenAsync() : compact.Keyspace.TickAsync());
                Array.ForEach([.. reads, "DUMP k"], read => Assert.AreEqual(rows.Run(read), compact.Run(read), $"{read} after {write}"));
            }
        }
    }

    private static string Elements(string add, int from, int count) => string.Join(
        ' ', Enumerable.Range(from, count).Select(i => $"{(add is "ZADD" or "HSET" ? $"{i} " : "")}{1_000_000 + (7919 * i)}"));

    private static KeyspaceRunner Open(RunnerSettings settings) =>
        new(settings, new SortedStore(), new KeysModule(), new ListsModule(), new HashesModule(), new SetsModule(), new ZsetsModule());
}
