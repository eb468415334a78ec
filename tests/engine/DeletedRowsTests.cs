using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A command does not pay for elements or keys on disk that were deleted or have expired.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class DeletedRowsTests
{
    private const int Elements = 4000;

    /// <summary>A little more than two pages.</summary>
    private const int RowsMax = 500;

    [TestMethod]
    [DataRow(0, "ZRANGEBYSCORE z -inf 2999 LIMIT 0 1", "*0\r\n")]
    [DataRow(0, "ZREVRANGEBYSCORE z 2999 -inf LIMIT 0 1", "*0\r\n")]
    [DataRow(0, "ZREMRANGEBYSCORE z -inf 2999", ":0\r\n")]
    [DataRow(0, "ZCOUNT z -inf 2999", ":0\r\n")]
    [DataRow(3, "ZRANGEBYSCORE z -inf +inf LIMIT 0 1", "*1\r\n$2\r\nm0\r\n")]
    [DataRow(500, "ZRANGEBYSCORE z 600 700", "*0\r\n")]
    [DataRow(1000, "ZREVRANGEBYSCORE z +inf 1000", "*0\r\n")]
    public async Task Poll_AfterManyRemovals_DoesNotVisitThem(int firstRemoved, string poll, string reply)
    {
        using var store = new TombstoneStore();
        await using KeyspaceRunner runner = Open(store);
        runner.Run("ZADD z " + Words(0, Elements, i => $"{i} m{i}"));
        await runner.ReopenAsync();
        runner.Run("ZREM z " + Words(firstRemoved, 3000, i => $"m{i}"));

        // The removals are in memory, then in the store as well, then only there.
        foreach (Func<Task> next in new Func<Task>[] { () => Task.CompletedTask, () => runner.Keyspace.CheckpointAsync(), runner.ReopenAsync })
        {
            await next();
            runner.Run(poll);
            long before = store.Visited;
            Assert.AreEqual(reply, runner.Run(poll));
            Assert.IsLessThan(RowsMax, store.Visited - before);
        }
    }

    [TestMethod]
    public async Task Scan_AfterManyDeletes_SkipsEmptyPartitions()
    {
        using var store = new TombstoneStore();
        await using KeyspaceRunner runner = Open(store);
        string[] keys = [.. Enumerable.Range(0, Elements).Select(static i => $"k{i}").OrderBy(static key => KeyspaceData.PartitionOf(Encoding.ASCII.GetBytes(key)))];
        Array.ForEach(keys, key => runner.Run($"HSET {key} f v"));
        await runner.Keyspace.CheckpointAsync();
        runner.Run("DEL " + string.Join(' ', keys[1..^1]));
        await runner.Keyspace.ReloadAsync();
        long before = store.Visited;

        Assert.AreEqual(Resp.Array(Resp.Bulk("0"), Resp.Bulks(keys[0], keys[^1])), runner.Run("SCAN 0"));

        Assert.IsLessThan(RowsMax, store.Visited - before);
    }

    [TestMethod]
    public async Task Keys_QueuedWhileAKeyMovesToAnEmptyPartition_ListsIt()
    {
        using var store = new SortedStore();
        using var release = new ManualResetEventSlim();
        await using var runner = new KeyspaceRunner(new RunnerSettings(ReaderThreads: 1), store, new KeysModule(), new HashesModule());
        runner.Run("HSET from f v");
        runner.Run("HSET cold f v");
        await runner.Keyspace.ReloadAsync();
        runner.Run("HGET from f");
        var isReading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        store.BeforeGet = () =>
        {
            store.BeforeGet = null;
            isReading.SetResult();
            release.Wait();
        };
        Task<string> read = runner.Connect().Start("HGET cold f");
        await isReading.Task;

        Task<string> keys = runner.Connect().Start("KEYS [ft]*");
        runner.Run("RENAME from to");
        await runner.Keyspace.ReloadAsync();
        release.Set();

        Assert.AreEqual(Resp.Bulk("v"), await read);
        Assert.AreEqual(Resp.Bulks("to"), await keys);
    }

    [TestMethod]
    public void Expiry_OfKeysWithOneDeadline_VisitsEachRowAFewTimes()
    {
        const int Deadline = 1000;
        using var store = new TombstoneStore();
        var deadlines = new StoredDeadlines();
        Commit(Enumerable.Range(0, Elements).Select(static i => Encoding.ASCII.GetBytes($"k{i}")), Cell.NoDeadline, Deadline);

        int found = 0;
        while (deadlines.ReadDue(store, Deadline, atMost: 100) is [_, ..] due)
        {
            found += due.Count;
            Commit(due.Select(static row => row.Name.ToArray()), Deadline, Cell.NoDeadline);
        }

        Assert.AreEqual(Elements, found);
        Assert.IsLessThan(3 * Elements, store.Visited);

        void Commit(IEnumerable<byte[]> names, long from, long to)
        {
            (WriteBatch batch, RecordWriter row) = (new(), new());
            foreach (byte[] name in names)
            {
                DeadlineRow.Move(batch, row, partition: 0, name, from, to);
            }

            store.Commit(batch);
            deadlines.NoteCheckpoint(to);
        }
    }

    [TestMethod]
    public async Task Xdel_OfManyIdsAfterAcks_ReadsEachRowAFewTimes()
    {
        using var store = new TombstoneStore();
        await using KeyspaceRunner runner = Open(store);
        for (int i = 1; i <= Elements; i++)
        {
            runner.Run($"XADD x {i} f v");
        }

        runner.Run("XGROUP CREATE x g 0");
        runner.Run("XREADGROUP GROUP g c COUNT 1001 STREAMS x >");
        await runner.ReopenAsync();
        long before = store.Visited;

        Assert.AreEqual(Resp.Integer(1000), runner.Run("XACK x g " + Words(1, 1000, i => $"{i}")));
        Assert.AreEqual(Resp.Integer(500), runner.Run("XDEL x " + Words(1, 500, i => $"{i}")));

        Assert.IsLessThan(2 * Elements, store.Visited - before);
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(100)]
    public async Task HashCommands_WhileManyFieldsAreDue_DoNotVisitThem(int expiringLater)
    {
        using var store = new TombstoneStore();
        await using KeyspaceRunner runner = Open(store);
        runner.Run($"HSETEX h PX 1000 FIELDS {Elements} " + Words(0, Elements, i => $"f{i} v"));
        runner.Run("HSET h stays v " + Words(0, expiringLater, i => $"g{i} v"));
        runner.Run($"HPEXPIRE h 9000 FIELDS {expiringLater + 1} absent " + Words(0, expiringLater, i => $"g{i}"));
        await runner.ReopenAsync();
        runner.Advance(2000);
        if (expiringLater > 0)
        {
            // The first rank in an index counts its runs.
            runner.Run("HLEN h");
        }

        foreach ((string line, string reply) in new[]
        {
            ("HGET h stays", Resp.Bulk("v")), ("HGET h f7", Resp.Nil), ("HLEN h", Resp.Integer(expiringLater + 1)),
            ("HSET h f7 w", Resp.Integer(1)), ("HLEN h", Resp.Integer(expiringLater + 2)), ("HDEL h f7 f8", Resp.Integer(1)),
        })
        {
            long before = store.Visited;
            Assert.AreEqual(reply, runner.Run(line), line);
            Assert.IsLessThan(RowsMax, store.Visited - before, line);
        }

        runner.Advance(9000);
        Assert.AreEqual(Resp.Bulks("stays", "v"), runner.Run("HGETALL h"));
    }

    private static KeyspaceRunner Open(IStore store) => new(
        new RunnerSettings(ResidentElementsMax: 256), store, new KeysModule(), new HashesModule(), new StreamsModule(), new ZsetsModule());

    private static string Words(int first, int count, Func<int, string> word) => string.Join(' ', Enumerable.Range(first, count).Select(word));

    /// <summary>Keeps deleted rows as empty ones, which scans have to step over, as RocksDB does until a compaction.</summary>
    private sealed class TombstoneStore : IStore
    {
        private readonly SortedStore _rows = new();

        public long Visited => _rows.RowsRead;

        public ulong Watermark => _rows.Watermark;

        public ulong DurableWatermark => _rows.DurableWatermark;

        public long SizeBytes => _rows.SizeBytes;

        public byte[]? Get(ReadOnlySpan<byte> key) => _rows.Get(key) is [_, .. var value] ? value : null;

        public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) => new LiveRows(_rows.Scan(from, to, reverse));

        public void Commit(WriteBatch batch)
        {
            var marked = new WriteBatch { Watermark = batch.Watermark };
            foreach (BatchRow row in batch)
            {
                if (row.Operation is BatchOperation.Put or BatchOperation.Delete)
                {
                    marked.Put(row.Key, row.Operation == BatchOperation.Put ? [1, .. row.Value] : []);
                }
                else
                {
                    marked.DeleteRange(row.Key, row.Value);
                }
            }

            _rows.Commit(marked);
        }

        public void Flush() => _rows.Flush();

        public void Dispose() => _rows.Dispose();
    }

    private sealed class LiveRows(IStoreScan all) : IStoreScan
    {
        public ReadOnlySpan<byte> Key => all.Key;

        public ReadOnlySpan<byte> Value => all.Value[1..];

        public long Skipped { get; private set; }

        public bool MoveNext()
        {
            for (; all.MoveNext(); Skipped++)
            {
                if (!all.Value.IsEmpty)
                {
                    return true;
                }
            }

            return false;
        }

        public void Dispose() => all.Dispose();
    }
}
