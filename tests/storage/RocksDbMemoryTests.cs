using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.Tests;

/// <summary>The top levels of indexes and filters are pinned, so the size of the cache does not limit them.</summary>
[TestClass]
public sealed class RocksDbMemoryTests : StorageContract<RocksDbProvider>
{
    private const int KeyBytes = 8_000_000;

    [TestMethod]
    [DataRow(20, 524_288, 1_024)]
    [DataRow(244, 524_288, 3_904)]
    [DataRow(244, 32_768, 2_048)]
    [DataRow(244, 10_240, 1_024)]
    [DataRow(244, 1_024, 256)]
    public void OpenFiles_FollowTheCacheWithinTheLimitOfTheProcess(int cacheMegabytes, int processFiles, int expected) =>
        Assert.AreEqual(expected, RocksDbSettings.OpenFilesMax(cacheMegabytes * 1024L * 1024, processFiles));

    [TestMethod]
    public void Resize_ToALargeCache_RaisesTheOpenFilesOfTheDatabase()
    {
        const long Cache = 1024 * 1024 * 1024;
        Store.Resize(new StoreMemory(Cache, Cache / 16));
        string newest = Directory.GetFiles(Folder.Path, "OPTIONS-*").Max(StringComparer.Ordinal)!;
        Assert.Contains($"  max_open_files={RocksDbSettings.OpenFilesMax(Cache, OpenFiles.Max)}", File.ReadAllLines(newest));
    }

    [TestMethod]
    [DataRow(1, 39)]
    [DataRow(1, 1999)]
    [DataRow(1990, 10)]
    public void PinnedMemory_IsATinyFractionOfTheKeys(int sharedBytes, int ownBytes)
    {
        var random = new Random(1);
        var batch = new WriteBatch();
        byte[] key = new byte[sharedBytes + ownBytes];
        while (batch.ByteCount < KeyBytes)
        {
            random.NextBytes(key.AsSpan(sharedBytes));
            batch.Put(key, []);
        }

        batch.Sort();
        Store.Load(batch);
        Close();

        string options = RocksDbSettings.Build(new ProviderSettings(Provider.Settings, new Dictionary<string, string>()));
        using var db = new Database(Folder.Path, options, cacheBytes: 1024 * 1024);
        Assert.IsNotNull(db.Get(RowKey.ToArray(key)));
        Assert.IsInRange(1, KeyBytes / 500, long.Parse(db.GetProperty("rocksdb.block-cache-pinned-usage"), CultureInfo.InvariantCulture));
    }
}
