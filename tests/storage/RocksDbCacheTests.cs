using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.Tests;

[TestClass]
public sealed class RocksDbCacheTests : StorageContract<RocksDbProvider>
{
    /// <summary>Each row is a block.</summary>
    private const int RowBytes = 8 * 1024;
    private const int Observed = 80;

    /// <summary>The cache has room for about 250 rows. Once the file is empty, only those can be read.</summary>
    [TestMethod]
    [DataRow(0, 1, Observed, Observed)]
    [DataRow(400, 1, 8, 12)]
    [DataRow(400, 32, Observed, Observed)]
    public void Cache_OnceFull_AdmitsFewRowsThatAreReadOnce(int earlierRows, int readsPerRow, int cachedMin, int cachedMax)
    {
        using IStore store = Open(Folder.Path, ("blockCache", "2mb"));
        var random = new Random(1);
        Commit(store, batch => Enumerable.Range(0, Observed + earlierRows).ToList().ForEach(row => batch.Put(Key(row), Bytes(random, RowBytes))));
        store.Flush();
        foreach (int row in Enumerable.Range(Observed, earlierRows).Concat(Enumerable.Range(0, Observed * readsPerRow).Select(read => read / readsPerRow)))
        {
            Assert.IsNotNull(store.MultiGet([Key(row)])[0]);
        }

        using var emptied = new FileStream(Directory.GetFiles(Folder.Path, "*.sst").Single(), FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite);
        Assert.IsInRange(cachedMin, cachedMax, Enumerable.Range(0, Observed).Count(row => CanRead(store, row)));
    }

    [TestMethod]
    [DataRow(2)]
    [DataRow(3)]
    [DataRow(CacheAdmission.ReadsPerAdmission)]
    public void Admission_OfARepeatingPattern_GivesEachReadItsShare(int period)
    {
        const int Rounds = 8_000;
        var admission = new CacheAdmission(static () => true);
        int[] admitted = new int[period];
        for (int read = 0; read < Rounds * period; read++)
        {
            admitted[read % period] += admission.AdmitsNext() ? 1 : 0;
        }

        Array.ForEach(admitted, static count => Assert.AreEqual(Rounds / CacheAdmission.ReadsPerAdmission, count, delta: 10));
    }

    private static byte[] Key(int row) => [(byte)(row >> 8), (byte)row];

    private static bool CanRead(IStore store, int row)
    {
        try
        {
            return store.Get(Key(row)) is not null;
        }
        catch (StorageException)
        {
            return false;
        }
    }
}
