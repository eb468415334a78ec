using Marekvs.Abstractions.Storage;
using Marekvs.Storage.LiteDb;
using Marekvs.Testing;

namespace Marekvs.Storage.Tests;

/// <summary>The disk space and the memory that LiteDB takes.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LiteDbSpaceTests : StorageContract<LiteDbProvider>
{
    private readonly Random _random = new(1);
    private readonly SortedDictionary<int, byte[]> _model = [];

    private string Database => Folder.Combine("rows.db");

    [TestMethod]
    public async Task Compaction_BesideCommitsAndAScan_KeepsRowsAndWatermark()
    {
        Store.Commit(Puts(0, 4000, valueBytes: 4000));
        Store.Commit(Deletes(1000, 4000));
        Store.Flush();
        long before = Store.SizeBytes;
        string atScan = Describe(_model);
        using IStoreScan scan = Store.Scan([], []);

        Store.ReclaimDeleted();
        ulong watermark = 0;
        await Eventually.HoldsAsync("the compaction has ended", () =>
        {
            WriteBatch batch = RandomChange();
            batch.Watermark = ++watermark;
            Store.Commit(batch);
            return !Store.IsReclaiming;
        });

        Assert.AreEqual(atScan, Describe(Rest(scan)));
        Assert.AreEqual(Describe(_model), Describe(Rows(Reopen())));
        Assert.AreEqual(watermark, Store.Watermark);
        Assert.IsLessThan(before / 2, Store.SizeBytes);
    }

    [TestMethod]
    public void Copy_KilledAtEveryStep_LeavesTheDurableRows()
    {
        Store.Commit(Puts(0, 1000, valueBytes: 100));
        Close();
        using var source = new LiteDbFile(Database, isRepair: false);
        using var copy = new CompactedCopy(Database);
        for (bool hasMore = true; hasMore;)
        {
            hasMore = copy.CopyNext(source.Rows);
            for (int i = 0; i < 10; i++)
            {
                WriteBatch batch = RandomChange();
                source.Commit(rows => rows.Apply(batch), watermark: 7);
                copy.Follow(batch);
            }

            source.Checkpoint();
            AssertSurvivesACrash();
        }

        copy.Finish(source.State);
        AssertSurvivesACrash();
        source.Dispose();
        copy.Replace();
        AssertSurvivesACrash();
    }

    /// <summary>Rows of 3,300 bytes fill their pages worst.</summary>
    [TestMethod]
    [DataRow(10)]
    [DataRow(3300)]
    [DataRow(8200)]
    public void FreeShare_WithoutDeletes_IsTooSmallForACompaction(int valueBytes)
    {
        using var file = new LiteDbFile(Database, isRepair: false);
        file.Commit(rows => rows.Apply(Puts(0, valueBytes < 100 ? 5000 : 500, valueBytes)), watermark: 1);
        Assert.IsLessThan(0.15, file.FreeShare);
    }

    [TestMethod]
    [DataRow(800, 60_000)]
    [DataRow(1, 48_000_000)]
    public void PageCache_AfterALargeBatchAndItsDeletion_StaysSmall(int count, int valueBytes)
    {
        using var file = new LiteDbFile(Database, isRepair: false);
        file.Commit(rows => rows.Apply(Puts(0, count, valueBytes)), watermark: 1);
        file.Commit(rows => rows.Apply(Deletes(0, count)), watermark: 2);
        Assert.IsLessThan(24 * 1024 * 1024, file.CacheBytes);
    }

    [TestMethod]
    public void LargeBatch_ThatFailsHalfway_IsRefusedWhole()
    {
        Store.Commit(Puts(0, 10, valueBytes: 100));
        Close();
        using (var file = new LiteDbFile(Database, isRepair: false))
        {
            Assert.ThrowsExactly<IOException>(() => file.Commit(
                rows =>
                {
                    rows.Put([9], new byte[5_000_000]);
                    rows.DeleteRange([], [9]);
                    rows.Put([9], new byte[5_000_000]);
                    throw new IOException();
                },
                watermark: 1));
        }

        using (var repaired = new LiteDbFile(Database, isRepair: true))
        {
            Assert.AreEqual(StoreState.Incomplete, repaired.State);
        }

        Assert.AreEqual(Describe(_model), Describe(Rows(Store)));
    }

    [TestMethod]
    [OSCondition(OperatingSystems.Linux)]
    public void Open_FileLargerThanTwoGigabytes_HasItsRows()
    {
        Store.Commit(Puts(0, 10, valueBytes: 100));
        Close();
        using (FileStream sparse = File.OpenWrite(Database))
        {
            sparse.SetLength(3L << 30);
        }

        Assert.AreEqual(Describe(_model), Describe(Rows(Store)));
    }

    private static byte[] Key(int number) => [(byte)(number >> 8), (byte)number];

    private static string Describe(SortedDictionary<int, byte[]> model) => Describe(model.Select(row => (Key(row.Key), row.Value)));

    private static string Describe(IEnumerable<(byte[] Key, byte[] Value)> rows) =>
        string.Join(' ', rows.Select(row => $"{Convert.ToHexString(row.Key)}={row.Value.Length}:{Convert.ToHexString(row.Value, 0, 8)}"));

    private void AssertSurvivesACrash()
    {
        using TemporaryDirectory crashed = Folder.Copy();
        using IStore store = Open(crashed.Path);
        Assert.AreEqual(Describe(_model), Describe(Rows(store)));
        Assert.AreEqual(7UL, store.Watermark);
        Assert.IsEmpty(Directory.GetFiles(crashed.Path, "*compacted*"));
    }

    private WriteBatch RandomChange() => _random.Next(1100) is var at && at % 3 == 0 ? Deletes(at, at + 3) : Puts(at, at + 2, valueBytes: 50);

    private WriteBatch Puts(int from, int to, int valueBytes)
    {
        var batch = new WriteBatch();
        for (int number = from; number < to; number++)
        {
            batch.Put(Key(number), _model[number] = Bytes(_random, valueBytes));
        }

        return batch;
    }

    private WriteBatch Deletes(int from, int to)
    {
        var batch = new WriteBatch();
        batch.DeleteRange(Key(from), Key(to));
        for (int number = from; number < to; number++)
        {
            _model.Remove(number);
        }

        return batch;
    }
}
