using System.Buffers.Binary;
using System.Globalization;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb;
using Marekvs.Testing;

namespace Marekvs.Storage.Tests;

[TestClass]
public sealed class RocksDbReadTests : StorageReadContract<RocksDbProvider>;

[TestClass]
public sealed class RocksDbWriteTests : StorageWriteContract<RocksDbProvider>;

[TestClass]
public sealed class RocksDbThreadTests : StorageThreadContract<RocksDbProvider>;

[TestClass]
public sealed class RocksDbModelTests : StorageModelContract<RocksDbProvider>
{
    [TestMethod]
    [DataRow(1)]
    [DataRow(3)]
    public void Commit_OfLargeSortedBatches_IsDurableAtOnceWithAllBefore(int partCount)
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("writeBuffer", "1mb"));
        var random = new Random(1);
        byte[] prefix = Bytes(random, 1100);
        var model = new SortedDictionary<byte[], byte[]>(ByteOrder.Instance);
        for (ulong watermark = 1; watermark <= 3; watermark++)
        {
            Commit(store, batch => FillRandom(batch, model, random, prefix));
            WriteBatch[] parts = [.. Enumerable.Range(0, partCount).Select(static _ => new WriteBatch())];
            foreach (WriteBatch part in parts)
            {
                while (part.ByteCount < store.BatchBytes / 4)
                {
                    FillRandom(part, model, random, prefix);
                }

                part.Sort();
            }

            parts[^1].Watermark = watermark;
            store.Commit(WriteBatch.Join(parts));
            Assert.AreEqual(watermark, store.DurableWatermark);
            using TemporaryDirectory copy = folder.Copy();
            using IStore crashed = Open(copy.Path);
            Assert.AreEqual(Describe([.. model.Select(row => (row.Key, row.Value))]), Describe(Rows(crashed)));
        }
    }

    [TestMethod]
    public void Load_IsDurableAtOnceWithAllBefore_AndReplacesWhatWasThere()
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path);
        var random = new Random(1);
        byte[] prefix = Bytes(random, 1100);
        var model = new SortedDictionary<byte[], byte[]>(ByteOrder.Instance);
        for (byte round = 1; round <= 4; round++)
        {
            Commit(store, batch =>
            {
                FillRandom(batch, model, random, prefix);
                batch.Watermark = round;
            });

            // Rows of one first byte, or of several; none in the end.
            var loaded = new WriteBatch();
            IEnumerable<byte[]> keys = round switch { 1 => [[1, round], [1, round, 0]], 4 => [], _ => [[1, round], .. model.Keys.TakeLast(5)] };
            foreach (byte[] key in keys)
            {
                loaded.Put(key, model[key] = Bytes(random, 100));
            }

            loaded.Sort();
            store.Load(loaded);
            using TemporaryDirectory copy = folder.Copy();
            using IStore crashed = Open(copy.Path);
            Assert.AreEqual(round, crashed.Watermark);
            Assert.AreEqual(Describe([.. model.Select(row => (row.Key, row.Value))]), Describe(Rows(crashed)));
        }
    }
}

[TestClass]
public sealed class RocksDbOpenTests : StorageOpenContract<RocksDbProvider>
{
    protected override IEnumerable<string> DataFiles(string directory) =>
        Directory.EnumerateFiles(directory).Where(file => file.EndsWith(".sst", StringComparison.Ordinal)
            || Path.GetFileName(file).StartsWith("MANIFEST", StringComparison.Ordinal));
}

/// <summary>What is particular to this provider.</summary>
[TestClass]
public sealed class RocksDbTests : StorageContract<RocksDbProvider>
{
    [TestMethod]
    public void DeleteRange_Large_GivesTheDiskBack()
    {
        const int Rows = 32;
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("compression", "none"));
        var batch = new WriteBatch();
        byte[] value = new byte[1024 * 1024];
        for (byte i = 0; i < Rows; i++)
        {
            batch.Put([1, i], value);
        }

        batch.Put([2], "stays"u8);
        store.Commit(batch);
        store.Flush();
        Assert.IsGreaterThan(Rows * value.Length, store.SizeBytes);

        batch.Clear();
        batch.DeleteRange([1], [2]);
        batch.Put([1, 7], "new"u8);
        store.Commit(batch);
        Assert.IsTrue(
            SpinWait.SpinUntil(() => store.SizeBytes < value.Length, TimeSpan.FromSeconds(30)), $"{store.SizeBytes} bytes");
        CollectionAssert.AreEqual("new"u8.ToArray(), store.Get([1, 7]));
        CollectionAssert.AreEqual("stays"u8.ToArray(), store.Get([2]));
        Assert.IsNull(store.Get([1, 8]));
    }

    [TestMethod]
    public void Loads_LeaveTheirSmallFilesUnmerged_UntilTheyEnd()
    {
        const int Loads = 40;
        int files() => Directory.GetFiles(Folder.Path, "*.sst", SearchOption.AllDirectories).Length;
        for (byte i = 0; i < Loads; i++)
        {
            var batch = new WriteBatch();
            batch.Put([1, i], "record"u8);
            batch.Put([2, i], "among the others"u8);
            batch.Put([3], [i]);
            batch.Sort();
            Store.Load(batch);
            Put(Store, [0], [i]);
        }

        Assert.IsGreaterThanOrEqualTo(2 * Loads, files());
        Store.EndLoads();
        Assert.IsTrue(SpinWait.SpinUntil(() => files() < 2 * Loads, TimeSpan.FromSeconds(30)));
        Assert.HasCount((2 * Loads) + 2, Rows(Store));
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(37)]
    [DataRow(80)]
    public void Open_AfterACrash_HoldsAWholePrefixOfTheBatches(int flushAt)
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("writeBuffer", "64kb"), ("compression", "none"));
        var random = new Random(flushAt);
        for (int i = 1; i <= 80; i++)
        {
            // Small write buffers: files appear in the background in the middle of this.
            CommitBatch(store, random, i);
            if (i == flushAt)
            {
                store.Flush();
            }
        }

        ulong durable = store.DurableWatermark;
        using TemporaryDirectory copy = folder.Copy();
        using IStore crashed = Open(copy.Path);
        TestContext.WriteLine($"durable {durable}, after the crash {crashed.Watermark}");
        Assert.IsGreaterThanOrEqualTo((ulong)flushAt, durable);
        Assert.IsGreaterThanOrEqualTo(durable, crashed.Watermark);
        for (int i = 1; i <= 80; i++)
        {
            byte[] first = Prefixed(i, 0);
            byte[] last = Prefixed(i, 1);
            bool expected = (ulong)i <= crashed.Watermark;
            Assert.AreEqual(expected, crashed.Get(first) is not null, $"first row of batch {i}");
            Assert.AreEqual(expected, crashed.Get(last) is not null, $"last row of batch {i}");
        }
    }

    [TestMethod]
    public void DurableWatermark_BuffersWrittenInTheBackground_Rises()
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("writeBuffer", "64kb"));
        var random = new Random(3);
        int i = 0;
        while (store.DurableWatermark == 0 && i < 100_000)
        {
            CommitBatch(store, random, ++i);
        }

        TestContext.WriteLine($"risen after {i} batches");
        Assert.IsGreaterThan(0UL, store.DurableWatermark);
        Assert.IsLessThanOrEqualTo((ulong)i, store.DurableWatermark);
    }

    [TestMethod]
    [DataRow("none")]
    [DataRow("lz4")]
    [DataRow("zstd")]
    public void Open_EachCompression_Works(string compression)
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("compression", compression));
        Put(store, "k"u8, new byte[100_000]);
        store.Flush();
        AssertValue(new byte[100_000], store.Get("k"u8), "value");
    }

    [TestMethod]
    [DataRow("1", 0)]
    [DataRow("4", 24)]
    public void Resize_AsksForTheAdditionalCompactionThreads(string threads, int megabytes)
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("compactionThreads", threads));
        Assert.AreEqual(megabytes << 20, store.Resize(new StoreMemory(1 << 20, 4 << 20)).ThreadBytes);
    }

    [TestMethod]
    [DataRow(0, 1, 1, 1)]
    [DataRow(29, 4, 3, 2)]
    [DataRow(100, 5, 3, 3)]
    public void Resize_RunsOnlyTheCompactionThreadsThatFit(long megabytes, int threads, int compactions, int subcompactions)
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("compactionThreads", "5"));
        StoreMemory taken = store.Resize(new StoreMemory(1 << 20, 4 << 20) { ThreadBytesMax = megabytes << 20 });

        Assert.AreEqual((threads - 1) * 8 << 20, taken.ThreadBytes);
        string[] options = File.ReadAllLines(Directory.GetFiles(folder.Path, "OPTIONS-*").Max(StringComparer.Ordinal)!);
        Assert.Contains($"  max_background_compactions={compactions}", options);
        Assert.Contains($"  max_subcompactions={subcompactions}", options);
    }

    [TestMethod]
    [DataRow(2, 1024, 1)]
    [DataRow(32, 1024, 8)]
    [DataRow(32, 64, 3)]
    [DataRow(32, 20, 1)]
    public void CompactionThreads_ByDefault_FollowTheCoresAndTheCache(int cores, long cacheMegabytes, int threads) =>
        Assert.AreEqual(threads, RocksDbSettings.AutoCompactionThreads(cores, cacheMegabytes << 20));

    [TestMethod]
    public void Resize_WithALimit_OverridesLargerSettings()
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("blockCache", "1gb"), ("writeBuffer", "1mb"));
        StoreMemory taken = store.Resize(new StoreMemory(20 << 20, 22 << 20) { IsLimit = true });
        Assert.AreEqual((20L << 20, 2L << 20), (taken.CacheBytes, taken.WriteBufferBytes));
    }

    [TestMethod]
    public async Task Resize_SetsWhatTheSettingsLeaveOpen()
    {
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("blockCache", "1000"));
        StoreMemory taken = store.Resize(new StoreMemory(1 << 20, 4 << 20));
        Assert.AreEqual((1000L, 4L << 20), (taken.CacheBytes, taken.WriteBufferBytes));

        var random = new Random(1);
        for (int i = 1; i <= 1000; i++)
        {
            CommitBatch(store, random, i);
        }

        await Eventually.HoldsAsync("the smaller buffer is flushed", () => store.DurableWatermark > 0);
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(1)]
    [DataRow(200)]
    public void MultiGet_OfRowsInFilesAndMemory_AgreesWithGet(int count)
    {
        var random = new Random(count);
        byte[][] keys = [[], .. Enumerable.Range(1, 60).Select(i => Bytes(random, i * 7))];
        Commit(Store, batch => Array.ForEach(keys[..30], key => batch.Put(key, key)));
        Store.Flush();
        Commit(Store, batch => Array.ForEach(keys[20..50], key => batch.Put(key, Bytes(random, random.Next(3)))));
        Commit(Store, batch => batch.DeleteRange([100], [130]));

        byte[][] wanted = random.GetItems(keys, count);
        byte[]?[] values = Store.MultiGet(wanted);
        Assert.HasCount(count, values);
        for (int i = 0; i < count; i++)
        {
            AssertValue(Store.Get(wanted[i]), values[i], $"key {i}");
        }
    }

    [TestMethod]
    public void Open_UnknownCompression_SaysWhatToWrite()
    {
        using var folder = new TemporaryDirectory();
        StorageException e = Assert.ThrowsExactly<StorageException>(() => Open(folder.Path, ("compression", "lzma")));
        Assert.Contains("none, lz4 or zstd", e.Message);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Scan_OverDeletedRows_CountsThem(bool reverse)
    {
        var batch = new WriteBatch();
        for (byte i = 1; i <= 100; i++)
        {
            Put(Store, [9, i], [i]);
            batch.Delete([9, i]);
        }

        Store.Commit(batch);
        using IStoreScan scan = Store.Scan([9], [10], reverse);
        long before = scan.Skipped;

        Assert.IsFalse(scan.MoveNext());
        Assert.AreEqual(100, scan.Skipped - before);
    }

    [TestMethod]
    public void Get_KeyPresentOrAbsent_AllocatesOnlyTheValue()
    {
        Put(Store, "k"u8, new byte[100]);
        Store.Get("k"u8);
        Store.Get("absent"u8);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 100; i++)
        {
            Store.Get("k"u8);
            Store.Get("absent"u8);
        }

        Assert.AreEqual(128 * 100, GC.GetAllocatedBytesForCurrentThread() - before, 1000);
    }

    [TestMethod]
    [OSCondition(OperatingSystems.Linux)]
    [DataRow("32mb")]
    [DataRow("1mb")]
    public void LargeValue_IsNotReadForItsNeighbours(string writeBuffer)
    {
        const int Large = 2 * 1024 * 1024;
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("compression", "none"), ("blockCache", "1mb"), ("writeBuffer", writeBuffer));
        Commit(store, batch =>
        {
            for (byte partition = 0; partition < 100; partition++)
            {
                batch.Put([1, 0, 0, 0, partition, 7], "small"u8);
            }

            batch.Put([1, 0, 0, 0, 200, 7], new byte[Large]);
            batch.Sort();
        });
        store.Flush();

        long before = BytesReadByThread();
        for (byte partition = 0; partition < 200; partition++)
        {
            Assert.HasCount(partition < 100 ? 1 : 0, Rows(store, [1, 0, 0, 0, partition], [1, 0, 0, 0, (byte)(partition + 1)]));
            Assert.AreEqual(partition < 100, store.Get([1, 0, 0, 0, partition, 7]) is not null);
        }

        // Filters err now and then.
        Assert.IsLessThan(10, (BytesReadByThread() - before) / Large);
    }

    [TestMethod]
    [OSCondition(OperatingSystems.Linux)]
    public void ScanOnce_OfMoreThanTheCacheHolds_PushesNothingOut()
    {
        const int ValueBytes = 20_000;
        using var folder = new TemporaryDirectory();
        using IStore store = Open(folder.Path, ("compression", "none"), ("blockCache", "2mb"));
        byte[][] keys = [.. Enumerable.Range(0, 1000).Select(i => new[] { (byte)(i >> 8), (byte)i })];
        Commit(store, batch => Array.ForEach(keys, key => batch.Put(key, new byte[ValueBytes])));
        store.Flush();
        Assert.IsNotNull(store.Get(keys[0]));
        using (IStoreScan scan = store.ScanOnce(keys[1], keys[^1]))
        {
            Assert.AreEqual(Keys(keys[1..^1]), Keys(Rest(scan)));
        }

        long before = BytesReadByThread();
        Assert.IsNotNull(store.Get(keys[0]));
        Assert.IsLessThan(ValueBytes, BytesReadByThread() - before);
    }

    [TestMethod]
    public void Scan_BetweenShortKeysOfSeveralFiles_MissesNothing()
    {
        byte[] digits = [0, 1, 255];
        List<byte[]> keys = [[7, 7]];
        for (int i = 0; keys[i].Length < 6; i++)
        {
            keys.AddRange([.. digits.Select(digit => (byte[])[.. keys[i], digit])]);
        }

        keys.Sort(ByteOrder.Instance);
        keys.RemoveAt(0);
        foreach (IGrouping<int, (int Index, byte[] Item)> file in keys.Index().GroupBy(key => key.Index % 7))
        {
            Commit(Store, batch => file.ToList().ForEach(key => batch.Put(key.Item, [])));
            Store.Flush();
        }

        Commit(Store, batch => batch.DeleteRange(keys[50], keys[70]));
        Store.Flush();
        for (int from = 0; from < keys.Count; from++)
        {
            for (int to = from; to < Math.Min(keys.Count, from + 15); to++)
            {
                int left = Enumerable.Range(from, to - from).Count(i => i is < 50 or >= 70);
                Assert.HasCount(left, Rows(Store, keys[from], keys[to]));
                Assert.HasCount(left, Rows(Store, keys[from], keys[to], reverse: true));
            }
        }
    }

    private static long BytesReadByThread() =>
        long.Parse(File.ReadLines("/proc/thread-self/io").First().Split(' ')[1], CultureInfo.InvariantCulture);

    private static void CommitBatch(IStore store, Random random, int number) => Commit(store, batch =>
    {
        batch.Put(Prefixed(number, 0), []);
        for (int i = 0; i < 20; i++)
        {
            batch.Put(Bytes(random, 12), Bytes(random, 200));
        }

        batch.Put(Prefixed(number, 1), []);
        batch.Watermark = (ulong)number;
    });

    private static byte[] Prefixed(int batch, byte position)
    {
        byte[] key = [(byte)'#', 0, 0, 0, 0, position];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(1), batch);
        return key;
    }
}
