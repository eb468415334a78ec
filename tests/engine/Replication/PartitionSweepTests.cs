using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A partition that was handed over goes from the disk.</summary>
[TestClass]
public sealed class PartitionSweepTests : IAsyncDisposable
{
    private const int LargeElements = 60_000;

    private static readonly ushort Partition = KeyAddress.PartitionOf("p"u8);

    private readonly SortedStore _store = new();
    private readonly KeyspaceRunner _runner;

    public PartitionSweepTests() =>
        _runner = new KeyspaceRunner(
            new RunnerSettings(), _store, new StringsModule(), new HashesModule(), new KeysModule(), new ZsetsModule());

    private IReplica Replica => Sites.Of(_runner);

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("SET {p}# v")]
    [DataRow("SET {p}# v EX 1000")]
    [DataRow("INCRBY {p}# 7")]
    [DataRow("HSET {p}# a 1 b 2")]
    [DataRow("HINCRBY {p}# n 7", "HSET {p}# f v", "EXPIRE {p}# 1000")]
    [DataRow("ZADD {p}# 2 a 1 b")]
    public async Task SmallKeys_OnDisk_GoWithoutBeingLookedUp(params string[] lines)
    {
        await FillAsync(lines);
        Drop();
        long before = _store.Lookups;
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(0, _store.Lookups - before);
        await AssertGoneAsync();
    }

    [TestMethod]
    [DataRow("HSET {p}# a 1 b 2", "HEXPIRE {p}# 1000 FIELDS 1 a")]
    [DataRow("SET {p}# 5", "INCR {p}#", "EXPIRE {p}# 1000")]
    [DataRow("HSET {p}large f# v")]
    public async Task OtherKeys_OnDisk_Go(params string[] lines)
    {
        await FillAsync(lines);
        Drop();
        await _runner.Keyspace.TickAsync();
        await AssertGoneAsync();
    }

    [TestMethod]
    [DataRow("nothing", false)]
    [DataRow("new keys", true)]
    [DataRow("the partition comes back", true)]
    public async Task Sweep_IsGentle_UnlessSomethingDependsOnIt(string meanwhile, bool isFast)
    {
        await FillAsync(["SET {p}# v"]);
        await _runner.Keyspace.TickAsync();
        Drop();
        if (meanwhile == "new keys")
        {
            _runner.Run("MSET " + string.Join(' ', Enumerable.Range(0, 1500).Select(i => $"{{q}}{i} v")));
        }
        else if (isFast)
        {
            Assert.IsFalse(Replica.Holdings.TryPrepare(Partition));
        }

        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(isFast ? 0 : 3000 - SweepPace.GentleKeys, Replica.Holdings.KeysIn(Partition), delta: 10);
    }

    [TestMethod]
    public async Task Key_OnDisk_ThatOwnersMayLack_Stays()
    {
        _runner.Run("SET {p}old v");
        Stamp written = Replica.Applied[Replica.Origin];
        _runner.Run("SET {p}new v");
        _runner.Run("HSET {p}hash f v");
        await _runner.Keyspace.ReloadAsync();
        Drop(written);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual("*2\r\n$-1\r\n$1\r\nv\r\n", _runner.Run("MGET {p}old {p}new"));
        Assert.AreEqual("$1\r\nv\r\n", _runner.Run("HGET {p}hash f"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Key_ThatIsWrittenWhileItsRowsAreRead_Stays(bool leavesMemory)
    {
        _runner.Run("SET {p}k old");
        await _runner.Keyspace.ReloadAsync();
        Drop(Replica.Applied[Replica.Origin]);
        _store.AfterScanOpened = () =>
        {
            _store.AfterScanOpened = null;
            _runner.Run("SET {p}k new");
            if (leavesMemory)
            {
                _runner.Keyspace.ReloadAsync().GetAwaiter().GetResult();
            }
        };
        await _runner.Keyspace.TickAsync();
        Assert.IsFalse(Replica.Holdings.IsDropping(Partition));
        Assert.AreEqual("$3\r\nnew\r\n", _runner.Run("GET {p}k"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task LargeCollection_IsLookedThroughInSteps_AndGoes(bool isOnDisk)
    {
        await FillLargeAsync(isOnDisk);
        Drop();
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(1, Replica.Holdings.KeysIn(Partition));
        await SweepAsync();
        await AssertGoneAsync();
    }

    [TestMethod]
    [DataRow(false, DisplayName = "before the sweep")]
    [DataRow(true, DisplayName = "where it has passed")]
    public async Task LargeCollection_WithOneNewElement_Stays(bool isMeanwhile)
    {
        await FillLargeAsync(isOnDisk: true);
        string first = _runner.Run("HSCAN {p}large 0 COUNT 1").Split("\r\n")[5];
        Drop(Replica.Applied[Replica.Origin]);
        if (isMeanwhile)
        {
            await _runner.Keyspace.TickAsync();
        }

        _runner.Run($"HSET {{p}}large {first} new");
        await SweepAsync();
        Assert.AreEqual($":{LargeElements}\r\n", _runner.Run("HLEN {p}large"));
    }

    [TestMethod]
    public async Task Sweep_WhenTheStoreHasFailed_LeavesNothingOut()
    {
        await FillAsync(["SET {p}# v"]);
        Drop();
        _store.AfterScanOpened = static () => throw new StorageException("the disk does not answer");
        await _runner.Keyspace.TickAsync();
        _store.AfterScanOpened = null;
        await SweepAsync();
        await AssertGoneAsync();
    }

    [TestMethod]
    public async Task DamagedRow_HoldsUpNeitherOtherKeysNorOtherPartitions()
    {
        await FillAsync(["SET {p}# v", "SET {q}# v"]);
        ushort[] partitions = [.. new[] { Partition, KeyAddress.PartitionOf("q"u8) }.Order()];
        var damage = new WriteBatch();
        using (IStoreScan rows = _store.Scan(StorageKeys.Head(space: 0, KeyHash.FirstOf(partitions[0])), []))
        {
            Assert.IsTrue(rows.MoveNext());
            damage.Put(rows.Key, rows.Value[..3]);
        }

        _store.Commit(damage);
        Assert.IsTrue(Replica.Holdings.Detach(partitions) && Replica.Holdings.Drop(partitions, Stamp.Latest));
        for (int round = 0; round < 10; round++)
        {
            await _runner.Keyspace.TickAsync();
        }

        Assert.AreEqual(1, Replica.Holdings.KeysIn(partitions[0]));
        Assert.IsTrue(Replica.Holdings.IsDropping(partitions[0]));
        Assert.IsFalse(Replica.Holdings.IsDropping(partitions[1]));
    }

    [TestMethod]
    public async Task Sweep_ThatFails_DoesNotHoldUpExpiry()
    {
        await FillAsync(["SET {p}# v"]);
        _runner.Run("SET lock v PX 10");
        Drop();
        _runner.Advance(20);
        _store.AfterScanOpened = static () => throw new StorageException("the disk does not answer");
        await _runner.Keyspace.TickAsync();
        _store.AfterScanOpened = null;
        Assert.AreEqual(1, _runner.Keyspace.Statistics.ExpiredKeys);
    }

    private Task FillAsync(string[] lines)
    {
        for (int i = 0; i < 3000; i++)
        {
            Array.ForEach(lines, line => Assert.DoesNotStartWith("-", _runner.Run(line.Replace("#", $"{i}", StringComparison.Ordinal))));
        }

        return _runner.Keyspace.ReloadAsync();
    }

    private Task FillLargeAsync(bool isOnDisk)
    {
        _runner.Run("HSET {p}large " + string.Join(' ', Enumerable.Range(0, LargeElements).Select(i => $"f{i} v")));
        return isOnDisk ? _runner.Keyspace.ReloadAsync() : Task.CompletedTask;
    }

    private async Task SweepAsync()
    {
        for (int round = 0; round < 10 && Replica.Holdings.IsDropping(Partition); round++)
        {
            await _runner.Keyspace.TickAsync();
        }

        Assert.IsFalse(Replica.Holdings.IsDropping(Partition));
    }

    private void Drop(Stamp? written = null)
    {
        Assert.IsTrue(Replica.Holdings.Detach([Partition]));
        Assert.IsTrue(Replica.Holdings.Drop([Partition], written ?? Stamp.Latest));
    }

    private async Task AssertGoneAsync()
    {
        Assert.IsFalse(Replica.Holdings.IsDropping(Partition));
        Assert.AreEqual(0, Replica.Holdings.KeysIn(Partition));
        ulong[] sums = new ulong[Limits.DigestBuckets];
        Replica.ReadDigest(Partition, sums);
        Assert.IsFalse(sums.AsSpan().ContainsAnyExcept(0ul));

        await _runner.Keyspace.CheckpointAsync();
        foreach (byte space in (byte[])[StorageKeys.Heads, StorageKeys.Elements, StorageKeys.LargeValues, StorageKeys.ValuePages, StorageKeys.DeadlineSpace])
        {
            using IStoreScan rows = _store.Scan([space], [(byte)(space + 1)]);
            Assert.IsFalse(rows.MoveNext(), $"rows of space {space}");
        }
    }
}
