using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Keys that are packed before their checkpoint are never lost.</summary>
[TestClass]
public sealed class DirtyBlockTests : IAsyncDisposable
{
    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(Shards: 1, ResidentElementsMax: 2, ScrubRecordsPerSecond: 1000, PacksEagerly: true), new SortedStore(),
        new StringsModule(), new HashesModule(), new KeysModule(), new FlushModule());

    private Shard Shard => _runner.Keyspace.Data.Shards[0];

    private SortedStore Store => (SortedStore)_runner.Store;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    public async Task NewKeys_ByTheThousand_RestBeforeTheCheckpoint()
    {
        const int Keys = 10_000;
        _runner.Keyspace.Data.Packing.IsEager = false;
        for (int i = 0; i < Keys; i++)
        {
            _runner.Run($"SET k{i} {i}");
        }

        Assert.IsLessThan(Keys / 2, Shard.Table.Count);
        Assert.AreEqual(Keys, _runner.Keyspace.Statistics.DirtyKeys);
        await LeaveToTheStoreAsync();
        Assert.AreEqual("$4\r\n8000\r\n", _runner.Run("GET k8000"));
        Assert.AreEqual($":{Keys}\r\n", _runner.Run("DBSIZE"));
    }

    [TestMethod]
    [DataRow("GET k", "$1\r\n1\r\n")]
    [DataRow("SET k 2", "$1\r\n2\r\n")]
    [DataRow("SET k 2 NX", "$1\r\n1\r\n")]
    [DataRow("DEL k", "$-1\r\n")]
    [DataRow("FLUSHALL", "$-1\r\n")]
    public async Task DirtyBlock_ThatIsUsedAgain_ReachesTheStoreAsItIsThen(string command, string expected)
    {
        WriteAndPack("SET k 1 EX 100");
        _runner.Run(command);
        _runner.Keyspace.Data.Memory.DropClean();
        Assert.AreEqual(expected, _runner.Run("GET k"));
        await LeaveToTheStoreAsync();
        await _runner.ReopenAsync();
        Assert.AreEqual(expected, _runner.Run("GET k"));
    }

    [TestMethod]
    public async Task DirtyBlocks_WhileTheStoreRefuses_StayInMemory()
    {
        const int Rounds = 3;
        Store.FailsCommits = true;
        for (int i = 0; i < Rounds; i++)
        {
            WriteAndPack($"SET {{same}}{i} 1");
            await Assert.ThrowsExactlyAsync<StorageException>(() => _runner.Keyspace.CheckpointAsync());
            _runner.Keyspace.Data.Memory.DropClean();
            Assert.AreEqual(i + 1, Shard.PackedKeys);
        }

        Store.FailsCommits = false;
        await LeaveToTheStoreAsync();
        Assert.AreEqual(
            $":{Rounds}\r\n", _runner.Run($"EXISTS {string.Join(' ', Enumerable.Range(0, Rounds).Select(i => $"{{same}}{i}"))}"));
    }

    [TestMethod]
    public async Task Key_PackedWhileABatchIsOnItsWay_WaitsForTheNext()
    {
        WriteAndPack("SET {same}1 1");
        Store.HoldsCommits = true;
        Task checkpoint = _runner.Keyspace.CheckpointAsync();
        Assert.IsTrue(SpinWait.SpinUntil(() => Store.IsHoldingCommit, TimeSpan.FromMinutes(1)));
        WriteAndPack("SET {same}2 2");
        Store.HoldsCommits = false;
        await checkpoint;
        _runner.Keyspace.Data.Memory.DropClean();
        Assert.AreEqual(":2\r\n", _runner.Run("EXISTS {same}1 {same}2"));
        await LeaveToTheStoreAsync();
        Assert.AreEqual(":2\r\n", _runner.Run("EXISTS {same}1 {same}2"));
    }

    [TestMethod]
    public void PackedCollection_WokenAndTrimmed_KeepsItsElements()
    {
        WriteAndPack("HSET k a 1 b 2");
        _runner.Run("HSET k c 3");
        KeyspaceData data = _runner.Keyspace.Data;
        KeyEntry entry = Shard.Find(data.HashOf("k"u8), "k"u8)!;
        entry.Elements!.Trim(!entry.IsDirty, isUrgent: true, data.Runs);
        Assert.AreEqual("$1\r\n2\r\n", _runner.Run("HGET k b"));
    }

    [TestMethod]
    public async Task DirtyBlock_WhileStoredKeysAreLearnt_IsAmongThem()
    {
        WriteAndPack("SET k 1");
        Shard.BeginLearning();
        Shard.Learn([], isLast: true);
        await LeaveToTheStoreAsync();
        Assert.AreEqual("$1\r\n1\r\n", _runner.Run("GET k"));
    }

    [TestMethod]
    public void DirtyBlock_IsListedToPeers()
    {
        WriteAndPack("SET k 1");
        byte[] all = [.. Enumerable.Repeat(byte.MaxValue, Abstractions.Limits.DigestBuckets / 8)];
        Assert.HasCount(1, ((IReplica)_runner.Keyspace).Partitions.ListKeys(KeyAddress.PartitionOf("k"u8), all));
    }

    [TestMethod]
    public async Task DirtyBlock_IsSummedUpByTheScrub()
    {
        WriteAndPack("SET k 1");
        _runner.Time.Advance(TimeSpan.FromMilliseconds(500));
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual((1, 0), (_runner.Keyspace.Statistics.ScrubRounds, _runner.Keyspace.Statistics.DigestMismatches));
    }

    [TestMethod]
    [DataRow("SET k 1 PX 500", "GET other")]
    [DataRow("SET k 1", "PEXPIRE k 500")]
    [DataRow("SET k 1", "DEL k")]
    [DataRow("HSET k a 1", "DEL k")]
    public async Task Key_ThatGoesBeforeItsCheckpoint_LeavesNothingToWrite(string write, string later)
    {
        WriteAndPack(write);
        _runner.Run(later);
        _runner.Run("DEL other");
        long checkpoints = _runner.Keyspace.Statistics.Checkpoints;
        _runner.Advance(600);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual((0, 0, checkpoints), (Shard.Keys, Shard.ResidentKeys, _runner.Keyspace.Statistics.Checkpoints));
    }

    [TestMethod]
    [DataRow("EXPIRE k 200", 1)]
    [DataRow("INCR k", 1)]
    [DataRow("PERSIST k", 0)]
    public async Task DirtyBlock_OfAStoredKey_ReplacesItsDeadlineRow(string write, int expectedRows)
    {
        WriteAndPack("SET k 1 EX 100");
        await _runner.Keyspace.CheckpointAsync();
        WriteAndPack(write);
        WriteAndPack("APPEND k 1");
        await LeaveToTheStoreAsync();
        int rows = 0;
        using (IStoreScan scan = Store.Scan([StorageKeys.DeadlineSpace], [StorageKeys.DeadlineSpace + 1]))
        {
            for (; scan.MoveNext(); rows++)
            {
            }
        }

        _runner.Advance(201_000);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual((expectedRows, 1 - expectedRows), (rows, Shard.Keys));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task DirtyBlock_ChangedWhileItsBatchIsWritten_KeepsValueAndExpiry(bool fails)
    {
        WriteAndPack("SET k 1 EX 100");
        Store.HoldsCommits = true;
        Task checkpoint = _runner.Keyspace.CheckpointAsync();
        Assert.IsTrue(SpinWait.SpinUntil(() => Store.IsHoldingCommit, TimeSpan.FromMinutes(1)));
        _runner.Keyspace.Data.Memory.DropClean();
        WriteAndPack("APPEND k 2");
        (Store.FailsCommits, Store.HoldsCommits) = (fails, false);
        await Task.WhenAny(checkpoint);
        Assert.AreEqual(fails, checkpoint.IsFaulted);
        Store.FailsCommits = false;
        await LeaveToTheStoreAsync();
        Assert.AreEqual("$2\r\n12\r\n", _runner.Run("GET k"));

        await LeaveToTheStoreAsync();
        _runner.Advance(101_000);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(0, Shard.Keys);
    }

    /// <summary>Another key is in the store alone, so that the store is asked for what memory does not know.</summary>
    [TestMethod]
    [DataRow("SET k 1", "DEL other", "EXISTS k", ":0\r\n")]
    [DataRow("SET k 1", "DEL other", "KEYS k", "*0\r\n")]
    [DataRow("SET k 1", "INCR k", "GET k", "$1\r\n1\r\n")]
    [DataRow("SET k 1", "HSET k b 2", "HGETALL k", "*2\r\n$1\r\nb\r\n$1\r\n2\r\n")]
    [DataRow("HSET k a 1", "DEL other", "HGETALL k", "*0\r\n")]
    [DataRow("HSET k a 1", "HSET k b 2", "HGETALL k", "*2\r\n$1\r\nb\r\n$1\r\n2\r\n")]
    [DataRow("HSET k a 1", "HSET k b 2 c 3 d 4", "HEXISTS k a", ":0\r\n")]
    [DataRow("HSET k a 1", "SET k 2", "DBSIZE", ":2\r\n")]
    [DataRow("HSET k a 1", "FLUSHALL", "DBSIZE", ":0\r\n")]
    public async Task DeletedKey_ThatTheStoreStillHas_DoesNotComeBack(string write, string later, string read, string expected)
    {
        await DeleteStoredAsync(write);
        Store.FailsCommits = true;
        await Assert.ThrowsExactlyAsync<StorageException>(() => _runner.Keyspace.CheckpointAsync());
        Store.FailsCommits = false;
        _runner.Run(later);
        _runner.Keyspace.Data.Memory.DropClean();

        Assert.AreEqual(expected, _runner.Run(read));
        await LeaveToTheStoreAsync();
        await _runner.ReopenAsync();
        Assert.AreEqual(expected, _runner.Run(read));
    }

    [TestMethod]
    public async Task Removal_WhileABatchIsOnItsWay_WaitsForTheNext()
    {
        _runner.Run("MSET k 1 cold 1");
        await LeaveToTheStoreAsync();
        _runner.Run("SET {k}2 2");
        Store.HoldsCommits = true;
        Task checkpoint = _runner.Keyspace.CheckpointAsync();
        Assert.IsTrue(SpinWait.SpinUntil(() => Store.IsHoldingCommit, TimeSpan.FromMinutes(1)));
        _runner.Run("DEL k");
        Store.HoldsCommits = false;
        await checkpoint;
        Assert.AreEqual(":0\r\n", _runner.Run("EXISTS k"));
    }

    [TestMethod]
    public async Task DeletedKey_ThatTheStoreStillHas_IsNoMismatchToTheScrub()
    {
        await DeleteStoredAsync("HSET k a 1");
        _runner.Time.Advance(TimeSpan.FromMilliseconds(500));
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual((1, 0), (_runner.Keyspace.Statistics.ScrubRounds, _runner.Keyspace.Statistics.DigestMismatches));
    }

    [TestMethod]
    [DataRow("SET k 1")]
    [DataRow("HSET k a 1")]
    public async Task Block_ThatTheScrubReadsDuringItsCheckpoint_IsCleanAfterwards(string write)
    {
        WriteAndPack(write);
        Store.HoldsCommits = true;
        Task checkpoint = _runner.Keyspace.CheckpointAsync();
        Assert.IsTrue(SpinWait.SpinUntil(() => Store.IsHoldingCommit, TimeSpan.FromMinutes(1)));
        lock (Shard.Lock)
        {
            Assert.IsNotNull(Shard.FindAhead(_runner.Keyspace.Data.HashOf("k"u8), "k"u8));
        }

        Store.HoldsCommits = false;
        await checkpoint;
        Assert.AreEqual(0, _runner.Keyspace.Statistics.DirtyKeys);
    }

    private async Task DeleteStoredAsync(string write)
    {
        _runner.Run(write);
        _runner.Run("SET cold 1");
        await LeaveToTheStoreAsync();
        _runner.Run("DEL k");
    }

    private void WriteAndPack(string write)
    {
        _runner.Run(write);
        _runner.Run("DEL other");
        byte[] name = CommandLine.ToBytes(write.Split(' '))[1];
        Assert.Contains(unsaved => unsaved.SequenceEqual(name), Shard.Table.UnsavedBlocksOf(KeyAddress.PartitionOf(name)));
    }

    private async Task LeaveToTheStoreAsync()
    {
        await _runner.Keyspace.CheckpointAsync();
        _runner.Keyspace.Data.Memory.DropClean();
        Assert.AreEqual((0, 0, 0), (Shard.ResidentKeys, Shard.ResidentBytes, _runner.Keyspace.Statistics.DirtyKeys));
    }
}
