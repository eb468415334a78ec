using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Runs;

namespace Marekvs.Storage.Tests.Runs;

/// <summary>Runs under power losses, a full disk and damage.</summary>
[TestClass]
public sealed class RunFaultTests
{
    private const int Keys = 1200;

    private readonly SimulatedDisk _disk = new();

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public void PowerLoss_AfterEveryFileOperation_LeavesWholeBatches(int seed)
    {
        (var random, var losses) = (new Random(seed), new Random(-seed));
        var model = new RowModel(random, Keys);
        using RunStore store = _disk.OpenStore();
        int cuts = 0;
        _disk.Changed = () =>
        {
            using RunStore restarted = _disk.CutPower(losses).OpenStore();
            Assert.IsGreaterThanOrEqualTo(store.DurableWatermark, restarted.Watermark);
            model.AssertHolds(restarted, losses);
            cuts++;
        };
        for (int i = 0; i < 60; i++)
        {
            store.Commit(model.NextBatch(store.Watermark, rowsMax: 120));
            (random.Next(8) switch { 0 => store.Flush, 1 => store.ReclaimDeleted, _ => (Action?)null })?.Invoke();
        }

        Assert.IsGreaterThan(400, cuts);
    }

    [TestMethod]
    public void PowerLoss_DuringTheMigration_IsResumedWithoutASecondCopy()
    {
        (var random, var losses) = (new Random(1), new Random(2));
        var model = new RowModel(random, Keys);
        for (int i = 0; i < 20; i++)
        {
            _disk.Others.Commit(model.NextBatch(_disk.Others.Watermark, rowsMax: 200));
        }

        var disk = new SimulatedDisk(_disk.Others);
        (long before, int cuts) = (disk.Others.SizeBytes, 0);
        disk.Changed = () =>
        {
            using RunStore restarted = disk.CutPower(losses).OpenStore(rangeBytes: 4096);
            model.AssertHolds(restarted, losses);
            Assert.IsLessThan(before * 5 / 4, disk.UsedBytes + disk.Others.SizeBytes);
            cuts++;
        };
        using RunStore store = disk.OpenStore(rangeBytes: 4096);
        model.AssertHolds(store, losses);
        Assert.IsLessThan(before / 10, disk.Others.SizeBytes);
        Assert.IsGreaterThan(20, cuts);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Commit_WhileTheDiskFillsAndEmpties_AppliesAllOrNothing(bool hidesCapacity)
    {
        var random = new Random(1);
        var model = new RowModel(random, Keys);
        using RunStore store = _disk.OpenStore();
        (int refused, _disk.HidesCapacity) = (0, hidesCapacity);
        for (int i = 0; i < 200; i++)
        {
            _disk.Capacity = _disk.UsedBytes + random.Next(30_000);
            ulong before = store.Watermark;
            try
            {
                store.Commit(model.NextBatch(before, rowsMax: 120));
            }
            catch (StorageException e)
            {
                Assert.Contains("Make room", e.Message);
                Assert.AreEqual((before, false), (store.Watermark, e.MustReopen));
                refused++;
                store.Reclaim();
            }

            model.AssertHolds(store, random);
            Assert.AreEqual(_disk.UsedBytes, store.SizeBytes, "no file is left over");
        }

        Assert.IsInRange(20, 180, refused);
    }

    [TestMethod]
    public void Commit_RefusedByTheOtherStore_LeavesNoRun()
    {
        using RunStore store = _disk.OpenStore();
        _disk.Others.FailsCommits = true;
        Assert.ThrowsExactly<StorageException>(() => store.Commit(BatchOf(RowModel.KeyOf(1))));
        Assert.IsNull(store.Get(RowModel.KeyOf(1)));
        Assert.IsEmpty(_disk.List());
    }

    [TestMethod]
    public void Get_AnyByteOfARunFlipped_FailsAndIsNeverAbsent()
    {
        byte[] key = RowModel.KeyOf(1);
        using (RunStore store = _disk.OpenStore())
        {
            store.Commit(BatchOf(key));
        }

        byte[] file = _disk.BytesOf(_disk.List().Single());
        for (int at = 0; at < file.Length; at++)
        {
            file[at] ^= 0x10;
            StorageException failure = Assert.ThrowsExactly<StorageException>(() =>
            {
                using RunStore store = _disk.OpenStore();
                store.Get(key);
            });
            Assert.Contains("restore", failure.Message);
            file[at] ^= 0x10;
        }
    }

    [TestMethod]
    public void Merge_OfADamagedRun_KeepsTheFailureUntilItsRowsAreDeleted()
    {
        byte[] key = RowModel.KeyOf(1);
        using RunStore store = _disk.OpenStore();
        store.Commit(BatchOf(key));
        _disk.BytesOf(_disk.List().Single())[12] ^= 1;
        for (int i = 2; i < 100; i++)
        {
            store.Commit(BatchOf(RowModel.KeyOf(i)));
            store.ReclaimDeleted();
        }

        Assert.ThrowsExactly<StorageException>(() => store.Get(key));
        Assert.IsNotNull(store.Get(RowModel.KeyOf(99)));
        Assert.IsLessThan(MergePolicy.RunsMax, _disk.List().Length, "newer runs are still merged");

        var delete = new WriteBatch();
        delete.DeleteRange(key.AsSpan(..4), [.. key[..3], (byte)(key[3] + 1)]);
        store.Commit(delete);
        store.Reclaim();
        Assert.IsNull(store.Get(key));
        Assert.ContainsSingle(_disk.List());
    }

    private static WriteBatch BatchOf(byte[] key)
    {
        var batch = new WriteBatch();
        batch.Put(key, "value"u8);
        return batch;
    }
}
