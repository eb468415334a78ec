using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A crash within a checkpoint leaves a store that already lacks an expired key, and a journal with that key's last writes.</summary>
[TestClass]
public sealed class ReplayAfterExpiryTests : IAsyncDisposable
{
    private readonly KeyspaceRunner _runner = new(new KeysModule(), new StringsModule(), new HashesModule(), new ListsModule(), new FlushModule());

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("RPUSH k a", "PEXPIRE k 100", "RPUSH k b")]
    [DataRow("HSET k f v", "PEXPIRE k 100", "HINCRBY k n 1")]
    [DataRow("HINCRBY k n 1", "HPEXPIRE k 100 FIELDS 1 n", "HINCRBY k n 1")]
    [DataRow("INCR k", "PEXPIRE k 100", "INCR k")]
    public async Task LastWrite_OfAnExpiredKey_DoesNotRecreateIt(string create, string expire, string write)
    {
        await CheckpointAsync(create, expire);
        _runner.Run(write);
        await ExpireAsync(_runner);

        await CrashWithinCheckpointAsync();

        Assert.AreEqual(":0\r\n", _runner.Run("EXISTS k"));
    }

    [TestMethod]
    public async Task LastWrite_OfAnExpiredKey_DoesNotChangeItsSuccessor()
    {
        await CheckpointAsync("HSET k f v", "HPEXPIRE k 100 FIELDS 1 f");
        _runner.Run("EXPIRE k 1000");
        await ExpireAsync(_runner);
        _runner.Run("HSET k new v");

        await CrashWithinCheckpointAsync();

        Assert.AreEqual(":-1\r\n", _runner.Run("TTL k"));
    }

    [TestMethod]
    public async Task StoredWrites_AfterAReplayedFlush_AreReplayed()
    {
        await CheckpointAsync("SET k old");
        _runner.Run("FLUSHALL");
        _runner.Run("RPUSH k new");

        await CrashWithinCheckpointAsync();

        Assert.AreEqual(":1\r\n", _runner.Run("LLEN k"));
    }

    [TestMethod]
    public async Task Write_AfterARestartWithTheClockSetBack_IsReplayed()
    {
        await CheckpointAsync("SET k old PX 100");
        await ExpireAsync(_runner);
        _runner.Time.Jump(TimeSpan.FromSeconds(-1));
        await CrashWithinCheckpointAsync();
        _runner.Run("SET k new");

        await _runner.CrashAsync();

        Assert.AreEqual(Resp.Bulk("new"), _runner.Run("GET k"));
    }

    [TestMethod]
    [DataRow("RPUSH k v")]
    [DataRow("INCR k")]
    [DataRow("HINCRBY k n 1")]
    public async Task LastWrite_OfAnExpiredKey_DoesNotRecreateItWhenAllReplicasCrash(string write)
    {
        await using var sites = new Sites(2);
        await WriteAfterCheckpointAsync(sites, write);
        sites.PullAll();
        foreach (KeyspaceRunner site in sites.All)
        {
            await ExpireAsync(site);
            await site.Keyspace.CheckpointAsync();
            await site.CrashAsync(withinCheckpoint: true);
        }

        sites.AssertAll(":0\r\n", "EXISTS k");
    }

    /// <summary>The writer has removed the expired key before, so its write deletes nothing.</summary>
    [TestMethod]
    public async Task LastWrite_OfAnExpiredKey_DoesNotJoinAPeersSuccessor()
    {
        await using var sites = new Sites(2);
        await WriteAfterCheckpointAsync(sites, "RPUSH k old");
        sites.PullAll();
        await ExpireAsync(sites.A);
        sites.A.Run("RPUSH k new");
        sites.B.Advance(200);
        sites.PullAll();
        await sites.B.Keyspace.CheckpointAsync();

        await sites.B.CrashAsync(withinCheckpoint: true);

        sites.AssertAll(":1\r\n", "LLEN k");
    }

    [TestMethod]
    public async Task LastWrite_OfAnExpiredKey_IsNotRestoredFromABackup()
    {
        await CheckpointAsync("INCR expired", "PEXPIRE expired 100");
        _runner.Run("INCR expired");
        _runner.Run("SET {p}stored v");
        await ExpireAsync(_runner, keysLeft: 1);
        await CrashWithinCheckpointAsync();
        _runner.Run("SET {p}later v");

        string restored = BackUpAndRestore();

        Assert.DoesNotContain("expired", restored);
        Assert.Contains("{p}stored", restored);
        Assert.Contains("{p}later", restored);
    }

    /// <summary>As after <c>--repair-journal</c>.</summary>
    [TestMethod]
    public async Task Write_AfterTheJournalHasLostStoredEntries_IsReplayed()
    {
        await CheckpointAsync("SET k old");
        (int space, ushort partition, Slice slice) = SliceRows.ReadAll(_runner.Store).Single();
        var batch = new WriteBatch();
        slice.Sequence += 100;
        SliceRows.Write(StorageKeys.Slice(space, partition), slice, batch, new RecordWriter());
        _runner.Store.Commit(batch);
        await _runner.CrashAsync();
        _runner.Run("SET k new");

        await _runner.CrashAsync();

        Assert.AreEqual(Resp.Bulk("new"), _runner.Run("GET k"));
    }

    /// <summary>A deadline that has passed makes the join search a paged hash for later fields, under its locks.</summary>
    [TestMethod]
    public async Task PeersEntry_WhoseJoinFailedHalfway_IsReplayed()
    {
        await using var sites = new Sites(2, new RunnerSettings(ResidentElementsMax: 4) { PagesEagerly = true, RunsInline = true });
        sites.A.Run("HSET {p}hash " + string.Join(' ', Enumerable.Range(0, 50).Select(i => $"old{i} v")));
        sites.PullAll();
        await sites.B.ReopenAsync();
        sites.B.Advance(200);
        sites.B.Run("SET {p}clock v");
        sites.A.Connection.RunTransaction([["PEXPIRE", "{p}hash", "100"], ["SET", "{p}second", "new"]]);
        var store = (SortedStore)sites.B.Store;
        long journaled = sites.B.Keyspace.Journal.End.Position;
        store.BeforeGet = store.AfterScanOpened = () =>
        {
            if (sites.B.Keyspace.Journal.End.Position > journaled)
            {
                throw new StorageException("unreadable");
            }
        };
        Assert.ThrowsExactly<StorageException>(() => Sites.Pull(sites.B, sites.A));
        store.BeforeGet = store.AfterScanOpened = null;
        sites.B.Run("SET {p}other v");
        await sites.B.Keyspace.CheckpointAsync();

        await sites.B.CrashAsync(withinCheckpoint: true);

        Assert.AreEqual(Resp.Bulk("new"), sites.B.Run("GET {p}second"));
    }

    /// <returns>The RDB file.</returns>
    private string BackUpAndRestore()
    {
        using IPartitionSnapshot snapshot = _runner.Keyspace.Snapshots.Open(PartitionSet.All, CancellationToken.None);
        Assert.IsNotNull(snapshot.TryCut(snapshot.Newest, []));
        (var rows, var entries) = (new RecordWriter(), new RecordWriter());
        snapshot.ReadRows(rows);
        snapshot.ReadEntries(entries);

        using var directory = new TemporaryDirectory();
        using var scratch = new ScratchKeyspace(new SortedStore(), directory.Path, PartitionSet.All);
        for (var row = new RecordReader(rows.Written); row.Remaining > 0;)
        {
            scratch.AddRow(row.ReadBytes(row.ReadLength()), row.ReadBytes(row.ReadLength()));
        }

        for (ReadOnlySpan<byte> rest = entries.Written; !rest.IsEmpty; rest = rest[ReplicatedEntry.Read(rest).Length..])
        {
            scratch.AddEntry(rest, snapshot.Newest);
        }

        using var file = new MemoryStream();
        var writer = new RdbFileWriter(file, isForValkey: false);
        scratch.ReadKeys(writer.WriteKey, spaces: [0], _runner.Modules.Types, memoryMax: 64 << 20, _runner.Time);
        writer.End();
        return Encoding.Latin1.GetString(file.ToArray());
    }

    private static async Task WriteAfterCheckpointAsync(Sites sites, string write)
    {
        sites.A.Run(write);
        sites.A.Run("PEXPIRE k 100");
        sites.PullAll();
        await Task.WhenAll(sites.All.Select(site => site.Keyspace.CheckpointAsync()));
        sites.A.Run(write);
    }

    private Task CheckpointAsync(params string[] writes)
    {
        Array.ForEach(writes, write => _runner.Run(write));
        return _runner.Keyspace.CheckpointAsync();
    }

    private static async Task ExpireAsync(KeyspaceRunner node, int keysLeft = 0)
    {
        node.Cluster.StableThrough = static (_, now) => now;
        node.Advance(200);
        await node.Keyspace.TickAsync();
        Assert.AreEqual(keysLeft, node.Keyspace.KeyCount);
    }

    private async Task CrashWithinCheckpointAsync()
    {
        await _runner.Keyspace.CheckpointAsync();
        await _runner.CrashAsync(withinCheckpoint: true);
    }
}
