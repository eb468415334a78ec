using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Keys past their deadline go by themselves, as fast as they come and wherever they are.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ReaperTests
{
    private const int Keys = 20_000;
    private const int LongOverdue = Limits.ExpiryLagMilliseconds + 200;

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Tick_ManyKeysDue_AllGoAtOnce(bool areOnDisk)
    {
        await using KeyspaceRunner runner = Write();
        if (areOnDisk)
        {
            await runner.Keyspace.ReloadAsync();
        }

        Assert.AreEqual(areOnDisk ? 0 : Keys, runner.Keyspace.Statistics.ResidentKeys);
        runner.Advance(100);

        await runner.Keyspace.TickAsync();

        Assert.AreEqual(0, runner.Keyspace.KeyCount);
    }

    /// <summary>Each lookup takes 50 µs, so one batch uses up a round.</summary>
    [TestMethod]
    [DataRow(100, Keys - 1000)]
    [DataRow(Limits.ExpiryLagMilliseconds + 100, 0)]
    public async Task Tick_SlowStore_PausesOnlyUntilKeysAreLongOverdue(int elapsed, int left)
    {
        await using KeyspaceRunner runner = Write();
        await runner.Keyspace.ReloadAsync();
        runner.Advance(elapsed);
        ((SortedStore)runner.Store).BeforeGet = () => runner.Time.Advance(TimeSpan.FromMicroseconds(50));

        await runner.Keyspace.TickAsync();

        Assert.AreEqual(left, runner.Keyspace.KeyCount);
    }

    /// <summary>Keys with one deadline are looked up in the order in which they are scanned.</summary>
    [TestMethod]
    [DataRow(0, 100)]
    [DataRow(3, 100)]
    [DataRow(0, 1)]
    public async Task Tick_MostKeysOnDiskLongOverdue_ScansInsteadOfLookingUp(int database, int deadlines)
    {
        await using KeyspaceRunner runner = Write(database, deadlines);
        runner.Run("SET stays value");
        runner.Run("SET later value EX 100");
        await runner.Keyspace.ReloadAsync();
        runner.Advance(LongOverdue);
        long before = ((SortedStore)runner.Store).Lookups;

        await runner.Keyspace.TickAsync();

        Assert.IsLessThan(Keys / 8, ((SortedStore)runner.Store).Lookups - before);
        await runner.ReopenAsync();
        runner.Connection.Database = database;
        Assert.AreEqual(2, runner.Keyspace.KeyCount);
        Assert.AreEqual(Resp.Bulks("value", "value"), runner.Run("MGET stays later"));
        Assert.HasCount(1, new StoredDeadlines().ReadDue(runner.Store, runner.Now + 100_000, atMost: 10));
    }

    [TestMethod]
    public async Task Tick_FewKeysOnDiskLongOverdue_DoesNotScanTheOthers()
    {
        await using KeyspaceRunner runner = Write();
        for (int i = 200; i < Keys; i++)
        {
            runner.Run($"PERSIST key:{i}");
        }

        await runner.Keyspace.ReloadAsync();
        runner.Advance(LongOverdue);
        long before = ((SortedStore)runner.Store).RowsRead;

        await runner.Keyspace.TickAsync();

        Assert.AreEqual(Keys - 200, runner.Keyspace.KeyCount);
        Assert.IsLessThan(1000, ((SortedStore)runner.Store).RowsRead - before);
    }

    [TestMethod]
    public async Task Tick_LongNamesLongOverdue_ScansFewAtATime()
    {
        await using var runner = new KeyspaceRunner(new StringsModule());
        for (int i = 0; i < 1000; i++)
        {
            runner.Run($"SET {new string('n', 20_000)}{i} value PX 100");
        }

        await runner.Keyspace.ReloadAsync();
        runner.Advance(LongOverdue);
        var store = (SortedStore)runner.Store;
        (long before, long most) = (store.RowsRead, 0);
        store.AfterScanOpened = () => (before, most) = (store.RowsRead, Math.Max(most, store.RowsRead - before));

        await runner.Keyspace.TickAsync();

        Assert.AreEqual(0, runner.Keyspace.KeyCount);
        Assert.IsLessThan(150, Math.Max(most, store.RowsRead - before));
    }

    [TestMethod]
    public async Task Tick_KeysRewrittenAndUnloadedDuringAScan_Stay()
    {
        await using KeyspaceRunner runner = Write();
        await runner.Keyspace.ReloadAsync();
        runner.Advance(LongOverdue);
        (var store, int scans) = ((SortedStore)runner.Store, 0);
        store.AfterScanOpened = () =>
        {
            // The first scan is that of the deadline rows.
            if (++scans == 2)
            {
                runner.Run("MSET " + string.Join(' ', Enumerable.Range(0, Keys).Select(static i => $"key:{i} new")));
                runner.Keyspace.ReloadAsync().GetAwaiter().GetResult();
            }
        };

        await runner.Keyspace.TickAsync();

        Assert.AreEqual(Keys, runner.Keyspace.KeyCount);
    }

    [TestMethod]
    [DataRow(false, "STRLEN", 0)]
    [DataRow(true, "STRLEN", 0)]
    [DataRow(false, "PERSIST", 1)]
    [DataRow(true, "PERSIST", 1)]
    public async Task Tick_LongNameOnDisk_LeavesNoDeadlineRow(bool hasOlderRow, string command, int left)
    {
        await using var runner = new KeyspaceRunner(new StringsModule(), new KeysModule());
        string name = new('n', 300);
        runner.Run($"SET {name} value PX 100");
        runner.Run("SET later value EX 100");
        await runner.Keyspace.ReloadAsync();
        if (hasOlderRow)
        {
            DeadlineRow row = DueRows().Single();
            var batch = new WriteBatch();
            batch.Delete(row.Key);
            batch.Put([.. row.Key[..^(name.Length + sizeof(ulong))], .. row.Name], default);
            runner.Store.Commit(batch);
        }

        runner.Run($"{command} {name}");
        runner.Advance(100);
        for (int round = 0; round < 3; round++)
        {
            await runner.Keyspace.ReloadAsync();
            await runner.Keyspace.TickAsync();
        }

        Assert.AreEqual(1 + left, runner.Keyspace.KeyCount);
        Assert.IsEmpty(DueRows());

        List<DeadlineRow> DueRows() => new StoredDeadlines().ReadDue(runner.Store, runner.Now + 100, atMost: 10);
    }

    [TestMethod]
    public async Task Timer_AfterLongRest_ExpiresAsSoonAsEver()
    {
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(HasTimers: true), new SortedStore(), new KeysModule(), new StringsModule());
        runner.Advance(10_000);

        runner.Run("SET k v PX 50");

        // A tick finds nothing to do while the round of an earlier one is under way on its own thread: the first are not
        // waited for long.
        bool isGone = false;
        for (int tick = 0; tick < 5 && !isGone; tick++)
        {
            runner.Advance(100);
            isGone = SpinWait.SpinUntil(() => runner.Keyspace.KeyCount == 0, TimeSpan.FromMilliseconds(50 << (2 * tick)));
        }

        Assert.IsTrue(isGone);
    }

    [TestMethod]
    public async Task Tick_NothingButExpiry_TheStoreIsCleared()
    {
        await using KeyspaceRunner runner = Write();
        await runner.Keyspace.ReloadAsync();
        long full = runner.Store.SizeBytes;
        runner.Advance(100);
        await runner.Keyspace.TickAsync();
        runner.Advance(5000);

        await runner.Keyspace.TickAsync();

        Assert.IsLessThan(full - (Keys * "key:value".Length), runner.Store.SizeBytes);
        Assert.AreEqual(0, runner.Keyspace.Statistics.ResidentKeys);
    }

    [TestMethod]
    public async Task Tick_ManyElementsDue_AllGoAtOnce()
    {
        await using var runner = new KeyspaceRunner(new BagModule());
        runner.Run("BAG.PUT b last v");
        for (int i = 0; i < Keys; i++)
        {
            runner.Run($"BAG.PUT b element:{i} v {(i % 100) + 1}");
        }

        runner.Advance(100);
        await runner.Keyspace.TickAsync();

        // Reading would reap as well.
        long bytes = runner.Keyspace.Statistics.ResidentBytes;
        Assert.IsLessThan(Keys, bytes);
    }

    private static KeyspaceRunner Write(int database = 0, int deadlines = 100)
    {
        var runner = new KeyspaceRunner(new StringsModule(), new KeysModule());
        runner.Connection.Database = database;
        for (int i = 0; i < Keys; i++)
        {
            runner.Run($"SET key:{i} value PX {(i % deadlines) + 1}");
        }

        return runner;
    }
}
