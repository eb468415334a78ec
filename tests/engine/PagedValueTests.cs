using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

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
    [DataRow("GET k", "SETRANGE k 500000 !", 1)]
    [DataRow("GET k", "APPEND k !", 1)]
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

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Checkpoints_OfAWholeValue_KeepEveryPatch(bool oneFails)
    {
        _runner.Run($"SET k {Large}");
        await _runner.Keyspace.CheckpointAsync();
        _runner.Run("SETRANGE k 0 !");
        await _runner.Keyspace.CheckpointAsync();
        _runner.Run($"SETRANGE k {Length + 40_000} ?");
        if (oneFails)
        {
            Store.FailsCommits = true;
            await Assert.ThrowsAsync<StorageException>(() => _runner.Keyspace.CheckpointAsync());
            Store.FailsCommits = false;
        }

        await UnloadAfterAsync("SETRANGE k 20000 #");
        List<string> before = PageRows();
        await UnloadAfterAsync("GET k", "SETRANGE k 1 %");
        Assert.HasCount(1, PageRows().Except(before));
        Assert.HasCount(oneFails ? Pages + 3 : Pages + 1, before);
        Assert.AreEqual(Resp.Bulk($"!%{Large[2..20_000]}#{Large[20_001..]}{new string('\0', 40_000)}?"), _runner.Run("GET k"));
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
