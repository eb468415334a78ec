using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A node that loads what a peer sends ends as one that joins it.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class BulkLoaderTests : IAsyncDisposable
{
    private const int ResidentElements = 400;
    private const string Nil = "$-1\r\n";

    private static readonly ushort Partition = KeyAddress.PartitionOf("p"u8);
    private static readonly byte[] AllBuckets = [.. Enumerable.Repeat(byte.MaxValue, Limits.DigestBuckets / 8)];

    private readonly KeyspaceRunner _donor = Make(node: 1);
    private readonly KeyspaceRunner _loader = Make(node: 2);
    private readonly KeyspaceRunner _joiner = Make(node: 3);

    private SortedStore Store => (SortedStore)_loader.Store;

    public async ValueTask DisposeAsync()
    {
        await _donor.DisposeAsync();
        await _loader.DisposeAsync();
        await _joiner.DisposeAsync();
    }

    [TestMethod]
    [DataRow("SET {p}k v")]
    [DataRow("SET {p}k v EX 100")]
    [DataRow("SET {p}k v", "EXPIRE {p}k 100")]
    [DataRow("INCRBY {p}k 7")]
    [DataRow("SETRANGE {p}k 50000 long")]
    [DataRow("HSET {p}k a 1 b 2")]
    [DataRow("HINCRBY {p}k n 7", "HSET {p}k f v", "EXPIRE {p}k 100")]
    [DataRow("HSET {p}k a 1 b 2", "HEXPIRE {p}k 100 FIELDS 1 a")]
    [DataRow("SADD {p}k a b c")]
    [DataRow("ZADD {p}k 2 a 1 b")]
    [DataRow("RPUSH {p}k a b c")]
    [DataRow("HSET {p}k 300")]
    [DataRow("ZADD {p}k 150", "EXPIRE {p}k 100")]
    public async Task PlainKey_ReachesTheStoreWithoutJournalOrMemory_AsIfItWereJoined(params string[] lines)
    {
        await WriteAsync(lines);
        long entries = _loader.Keyspace.Statistics.JournalEntries;
        Load(Send());

        Assert.AreEqual((1, 0, entries), (_loader.Keyspace.KeyCount, Statistics.ResidentKeys, Statistics.JournalEntries));
        await AssertAsJoinedAsync(Send());
    }

    [TestMethod]
    [DataRow("ZADD {p}k 300")]
    [DataRow("HSET {p}k 5000")]
    [DataRow("SET {p}k v PX 1")]
    [DataRow("INCRBY {p}k 7", "SET {p}k 1", "INCR {p}k")]
    [DataRow("SADD {p}k a b c", "SREM {p}k b")]
    [DataRow("SADD {p}k a b c", "DEL {p}k", "SADD {p}k d")]
    [DataRow("XADD {p}k 1-1 f v", "XGROUP CREATE {p}k g 0", "XREADGROUP GROUP g c STREAMS {p}k >")]
    public async Task OtherKey_IsJoined(params string[] lines)
    {
        await WriteAsync([.. lines, "MSET {p}a v {p}z v"]);
        Array.ForEach([_donor, _loader, _joiner], runner => runner.Advance(10));
        Load(Send());
        await AssertAsJoinedAsync(Send());
    }

    [TestMethod]
    public async Task Record_OfSeveralWriters_IsJoined()
    {
        await using KeyspaceRunner other = Make(node: 4);
        other.Run("INCR {p}k");
        await WriteAsync("INCR {p}k");
        Sites.Exchange(_donor, other);
        Load(Send());
        Assert.AreEqual(1, Statistics.ResidentKeys);
        await AssertAsJoinedAsync(Send());
    }

    [TestMethod]
    public async Task Keys_OfSeveralPartitionsAndDatabases_AreCountedInEach_AlsoAfterACrash()
    {
        _donor.Run("MSET {p}a v {q}a v {q}b v");
        _donor.Connection.Database = 3;
        await WriteAsync("SET {p}a other EX 100", "SADD {q}s a");
        Load(Send(), Send(KeyAddress.PartitionOf("q"u8)));

        for (int life = 0; life < 2; life++)
        {
            Assert.AreEqual(((3L, 0L), (2L, 1L)), (_loader.Keyspace.CountKeys(0), _loader.Keyspace.CountKeys(3)));
            Assert.AreEqual(RootOf(_donor), RootOf(_loader));
            await _loader.CrashAsync();
        }

        _loader.Connection.Database = 3;
        Assert.AreEqual("$5\r\nother\r\n", _loader.Run("GET {p}a"));
    }

    [TestMethod]
    public async Task Partition_InSeveralLoadsThatOverlap_HasEachKeyOnce()
    {
        await WriteAsync("MSET " + string.Join(' ', Enumerable.Range(0, 30).Select(i => $"{{p}}{i} v")), "HSET {p}h a 1");
        PartitionChunks all = Send();
        Load(all with { Pieces = [.. all.Pieces.Take(20), all.Pieces[3]] });
        Load(all with { Pieces = [.. all.Pieces.Skip(10)] });

        Assert.AreEqual(31, _loader.Keyspace.KeyCount);
        await AssertAsJoinedAsync(all);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Key_ThatIsHereAlready_IsMerged(bool isOnDisk)
    {
        await WriteAsync("SADD {p}k theirs");
        _loader.Run("SADD {p}k mine");
        await (isOnDisk ? _loader.Keyspace.ReloadAsync() : Task.CompletedTask);
        Load(Send());
        Assert.AreEqual((":2\r\n", 1), (_loader.Run("SCARD {p}k"), _loader.Keyspace.KeyCount));
    }

    [TestMethod]
    [DataRow("DEL {p}k")]
    [DataRow("FLUSHALL")]
    public async Task Key_WhoseDeleteCameFirst_DoesNotComeBack(string delete)
    {
        await WriteAsync("SET {p}k v");
        PartitionChunks early = Send();
        _donor.Run(delete);
        Sites.Exchange(_loader, _donor);
        await _loader.Keyspace.ReloadAsync();
        Load(early);
        Assert.AreEqual((Nil, 0), (_loader.Run("GET {p}k"), _loader.Keyspace.KeyCount));
    }

    [TestMethod]
    public async Task Collection_WhoseDeleteCameBeforeTheVector_DoesNotComeBack()
    {
        await WriteAsync("SADD {p}k a b");
        PartitionChunks early = Send();
        Sites.Pull(_joiner, _donor);
        _joiner.Run("DEL {p}k");
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(_loader, _joiner));
        await _loader.Keyspace.ReloadAsync();
        Load(early);
        Assert.AreEqual((":0\r\n", 0), (_loader.Run("EXISTS {p}k"), _loader.Keyspace.KeyCount));
    }

    [TestMethod]
    public async Task Key_ThatWasLookedForMeanwhile_IsFound()
    {
        await WriteAsync("SET {p}a v", "SET {p}k v");
        PartitionChunks all = Send();
        Load(all with { Pieces = [all.Pieces[0]] });
        _loader.Keyspace.Data.ShardOf(Partition).StoredFilter.IsComplete = false;
        Store.BeforeLoad = () => Assert.AreEqual((Nil, 1L), (_loader.Run("GET {p}k"), Statistics.ColdCalls));
        Load(all);
        Assert.AreEqual("$1\r\nv\r\n", _loader.Run("GET {p}k"));
    }

    [TestMethod]
    public async Task Writes_AreRefusedMeanwhile_AndAfterwardsNewerThanAllThatCame()
    {
        _donor.Advance(5000);
        await WriteAsync("SET {p}k theirs");
        string? answer = null;
        Store.BeforeLoad = () => answer = _loader.Run("SET {p}k early");
        Load(Send());
        Assert.StartsWith("-LOADING", answer);
        _loader.Run("SET other mine");
        Assert.IsGreaterThan(_donor.Now - 1, _loader.Keyspace.Clock.Last.UnixMilliseconds);
    }

    /// <summary>Else a peer that has seen it deleted would take this node's vector for all that it knows.</summary>
    [TestMethod]
    public async Task Partition_WithRecordsThatNoVectorCovers_IsKnownForThatAfterACrash()
    {
        await WriteAsync("SET {p}k v");
        Load(Send());
        await _loader.CrashAsync();
        Assert.IsFalse(_loader.Keyspace.Context.IsTidy(Partition));
    }

    [TestMethod]
    public async Task Key_WhoseDeadlineIsPassedMeanwhile_GoesByItself()
    {
        await WriteAsync("SET {p}k v EX 100");
        Store.BeforeLoad = () => Assert.IsEmpty(_loader.Keyspace.Data.StoredDeadlines.ReadDue(Store, _loader.Now + 101_000, atMost: 1));
        Load(Send());
        (_loader.Cluster.IsAlone, _loader.Cluster.StableThrough) = (true, static (_, _) => Stamp.Latest);
        Sites.Of(_loader).Partitions.Adopt([Partition], Send().Theirs);
        _loader.Advance(101_000);
        for (int i = 0; i < 10; i++)
        {
            await _loader.Keyspace.TickAsync();
        }

        Assert.AreEqual(0, _loader.Keyspace.KeyCount);
    }

    [TestMethod]
    public async Task Keys_CountTowardsTheBoundOfEviction()
    {
        await WriteAsync("SETRANGE {p}k 5000 v", "HSET {p}h 100");
        foreach (KeyspaceRunner runner in new[] { _loader, _joiner })
        {
            runner.Keyspace.Eviction = new EvictionOptions { Policy = EvictionPolicy.Named("allkeys-lru"), BytesMax = 1 << 30 };
            await runner.Keyspace.TickAsync();
        }

        Load(Send());
        await AssertAsJoinedAsync(Send());
        Assert.IsGreaterThan(5000, Statistics.DataBytes);
        Assert.AreEqual(_joiner.Keyspace.Statistics.DataBytes, Statistics.DataBytes);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Keys_ReachChangeSubscribers(bool crashes)
    {
        var mirror = new KeyMirror();
        var services = new ModuleServices();
        services.Register([mirror]);
        await using KeyspaceRunner indexed = Make(node: 4, services);
        await WriteAsync("SET {p}k v", "HSET {p}h 100");
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Of(indexed).Loader!.Load([Send()]));
        Assert.AreEqual(0, indexed.Keyspace.Statistics.ResidentKeys);

        await (crashes ? indexed.CrashAsync() : Task.CompletedTask);
        await services.StartAsync(CancellationToken.None);
        Assert.AreEqual(2, await mirror.CheckAsync(indexed.Keyspace, services));
    }

    [TestMethod]
    public async Task Keys_WhileABackupFollowsTheJournal_GoThroughIt()
    {
        await WriteAsync("SET {p}k v");
        using var copy = new SortedStore();
        _loader.Keyspace.Backup.CopyStore(copy, CancellationToken.None);
        long entries = Statistics.JournalEntries;
        Load(Send());
        Assert.IsGreaterThan(entries, Statistics.JournalEntries);
    }

    [TestMethod]
    public async Task Store_ThatFails_LeavesNothingCounted_AndWritesGoOn()
    {
        await WriteAsync("SET {p}k v");
        ulong empty = RootOf(_loader);
        Store.BeforeLoad = () => throw new StorageException("no room");
        Assert.Throws<StorageException>(() => Load(Send()));

        Assert.AreEqual((0, empty, "+OK\r\n"), (_loader.Keyspace.KeyCount, RootOf(_loader), _loader.Run("SET other v")));
    }

    [TestMethod]
    public async Task Chunk_ThatIsCutShort_IsRefusedWithAllBesideIt()
    {
        await WriteAsync("MSET {p}a v {p}b v");
        PartitionChunks all = Send();
        Assert.Throws<RecordFormatException>(() => Load(all with { Pieces = [all.Pieces[0], all.Pieces[1][..^1]] }));
        Assert.AreEqual(0, _loader.Keyspace.KeyCount);

        Load(all);
        await AssertAsJoinedAsync(all);
    }

    [TestMethod]
    public async Task Peer_WhoseClockIsFarAhead_IsPutOff()
    {
        _donor.Advance(3_600_000);
        await WriteAsync("SET {p}k v");
        Assert.AreEqual(ApplyOutcome.TooEarly, Sites.Of(_loader).Loader!.Load([Send()]));
        Assert.AreEqual(ApplyOutcome.TooEarly, Sites.Of(_loader).Loader!.Load([Send() with { Theirs = new VersionVector() }]));
        Assert.AreEqual(0, _loader.Keyspace.KeyCount);
    }

    private KeyspaceStatistics Statistics => _loader.Keyspace.Statistics;

    private static KeyspaceRunner Make(ushort node, ModuleServices? modules = null)
    {
        var runner = new KeyspaceRunner(
            new RunnerSettings(ResidentElementsMax: ResidentElements, Node: node) { Modules = modules }, new SortedStore(),
            new StringsModule(), new HashesModule(), new SetsModule(), new ZsetsModule(), new ListsModule(), new StreamsModule(),
            new KeysModule(), new FlushModule());
        runner.Cluster.StableThrough = static (_, _) => Stamp.Zero;
        runner.Cluster.IsAlone = false;
        return runner;
    }

    private static ulong RootOf(KeyspaceRunner runner) => Sites.Of(runner).Partitions.RootOf(Partition);

    /// <summary>Records, rows of keys and of partitions, deadlines.</summary>
    private static async Task<string> RowsOfAsync(KeyspaceRunner runner)
    {
        await runner.Keyspace.CheckpointAsync();
        List<string> rows = [];
        using IStoreScan scan = runner.Store.Scan([StorageKeys.Heads], [StorageKeys.TombstoneSpace]);
        while (scan.MoveNext())
        {
            rows.Add($"{Convert.ToHexString(scan.Key)} {Convert.ToHexString(scan.Key[0] == StorageKeys.Slices ? Comparable(scan.Value) : scan.Value)}");
        }

        return string.Join('\n', rows);
    }

    /// <summary>A slice row without what depends on the node's clock and journal.</summary>
    private static ReadOnlySpan<byte> Comparable(ReadOnlySpan<byte> row)
    {
        (Slice slice, var writer) = (Slice.Read(row), new RecordWriter());
        (slice.ChangedThrough, slice.Sequence) = (Stamp.Zero, 0);
        slice.Write(writer);
        return writer.Written;
    }

    /// <param name="lines">Commands of the donor; a third word that is the last, and a number, stands for so many pairs.</param>
    private Task WriteAsync(params string[] lines)
    {
        foreach (string line in lines)
        {
            string whole = line.Split(' ') is [("HSET" or "ZADD") and var command, var key, var text] && int.TryParse(text, out int pairs)
                ? $"{command} {key} {string.Join(' ', Enumerable.Range(0, pairs).Select(i => $"{i} m{i}"))}"
                : line;
            Assert.DoesNotStartWith("-", _donor.Run(whole));
        }

        return _donor.Keyspace.ReloadAsync();
    }

    /// <summary>What the donor has of a partition, each chunk in a piece.</summary>
    private PartitionChunks Send(ushort? partition = null)
    {
        IPartitionStore partitions = Sites.Of(_donor).Partitions;
        PartitionContext context = partitions.Read(partition ?? Partition, new ulong[Limits.DigestBuckets]);
        IEnumerable<ReadOnlyMemory<byte>> chunks = context.Removals.Select(chunk => (ReadOnlyMemory<byte>)chunk)
            .Concat(partitions.ReadDiffering(partition ?? Partition, AllBuckets, [], bytesMax: 64 * 1024));
        return new PartitionChunks(partition ?? Partition, context.Applied, [.. chunks.Select(chunk =>
        {
            var piece = new RecordWriter();
            piece.WriteLength(chunk.Length);
            piece.WriteBytes(chunk.Span);
            return piece.WrittenMemory;
        })]);
    }

    private void Load(params PartitionChunks[] partitions) => Assert.AreEqual(ApplyOutcome.Applied, Sites.Of(_loader).Loader!.Load(partitions));

    private async Task AssertAsJoinedAsync(PartitionChunks chunks)
    {
        foreach (ReadOnlyMemory<byte> piece in chunks.Pieces)
        {
            var reader = new RecordReader(piece.Span);
            Sites.Of(_joiner).Partitions.Join(chunks.Partition, reader.ReadBytes(reader.ReadLength()), chunks.Theirs);
        }

        Assert.AreEqual(await RowsOfAsync(_joiner), await RowsOfAsync(_loader));
        Assert.AreEqual((RootOf(_joiner), _joiner.Keyspace.CountKeys(0)), (RootOf(_loader), _loader.Keyspace.CountKeys(0)));
        Assert.AreEqual(_donor.Run("DUMP {p}k"), _loader.Run("DUMP {p}k"));
    }
}
