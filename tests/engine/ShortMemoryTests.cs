using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Keys;
using Marekvs.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Calls on a heap that has little room left.</summary>
[TestClass]
public sealed class ShortMemoryTests
{
    private const long HeapBytes = 1L << 30;
    private const int Elements = 5000;

    private long _used;

    [TestMethod]
    public async Task LargeCall_NoRoom_IsTakenBackWhole_AndSmallOnesGoOn()
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule(), new KeysModule()]);
        var time = new FakeTimeProvider();
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            SegmentBytes = 8 * 1024 * 1024,
            BackgroundWork = false,
            Room = new HeapRoom(HeapBytes, () => _used, () => { }, time),
        };
        await using Keyspace keyspace = Keyspace.Open(
            options, new SortedStore(), modules.Types, time, new Random(1), NullLogger.Instance);
        var client = new KeyspaceConnection(1, keyspace, modules);
        for (int i = 0; i < Elements; i++)
        {
            client.Run($"BAG.PUT b n{i} v");
        }

        ulong[] digests = Digests(keyspace);
        _used = HeapBytes * 15 / 16;

        Assert.ThrowsExactly<InsufficientMemoryException>(() => client.Run("COPY b copy"));
        Assert.ThrowsExactly<InsufficientMemoryException>(
            () => client.Run("BAG.PUT b large " + new string('v', HeapRoom.AskFrom)));
        CollectionAssert.AreEqual(digests, Digests(keyspace));
        Assert.AreEqual(":0\r\n", client.Run("BAG.COUNT copy"));
        Assert.AreEqual($":{Elements}\r\n", client.Run("BAG.COUNT b"));
        Assert.AreEqual(":1\r\n", client.Run("BAG.PUT b small v"));

        _used = 0;
        client.Run("COPY b copy");
        Assert.AreEqual($":{Elements + 1}\r\n", client.Run("BAG.COUNT copy"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task LargeCall_WhoseOwnShardsHoldTheMemory_RunsAgainAfterTheyAreUnloaded(bool inTransaction)
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule(), new KeysModule()]);
        var time = new FakeTimeProvider();
        Func<long> keyBytes = static () => 0;
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            SegmentBytes = 8 * 1024 * 1024,
            Room = new HeapRoom(HeapBytes, () => _used + keyBytes(), () => { }, time),
        };
        await using Keyspace keyspace = Keyspace.Open(options, new SortedStore(), modules.Types, time, new Random(1), NullLogger.Instance);
        var client = new KeyspaceConnection(1, keyspace, modules);
        for (int i = 0; i < Elements; i++)
        {
            client.Run($"BAG.PUT b{i} n {new string('v', 1000)}");
        }

        await keyspace.CheckpointAsync();
        keyBytes = () => keyspace.Data.Shards.Sum(static shard => shard.ResidentBytes);
        _used = (HeapBytes * 7 / 8) - keyBytes();
        options.Room.Reclaimer = _ =>
        {
            keyspace.Data.Memory.Ceiling = keyBytes() / 3;
            return false;
        };

        string[] put = ["BAG.PUT", "b0", "large", new string('v', HeapRoom.AskFrom)];
        Assert.AreEqual(inTransaction ? "*1\r\n:1\r\n" : ":1\r\n", inTransaction ? client.RunTransaction([put]) : client.Run(string.Join(' ', put)));
        Assert.AreEqual(":2\r\n", client.Run("BAG.COUNT b0"));

        _used = HeapBytes;
        Assert.ThrowsExactly<InsufficientMemoryException>(() => client.Run(string.Join(' ', put)));
    }

    /// <summary>Each may be small, but thousands of calls can hold them at once.</summary>
    [TestMethod]
    public async Task PagesAndStreams_OfAPagedCollection_AreAccountedFor()
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule()]);
        (SortedStore store, FakeTimeProvider time) = (new(), new());
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            SegmentBytes = 8 * 1024 * 1024,
            ResidentElementsMax = 100,
            Room = new HeapRoom(HeapBytes, () => _used, () => { }, time),
        };
        Keyspace open() => Keyspace.Open(options, store, modules.Types, time, new Random(1), NullLogger.Instance);
        await using (Keyspace first = open())
        {
            var writer = new KeyspaceConnection(1, first, modules);
            for (int i = 0; i < 1000; i++)
            {
                writer.Run($"BAG.PUT b n{i} v");
            }
        }

        await using Keyspace keyspace = open();
        var client = new KeyspaceConnection(1, keyspace, modules);
        _used = HeapBytes;
        Assert.StartsWith("*2\r\n", client.Run("BAG.FROM b n 2"));
        Assert.ThrowsExactly<InsufficientMemoryException>(() => client.Run("BAG.NAMES b"));

        _used = 0;
        long reserved = 0;
        client.Ticket.Reserving = bytes => reserved = bytes;
        client.Run("BAG.PUT b changed " + new string('v', HeapRoom.AskFrom));
        client.Run("BAG.ALL b");
        Assert.IsGreaterThan(HeapRoom.AskFrom, reserved);
    }

    [TestMethod]
    public async Task StoreReader_NoMemoryEvenForLogging_FailsTheCallAndGoesOn()
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule()]);
        var store = new SortedStore();
        var options = new KeyspaceOptions { JournalDirectory = directory.Path, SegmentBytes = 1024 * 1024, ReaderThreads = 1 };
        Keyspace open() => Keyspace.Open(options, store, modules.Types, new FakeTimeProvider(), new Random(1), new FailingLogger(store));
        await using (Keyspace first = open())
        {
            new KeyspaceConnection(1, first, modules).Run("BAG.PUT b n v");
        }

        await using Keyspace keyspace = open();
        var client = new KeyspaceConnection(1, keyspace, modules);

        store.ReadFailure = new InsufficientMemoryException();
        Assert.Throws<OutOfMemoryException>(() => client.Run("BAG.COUNT b"));
        store.ReadFailure = null;

        Assert.AreEqual(":1\r\n", client.Run("BAG.COUNT b"));
    }

    [TestMethod]
    public async Task LargeWriteOfAPeer_NoRoom_WaitsUntilThereIsSome()
    {
        using var directory = new TemporaryDirectory();
        await using var writer = new KeyspaceRunner(new BagModule());
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            Node = 2,
            SegmentBytes = 1024 * 1024,
            BackgroundWork = false,
            Room = new HeapRoom(HeapBytes, () => _used, () => { }, writer.Time),
        };
        await using Keyspace keyspace = Keyspace.Open(
            options, new SortedStore(), writer.Modules.Types, writer.Time, new Random(1), NullLogger.Instance);
        (IReplica source, IReplica target) = (writer.Keyspace, keyspace);
        writer.Run("BAG.PUT b large " + new string('v', HeapRoom.AskFrom));
        var entries = new RecordWriter();
        JournalRange range = source.Journal.Read(source.Journal.Resume(default), 1 << 20, PartitionSet.All, entries);
        target.Streams.Begin(source.Origin, source.Journal.End with { Position = range.From }, Stamp.Zero, StreamFilter.None);

        _used = HeapBytes;
        Assert.AreEqual(ApplyOutcome.NoRoom, target.Streams.Apply(source.Origin, range, entries.Written));
        _used = 0;
        Assert.AreEqual(ApplyOutcome.Applied, target.Streams.Apply(source.Origin, range, entries.Written));

        CollectionAssert.AreEqual(Digests(writer.Keyspace), Digests(keyspace));
    }

    private static ulong[] Digests(Keyspace keyspace)
    {
        var all = new ulong[Limits.Partitions * Limits.DigestBuckets];
        for (int i = 0; i < Limits.Partitions; i++)
        {
            keyspace.ReadDigest((ushort)i, all.AsSpan(i * Limits.DigestBuckets, Limits.DigestBuckets));
        }

        return all;
    }

    /// <summary>Fails while the store does.</summary>
    private sealed class FailingLogger(SortedStore store) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (store.ReadFailure is { } failure)
            {
                throw new AggregateException(failure);
            }
        }
    }
}
