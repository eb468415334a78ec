using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine.Resident;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Keys that rest before the store has them are lost by nobody.</summary>
[TestClass]
public sealed class StagingTests : IAsyncDisposable
{
    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(Shards: 1, ResidentElementsMax: 2, ScrubRecordsPerSecond: 1000, StagesEagerly: true), new SortedStore(),
        new StringsModule(), new HashesModule(), new KeysModule(), new FlushModule());

    private Shard Shard => _runner.Keyspace.Data.Shards[0];

    private SortedStore Store => (SortedStore)_runner.Store;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    public async Task NewKeys_ByTheThousand_RestBeforeTheCheckpoint()
    {
        const int Keys = 5_000;
        Shard.Staging.IsEager = false;
        for (int i = 0; i < Keys; i++)
        {
            _runner.Run($"SET k{i} {i}");
        }

        Assert.IsLessThan(Keys / 2, Shard.Table.Count);
        Assert.AreEqual(Keys, _runner.Keyspace.Statistics.DirtyKeys);
        await LeaveToTheStoreAsync();
        Assert.AreEqual("$4\r\n4000\r\n", _runner.Run("GET k4000"));
        Assert.AreEqual($":{Keys}\r\n", _runner.Run("DBSIZE"));
    }

    [TestMethod]
    [DataRow("GET k", "$1\r\n1\r\n")]
    [DataRow("SET k 2", "$1\r\n2\r\n")]
    [DataRow("SET k 2 NX", "$1\r\n1\r\n")]
    [DataRow("DEL k", "$-1\r\n")]
    [DataRow("FLUSHALL", "$-1\r\n")]
    public async Task StagedKey_ThatIsUsedAgain_ReachesTheStoreAsItIsThen(string command, string expected)
    {
        Stage("SET k 1 EX 100");
        _runner.Run(command);
        _runner.Keyspace.Data.Memory.DropClean();
        Assert.AreEqual(expected, _runner.Run("GET k"));
        await LeaveToTheStoreAsync();
        await _runner.ReopenAsync();
        Assert.AreEqual(expected, _runner.Run("GET k"));
    }

    [TestMethod]
    public async Task StagedKeys_WhileTheStoreRefuses_StayInMemory()
    {
        const int Rounds = StagedRows.LotMax + 2;
        Store.FailsCommits = true;
        for (int i = 0; i < Rounds; i++)
        {
            Stage($"SET {{same}}{i} 1");
            await Assert.ThrowsExactlyAsync<StorageException>(() => _runner.Keyspace.CheckpointAsync());
            _runner.Keyspace.Data.Memory.DropClean();
            Assert.AreEqual(i + 1, Shard.Resting.Count);
        }

        Store.FailsCommits = false;
        await LeaveToTheStoreAsync();
        Assert.AreEqual(
            $":{Rounds}\r\n", _runner.Run($"EXISTS {string.Join(' ', Enumerable.Range(0, Rounds).Select(i => $"{{same}}{i}"))}"));
    }

    [TestMethod]
    public async Task Key_StagedWhileABatchIsOnItsWay_WaitsForTheNext()
    {
        Stage("SET {same}1 1");
        Store.HoldsCommits = true;
        Task checkpoint = _runner.Keyspace.CheckpointAsync();
        Assert.IsTrue(SpinWait.SpinUntil(() => Store.IsHoldingCommit, TimeSpan.FromMinutes(1)));
        Stage("SET {same}2 2");
        Store.HoldsCommits = false;
        await checkpoint;
        _runner.Keyspace.Data.Memory.DropClean();
        Assert.AreEqual(":2\r\n", _runner.Run("EXISTS {same}1 {same}2"));
        await LeaveToTheStoreAsync();
        Assert.AreEqual(":2\r\n", _runner.Run("EXISTS {same}1 {same}2"));
    }

    [TestMethod]
    public void StagedCollection_WokenAndTrimmed_KeepsItsElements()
    {
        Stage("HSET k a 1 b 2");
        _runner.Run("HSET k c 3");
        KeyspaceData data = _runner.Keyspace.Data;
        KeyEntry entry = Shard.Find(data.HashOf("k"u8), "k"u8)!;
        entry.Elements!.Trim(!entry.IsDirty, isUrgent: true, data.Runs);
        Assert.AreEqual("$1\r\n2\r\n", _runner.Run("HGET k b"));
    }

    [TestMethod]
    public async Task StagedKey_WhileStoredKeysAreLearnt_IsAmongThem()
    {
        Stage("SET k 1");
        Shard.BeginLearning();
        Shard.Learn([], isLast: true);
        await LeaveToTheStoreAsync();
        Assert.AreEqual("$1\r\n1\r\n", _runner.Run("GET k"));
    }

    [TestMethod]
    public void StagedKey_IsListedToPeers()
    {
        Stage("SET k 1");
        byte[] all = [.. Enumerable.Repeat(byte.MaxValue, Abstractions.Limits.DigestBuckets / 8)];
        Assert.HasCount(1, ((IReplica)_runner.Keyspace).Partitions.ListKeys(KeyAddress.PartitionOf("k"u8), all));
    }

    [TestMethod]
    public async Task StagedKey_IsSummedUpByTheScrub()
    {
        Stage("SET k 1");
        _runner.Time.Advance(TimeSpan.FromMilliseconds(500));
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual((1, 0), (_runner.Keyspace.Statistics.ScrubRounds, _runner.Keyspace.Statistics.DigestMismatches));
    }

    [TestMethod]
    public void Key_ThatEndsSoon_IsNotStaged()
    {
        _runner.Run("SET k 1 PX 500");
        _runner.Run("DEL other");
        Assert.AreEqual(0, Shard.Staged.Keys);
    }

    [TestMethod]
    public async Task DeletedKeys_ByTheThousand_LeaveNoEntries()
    {
        const int Keys = 5_000;
        Shard.Staging.IsEager = false;
        Enumerable.Range(0, Keys).ToList().ForEach(i => _runner.Run($"HSET k{i} a 1"));
        await _runner.Keyspace.CheckpointAsync();
        Enumerable.Range(0, Keys).ToList().ForEach(i => _runner.Run($"DEL k{i}"));

        Assert.IsLessThan(Keys / 2, Shard.Table.Count);
        await LeaveToTheStoreAsync();
        Assert.AreEqual((0, 0, "*0\r\n"), (Shard.Removed.Count, Shard.StoredKeys, _runner.Run("KEYS *")));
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
        await StageRemovalAsync(write);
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
    public async Task Removal_StagedWhileABatchIsOnItsWay_WaitsForTheNext()
    {
        _runner.Run("MSET k 1 cold 1");
        await LeaveToTheStoreAsync();
        _runner.Run("SET {k}2 2");
        Store.HoldsCommits = true;
        Task checkpoint = _runner.Keyspace.CheckpointAsync();
        Assert.IsTrue(SpinWait.SpinUntil(() => Store.IsHoldingCommit, TimeSpan.FromMinutes(1)));
        Stage("DEL k");
        Store.HoldsCommits = false;
        await checkpoint;
        Assert.AreEqual(":0\r\n", _runner.Run("EXISTS k"));
    }

    [TestMethod]
    public async Task DeletedKey_ThatTheStoreStillHas_IsNoMismatchToTheScrub()
    {
        await StageRemovalAsync("HSET k a 1");
        _runner.Time.Advance(TimeSpan.FromMilliseconds(500));
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual((1, 0), (_runner.Keyspace.Statistics.ScrubRounds, _runner.Keyspace.Statistics.DigestMismatches));
    }

    private async Task StageRemovalAsync(string write)
    {
        _runner.Run(write);
        _runner.Run("SET cold 1");
        await LeaveToTheStoreAsync();
        Stage("DEL k");
        Assert.AreEqual(1, Shard.Removed.Count);
    }

    private void Stage(string write)
    {
        long before = Shard.Staged.Keys;
        _runner.Run(write);
        _runner.Run("DEL other");
        Assert.AreEqual(before + 1, Shard.Staged.Keys);
    }

    private async Task LeaveToTheStoreAsync()
    {
        await _runner.Keyspace.CheckpointAsync();
        _runner.Keyspace.Data.Memory.DropClean();
        Assert.AreEqual((0, 0, 0), (Shard.ResidentKeys, Shard.ResidentBytes, _runner.Keyspace.Statistics.DirtyKeys));
    }
}
