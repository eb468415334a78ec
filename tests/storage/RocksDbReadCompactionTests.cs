using Marekvs.Abstractions;
using Marekvs.Storage.RocksDb;
using Marekvs.Storage.RocksDb.Native;
using Marekvs.Testing;

namespace Marekvs.Storage.Tests;

[TestClass]
public sealed class RocksDbReadCompactionTests : StorageContract<RocksDbProvider>
{
    private const int RowBytes = 128 * 1024;

    private bool HasUsualTrigger =>
        File.ReadLines(Directory.GetFiles(Folder.Path, "OPTIONS-*").Max(StringComparer.Ordinal)!)
            .Contains($"  level0_file_num_compaction_trigger={RocksDbSettings.NewFilesMerged}");

    [TestMethod]
    [DataRow(false, false)]
    [DataRow(true, false)]
    [DataRow(true, true)]
    public async Task ManyReads_WithoutWrites_HaveLevelZeroCompacted(bool scans, bool isReopened)
    {
        WriteOverlappingFiles(4);
        if (isReopened)
        {
            Reopen().ReclaimDeleted();
        }

        Assert.IsGreaterThan(8 * RowBytes, Store.SizeBytes);

        await Eventually.HoldsAsync("level 0 is compacted", () =>
        {
            for (int read = 0; read < 10_000; read++)
            {
                Assert.IsTrue(scans ? Rows(Store, [1], [2]).Count == 0 : Store.Get([1]) is null);
            }

            return Store.SizeBytes < 3 * RowBytes;
        });
    }

    /// <summary>Four files have a megabyte, which about 700 scans or 11,000 lookups pay for.</summary>
    [TestMethod]
    [DataRow(4, 600, 0, false)]
    [DataRow(4, 800, 0, true)]
    [DataRow(4, 0, 10_000, false)]
    [DataRow(4, 0, 12_000, true)]
    [DataRow(4, 400, 6_000, true)]
    [DataRow(1, 4_000, 0, false)]
    public void Compaction_IsRequestedOnce_WhenReadsHaveCostAsMuch(int files, int scans, int lookups, bool isDue)
    {
        WriteOverlappingFiles(files);
        Close();
        using var db = new Database(Folder.Path, RocksDbSettings.Build(new ProviderSettings(Provider.Settings, new Dictionary<string, string>())), RowBytes);
        using var control = new CompactionControl(db, Folder.Path);
        using var reads = new ReadCompaction(db, control);
        for (int scan = 0; scan < scans; scan++)
        {
            reads.NoteScan();
        }

        reads.Check();
        bool wasRequested = !HasUsualTrigger;
        reads.NoteLookups(lookups);
        reads.Check();
        Assert.AreEqual(isDue, wasRequested || !HasUsualTrigger);

        reads.Check();
        Assert.IsTrue(HasUsualTrigger);
    }

    /// <summary>The reads end with the first check, so only the commit can restore the trigger.</summary>
    [TestMethod]
    public async Task Commit_AfterAnEarlyCompaction_LetsLevelZeroFillAgain()
    {
        WriteOverlappingFiles(4);
        for (int scan = 0; scan < ReadCompaction.ScansPerCheck; scan++)
        {
            Assert.IsEmpty(Rows(Store, [1], [2]));
        }

        await Eventually.HoldsAsync("level 0 is compacted", () => Store.SizeBytes < 3 * RowBytes);
        Put(Store, [1], [1]);

        Assert.IsTrue(HasUsualTrigger);
    }

    private void WriteOverlappingFiles(int count)
    {
        var random = new Random(1);
        for (int file = 0; file < count; file++)
        {
            Commit(Store, batch => Array.ForEach<byte>([0, 9], row => batch.Put([row], Bytes(random, RowBytes))));
            Store.Flush();
        }
    }
}
