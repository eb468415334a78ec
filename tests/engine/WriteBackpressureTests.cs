using Marekvs.Modules.Hashes;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Writes wait for a checkpoint before they, or the batch that stores them, outgrow memory. No timer runs here.</summary>
[TestClass]
public sealed class WriteBackpressureTests
{
    private const int Megabyte = 1024 * 1024;
    private const int Rows = 80_000;
    private const int RowsPerCommand = 500;

    /// <summary>About a quarter of the memory, at 128 bytes a row.</summary>
    private const int BatchRowsMax = 36_000;

    private readonly SortedStore _store = new();

    [TestMethod]
    [DataRow("RPUSH k", "1", null, null)]
    [DataRow("MSET", "{k}# 1", null, null)]
    [DataRow("HSET k", "# 1", "HSET k", "# 2")]
    [DataRow("HSET k", "# 1", "HSET k", "# 22")]
    [DataRow("HSET k ! 1 ~ 1", "# 1", "HDEL k", "#")]
    public async Task TinyRowsOfOnePartition_AreStoredInBoundedBatches(string fill, string element, string? change, string? changed)
    {
        await using KeyspaceRunner runner = Open();
        await WriteAsync(runner, fill, element);
        if (change is not null)
        {
            await runner.Keyspace.CheckpointAsync(CancellationToken.None);
            await WriteAsync(runner, change, changed!);
        }

        await runner.ReopenAsync();
        Assert.IsInRange(RowsPerCommand, BatchRowsMax, _store.PeakBatchRows);
    }

    [TestMethod]
    public async Task RangeRemoval_IsStoredInBoundedBatches()
    {
        await using KeyspaceRunner runner = Open();
        await WriteAsync(runner, "ZADD k", "# #");
        Assert.AreEqual($":{Rows / 2}\r\n", await runner.Connection.Start($"ZREMRANGEBYRANK k 1 {Rows / 2}"));
        runner.Keyspace.Data.RangeSweeps.FinishAll();
        await runner.ReopenAsync();
        Assert.IsInRange(RowsPerCommand, BatchRowsMax, _store.PeakBatchRows);
    }

    [TestMethod]
    public async Task Replay_WithLessMemoryThanTheWritesHad_StoresBoundedBatches()
    {
        await using KeyspaceRunner runner = Open();
        runner.Keyspace.Data.Memory.BytesMax = 1024 * Megabyte;
        await WriteAsync(runner, "RPUSH k", "1");
        await runner.CrashAsync();
        await runner.ReopenAsync();
        Assert.AreEqual($":{Rows}\r\n", runner.Run("LLEN k"));
        Assert.IsInRange(RowsPerCommand, BatchRowsMax, ((SortedStore)runner.Store).PeakBatchRows);
    }

    [TestMethod]
    public async Task ShortQueue_CausesNoCheckpoint()
    {
        await using KeyspaceRunner runner = Open();
        for (int i = 0; i < Rows; i += RowsPerCommand)
        {
            await runner.Connection.Start(Command("RPUSH k", "#", i));
            await runner.Connection.Start($"LPOP k {RowsPerCommand}");
        }

        Assert.AreEqual(0, runner.Keyspace.Data.Checkpoints.Completed);
        Assert.IsFalse(runner.Keyspace.Data.Checkpoints.IsPending);
    }

    [TestMethod]
    [DataRow("a", "d")]
    [DataRow("d", "a")]
    public async Task WriteToSeveralShards_WaitsForWhicheverIsFull(string small, string growing)
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 2, MemoryMax: Megabyte), _store, new StringsModule());
        for (int i = 0; i < 1000; i++)
        {
            await runner.Connection.Start($"MSET {small} 1 {{{growing}}}{i} {new string('v', 4000)}");
        }

        Assert.AreEqual(2, runner.Keyspace.Data.Shards.Count(shard => shard.Keys > 0), "the names belong to different shards");
        Assert.IsLessThan(Megabyte, runner.Keyspace.Data.Shards.Sum(shard => shard.ResidentBytes));
    }

    [TestMethod]
    public async Task ManyWaitingWrites_AreNotAllLetInAfterOneCheckpoint()
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1, MemoryMax: Megabyte), _store, new StringsModule());
        _store.HoldsCommits = true;
        List<SteppedCall> writes = [.. Enumerable.Range(0, 100).Select(i => new SteppedCall(runner, $"SET k{i} {new string('v', 50_000)}"))];
        writes.RemoveAll(static write => write.TryRun());
        _store.HoldsCommits = false;
        while (writes.Count > 0)
        {
            await Task.WhenAll(writes.Select(static write => write.WhenReady()));
            _store.HoldsCommits = true;
            writes.RemoveAll(static write => write.TryRun());
            long resident = runner.Keyspace.Data.Shards[0].ResidentBytes;
            _store.HoldsCommits = false;
            Assert.IsLessThan(2 * Megabyte, resident);
        }

        Assert.AreEqual(100, runner.Keyspace.Data.Keys);
    }

    private static string Command(string start, string element, int first) =>
        $"{start} {string.Join(' ', Enumerable.Range(first, RowsPerCommand).Select(i => element.Replace("#", $"{i}", StringComparison.Ordinal)))}";

    private static async Task WriteAsync(KeyspaceRunner runner, string start, string element)
    {
        for (int i = 0; i < Rows; i += RowsPerCommand)
        {
            Assert.DoesNotStartWith("-", await runner.Connection.Start(Command(start, element, i)));
        }
    }

    private KeyspaceRunner Open() => new(
        new RunnerSettings(Shards: 1, MemoryMax: 16 * Megabyte, PacksEagerly: true), _store,
        new StringsModule(), new ListsModule(), new HashesModule(), new ZsetsModule());
}
