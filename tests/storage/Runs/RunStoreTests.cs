using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Runs;

namespace Marekvs.Storage.Tests.Runs;

/// <summary>What runs read and write, and what they give back.</summary>
[TestClass]
public sealed class RunStoreTests
{
    private const int Keys = 20_000;
    private const int ValueBytes = 100;

    private readonly SimulatedDisk _disk = new();
    private readonly Random _random = new(1);

    [TestMethod]
    [DataRow(0, 1)]
    [DataRow(0, 2)]
    [DataRow(3, 3)]
    [DataRow(3, 4)]
    public void Store_RandomBatchesWhileRangesSplit_AgreesWithTheModel(int threads, int seed)
    {
        var random = new Random(seed);
        var model = new RowModel(random, keys: 6000);
        using (RunStore store = _disk.OpenStore(threads))
        {
            for (int i = 0; i < 200; i++)
            {
                store.Commit(model.NextBatch(store.Watermark, rowsMax: random.Next(2) == 0 ? 400 : 5));
                (random.Next(20) switch { 0 => store.Reclaim, 1 => store.ReclaimDeleted, _ => (Action?)null })?.Invoke();
                model.AssertHolds(store, random);
            }
        }

        using RunStore reopened = _disk.OpenStore();
        model.AssertHolds(reopened, random);
        Assert.AreEqual(_disk.UsedBytes, reopened.SizeBytes);
    }

    [TestMethod]
    public void Get_AmongManyRuns_ReadsAboutOneBlock()
    {
        using RunStore store = Fill(rounds: 2);
        int[] numbers = [.. Enumerable.Range(0, Keys).Where(static number => number % 5 != 0)];
        Array.ForEach(numbers, number => store.Get(RowModel.KeyOf(number)));
        long before = _disk.Reads;
        Assert.IsTrue(numbers.All(number => store.Get(RowModel.KeyOf(number)) is { Length: ValueBytes }));
        Assert.IsLessThan(1.2, (double)(_disk.Reads - before) / numbers.Length);
    }

    [TestMethod]
    public void Reads_OfBlocksThatAreNotCached_AskForAllBeforeTheyWait()
    {
        using RunStore store = Fill(rounds: 1);
        byte[][] keys = [.. Enumerable.Range(1, 16).Select(RowModel.KeyOf)];
        Assert.IsTrue(store.TryGetAtOnce(keys[0], out byte[]? value));
        Assert.HasCount(ValueBytes, value!);

        _disk.IsCached = false;
        _disk.Reading = static () => Assert.Fail("it has waited");
        Assert.IsFalse(store.TryGetAtOnce(keys[0], out _));

        long before = _disk.Prefetches;
        _disk.Reading = () => Assert.AreEqual(keys.Length, _disk.Prefetches - before);
        Assert.IsTrue(store.MultiGet(keys).All(static found => found is not null));
    }

    [TestMethod]
    public void Scan_OfAGroupThatNewerRunsLack_ReadsOnlyTheOldest()
    {
        using RunStore store = _disk.OpenStore();
        store.Commit(Batch([5, 40, 75], isDelete: false));
        Array.ForEach([10, 15], number => store.Commit(Batch([1, number, 35], isDelete: false)));
        byte[] group = RowModel.KeyOf(5)[..SimulatedDisk.GroupBytes];
        int count()
        {
            using IStoreScan scan = store.Scan(group, [.. group, .. Enumerable.Repeat(byte.MaxValue, 80)]);
            return Enumerable.Range(0, 9).Count(_ => scan.MoveNext());
        }

        Assert.AreEqual(3, count());
        long before = _disk.Reads;
        Assert.AreEqual((3, before + 1), (count(), _disk.Reads));
    }

    [TestMethod]
    public void ScanAtOnce_OfRowsThatAreNotCachedOrMany_StallsWithoutWaiting()
    {
        using RunStore store = Fill(rounds: 1);
        _disk.Reading = static () => Assert.Fail("it has waited");
        foreach (bool isCached in new[] { true, false })
        {
            (_disk.IsCached, int rows) = (isCached, 0);
            using IStoreScan scan = store.TryScanAtOnce([SimulatedDisk.Table], [SimulatedDisk.Table + 1], reverse: false)!;
            while (scan.MoveNext())
            {
                rows++;
            }

            Assert.IsTrue(scan.HasStalled);
            Assert.IsInRange(isCached ? 100 : 0, isCached ? Keys / 4 : 0, rows);
        }
    }

    [TestMethod]
    public void Get_AmongKeysWithALongCommonStart_ReadsOneBlock()
    {
        using RunStore store = _disk.OpenStore();
        store.Commit(Batch(Enumerable.Range(0, 900).Select(static number => 70 * number), isDelete: false));
        store.Get(RowModel.KeyOf(0));
        long before = _disk.Reads;
        Assert.IsNotNull(store.Get(RowModel.KeyOf(70 * 450)));
        Assert.AreEqual(before + 1, _disk.Reads);
    }

    [TestMethod]
    public void Get_WhileTheOtherStoreShowsABatch_ShowsItToo()
    {
        using RunStore store = _disk.OpenStore();
        (byte[] key, byte[]? seen) = (RowModel.KeyOf(1), null);
        _disk.Others.RefusesBatch = _ => store.Get(key) is not null;
        _disk.Others.AfterCommit = () => seen = store.Get(key);
        store.Commit(Batch([1], isDelete: false));
        Assert.IsNotNull(seen);
    }

    [TestMethod]
    public void Overwrites_ManyTimes_TakeBoundedSpaceAndWrites()
    {
        const int Rounds = 6;
        const long RowBytes = ValueBytes + 27;
        using RunStore store = Fill(Rounds);
        Assert.IsLessThan(Keys * RowBytes * 3 / 2, _disk.UsedBytes);
        Assert.IsLessThan(6 * Rounds * Keys * RowBytes, _disk.WrittenBytes);
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public void FullMerges_AfterAFewChanges_KeepAllOtherBlocksIntact(int seed)
    {
        var random = new Random(seed);
        var model = new RowModel(random, Keys);
        using RunStore store = _disk.OpenStore(rangeBytes: 64 * 1024);
        for (int i = 0; i < 30; i++)
        {
            store.Commit(model.NextBatch(store.Watermark, rowsMax: i < 10 ? 400 : 30));
            store.Reclaim();
            model.AssertHolds(store, random);
        }
    }

    [TestMethod]
    public void Batches_InKeyOrder_AreMergedAboutOnce()
    {
        using RunStore store = _disk.OpenStore(rangeBytes: 256 * 1024);
        long bytes = 0;
        foreach (int[] some in Enumerable.Range(0, Keys).OrderBy(RowModel.KeyOf, ByteOrder.Instance).Chunk(Keys / 40))
        {
            WriteBatch batch = Batch(some, isDelete: false);
            bytes += batch.ByteCount;
            store.Commit(batch);
        }

        store.Flush();
        Assert.IsLessThan(2 * bytes, _disk.WrittenBytes);
        Assert.IsLessThan(bytes * 3 / 4, _disk.UsedBytes, "they are compressed");
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void ReclaimDeleted_AfterMostRowsAreDeleted_ReturnsTheirSpace(bool asRange)
    {
        using RunStore store = Fill(rounds: 1);
        long before = _disk.UsedBytes;
        WriteBatch deletes = Batch(Enumerable.Range(0, Keys).Where(number => !asRange && number % 7 != 0), isDelete: true);
        foreach (byte table in new byte[] { SimulatedDisk.Table, SimulatedDisk.Table + 1 })
        {
            deletes.DeleteRange([table, 0, 0], [table, 0, asRange ? (byte)1 : (byte)0]);
        }

        store.Commit(deletes);
        store.ReclaimDeleted();
        Assert.IsLessThan(before / 5, _disk.UsedBytes);
        Assert.IsNotNull(store.Get(RowModel.KeyOf(7)));
    }

    [TestMethod]
    public void Run_OfThreeChanges_HasTheseBytes()
    {
        using RunStore store = _disk.OpenStore();
        var batch = new WriteBatch();
        batch.DeleteRange([SimulatedDisk.Table, 7], [SimulatedDisk.Table, 8]);
        batch.Put([SimulatedDisk.Table, 1], "ab"u8);
        batch.Delete([SimulatedDisk.Table, 2]);
        store.Commit(batch);
        const string Block = "AF3573FF00000000" + "020410016162" + "02001002";
        const string Index = "9FE26B5F00000000" + "08000000" + "80200280200800A8" + "0000000000000000" + "0000000012000000";
        const string Footer = "C2FA99AA00000000" + "020101" + "021001" + "03100200" + "08" + "0000000000000000" + "01" + "1224" + "01" + "021007" + "021008";
        Assert.AreEqual(Block + Index + Footer, Convert.ToHexString(_disk.BytesOf(_disk.List().Single())));
        Assert.AreEqual("02" + "0102365B" + "01" + "01100112" + "0102", Convert.ToHexString(_disk.Others.Get([SimulatedDisk.Table])!));
    }

    /// <summary>Writes every key once in each round, in 40 batches.</summary>
    private RunStore Fill(int rounds)
    {
        RunStore store = _disk.OpenStore(rangeBytes: 512 * 1024);
        int[] numbers = [.. Enumerable.Range(0, Keys)];
        for (int round = 0; round < rounds; round++)
        {
            _random.Shuffle(numbers);
            foreach (int[] some in numbers.Chunk(Keys / 40))
            {
                store.Commit(Batch(some, isDelete: false));
            }
        }

        store.Flush();
        return store;
    }

    private WriteBatch Batch(IEnumerable<int> numbers, bool isDelete)
    {
        var batch = new WriteBatch();
        foreach (int number in numbers)
        {
            byte[] value = new byte[ValueBytes];
            _random.NextBytes(value.AsSpan(0, ValueBytes / 2));
            if (isDelete)
            {
                batch.Delete(RowModel.KeyOf(number));
            }
            else
            {
                batch.Put(RowModel.KeyOf(number), value);
            }
        }

        return batch;
    }
}
