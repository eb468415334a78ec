using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine.Checkpoints;
using Marekvs.Storage.Engine.Migration;
using Marekvs.Storage.Engine.Resident;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Which pages of a large string commands read and write, and that none is left behind.</summary>
[TestClass]
public sealed class PagedValueTests : IAsyncDisposable
{
    private const int Pages = 80;
    private const int Length = Pages * Limits.ValuePageBytes;

    private static readonly string Large = new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", Length);

    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(SegmentBytes: 4 << 20), new SortedStore(), new StringsModule(), new KeysModule(), new StepsModule(), new FlushModule());

    private SortedStore Store => (SortedStore)_runner.Store;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("EXISTS k", 0, Pages)]
    [DataRow("TYPE k", 0, Pages)]
    [DataRow("TTL k", 0, Pages)]
    [DataRow("STRLEN k", 0, Pages)]
    [DataRow("OBJECT ENCODING k", 0, Pages)]
    [DataRow("EXPIRE k 100", 0, Pages)]
    [DataRow("DEL k", 0, 0)]
    [DataRow("SET k short", 0, 0)]
    [DataRow("GETRANGE k 16380 16390", 2, Pages)]
    [DataRow("GETBIT k 1000000", 1, Pages)]
    [DataRow("BITPOS k 1", 5, Pages)]
    [DataRow("BITFIELD k GET u8 0 SET u8 1000000 1", 2, Pages)]
    [DataRow("SETRANGE k 500000 x", 1, Pages)]
    [DataRow("APPEND k x", 0, Pages + 1)]
    [DataRow("SETRANGE k 100000000 x", 0, Pages + 1)]
    [DataRow("GET k", Pages, Pages)]
    public async Task Command_OnAStoredValue_ReadsOnlyThePagesItNeeds(string line, int pagesRead, int pagesLeft)
    {
        await UnloadAfterAsync($"SET k {Large}");
        long before = Store.RowsRead;
        Assert.DoesNotStartWith("-", _runner.Run(line));
        Assert.AreEqual(1 + pagesRead, Store.RowsRead - before);
        await UnloadAfterAsync();
        Assert.HasCount(pagesLeft, PageRows());
    }

    [TestMethod]
    [DataRow("STRLEN k", "SETRANGE k 500000 !", 1)]
    [DataRow("STRLEN k", "EXPIRE k 100", 0)]
    [DataRow("GET k", "EXPIRE k 100", 0)]
    public async Task Checkpoint_WritesOnlyChangedPages(string read, string write, int pages)
    {
        await UnloadAfterAsync($"SET k {Large}");
        List<string> before = PageRows();
        await UnloadAfterAsync(read, write);
        Assert.HasCount(pages, PageRows().Except(before));
    }

    [TestMethod]
    public async Task Expiry_OfAStoredValue_ReadsNoPageAndLeavesNone()
    {
        await UnloadAfterAsync($"SET k {Large} PX 100");
        long before = Store.RowsRead;
        _runner.Advance(1000);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(0, _runner.Keyspace.KeyCount);
        Assert.IsLessThan(5, Store.RowsRead - before);
        await UnloadAfterAsync();
        Assert.IsEmpty(PageRows());
    }

    [TestMethod]
    public async Task Flush_LeavesNoPage()
    {
        await UnloadAfterAsync($"SET k {Large}");
        await UnloadAfterAsync("SETRANGE k 5 x", "FLUSHALL");
        Assert.IsEmpty(PageRows());
    }

    [TestMethod]
    public async Task FailedCheckpoint_KeepsChangedPages()
    {
        await UnloadAfterAsync($"SET k {Large}");
        _runner.Run("SETRANGE k 0 !");
        Store.FailsCommits = true;
        await Assert.ThrowsAsync<StorageException>(() => _runner.Keyspace.CheckpointAsync());
        Store.FailsCommits = false;
        await UnloadAfterAsync();
        Assert.AreEqual(Resp.Bulk("!" + Large[1..]), _runner.Run("GET k"));
    }

    /// <summary>The reader of the first command is held up while a second one changes the value.</summary>
    [TestMethod]
    [DataRow("GET k")]
    [DataRow("GETRANGE k 0 -1")]
    public async Task Load_OvertakenByAWrite_DoesNotLoseIt(string read)
    {
        await UnloadAfterAsync($"SET k {Large}");
        _runner.Run("STRLEN k");
        int gets = 0;
        Store.BeforeGet = () =>
        {
            if (Interlocked.Increment(ref gets) == 3)
            {
                _runner.Connect().Run("SETRANGE k 0 !");
                _runner.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
            }
        };
        Assert.AreEqual(Resp.Bulk("!" + Large[1..]), _runner.Run(read));
    }

    [TestMethod]
    public async Task Version_OfTheStore_IsRaisedByTheFirstPagedValue()
    {
        await UnloadAfterAsync("SET k short");
        Assert.AreEqual(6, Store.Get(StorageKeys.State)![0]);
        await UnloadAfterAsync($"SET k {Large}");
        await _runner.ReopenAsync();
        await UnloadAfterAsync("SET other short");
        Assert.AreEqual(7, Store.Get(StorageKeys.State)![0]);
        Assert.IsFalse(CheckpointState.Read(Store.Get(StorageKeys.State)).IsLegacy);
    }

    [TestMethod]
    [DataRow("EXISTS k")]
    [DataRow("EXPIRE k 100")]
    [DataRow("SETRANGE k 16380 patched", "SETBIT k 9000000 0", "APPEND k end")]
    [DataRow("SETBIT k 16000000 1", "SETBIT k 14000000 0", DisplayName = "sparse")]
    public async Task Value_InASingleRow_IsPagedAtTheNextStart(params string[] commands)
    {
        await UnloadAfterAsync([$"SET k {Large}", .. commands]);
        (string value, string ttl, List<string> pages, StoredValue stored) = (_runner.Run("GET k"), _runner.Run("PTTL k"), PageContents(), Stored());
        await _runner.Keyspace.DisposeAsync();
        StoreInSingleRows();

        await _runner.ReopenAsync();

        Assert.AreEqual(stored with { Id = 0 }, Stored() with { Id = 0 });
        CollectionAssert.AreEqual(pages.FindAll(static page => page.TrimEnd('0').Length > "808001".Length), PageContents(), "pages of zeros need no row");
        Assert.AreEqual((0, 7), (Rows(StorageKeys.LargeValues).Count, Store.Get(StorageKeys.State)![0]));
        Assert.AreEqual((value, ttl), (_runner.Run("GET k"), _runner.Run("PTTL k")));
        await UnloadAfterAsync("DEL k");
        Assert.IsEmpty(PageRows());

        StoredValue Stored() => StoredValue.ReadAll(HeadRow.Read(Rows(StorageKeys.Heads).Single().Value).PagedValues, hash: 0).Single();
        List<string> PageContents() => Rows(StorageKeys.ValuePages).ConvertAll(static row => Convert.ToHexString(row.Value));
    }

    /// <summary>The same table has every HyperLogLog, so reading it would slow down each start. Only a downgrade can add such a row later.</summary>
    [TestMethod]
    public async Task SingleRows_AreNotSearchedAgain_AfterTheFirstCheckpoint()
    {
        await UnloadAfterAsync($"SET k {Large}");
        await _runner.Keyspace.DisposeAsync();
        StoreInSingleRows(keepsMark: true);

        await _runner.ReopenAsync();

        Assert.HasCount(1, Rows(StorageKeys.LargeValues));
        Assert.AreEqual(Resp.Bulk(Large), _runner.Run("GET k"));
    }

    [TestMethod]
    public async Task Paging_KilledAfterEveryBatch_GivesTheSameRows()
    {
        await UnloadAfterAsync($"SET a {Large[..100_000]}", $"SET b {Large[..9000]}", $"SET c {Large[..200_000]}");
        await _runner.Keyspace.DisposeAsync();
        StoreInSingleRows();
        List<SortedStore> crashes = [];
        Store.AfterCommit = () => crashes.Add(Store.Clone());
        string expected = Migrate(Store, batchBytes: 40_000);
        Store.AfterCommit = null;

        Assert.IsGreaterThan(7, crashes.Count);
        foreach (SortedStore crash in crashes)
        {
            Assert.AreEqual(7, crash.Get(StorageKeys.State)![0], "older versions refuse it before any row changes");
            Assert.AreEqual(expected, Migrate(crash, batchBytes: 150_000));
        }

        string Migrate(SortedStore store, int batchBytes)
        {
            _runner.Keyspace.Data.Objects.Load(store);
            new StoreMigration(_runner.Keyspace.Data, store, static (_, _) => { }, _runner.Time, NullLogger.Instance) { BatchBytes = batchBytes }
                .Run(CheckpointState.Read(store.Get(StorageKeys.State)));
            using IStoreScan scan = store.Scan([], []);
            var rows = new StringBuilder();
            while (scan.MoveNext())
            {
                rows.AppendLine(Convert.ToHexString([.. scan.Key, .. scan.Value]));
            }

            return rows.ToString();
        }
    }

    [TestMethod]
    public async Task Export_HasWholeValues_AndThenOnlyPatches()
    {
        await UnloadAfterAsync($"SET k {Large}", "SETRANGE k 0 !", "SETRANGE sparse 200000 end");
        var backlog = new ReplicationBacklog(0, default, static () => (1 << 20, 1 << 20));
        using var directory = new TemporaryDirectory();
        using var file = new MemoryStream();
        using (KeyspaceSnapshot snapshot = _runner.Keyspace.Export.TakeSnapshot(() => backlog, CancellationToken.None)!)
        {
            var writer = new RdbFileWriter(file, isForValkey: false);
            snapshot.WriteTo(writer, () => File.Create(Path.Combine(directory.Path, "scratch")), CancellationToken.None);
            writer.End();
        }

        foreach ((string name, string value) in ((string, string)[])[("k", "!" + Large[1..]), ("sparse", new string('\0', 200_000) + "end")])
        {
            byte[] start = [RdbValueType.String, (byte)name.Length, .. Encoding.ASCII.GetBytes(name)];
            var reader = new RdbReader(file.ToArray().AsSpan(file.ToArray().AsSpan().IndexOf(start) + start.Length));
            Assert.IsTrue(reader.ReadString().SequenceEqual(Encoding.ASCII.GetBytes(value)), name);
        }

        using ReplicationBacklog.Cursor cursor = backlog.Open(from: null)!;
        _runner.Run("SETRANGE k 16383 <>");
        _runner.Run("EXPIRE k 100");
        byte[] sent = new byte[backlog.Offset];
        await cursor.ReadAsync(sent, CancellationToken.None);
        Assert.MatchesRegex($"(?s)SETRANGE.*16256.*{Large[16256..16383]}<>{Large[16385..16512]}\r\n.*PEXPIREAT", Encoding.Latin1.GetString(sent));
        Assert.IsLessThan(500, sent.Length);
    }

    private async Task UnloadAfterAsync(params string[] commands)
    {
        Array.ForEach(commands, command => _runner.Run(command));
        await _runner.Keyspace.ReloadAsync();
    }

    /// <summary>Rewrites the closed store as versions before paging wrote it.</summary>
    private void StoreInSingleRows(bool keepsMark = false)
    {
        var (batch, row) = (new WriteBatch(), new RecordWriter());
        foreach ((byte[] key, byte[] value) in Rows(StorageKeys.Heads))
        {
            HeadRow head = HeadRow.Read(value);
            StoredValue[] paged = StoredValue.ReadAll(head.PagedValues, StorageKeys.HashIn(key));
            row.Clear();
            StoredValue.Attach(head.Value, paged, (one, index) => Store.Get(StorageKeys.ValuePage(0, one.Home, one.Id, index))).Write(row);
            batch.Put([StorageKeys.LargeValues, .. key[1..]], row.Written);
            (head with { Value = default, PagedValues = default, HasLargeValue = true }).Write(row);
            batch.Put(key, row.Written);
        }

        batch.DeleteRange([StorageKeys.ValuePages], [StorageKeys.ValuePages + 1]);
        if (!keepsMark)
        {
            batch.Delete(StorageKeys.ValuesArePaged);
        }

        batch.Put(StorageKeys.State, [6, .. Store.Get(StorageKeys.State)![1..]]);
        Store.Commit(batch);
    }

    private List<string> PageRows() => Rows(StorageKeys.ValuePages).ConvertAll(static row => Convert.ToHexString([.. row.Key, .. row.Value]));

    private List<(byte[] Key, byte[] Value)> Rows(byte table)
    {
        using IStoreScan scan = Store.Scan([table], [(byte)(table + 1)]);
        List<(byte[], byte[])> rows = [];
        while (scan.MoveNext())
        {
            rows.Add((scan.Key.ToArray(), scan.Value.ToArray()));
        }

        return rows;
    }
}
