using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>What a peer is sent of a partition: a key that is left out it would take for deleted.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class DifferingKeysTests : IAsyncDisposable
{
    private const int ChunkBytes = 64 * 1024;

    private static readonly ushort Partition = KeyAddress.PartitionOf("p"u8);
    private static readonly byte[] AllBuckets = [.. Enumerable.Repeat(byte.MaxValue, Limits.DigestBuckets / 8)];

    private readonly SortedStore _store = new();
    private readonly KeyspaceRunner _runner;

    public DifferingKeysTests() =>
        _runner = new KeyspaceRunner(
            new RunnerSettings(), _store, new StringsModule(), new HashesModule(), new KeysModule(), new ZsetsModule());

    private IPartitionStore Partitions => ((IReplica)_runner.Keyspace).Partitions;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    public async Task Keys_InMemoryOrOnManyPagesOfTheStore_ComeAsTheyDoOneByOne()
    {
        string value = new('v', 2000);
        for (int i = 0; i < 600; i++)
        {
            _runner.Run(i % 7 == 0 ? $"HSET {{p}}{i} f {i}" : $"SET {{p}}{i} {value} EX {1000 + i}");
            _runner.Run($"HSET {{p}}300x f{i} {value}");
        }

        await _runner.Keyspace.ReloadAsync();
        _runner.Run("MSET {p}1 changed {p}new v");
        _runner.Run("DEL {p}2");
        byte[][] chunks = [.. Read()];

        IEnumerable<byte[]> expected = Partitions.ListKeys(Partition, AllBuckets).SelectMany(key => ReadOne(key.Name));
        CollectionAssert.AreEquivalent(expected.Select(Convert.ToHexString).ToArray(), Array.ConvertAll(chunks, Convert.ToHexString));
        Assert.HasCount(601, chunks.Select(NameIn).Distinct());
    }

    [TestMethod]
    [DataRow("HSET {p}k a 1 b 2")]
    [DataRow("HINCRBY {p}k n 7", "HSET {p}k f v", "EXPIRE {p}k 1000")]
    [DataRow("ZADD {p}k 2 a 1 b")]
    [DataRow("ZADD {p}k 2 a 1 b", "EXPIRE {p}k 1000")]
    public async Task SmallCollection_OnDisk_ComesAsItDoesAlone_AndIsReadOnce(params string[] lines)
    {
        Array.ForEach(lines, line => _runner.Run(line));
        byte[] expected = ReadOne("{p}k"u8.ToArray()).Single();
        await _runner.Keyspace.ReloadAsync();
        int scans = 0;
        _store.AfterScanOpened = () => scans++;
        CollectionAssert.AreEqual(expected, Read().Single());
        Assert.AreEqual(1, scans);
    }

    [TestMethod]
    public async Task Collections_WithARowForEachElement_ComeAsTheyDoOneByOne_WithOneScanEach()
    {
        const int Keys = 40;
        for (int i = 0; i < Keys; i++)
        {
            string pairs = string.Join(' ', Enumerable.Range(0, 300).Select(element => $"{element} {element}{0:D50}"));
            _runner.Run(i % 2 == 0 ? $"HSET {{p}}{i} {pairs}" : $"ZADD {{p}}{i} {pairs}");
            _runner.Run($"EXPIRE {{p}}{3 * i} 1000");
        }

        string[] expected = [.. Partitions.ListKeys(Partition, AllBuckets).SelectMany(key => ReadOne(key.Name)).Select(Convert.ToHexString)];
        await _runner.Keyspace.ReloadAsync();
        int scans = 0;
        _store.AfterScanOpened = () => scans++;
        CollectionAssert.AreEquivalent(expected, Read().Select(Convert.ToHexString).ToArray());
        Assert.AreEqual(1 + Keys, scans);
    }

    [TestMethod]
    public async Task Keys_BesideALargeCollection_AreListedWithoutReadingIt()
    {
        _runner.Run("MSET {p}a v {p}z v");
        _runner.Run("HSET {p}m " + string.Join(' ', Enumerable.Range(0, 20_000).Select(i => $"f{i} v")));
        await _runner.Keyspace.ReloadAsync();
        long before = _store.RowsRead;
        Assert.HasCount(3, Partitions.ListKeys(Partition, AllBuckets));
        Assert.IsLessThan(2000, _store.RowsRead - before);
    }

    /// <summary>Clients of the shard wait while a chunk is read.</summary>
    [TestMethod]
    public async Task Chunk_OfALargeSortedSet_IsReadWithoutItsIndex()
    {
        _runner.Run("ZADD {p}z " + string.Join(' ', Enumerable.Range(0, 20_000).Select(i => $"{i} m{i}")));
        await _runner.Keyspace.ReloadAsync();
        AssertChunksReadLittle("{p}z"u8.ToArray(), records: 20_000);
    }

    [TestMethod]
    public async Task Chunk_OfALargeCollectionThatIsBackInMemory_IsReadWithoutTheRest()
    {
        string[] fields = [.. Enumerable.Range(0, 20_000).Select(i => $"f{i}")];
        _runner.Run($"HSET {{p}}h {string.Join(" v ", fields)} v");
        await _runner.Keyspace.ReloadAsync();
        _runner.Run($"HMGET {{p}}h {string.Join(' ', fields)}");
        AssertChunksReadLittle("{p}h"u8.ToArray(), fields.Length);
    }

    [TestMethod]
    public async Task Values_OnDisk_AreNotBroughtIntoMemory_WhateverThePeerHasBesideThem()
    {
        _runner.Run("MSET " + string.Join(' ', Enumerable.Range(0, 500).Select(i => $"{{p}}{i} v")));
        KeyDigest theirs = Partitions.ListKeys(Partition, AllBuckets)[0];
        await _runner.Keyspace.ReloadAsync();
        Assert.HasCount(499, Read(theirs).ToArray());
        Assert.AreEqual(0, _runner.Keyspace.Statistics.ResidentKeys);
    }

    [TestMethod]
    public void Keys_ThatThePeerHas_ComeWhereTheyDifferOrAreNotHere()
    {
        _runner.Run("MSET {p}same v {p}other v {p}gone v");
        KeyDigest[] theirs = [.. Partitions.ListKeys(Partition, AllBuckets)];
        _runner.Run("SET {p}other w");
        _runner.Run("DEL {p}gone");
        Assert.AreEqual("{p}gone {p}other", string.Join(' ', Read(theirs).Select(NameIn).Order(StringComparer.Ordinal)));
    }

    [TestMethod]
    public void Key_ThatACheckpointCarriesToTheStoreMeanwhile_Comes()
    {
        _runner.Run("SET {p}k v");
        _store.AfterScanOpened = () =>
        {
            _store.AfterScanOpened = null;
            _runner.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        };
        Assert.AreEqual("{p}k", NameIn(Read().Single()));
        Assert.IsNull(_store.AfterScanOpened);
    }

    [TestMethod]
    public async Task Key_WhoseRowsAreOthersWhenItsPageIsRead_Comes()
    {
        _runner.Run($"SET {{p}}a {new string('v', 300_000)}");
        _runner.Run("SET {p}b v");
        await _runner.Keyspace.ReloadAsync();
        using IEnumerator<byte[]> chunks = Read().GetEnumerator();
        Assert.IsTrue(chunks.MoveNext());

        _runner.Run("DEL {p}b");
        _runner.Run("HSET {p}b f v");
        await _runner.Keyspace.CheckpointAsync();
        Assert.IsTrue(chunks.MoveNext());
        Assert.AreEqual("{p}b", NameIn(chunks.Current));
    }

    private void AssertChunksReadLittle(byte[] name, int records)
    {
        long before = _store.RowsRead;
        foreach (byte[] chunk in ReadOne(name))
        {
            Assert.IsLessThan(2000, _store.RowsRead - before);
            (before, records) = (_store.RowsRead, records - KeyChunk.Read(chunk).Count);
        }

        Assert.AreEqual(0, records);
    }

    private static string NameIn(byte[] chunk) => Encoding.ASCII.GetString(KeyChunk.Read(chunk).Name);

    private IEnumerable<byte[]> Read(params KeyDigest[] theirs) =>
        Partitions.ReadDiffering(Partition, AllBuckets, theirs, ChunkBytes).Select(chunk => chunk.ToArray());

    private IEnumerable<byte[]> ReadOne(byte[] name)
    {
        for (byte[]? from = []; from is not null;)
        {
            var chunk = new RecordWriter();
            from = Partitions.ReadChunk(Partition, name, from, ChunkBytes, chunk);
            yield return chunk.ToArray();
        }
    }
}
