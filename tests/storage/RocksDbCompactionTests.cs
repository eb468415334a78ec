using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb;
using Marekvs.Storage.RocksDb.Native;
using Marekvs.Testing;

namespace Marekvs.Storage.Tests;

[TestClass]
public sealed class RocksDbCompactionTests : StorageContract<RocksDbProvider>
{
    private const int RowCount = 64;
    private const int RowBytes = 1024 * 1024;

    /// <summary>The test's rows take three levels, and a minute to compact.</summary>
    private const string SlowDisk = ";max_bytes_for_level_base=1048576;rate_limiter_bytes_per_sec=1048576";

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Reclaiming_WhileWritesFillLevelZero_DoesNotHoldUpItsCompaction()
    {
        var settings = new ProviderSettings(Provider.Settings, new Dictionary<string, string>());
        Fill(settings);
        using var db = new Database(Folder.Path, RocksDbSettings.Build(settings) + SlowDisk, cacheBytes: RowBytes);
        using var control = new CompactionControl(db, Folder.Path) { IsWanted = true };
        using var reclaimer = new SpaceReclaimer(db, control, new RangeCompactor(db, control, compactionThreads: 1));
        OverwriteBothEnds(db);
        reclaimer.AddAll();
        await Eventually.HoldsAsync("the last level is being rewritten", () => IsRewritingLastLevel(db));
        for (int file = 0; file < 2 * RocksDbSettings.NewFilesMerged; file++)
        {
            OverwriteBothEnds(db);
        }

        await Eventually.HoldsAsync("level 0 is compacted", () => FilesAt(db, 0) < 2 * RocksDbSettings.NewFilesMerged);
        Assert.IsTrue(reclaimer.IsBusy);
    }

    /// <summary>Each row is a file, and reading one of them would fail. The range ends at a row, and gets a new one in the same batch.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Commit_OfALargeDeletedRange_DropsItsFilesUnreadAndKeepsAllOtherRows(bool isSorted)
    {
        const string Kept = "00 05 3F";
        using IStore store = Open(Folder.Path, ("writeBuffer", "1mb"));
        var random = new Random(1);
        for (byte row = 0; row < RowCount; row++)
        {
            var load = new WriteBatch();
            load.Put([row], Bytes(random, RowBytes));
            load.Sort();
            store.Load(load);
        }

        Damage(Directory.GetFiles(Folder.Path, "*.sst").Order(StringComparer.Ordinal).ElementAt(RowCount - 2));
        store.ClearCache();
        Assert.ThrowsExactly<StorageException>(() => store.Get([RowCount - 2]));
        using IStoreScan earlier = store.Scan([], [RowCount / 2]);
        var batch = new WriteBatch();
        batch.DeleteRange([1], [RowCount - 1]);
        batch.Put([5], Bytes(random, RowBytes));
        if (isSorted)
        {
            batch.Sort();
        }

        store.Commit(batch);
        using (TemporaryDirectory crashed = Folder.Copy())
        {
            // Opening it removes the files that are no longer live.
            using IStore recovered = Open(crashed.Path);
            Assert.AreEqual(Kept, Keys(Rows(recovered)));
            Assert.IsLessThan(4 * RowBytes, recovered.SizeBytes);
        }

        Assert.AreEqual(Kept, Keys(Rows(store)));
        Assert.HasCount(RowCount / 2, Rest(earlier));
        await Eventually.HoldsAsync("the files are unlinked", () => Directory.GetFiles(Folder.Path, "*.sst").Length <= 4);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task DropFiles_DuringACompaction_HasItRepeated()
    {
        var settings = new ProviderSettings(Provider.Settings, new Dictionary<string, string>());
        Fill(settings);
        using var db = new Database(Folder.Path, RocksDbSettings.Build(settings) + SlowDisk, cacheBytes: RowBytes);
        using var control = new CompactionControl(db, Folder.Path);
        var compactor = new RangeCompactor(db, control, compactionThreads: 1);
        using var reclaimer = new SpaceReclaimer(db, control, compactor);
        OverwriteBothEnds(db);
        reclaimer.AddAll();
        await Eventually.HoldsAsync("the last level is being rewritten", () => IsRewritingLastLevel(db));

        var range = new DeletedRange(RowKey.ToArray([0]), RowKey.ToArray([RowCount - 1]), Bytes: 0);
        compactor.DropFiles([range], () =>
        {
            using var batch = new NativeBatch(0);
            batch.DeleteRange(range.From, range.To);
            db.Write(batch);
        });

        await Eventually.HoldsAsync("the compaction has ended", () => !reclaimer.IsBusy);
        Assert.IsLessThan(RowBytes, db.SizeOf(range.From, RowKey.End));
    }

    /// <summary>Each batch rewrites both ends, so none of the files can move down unread.</summary>
    [TestMethod]
    public async Task CompactionBytes_CoverLevelZero_UntilItIsCompacted()
    {
        const int Files = 4;
        var random = new Random(1);
        for (int file = 0; file < Files; file++)
        {
            Commit(Store, batch => Array.ForEach<byte>([0, RowCount], row => batch.Put([row], Bytes(random, RowBytes))));
            Store.Flush();
        }

        Assert.AreEqual(2 * Files * RowBytes, Store.CompactionBytes, delta: RowBytes / 16);

        Store.Reclaim();
        await Eventually.HoldsAsync("the compaction has ended", () => !Store.IsReclaiming);
        Assert.AreEqual(2 * RowBytes, Store.CompactionBytes, delta: RowBytes / 16, "a delete would rewrite the one file");
    }

    /// <summary>A load goes to the lowest level in which it overlaps nothing.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(0, RowCount - 1)]
    [DataRow(5, 20)]
    [DataRow(RowCount - 2, RowCount - 1)]
    public void CompactionBytes_CoverALowerFile_WithTheFilesBelowIt(int first, int last)
    {
        FillLastLevel();

        Store.Load(SortedRows(first, last));

        Assert.AreEqual((2L + last - first + 1) * RowBytes, Store.CompactionBytes, delta: RowBytes / 4);
    }

    /// <summary>Directly above the last level, its file could only be compacted with all of that level at once.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void Commit_OfAWideSortedBatch_AboveEmptyLevels_NeedsNoLargeCompaction()
    {
        FillLastLevel();
        WriteBatch batch = SortedRows(0, RowCount - 1);

        Store.Commit(batch);

        Assert.IsLessThan(4 * RowBytes, Store.CompactionBytes);
        foreach (BatchRow row in batch)
        {
            Assert.IsTrue(row.Value.SequenceEqual(Store.Get(row.Key)));
        }
    }

    [TestMethod]
    public void Garbage_OfABatchThatIsRetried_CountsOnce()
    {
        var settings = new ProviderSettings(Provider.Settings, new Dictionary<string, string>());
        Fill(settings);
        using var db = new Database(Folder.Path, RocksDbSettings.Build(settings), cacheBytes: RowBytes);
        var estimate = new GarbageEstimate(db);
        var batch = new WriteBatch();
        batch.Delete([1]);
        foreach (bool isCommitted in (bool[])[false, false, true])
        {
            foreach (BatchRow row in batch)
            {
                estimate.Add(row);
            }

            estimate.EndBatch(isCommitted);
        }

        Assert.AreEqual(RowBytes, estimate.Bytes, delta: 100);
    }

    private static void Damage(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.Position = RowBytes / 2;
        file.Write(new byte[16]);
    }

    private static int FilesAt(Database db, int level) => int.Parse(db.GetProperty($"rocksdb.num-files-at-level{level}"), CultureInfo.InvariantCulture);

    private static bool IsRewritingLastLevel(Database db) => FilesAt(db, 5) > 0 && db.GetProperty("rocksdb.num-running-compactions") == "1";

    private static void OverwriteBothEnds(Database db)
    {
        using var batch = new NativeBatch(0);
        batch.Put(RowKey.ToArray([0]), "first"u8);
        batch.Put(RowKey.ToArray([RowCount - 1]), "last"u8);
        db.Write(batch);
        db.Flush();
    }

    private static WriteBatch SortedRows(params int[] rows)
    {
        var random = new Random(rows.Sum());
        var batch = new WriteBatch();
        Array.ForEach(rows, row => batch.Put([1, (byte)row], Bytes(random, RowBytes)));
        batch.Sort();
        return batch;
    }

    /// <summary>Each row is a file. The commit makes the levels small, and level 0 gets a row that overlaps none of the others.</summary>
    private void FillLastLevel()
    {
        Store.Resize(new StoreMemory(RowBytes, 2 * RowBytes));
        Commit(Store, static batch => batch.Put([0], [0]));
        Enumerable.Range(0, RowCount).ToList().ForEach(row => Store.Load(SortedRows(row)));
    }

    private void Fill(ProviderSettings settings)
    {
        using var db = new Database(Folder.Path, RocksDbSettings.Build(settings), cacheBytes: RowBytes);
        using var batch = new NativeBatch(0);
        var random = new Random(1);
        for (byte row = 0; row < RowCount; row++)
        {
            batch.Put(RowKey.ToArray([row]), Bytes(random, RowBytes));
        }

        db.Write(batch);
        db.Flush();
        db.Compact(RowKey.ToArray([0]), RowKey.End);
    }
}
