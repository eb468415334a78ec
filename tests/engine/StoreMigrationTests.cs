using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Storage.LiteDb;
using Marekvs.Storage.Memory;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Migrates stores that earlier versions wrote. They also hold HyperLogLogs, whose module is not loaded here.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class StoreMigrationTests : IAsyncDisposable
{
    private const string Format2 = "format2/gossip";

    private readonly KeyspaceRunner _runner = new(
        new StringsModule(), new HashesModule(), new ListsModule(), new SetsModule(), new ZsetsModule(), new StreamsModule());

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("format1/memory")]
    [DataRow(Format2)]
    public void Migration_KeepsCountsDigestsDeadlinesAndMarks(string fixture)
    {
        SortedStore old = Load(fixture);
        SortedStore store = Migrate(old.Clone(), batchBytes: 50_000);
        Assert.IsEmpty(Rows(store, LegacyLayout.Records, StorageKeys.Heads));
        Assert.AreEqual(old.Watermark, store.Watermark);
        Assert.AreEqual(Names(old, LegacyLayout.Deadlines), Names(store, StorageKeys.DeadlineSpace));
        Assert.AreEqual(Names(old, LegacyLayout.Tombstones), Names(store, StorageKeys.TombstoneSpace));
        ILookup<ushort, Slice> slices = Rows(store, StorageKeys.Slices)
            .ToLookup(row => StorageKeys.ReadSlice(row.Key).Partition, row => Slice.Read(row.Value));
        foreach ((byte[] key, byte[] row) in Rows(old, LegacyLayout.Partitions))
        {
            ulong[] sums = new ulong[2 + Limits.DigestBuckets];
            foreach (Slice slice in slices[LegacyLayout.PartitionIn(key)])
            {
                (sums[0], sums[1]) = (sums[0] + (ulong)slice.Keys, sums[1] + (ulong)slice.KeysWithDeadline);
                slice.Digest.AddTo(sums.AsSpan(2));
            }

            Assert.IsTrue(row.AsSpan().StartsWith(MemoryMarshal.AsBytes(sums.AsSpan())), Convert.ToHexString(key));
        }
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public void Migration_KilledAfterEveryBatch_GivesTheSameRows(int seed)
    {
        SortedStore store = Load(Format2);
        Assert.IsNotEmpty(Rows(store, LegacyLayout.Tombstones));
        string expected = Dump(Migrate(store.Clone(), int.MaxValue));
        var random = new Random(seed);
        List<SortedStore> crashes = [];
        store.AfterCommit = () => crashes.Add(store.Clone());
        Migrate(store, random.Next(4000, 12_000));

        Assert.IsTrue(crashes.Exists(crash => MigrationCursor.Find(crash) is { Suspended.Length: > 0 }), "a batch ends within a collection");
        foreach ((int batch, SortedStore crash) in crashes.Index())
        {
            Assert.AreEqual(batch == 0 ? 5 : 14, crash.Get(StorageKeys.State)![0], "older versions refuse it before any row changes");
            Assert.AreEqual(expected, Dump(Migrate(crash, 1 << random.Next(10, 18))), $"after batch {batch}");
        }
    }

    [TestMethod]
    public void LargeCollections_AreMovedInBoundedSteps_WithProgress()
    {
        SortedStore store = Load("format1/memory");
        List<long> sizes = [store.SizeBytes];
        List<double> progress = [];
        store.AfterCommit = () => sizes.Add(store.SizeBytes);
        Migrate(store, batchBytes: 50_000, (done, total) => progress.Add((double)done / total));

        Assert.IsLessThan(110_000, sizes.Zip(sizes.Skip(1), static (before, after) => after - before).Max());
        Assert.IsLessThan(1.25 * sizes[0], sizes.Max());
        CollectionAssert.AreEqual(progress.Order().ToList(), progress);
        Assert.IsTrue(progress is [0, .., 1] && progress.Distinct().Count() > 3);
    }

    /// <summary>The key also has elements, so a batch can end between its value and its head row.</summary>
    [TestMethod]
    public void LargeString_IsPagedInBoundedBatches_AndSurvivesAKillAfterEach()
    {
        SortedStore store = Load(Format2);
        byte[] payload = new byte[300_000];
        new Random(1).NextBytes(payload);
        var cell = new RecordWriter();
        CellCodec.WriteSimple(cell, new Dot(new Stamp(7), new Origin(1)), Cell.NoDeadline, payload);
        Put(store, [.. PrefixOf("large"u8), LegacyLayout.StringTag], cell.ToArray());
        byte[] element = store.Get([.. PrefixOf("text"u8), LegacyLayout.StringTag])!;
        for (int i = 0; i < 1500; i++)
        {
            Put(store, [.. PrefixOf("large"u8), LegacyLayout.StringTag + 1, .. Encoding.ASCII.GetBytes($"{i,60}")], element);
        }

        List<SortedStore> crashes = [store.Clone()];
        store.AfterCommit = () => crashes.Add(store.Clone());
        HeadRow head = HeadOf(Migrate(store, batchBytes: 50_000), "large"u8);

        Assert.IsLessThan(110_000, crashes.Zip(crashes.Skip(1), static (before, after) => after.SizeBytes - before.SizeBytes).Max());
        StoredValue[] paged = StoredValue.ReadAll(head.PagedValues, _runner.Keyspace.Data.HashOf("large"u8));
        RecordState value = StoredValue.Attach(head.Value, paged, (one, index) => store.Get(StorageKeys.ValuePage(0, one.Home, one.Id, index)));
        Assert.IsTrue(value.Load().Visible.SequenceEqual(payload));
        Assert.IsTrue(crashes.Exists(crash => MigrationCursor.Find(crash) is { Suspended.Length: > 0 } at && !HeadRow.Read(at.Suspended).PagedValues.IsEmpty));
        string expected = Dump(store);
        crashes.ForEach(crash => Assert.AreEqual(expected, Dump(Migrate(crash, batchBytes: 200_000))));
    }

    [TestMethod]
    [DataRow("format1/litedb", 1.4)]
    [DataRow("format2/litedb", 1.75, DisplayName = "under 100 pages")]
    public void LiteDb_WithItsLog_StaysWellUnderTwiceTheDisk(string fixture, double growthMax)
    {
        using var directory = new TemporaryDirectory();
        using var store = new PeakDiskStore(Open(new LiteDbProvider(), fixture, directory), directory.Combine("store-litedb/rows.db"));
        long before = store.SizeBytes;
        KeyspaceData data = _runner.Keyspace.Data;
        data.Objects.Load(store);

        new StoreMigration(data, store, static (_, _) => { }, _runner.Time, NullLogger.Instance).Run(CheckpointState.Read(store.Get(StorageKeys.State)));

        Console.WriteLine($"{before} bytes before, {store.PeakBytes} at the peak, {store.SizeBytes} after");
        Assert.IsEmpty(Rows(store, LegacyLayout.Records, StorageKeys.Heads));
        Assert.IsLessThan(growthMax * before, store.PeakBytes);
    }

    [TestMethod]
    public void DamagedRecord_IsCopied_AndOtherKeysAreMigrated()
    {
        SortedStore store = Load(Format2);
        int rows = Migrate(store.Clone(), int.MaxValue).Count;
        Put(store, [.. PrefixOf("text"u8), LegacyLayout.StringTag], [0, 1, 2]);
        Assert.AreEqual(rows, Migrate(store, int.MaxValue).Count);
        Assert.AreEqual("000102", Convert.ToHexString(HeadOf(store, "text"u8).Value));
    }

    [TestMethod]
    public void Bundle_BesideRowsThatItsWriterDidNotKnow_IsMergedWithThem()
    {
        SortedStore store = Load(Format2);
        byte[] bundle = store.Get(PrefixOf("padded"u8))!;
        byte[] suffix = LegacyBundle.Read(bundle)[0].Suffix;
        Put(store, PrefixOf("bighash"u8), bundle);
        Put(store, [.. PrefixOf("bighash"u8), .. suffix], store.Get([.. PrefixOf("text"u8), LegacyLayout.StringTag])!);

        HeadRow head = HeadOf(Migrate(store, batchBytes: 4000), "bighash"u8);
        Assert.Contains((suffix[0], 302L), CollectionRow.Read(head.Summary).Counts);
        Assert.AreEqual(LegacyBundle.Read(bundle)[0].State.Dot, RecordState.Read(store.Get(StorageKeys.Element(0, head.ObjectId, suffix))).Dot);
    }

    private static byte[] PrefixOf(ReadOnlySpan<byte> name) =>
        [.. LegacyLayout.StartOf(LegacyLayout.Records, KeyspaceData.PartitionOf(name)), (byte)name.Length, .. name];

    private static void Put(SortedStore store, byte[] key, byte[] value)
    {
        var batch = new WriteBatch();
        batch.Put(key, value);
        store.Commit(batch);
    }

    private static IStore Open(IStorageProvider provider, string fixture, TemporaryDirectory directory)
    {
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Stored", fixture + ".zip"), directory.Path);
        return provider.Open(new StorageContext(
            directory.Combine("store-" + provider.Name), new ProviderSettings([], new Dictionary<string, string>()), NullLogger.Instance));
    }

    private static SortedStore Load(string fixture)
    {
        using var directory = new TemporaryDirectory();
        using IStore files = Open(new MemoryProvider(), fixture, directory);
        var batch = new WriteBatch { Watermark = files.Watermark };
        Rows(files, 0, byte.MaxValue).ForEach(row => batch.Put(row.Key, row.Value));
        var store = new SortedStore();
        store.Commit(batch);
        return store;
    }

    private static List<(byte[] Key, byte[] Value)> Rows(IStore store, byte table, byte? end = null)
    {
        List<(byte[] Key, byte[] Value)> rows = [];
        using IStoreScan scan = store.Scan([table], [end ?? (byte)(table + 1)]);
        while (scan.MoveNext())
        {
            rows.Add((scan.Key.ToArray(), scan.Value.ToArray()));
        }

        return rows;
    }

    private static string Names(SortedStore store, byte table) => string.Join('\n', Rows(store, table).Select(row => Convert.ToHexString(row.Key[1..])));

    private static string Dump(SortedStore store) =>
        string.Join('\n', Rows(store, 0, byte.MaxValue).Select(row => $"{Convert.ToHexString(row.Key)} {Convert.ToHexString(row.Value)}"));

    private HeadRow HeadOf(SortedStore store, ReadOnlySpan<byte> name) =>
        HeadRow.Read(store.Get(StorageKeys.Head(0, _runner.Keyspace.Data.HashOf(name), name)));

    private SortedStore Migrate(SortedStore store, int batchBytes, Action<long, long>? advance = null)
    {
        KeyspaceData data = _runner.Keyspace.Data;
        data.Objects.Load(store);
        new StoreMigration(data, store, (done, total) => advance?.Invoke(done, total), _runner.Time, NullLogger.Instance) { BatchBytes = batchBytes }
            .Run(CheckpointState.Read(store.Get(StorageKeys.State)));
        return store;
    }

    /// <summary>Finds the peak of a LiteDB store. That is at the end of a flush, when the file has grown and the log is not yet emptied.</summary>
    private sealed class PeakDiskStore(IStore inner, string path) : IStore
    {
        public long PeakBytes { get; private set; }

        public ulong Watermark => inner.Watermark;

        public ulong DurableWatermark => inner.DurableWatermark;

        public long SizeBytes => inner.SizeBytes;

        public byte[]? Get(ReadOnlySpan<byte> key) => inner.Get(key);

        public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) => inner.Scan(from, to, reverse);

        public void Commit(WriteBatch batch) => inner.Commit(batch);

        public void Flush()
        {
            long logBytes = inner.SizeBytes - new FileInfo(path).Length;
            inner.Flush();
            PeakBytes = Math.Max(PeakBytes, inner.SizeBytes + logBytes);
        }

        public void Dispose() => inner.Dispose();
    }
}
