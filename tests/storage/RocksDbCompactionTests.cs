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
    public async Task Reclaiming_WhileWritesFillLevelZero_DoesNotHoldUpItsCompaction()
    {
        var settings = new ProviderSettings(Provider.Settings, new Dictionary<string, string>());
        Fill(settings);
        using var db = new Database(Folder.Path, RocksDbSettings.Build(settings) + SlowDisk, cacheBytes: RowBytes);
        db.SetOption("disable_auto_compactions", "false");
        using var reclaimer = new SpaceReclaimer(db, Folder.Path, compactionThreads: 1);
        int FilesAt(int level) => int.Parse(db.GetProperty($"rocksdb.num-files-at-level{level}"), CultureInfo.InvariantCulture);

        OverwriteBothEnds(db);
        reclaimer.AddAll();
        await Eventually.HoldsAsync("the last level is being rewritten", () => FilesAt(5) > 0 && db.GetProperty("rocksdb.num-running-compactions") == "1");
        for (int file = 0; file < 2 * RocksDbSettings.NewFilesMerged; file++)
        {
            OverwriteBothEnds(db);
        }

        await Eventually.HoldsAsync("level 0 is compacted", () => FilesAt(0) < 2 * RocksDbSettings.NewFilesMerged);
        Assert.IsTrue(reclaimer.IsBusy);
    }

    private static void OverwriteBothEnds(Database db)
    {
        using var batch = new NativeBatch(0);
        batch.Put(RowKey.ToArray([0]), "first"u8);
        batch.Put(RowKey.ToArray([RowCount - 1]), "last"u8);
        db.Write(batch);
        db.Flush();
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
