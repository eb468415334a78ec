using Marekvs.Abstractions.Storage;
using Marekvs.Storage.LiteDb;
using Marekvs.Testing;

namespace Marekvs.Storage.Tests;

[TestClass]
public sealed class LiteDbReadTests : StorageReadContract<LiteDbProvider>;

[TestClass]
public sealed class LiteDbWriteTests : StorageWriteContract<LiteDbProvider>;

[TestClass]
public sealed class LiteDbThreadTests : StorageThreadContract<LiteDbProvider>;

[TestClass]
public sealed class LiteDbModelTests : StorageModelContract<LiteDbProvider>
{
    protected override int RandomBatches => 150;
}

[TestClass]
public sealed class LiteDbOpenTests : StorageOpenContract<LiteDbProvider>
{
    protected override IEnumerable<string> DataFiles(string directory) => [Path.Combine(directory, "rows.db")];
}

/// <summary>What is particular to this provider.</summary>
[TestClass]
public sealed class LiteDbTests : StorageContract<LiteDbProvider>
{
    [TestMethod]
    [DataRow(0)]
    [DataRow(20)]
    [DataRow(40)]
    public void Open_AfterACrash_HoldsAWholePrefixOfTheBatches(int flushAt)
    {
        for (int i = 1; i <= 40; i++)
        {
            Commit(Store, batch =>
            {
                batch.Put([(byte)i, 0], new byte[100_000]);
                batch.Put([(byte)i, 1], []);
                batch.Watermark = (ulong)i;
            });
            if (i == flushAt)
            {
                Store.Flush();
            }
        }

        Assert.AreEqual((ulong)flushAt, Store.DurableWatermark);
        using TemporaryDirectory copy = Folder.Copy();
        using IStore crashed = Open(copy.Path);
        TestContext.WriteLine($"after the crash {crashed.Watermark}");
        Assert.IsGreaterThanOrEqualTo((ulong)flushAt, crashed.Watermark);
        for (int i = 1; i <= 40; i++)
        {
            bool expected = (ulong)i <= crashed.Watermark;
            AssertValue(expected ? new byte[100_000] : null, crashed.Get([(byte)i, 0]), $"first row of batch {i}");
            AssertValue(expected ? [] : null, crashed.Get([(byte)i, 1]), $"last row of batch {i}");
        }
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(100)]
    [DataRow(8192)]
    [DataRow(20_000)]
    [DataRow(500_000)]
    public void Open_LogCutShort_HoldsAWholePrefixOfTheBatches(int cut)
    {
        LogBatches(20, 0);
        using (FileStream log = File.OpenWrite(Folder.Combine("rows-log.db")))
        {
            log.SetLength(log.Length - cut);
        }

        using IStore crashed = Open(Folder.Path);
        Assert.IsLessThan(20UL, crashed.Watermark);
        AssertWholePrefix(crashed, flushed: 0);

        Commit(crashed, batch => batch.Watermark = 99);
        crashed.Flush();
        Assert.AreEqual(99UL, crashed.DurableWatermark);
    }

    [TestMethod]
    [DataRow(0.1)]
    [DataRow(0.5)]
    [DataRow(0.9)]
    public void Open_LogLacksPagesInTheMiddle_HoldsAWholePrefixOfTheBatches(double where)
    {
        LogBatches(10, 0, isFlushed: true);
        LogBatches(10, 10);

        // What a power loss may leave: pages reach the disk in any order.
        using (FileStream log = File.OpenWrite(Folder.Combine("rows-log.db")))
        {
            log.Position = (long)(where * log.Length) / 8192 * 8192;
            log.Write(new byte[4 * 8192]);
        }

        AssertWholePrefix(Store, flushed: 10);
    }

    [TestMethod]
    public void Open_StoppedWhileTheLogWasMoved_HoldsAllOfIt()
    {
        LogBatches(20, 0);
        Assert.IsGreaterThan(20 * 60_000, new FileInfo(Folder.Combine("rows-log.db")).Length);
        File.Delete(Folder.Combine("rows-log.unsure"));
        AssertWholePrefix(Store, flushed: 20);
    }

    /// <summary>Leaves batches in the log. LiteDB writes it in the background, so only that of a closed file is sure to have them.
    /// </summary>
    private void LogBatches(int count, int after, bool isFlushed = false)
    {
        using var file = new LiteDbFile(Folder.Combine("rows.db"), isRepair: false);
        for (int i = after + 1; i <= after + count; i++)
        {
            file.Commit(
                rows =>
                {
                    rows.Put([(byte)i, 0], new byte[60_000]);
                    rows.Put([(byte)i, 1], []);
                },
                (ulong)i);
        }

        if (isFlushed)
        {
            file.Checkpoint();
        }
    }

    private void AssertWholePrefix(IStore store, ulong flushed)
    {
        TestContext.WriteLine($"after the crash {store.Watermark}");
        Assert.IsGreaterThanOrEqualTo(flushed, store.Watermark);
        for (int i = 1; i <= 20; i++)
        {
            bool expected = (ulong)i <= store.Watermark;
            AssertValue(expected ? new byte[60_000] : null, store.Get([(byte)i, 0]), $"first row of batch {i}");
            AssertValue(expected ? [] : null, store.Get([(byte)i, 1]), $"last row of batch {i}");
        }
    }

    [TestMethod]
    public void Delete_LastKeyBehindASegment_RemovesItsNodes()
    {
        byte[] prefix = new byte[5000];
        for (int i = 0; i < 50; i++)
        {
            Put(Store, [.. prefix, (byte)i], []);
        }

        Commit(Store, batch => batch.DeleteRange(prefix, [1]));
        Close();
        using var engine = new LiteDB.Engine.LiteEngine(Folder.Combine("rows.db"));
        using LiteDB.IBsonDataReader rows = engine.Query("rows", new LiteDB.Query());
        Assert.IsFalse(rows.Read());
    }

    [TestMethod]
    public void Put_LongValueReplaced_RemovesItsPieces()
    {
        Put(Store, "k"u8, new byte[2_000_000]);
        Put(Store, "k"u8, new byte[3_000_000]);
        Put(Store, "k"u8, "short"u8);
        Close();
        using var engine = new LiteDB.Engine.LiteEngine(Folder.Combine("rows.db"));
        using LiteDB.IBsonDataReader pieces = engine.Query("chunks", new LiteDB.Query());
        Assert.IsFalse(pieces.Read());
    }
}
