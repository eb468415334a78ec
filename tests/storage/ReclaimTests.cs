using Marekvs.Abstractions.Storage;
using Marekvs.Storage.LiteDb;
using Marekvs.Storage.Memory;
using Marekvs.Storage.RocksDb;
using Marekvs.Testing;

namespace Marekvs.Storage.Tests;

/// <summary>What holds for providers whose files can shrink.</summary>
public abstract class StorageReclaimContract<TProvider> : StorageContract<TProvider>
    where TProvider : IStorageProvider, new()
{
    private const int RowCount = 1000;
    private const int RowBytes = 10_000;

    /// <summary>The most that a store with one small row takes.</summary>
    protected virtual int EmptyBytesMax => RowBytes;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("delete", false)]
    [DataRow("delete", true)]
    [DataRow("range", false)]
    [DataRow("range", true)]
    [DataRow("tombstone, then delete", false)]
    public async Task ReclaimDeleted_AfterManySmallDeletes_FreesTheDisk(string way, bool restarts)
    {
        Fill();
        if (way.StartsWith("tombstone", StringComparison.Ordinal))
        {
            ForRows(RowCount, (batch, key) => batch.Put(key, "gone"u8));
        }

        ForRows(RowCount, way == "range" ? (batch, key) => batch.DeleteRange(key, [.. key, 0]) : (batch, key) => batch.Delete(key));
        (restarts ? Reopen() : Store).ReclaimDeleted();

        await Eventually.HoldsAsync("the compaction has ended", () => !Store.IsReclaiming);
        Assert.IsLessThan(EmptyBytesMax, Store.SizeBytes);
        Assert.AreEqual("02", Keys(Rows(Store)));
    }

    [TestMethod]
    public void ReclaimDeleted_AfterFewDeletes_RewritesNothing()
    {
        Fill();
        long before = Store.SizeBytes;
        ForRows(RowCount / 20, (batch, key) => batch.Delete(key));
        Store.ReclaimDeleted();
        Assert.IsFalse(Store.IsReclaiming);
        Assert.AreEqual(before, Store.SizeBytes);
    }

    private void Fill()
    {
        var random = new Random(1);
        ForRows(RowCount, (batch, key) => batch.Put(key, Bytes(random, RowBytes)));
        Put(Store, [2], "stays"u8);
        Store.Flush();
        Assert.IsGreaterThan(RowCount * RowBytes, Store.SizeBytes);
    }

    private void ForRows(int count, Action<WriteBatch, byte[]> add) => Commit(Store, batch =>
    {
        for (int i = 0; i < count; i++)
        {
            add(batch, [1, (byte)i, (byte)(i >> 8)]);
        }
    });
}

[TestClass]
public sealed class RocksDbReclaimTests : StorageReclaimContract<RocksDbProvider>;

[TestClass]
public sealed class LiteDbReclaimTests : StorageReclaimContract<LiteDbProvider>
{
    protected override int EmptyBytesMax => 8 * LiteDbFile.PageBytes;
}

[TestClass]
public sealed class MemoryReclaimTests : StorageReclaimContract<MemoryProvider>;
