using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A large checkpoint has a writer for each range of partitions.</summary>
[TestClass]
public sealed class ParallelCheckpointTests
{
    private const int Keys = 3000;

    private static readonly string Value = new('v', 1000);

    [TestMethod]
    [DataRow(2, false, 1)]
    [DataRow(8, false, 4)]
    [DataRow(8, true, 4)]
    public async Task Checkpoint_OfManyKeys_HasAPartForEveryTwoShards(int shards, bool isInline, int expectedParts)
    {
        using var store = new SortedStore();
        await using KeyspaceRunner runner = Start(store, new RunnerSettings(Shards: shards) { RunsInline = isInline });
        List<(int Parts, bool HasWatermark)> batches = [];
        store.RefusesBatch = batch =>
        {
            batches.Add((batch.Parts.Count, batch.Watermark is not null));
            return false;
        };
        Fill(runner, "key");

        await runner.Keyspace.CheckpointAsync();

        Assert.AreEqual(expectedParts, batches.Max(static batch => batch.Parts));
        Assert.IsGreaterThan(0, batches.FindIndex(static batch => batch.HasWatermark));
        Assert.AreEqual(batches.Count - 1, batches.FindIndex(static batch => batch.HasWatermark));
        await runner.CrashAsync();
        AssertFilled(runner, "key");
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(1)]
    public async Task Checkpoint_WhoseBatchIsRefused_WritesAllItsPartsNextTime(int refused)
    {
        using var store = new SortedStore();
        await using KeyspaceRunner runner = Start(store, new RunnerSettings(Shards: 8));
        Fill(runner, "key");
        int batches = 0;
        store.RefusesBatch = _ => batches++ == refused;

        await Assert.ThrowsAsync<StorageException>(() => runner.Keyspace.CheckpointAsync());
        await runner.Keyspace.CheckpointAsync();

        await runner.CrashAsync();
        AssertFilled(runner, "key");
    }

    [TestMethod]
    public async Task Checkpoint_OvertakenByAFlush_KeepsOnlyTheLaterKeys()
    {
        using var store = new SortedStore();
        await using KeyspaceRunner runner = Start(store, new RunnerSettings(Shards: 8) { RunsInline = true });
        Fill(runner, "old");
        store.AfterCommit = () =>
        {
            store.AfterCommit = null;
            runner.Run("FLUSHALL");
            Fill(runner, "new");
        };

        await runner.Keyspace.CheckpointAsync();
        runner.Unload();

        AssertFilled(runner, "new");
        Assert.AreEqual(Keys, CountHeadRows(store));
        await runner.CrashAsync();
        AssertFilled(runner, "new");
    }

    [TestMethod]
    public async Task Checkpoint_WithMovedCollections_WritesThemWithTheWatermark()
    {
        using var store = new SortedStore();
        await using KeyspaceRunner runner = Start(store, RunnerSettings.RowForEach with { Shards = 8 });
        runner.Run($"HSET source {string.Join(' ', Enumerable.Range(0, 2000).Select(static i => $"f{i} {i}"))}");
        await runner.Keyspace.CheckpointAsync();
        Fill(runner, "key");
        runner.Run("RENAME source target");
        store.RefusesBatch = static batch => batch.Watermark is not null;

        await Assert.ThrowsAsync<StorageException>(() => runner.Keyspace.CheckpointAsync());
        store.RefusesBatch = null;
        await runner.CrashAsync();

        Assert.AreEqual((":0\r\n", ":2000\r\n"), (runner.Run("HLEN source"), runner.Run("HLEN target")));
    }

    [TestMethod]
    public async Task Checkpoint_OfSeveralLargeCollections_ExceedsTheRowLimitByOneAtMost()
    {
        const int Fields = 9000;
        using var store = new SortedStore();
        await using KeyspaceRunner runner = Start(store, new RunnerSettings(Shards: 8) { RunsInline = true });
        for (int hash = 0; hash < 16; hash++)
        {
            runner.Run($"HSET hash{hash} {string.Join(' ', Enumerable.Range(0, Fields).Select(static i => $"{i} 1"))}");
        }

        runner.Keyspace.Data.Memory.BytesMax = 16 * 1024 * 1024;
        await runner.Keyspace.CheckpointAsync();

        Assert.IsLessThan(runner.Keyspace.Data.Memory.BatchRows + Fields + 100, store.PeakBatchRows);
    }

    private static KeyspaceRunner Start(SortedStore store, RunnerSettings settings) =>
        new(settings with { PacksEagerly = true }, store, new StringsModule(), new HashesModule(), new KeysModule(), new FlushModule());

    private static void Fill(KeyspaceRunner runner, string prefix)
    {
        for (int i = 0; i < Keys; i++)
        {
            runner.Run($"SET {prefix}{i} {i}{Value} EX 1000");
        }
    }

    private static void AssertFilled(KeyspaceRunner runner, string prefix)
    {
        Assert.AreEqual($":{Keys}\r\n", runner.Run("DBSIZE"));
        for (int i = 0; i < Keys; i++)
        {
            Assert.Contains($"\n{i}{Value}\r", runner.Run($"GET {prefix}{i}"));
        }
    }

    private static int CountHeadRows(SortedStore store)
    {
        using IStoreScan scan = store.Scan([StorageKeys.Heads], [StorageKeys.Heads + 1]);
        int rows = 0;
        while (scan.MoveNext())
        {
            rows++;
        }

        return rows;
    }
}
