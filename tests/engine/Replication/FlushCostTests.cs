using Marekvs.Abstractions.Storage;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A flush holds all locks, so it must read no rows and touch no keys.</summary>
[TestClass]
public sealed class FlushCostTests
{
    private const int Keys = 300;

    [TestMethod]
    [DataRow("FLUSHDB", false, true)]
    [DataRow("FLUSHDB", false, false)]
    [DataRow("FLUSHDB", true, true)]
    [DataRow("FLUSHDB", true, false)]
    [DataRow("FLUSHALL", true, false)]
    public async Task Flush_BesideAnotherDatabase_CostsNothingPerKey_HereOrOnAPeer(string flush, bool inTransaction, bool isOnDisk)
    {
        await using Sites sites = await FillAsync(isOnDisk);
        AssertFree(sites.A, () => _ = inTransaction
            ? sites.A.Connection.RunTransaction([[flush], ["GET", "k1"], ["KEYS", "*"]])
            : sites.A.Run(flush));
        AssertFree(sites.B, () => Sites.Pull(sites.B, sites.A));
        foreach (KeyspaceRunner site in sites.All)
        {
            int others = flush == "FLUSHDB" ? Keys + 2 : 0;
            Assert.AreEqual(others, site.Keyspace.KeyCount);
            Assert.AreEqual((Resp.Nil, "*0\r\n"), (site.Run("GET k1"), site.Run("KEYS *")));
            await site.ReopenAsync();
            Assert.AreEqual(others, site.Keyspace.KeyCount);
            foreach (byte table in StorageKeys.TablesBySpace)
            {
                Assert.AreEqual(0, Rows(site, StorageKeys.StartOf(table, 1), StorageKeys.StartOf(table, 2)));
            }
        }

        sites.AssertSame();
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public async Task FlushOfAPeer_WithAConcurrentWrite_LeavesOnlyItsPartitionToTheSweep(bool isOnDisk)
    {
        await using Sites sites = await FillAsync(isOnDisk);
        sites.B.Run("BAG.PUT large new v");
        await sites.B.Keyspace.CheckpointAsync();
        sites.A.Run("FLUSHDB");
        AssertFree(sites.B, () => Sites.Pull(sites.B, sites.A));
        Assert.IsLessThan(4, sites.B.Keyspace.CountKeys(1).Keys);
        Assert.AreEqual("*1\r\n$5\r\nlarge\r\n", sites.B.Run("KEYS *"));
        await sites.B.ReopenAsync();
        sites.B.Connection.Database = 1;
        Assert.AreEqual("*1\r\n$3\r\nnew\r\n", sites.B.Run("BAG.NAMES large"));
    }

    [TestMethod]
    public async Task ReplayedFlush_LoadsNoKey()
    {
        await using Sites sites = await FillAsync(isOnDisk: true);
        sites.A.Run("FLUSHDB");
        sites.PullAll();
        foreach (KeyspaceRunner site in sites.All)
        {
            await site.CrashAsync();
            Assert.AreEqual((0, Keys + 2), (site.Keyspace.Statistics.ResidentKeys, site.Keyspace.KeyCount));
        }
    }

    [TestMethod]
    public async Task DeadlineRows_OfFlushedKeys_GoWhenTheyAreDue()
    {
        await using Sites sites = await FillAsync(isOnDisk: true);
        KeyspaceRunner site = sites.A;
        site.Run("EXPIRE k1 10");
        site.Run("EXPIRE k2 10");
        await site.ReopenAsync();
        site.Connection.Database = 1;
        site.Run("FLUSHDB");
        site.Run("SET k2 v EX 1000");
        site.Advance(20_000);
        await site.Keyspace.TickAsync();
        await site.Keyspace.CheckpointAsync();
        Assert.AreEqual(1, Rows(site, [StorageKeys.DeadlineSpace], [StorageKeys.DeadlineSpace + 1]));
    }

    private static void AssertFree(KeyspaceRunner site, Action flush)
    {
        var store = (SortedStore)site.Store;
        KeyEntry[] entries = [.. site.Keyspace.Data.Shards.SelectMany(static shard => shard.Table.Entries.ToArray()).Where(static entry => !entry.IsDropped)];
        (long Rows, long Lookups, long Dirty, long Changes) work() =>
            (store.RowsRead, store.Lookups, site.Keyspace.Data.DirtyKeys, entries.Sum(static entry => entry.Version));
        (long, long, long, long) before = work();
        flush();
        Assert.AreEqual(before, work());
    }

    private static int Rows(KeyspaceRunner site, byte[] from, byte[] to)
    {
        using IStoreScan scan = site.Store.Scan(from, to);
        int rows = 0;
        while (scan.MoveNext())
        {
            rows++;
        }

        return rows;
    }

    /// <summary>Two nodes with the same keys in databases 0 and 1; the latter is selected.</summary>
    private static async Task<Sites> FillAsync(bool isOnDisk)
    {
        var sites = new Sites(2, new RunnerSettings(ResidentElementsMax: 64));
        for (int database = 0; database < 2; database++)
        {
            sites.A.Connection.Database = sites.B.Connection.Database = database;
            sites.A.Run($"SET long {new string('v', 20_000)}");
            for (int i = 0; i < Keys; i++)
            {
                sites.A.Run($"SET k{i} v");
                sites.A.Run($"BAG.PUT large n{i} v");
            }
        }

        sites.PullAll();
        sites.PullAll();
        await Task.WhenAll(sites.All.Select(site => isOnDisk ? site.Keyspace.ReloadAsync() : site.Keyspace.CheckpointAsync()));
        return sites;
    }
}
