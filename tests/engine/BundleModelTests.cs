using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Random writes to one compact collection, between packing, failed checkpoints, unloading and crashes. Replies must equal those
/// of a keyspace without bundles.</summary>
/// <remarks>In a command, <c>?</c> is a random number, <c>#</c> the step, and <c>~</c> text that breaks the coding of a column.</remarks>
[TestClass]
public sealed class BundleModelTests
{
    private const int Steps = 1500;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(true, "HSET k f? ?", "HGETALL k", "HDEL k f? f? f?", "HSET k f? ? f? ~", "HINCRBY k f? ?", "HSETNX k ~ ?", "HPEXPIRE k 1 FIELDS 1 f?")]
    [DataRow(false, "HSET k f? ?", "HGETALL k", "HDEL k f? f? f?", "HINCRBY k c? -?", "HDEL k c?", "HGETDEL k FIELDS 2 f? f?")]
    [DataRow(true, "ZADD k ? m?", "ZRANGE k 0 -1 WITHSCORES", "ZPOPMIN k 2", "ZINCRBY k ?.5 m?", "ZADD k GT -? ~", "ZREMRANGEBYSCORE k ? 90")]
    [DataRow(false, "ZADD k ? m?", "ZRANGE k 0 -1 REV WITHSCORES", "ZPOPMAX k", "ZINCRBY k ? c?", "ZADD k 7 m? 7 m?", "ZREMRANGEBYRANK k 9 11")]
    [DataRow(true, "SADD k ?", "SMEMBERS k", "SREM k ? ? ? ~", "SADD k ~ ?", "SMOVE k other ?")]
    [DataRow(false, "RPUSH k ?", "LRANGE k 0 -1", "LPOP k 2", "LPUSH k ~", "LSET k 9 ?", "LINSERT k BEFORE ? x", "LREM k 0 ?", "LMOVE k k LEFT RIGHT")]
    [DataRow(true, "XADD k #-* f ?", "XRANGE k - +", "XTRIM k MAXLEN 30", "XGROUP CREATE k g 0", "XREADGROUP GROUP g c COUNT 2 STREAMS k >", "XPENDING k g")]
    public async Task RandomWrites_AnswerAsWithoutBundles_AndKeepTheDigest(bool isAlone, string add, string read, params string[] writes)
    {
        await using KeyspaceRunner compact = Open(new RunnerSettings(Shards: 1), isAlone);
        await using KeyspaceRunner rows = Open(RunnerSettings.RowForEach, isAlone);
        var random = new Random(add[0] + (isAlone ? 0 : 1));
        int edited = 0;
        for (int step = 1; step <= Steps; step++)
        {
            string pattern = step % 150 < 40 ? add : step % 150 == 149 ? "DEL k" : random.GetItems([add, "EXPIRE k 1000", .. writes], 1)[0];
            string command = string.Concat(pattern.Select(letter => letter switch
            {
                '?' => $"{random.Next(100)}",
                '#' => $"{step}",
                '~' => new string('x', random.Next(1, 4) << random.Next(3)),
                _ => $"{letter}",
            }));
            Assert.AreEqual(rows.Run(command), compact.Run(command), $"step {step}: {command}");
            edited += HasRows(compact) ? 1 : 0;
            Assert.AreEqual(rows.Run(read), compact.Run(read), $"step {step}: after {command}");
            rows.Advance(step % 40);
            compact.Advance(step % 40);
            await DisturbAsync(compact, random, isAlone);
        }

        compact.Run("DEL k");
        Assert.IsFalse(compact.Keyspace.Data.Partitions.Digest(KeyAddress.PartitionOf("k"u8), new ulong[Limits.DigestBuckets]).ContainsAnyExcept(0UL));
        Assert.IsGreaterThan(Steps / 10, edited);
    }

    private static async Task DisturbAsync(KeyspaceRunner runner, Random random, bool isAlone)
    {
        var store = (SortedStore)runner.Store;
        switch (random.Next(60))
        {
            case < 23:
                runner.Keyspace.Data.Packing.PackIdle(long.MaxValue);
                break;
            case < 27:
                await runner.Keyspace.TickAsync();
                break;
            case < 29:
                await runner.Keyspace.CheckpointAsync();
                break;
            case < 31:
                store.FailsCommits = true;
                await Assert.ThrowsExactlyAsync<StorageException>(() => runner.Keyspace.CheckpointAsync());
                store.FailsCommits = false;
                break;
            case < 33:
                runner.Unload();
                break;
            case 33:
                await runner.CrashAsync();
                runner.Cluster.IsAlone = isAlone;
                break;
        }
    }

    private static bool HasRows(KeyspaceRunner runner)
    {
        Shard shard = runner.Keyspace.Data.Shards[0];
        return shard.Table.FindBlock(runner.Keyspace.Data.HashOf("k"u8), "k"u8) is not 0 and uint block && KeyBlock.HasRows(shard.Blocks.At(block));
    }

    private static KeyspaceRunner Open(RunnerSettings settings, bool isAlone)
    {
        var runner = new KeyspaceRunner(
            settings, new SortedStore(), new KeysModule(), new ListsModule(), new HashesModule(), new SetsModule(), new ZsetsModule(), new StreamsModule());
        runner.Cluster.IsAlone = isAlone;
        runner.Connection.PacksKeys = false;
        return runner;
    }
}
