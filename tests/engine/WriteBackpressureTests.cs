using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Writes wait for a checkpoint before they, or the batch that stores them, outgrow memory. No timer runs here.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class WriteBackpressureTests : IDisposable
{
    private const int Megabyte = 1024 * 1024;
    private const int Rows = 80_000;
    private const int RowsPerCommand = 500;

    /// <summary>About a quarter of the memory, at 128 bytes a row.</summary>
    private const int BatchRowsMax = 36_000;

    private readonly SortedStore _store = new();

    public void Dispose() => _store.Dispose();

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
    public async Task KeysThatLiveForOneCall_CauseNoCheckpoint()
    {
        await using KeyspaceRunner runner = Open();
        for (int i = 0; i < BatchRowsMax; i++)
        {
            await runner.Connection.StartTransaction([["SET", "k", "v"], ["GETDEL", "k"]]);
        }

        Assert.AreEqual(0, runner.Keyspace.Data.Checkpoints.Completed);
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

    [TestMethod]
    public async Task PeersEntries_ThatHaveArrived_WaitForCheckpointsToo()
    {
        await using var sites = new Sites(2, new RunnerSettings(Shards: 1, MemoryMax: Megabyte, SegmentBytes: 16 * Megabyte, HasTimers: true));
        (IReplica a, IReplica b) = (Sites.Of(sites.A), Sites.Of(sites.B));
        Sites.Pull(sites.B, sites.A);
        long from = a.Journal.Resume(b.Streams.CursorOf(a.Origin.Node));
        for (int i = 0; i < 2000; i++)
        {
            await sites.A.Connection.Start($"SET k{i} {new string('v', 4000)}");
        }

        var entries = new RecordWriter();
        using IPendingBatch batch = b.Streams.Receive(a.Origin, a.Journal.Read(from, 16 * Megabyte, PartitionSet.All, entries), entries.WrittenMemory);
        long peak = 0;
        while (!batch.ApplySome())
        {
            peak = Math.Max(peak, sites.B.Keyspace.Data.Shards[0].ResidentBytes);
        }

        Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
        Assert.AreEqual(2000, sites.B.Keyspace.Data.Keys);
        Assert.IsLessThan(3 * Megabyte, peak);
    }

    [TestMethod]
    public async Task Expiry_WhileTheStoreLags_Pauses()
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1, MemoryMax: Megabyte), _store, new HashesModule());
        for (int i = 0; i < Rows / 2; i += RowsPerCommand)
        {
            await runner.Connection.Start(Command($"HSETEX k PX 1000 FIELDS {RowsPerCommand}", "# 1", i));
        }

        await runner.ReopenAsync();
        runner.Advance(2000);
        _store.HoldsCommits = true;
        runner.Keyspace.Data.Checkpoints.Ask();
        Task checkpoint = runner.Keyspace.Data.Jobs.Checkpoints.RunAsync();
        for (int tick = 0; tick < 10; tick++)
        {
            await runner.Keyspace.TickAsync();
        }

        long whileHeld = runner.Keyspace.Data.Keys;
        _store.HoldsCommits = false;
        await checkpoint;
        for (int tick = 0; tick < 10; tick++)
        {
            // A tick does not wait for a checkpoint that runs in the background.
            await runner.Keyspace.CheckpointAsync();
            await runner.Keyspace.TickAsync();
        }

        Assert.AreEqual((1L, 0L), (whileHeld, runner.Keyspace.Data.Keys));
    }

    /// <summary>On a full disk, the checkpoint may fit only once those keys are gone.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    public async Task Expiry_WhileCheckpointsFail_FreesKeysInMemory()
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1, MemoryMax: Megabyte), _store, new StringsModule());
        _store.FailsCommits = true;
        for (int i = 0; i < 3000; i++)
        {
            await runner.Connection.Start($"SET k{i} {new string('v', 1000)} PX 1000");
        }

        runner.Advance(2000);
        await runner.Keyspace.TickAsync();

        _store.FailsCommits = false;
        Assert.AreEqual(0, runner.Keyspace.Data.Keys);
        Assert.IsLessThan(Megabyte, runner.Keyspace.Data.Shards[0].ResidentBytes);
    }

    /// <summary>Until the store has its removal, a small key takes more memory than before.</summary>
    [TestMethod]
    public async Task Expiry_WhileCheckpointsFail_TakesBoundedMemory()
    {
        await using KeyspaceRunner runner = Open();
        await WriteAsync(runner, "MSET", "k# 1");
        await runner.Keyspace.CheckpointAsync();
        for (int i = 0; i < Rows; i++)
        {
            runner.Run($"SET k{i} 2 PX 1000");
        }

        (_store.FailsCommits, runner.Keyspace.Data.Memory.BytesMax) = (true, Megabyte);
        await runner.Keyspace.TickAsync();
        runner.Advance(2000);
        long before = runner.Keyspace.Data.Shards[0].ResidentBytes;
        for (int tick = 0; tick < 20; tick++)
        {
            await runner.Keyspace.TickAsync();
        }

        _store.FailsCommits = false;
        Assert.IsLessThan(before + Megabyte, runner.Keyspace.Data.Shards[0].ResidentBytes);
    }

    [TestMethod]
    [DataRow("DEL k2", long.MaxValue, true)]
    [DataRow("DEL k2", Megabyte, false)]
    [DataRow("SET k2 v", long.MaxValue, false)]
    public async Task Write_WhileCheckpointsFail_WaitsUnlessItDeletesAndTheProcessHasRoom(string line, long ceiling, bool runsAtOnce)
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1, MemoryMax: Megabyte), _store, new StringsModule(), new KeysModule());
        _store.FailsCommits = true;
        for (int i = 0; i < 400; i++)
        {
            await runner.Connection.Start($"SET k{i} {new string('v', 4000)}");
        }

        runner.Keyspace.Data.Memory.Ceiling = ceiling;
        var write = new SteppedCall(runner, line);
        bool hasRun = write.TryRun();
        _store.FailsCommits = false;
        Assert.AreEqual(runsAtOnce, hasRun);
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
