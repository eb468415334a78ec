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

        DeleteRange(store, key[..4], [.. key[..3], (byte)(key[3] + 1)]);
        store.Reclaim();
        Assert.IsNull(store.Get(key));
        Assert.ContainsSingle(_disk.List());
    }

    /// <summary>The damage is in the first, a random and the last block of each section, and in its index.</summary>
    [TestMethod]
    public void Damage_WhoseReportedRangeIsDeleted_LeavesAllOtherRows()
    {
        const long UnmergedBytes = 16 * 1024 * 1024;
        byte[][] keys = [.. Enumerable.Range(0, 22_000).Select(RowModel.KeyOf).Order(ByteOrder.Instance)];
        using (RunStore store = _disk.OpenStore(rangeBytes: UnmergedBytes))
        {
            store.Commit(BatchOf(keys));
        }

        long id = _disk.List().Single();
        using var layout = RunLayout.Open(_disk.Others.Get([SimulatedDisk.Table])!, _disk, new IndexMemory());
        RunFooter footer = layout.Runs.Single().Footer;
        var random = new Random(1);
        foreach (long at in footer.Sections.SelectMany(section => new[] { section.Start, random.NextInt64(section.Start, section.IndexAt), section.IndexAt - 1, section.IndexAt }))
        {
            _disk.BytesOf(id)[at] ^= 1;
            using RunStore store = _disk.CutPower(random).OpenStore(rangeBytes: UnmergedBytes);
            Assert.ThrowsExactly<StorageException>(() => Count(store, reverse: at % 2 == 0));
            (byte[] from, byte[] to) = store.FindDamage().Single();
            byte[][] lost = Array.FindAll(keys, key => ByteOrder.Instance.Compare(key, from) >= 0 && ByteOrder.Instance.Compare(key, to) < 0);

            DeleteRange(store, lost[^1], to);
            Assert.AreEqual(Convert.ToHexString(lost[^1]), Convert.ToHexString(store.FindDamage().Single().To));
            DeleteRange(store, from, to);
            Assert.AreEqual((keys.Length - lost.Length, keys.Length - lost.Length), (Count(store, reverse: false), Count(store, reverse: true)));
            Assert.IsEmpty(store.FindDamage());
            _disk.BytesOf(id)[at] ^= 1;
        }

        Assert.HasCount(2, footer.Sections);
    }

    private static int Count(RunStore store, bool reverse)
    {
        using IStoreScan scan = store.Scan([], [], reverse);
        return Enumerable.Range(0, int.MaxValue).First(_ => !scan.MoveNext());
    }

    private static void DeleteRange(RunStore store, byte[] from, byte[] to)
    {
        var batch = new WriteBatch();
        batch.DeleteRange(from, to);
        store.Commit(batch);
    }

    private static WriteBatch BatchOf(params byte[][] keys)
    {
        var batch = new WriteBatch();
        Array.ForEach(keys, key => batch.Put(key, "value"u8));
        return batch;
    }
}
