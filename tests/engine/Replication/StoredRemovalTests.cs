using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;
using static Marekvs.Storage.Engine.Tests.Replication.PacedReplication;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>XACK takes bounded memory on every node while a replica is away, and still wins over that replica's concurrent claim.</summary>
[TestClass]
public sealed class StoredRemovalTests : IAsyncDisposable
{
    private const int Budget = 1024 * 1024;
    private const int Entries = 12_000;
    private const int ListedMax = 300;

    private readonly Sites _sites = new(3, new RunnerSettings(Shards: 1, SegmentBytes: 16 * Budget, MemoryMax: Budget, ResidentElementsMax: 1024));

    private KeyspaceRunner A => _sites.A;

    private KeyspaceRunner B => _sites.B;

    /// <summary>It is away while the entries are acknowledged.</summary>
    private KeyspaceRunner C => _sites.C;

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(1, false)]
    [DataRow(1, true)]
    [DataRow(60, false)]
    [DataRow(60, true)]
    public async Task ManyAcknowledgements_StayWithinTheBudget_AndHideAConcurrentClaim(int streams, bool arriveByRepair)
    {
        await AcknowledgeAsync(streams);
        Assert.StartsWith("*1", C.Run($"XCLAIM {{z}}0 g other 0 {Entries / streams}-0 JUSTID"));
        await (arriveByRepair ? RepairAsync(B, A, sendsRemovals: true) : PullAsync(B, A));

        foreach (KeyspaceRunner site in new[] { A, B })
        {
            await AssertBoundedAsync(site);
            await CrashAsync(site);
            await AssertBoundedAsync(site);
            await PullAsync(site, C);
            Assert.AreEqual("*0\r\n", site.Run("XPENDING {z}0 g - + 1"));
            Assert.IsLessThan(2 * Budget, site.Keyspace.Statistics.ResidentBytes);
        }
    }

    /// <summary>The removals overtake what they remove, so each key is pinned by one ordinary tombstone.</summary>
    [TestMethod]
    public async Task FewTombstones_InManyKeys_DoNotKeepAllElementsInMemory()
    {
        string[] keys = [.. Enumerable.Range(0, 60).Select(static number => $"z{number}")];
        string members = string.Join(' ', Enumerable.Range(0, 300).Select(static number => $"1 {number:D100}"));
        Array.ForEach(keys, key => C.Run($"ZADD {key} 1 early"));
        await PullAsync(A, C);
        Array.ForEach(keys, key => Assert.AreEqual(":300\r\n:1\r\n", A.Run($"ZADD {key} {members}") + A.Run($"ZREM {key} early")));

        await PullAsync(B, A);

        await AssertBoundedAsync(B);
        Assert.AreEqual(keys.Length, B.Keyspace.Data.Tombstones.Count);
        await PullAsync(B, C);
        Array.ForEach(keys, key => Assert.AreEqual(A.Run($"ZRANGE {key} 0 -1"), B.Run($"ZRANGE {key} 0 -1")));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task TrimmedStream_IsNotLoadedWithAllItsTombstones()
    {
        await AcknowledgeAsync(streams: 1);
        for (int left = Entries - 100; left > 0; left -= 100)
        {
            A.Run($"XTRIM {{z}}0 MAXLEN {left}");
        }

        await A.Keyspace.CheckpointAsync();
        await A.ReopenAsync();

        Assert.IsLessThan(Budget / 4, A.Keyspace.Statistics.ResidentBytes);
        Assert.AreEqual(":100\r\n", A.Run("XLEN {z}0"));
        Assert.StartsWith("*100\r\n", A.Run("XRANGE {z}0 - +"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task AcknowledgedEntry_CanBeDeliveredAgain()
    {
        await AcknowledgeAsync(streams: 1);
        await A.Keyspace.ReloadAsync();

        A.Run("XGROUP SETID {z}0 g 7000-0");
        A.Run("XREADGROUP GROUP g c COUNT 1 STREAMS {z}0 >");
        await PullAsync(B, A);
        await StabilizeAsync(B);

        Assert.AreEqual(":1\r\n", B.Run("XACK {z}0 g 7001-0"));
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(1, "XTRIM {z}0 MAXLEN 0")]
    [DataRow(1, "DEL {z}0")]
    [DataRow(1, "PEXPIRE {z}0 1")]
    [DataRow(1, "RENAME {z}0 {z}new")]
    [DataRow(1, "FLUSHALL")]
    [DataRow(60, "DEL {z}0")]
    public async Task Rows_OutliveAFailedCheckpoint_AndGoOnceEveryReplicaHasThem(int streams, string command)
    {
        await AcknowledgeAsync(streams);
        ((SortedStore)A.Store).FailsCommits = true;
        await Assert.ThrowsAsync<StorageException>(() => A.Keyspace.CheckpointAsync());
        ((SortedStore)A.Store).FailsCommits = false;
        await A.Keyspace.CheckpointAsync();
        Assert.AreEqual(Entries, CountRows(A, StorageKeys.TombstoneSpace));

        Assert.DoesNotStartWith("-", A.Run(command));
        await PullAsync(B, A);

        foreach (KeyspaceRunner site in new[] { A, B })
        {
            await AssertBoundedAsync(site);
            await StabilizeAsync(site);
            Assert.AreEqual((0, 0), (CountRows(site, StorageKeys.TombstoneSpace), site.Keyspace.Data.Tombstones.Count));
            Assert.AreEqual(site.Keyspace.Data.Keys, CountRows(site, StorageKeys.Heads));
            Assert.IsLessThan((command.StartsWith("RENAME", StringComparison.Ordinal) || streams > 1 ? Entries : 0) + 500, CountRows(site, StorageKeys.Elements));
            Assert.IsFalse(site.Keyspace.Data.StoredTombstones.HasIn(Partition));
        }

        Assert.AreEqual(Sites.Of(A).Partitions.RootOf(Partition), Sites.Of(B).Partitions.RootOf(Partition));
    }

    [TestMethod]
    public void RecordPrunedBeforeItsTurn_DoesNotRetainItsKey()
    {
        TombstoneTable table = A.Keyspace.Data.Tombstones;
        WeakReference key = AddAndRemove(table);

        GC.Collect();

        Assert.AreEqual((false, 0), (key.IsAlive, table.Count));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference AddAndRemove(TombstoneTable table)
    {
        var record = new Tombstone(new KeyEntry([1], hash: 1, Partition), [1]);
        table.List(record);
        table.Unlist(record);
        return new WeakReference(record.Entry);
    }

    private static async Task AssertBoundedAsync(KeyspaceRunner site)
    {
        await site.Keyspace.TickAsync();
        await site.Keyspace.CheckpointAsync();
        Assert.IsLessThan(2 * ListedMax, site.Keyspace.Data.Tombstones.Count);
        Assert.IsLessThan(2 * Budget, site.Keyspace.Statistics.ResidentBytes);
    }

    /// <summary>Lets a minute pass in which every replica has everything.</summary>
    private static async Task StabilizeAsync(KeyspaceRunner site)
    {
        site.Cluster.StableThrough = static (_, now) => now;
        for (int second = 0; second < 60; second++)
        {
            site.Advance(1000);
            await site.Keyspace.TickAsync();
        }
    }

    private async Task AcknowledgeAsync(int streams)
    {
        string[] keys = [.. Enumerable.Range(0, streams).Select(static number => $"{{z}}{number}")];
        string[] ids = [.. Enumerable.Range(1, Entries / streams).Select(static number => $"{number}-0")];
        foreach (string key in keys)
        {
            Array.ForEach(ids, id => A.Run($"XADD {key} {id} f v"));
            A.Run($"XGROUP CREATE {key} g 0");
            ids.Chunk(100).ToList().ForEach(_ => A.Run($"XREADGROUP GROUP g c COUNT 100 STREAMS {key} >"));
        }

        await PullAsync(B, A);
        await PullAsync(C, A);

        // The first few are listed, and pin every key.
        foreach (string[] some in ids.Skip(1).Chunk(100).Prepend([ids[0]]))
        {
            await A.Keyspace.TickAsync();
            Array.ForEach(keys, key => Assert.AreEqual($":{some.Length}\r\n", A.Run($"XACK {key} g {string.Join(' ', some)}")));
        }
    }
}
