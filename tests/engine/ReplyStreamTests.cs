using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Replies that need much of the store are read outside the key's lock, and show the moment of their call.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ReplyStreamTests : IAsyncDisposable
{
    private const int Length = 1_500_001;

    private static readonly string Large = new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", Length);

    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(MemoryMax: 8 << 20, SegmentBytes: 4 << 20, ResidentElementsMax: 256), new SortedStore(),
        new StringsModule(), new KeysModule(), new HashesModule(), new FlushModule());

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("GET k", 0, Length + 100_003, "DEL k")]
    [DataRow("GET k", 0, Length + 100_003, "SETRANGE k 700000 later")]
    [DataRow("GETRANGE k 16383 -2", 16_383, Length + 100_002, "SETRANGE k 900000 later")]
    [DataRow("GETRANGE k 16384 1310719", 16_384, 1_310_720, "RENAME k other")]
    public async Task LargeString_WithUnsavedPagesAndAGap_IsNotLoaded(string read, int from, int to, string meanwhile)
    {
        _runner.Run($"SET k {Large}");
        await _runner.Keyspace.ReloadAsync();
        _runner.Run("SETRANGE k 700000 PATCH");
        _runner.Run($"SETRANGE k {Length + 100_000} END");
        string expected = Large[..700_000] + "PATCH" + Large[700_005..] + new string('\0', 100_000) + "END";

        SteppedCall call = await StartAsync(read);
        Assert.IsLessThan(Length / 8, _runner.Keyspace.Data.EntryBytes + call.Ticket.StreamBytes);
        _runner.Run(meanwhile);
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual(Resp.Bulk(expected[from..to]), await FinishAsync(call));
    }

    [TestMethod]
    public async Task LargeString_InATransaction_IsWrittenInItsPlace()
    {
        _runner.Run($"SET k {Large}");
        await _runner.Keyspace.ReloadAsync();
        Assert.AreEqual($"*2\r\n{Resp.Bulk(Large)}:1\r\n", _runner.Connection.RunTransaction([["GET", "k"], ["DEL", "k"]]));
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(5000)]
    public async Task Hash_WithManyExpiredFields_SkipsThemOutsideTheLock(int staying)
    {
        static string fields(string prefix, int count) => string.Join(' ', Enumerable.Range(0, count).Select(i => $"{prefix}{i} {prefix}"));
        _runner.Run($"HSETEX h PX 1000 FIELDS 4000 {fields("stored", 4000)}");
        await _runner.ReopenAsync();
        _runner.Run($"HSETEX h PX 1000 FIELDS 50 {fields("unsaved", 50)}");
        _runner.Run($"HSET h {fields("stays", staying)}");
        _runner.Advance(2000);

        var store = (SortedStore)_runner.Store;
        long before = store.RowsRead;
        SteppedCall call = await StartAsync("HVALS h");
        Assert.IsLessThan(1000, store.RowsRead - before);
        Assert.AreEqual(Resp.Bulks([.. Enumerable.Repeat("stays", staying)]), await FinishAsync(call));
    }

    /// <summary>The longer reply needs a second pass.</summary>
    [TestMethod]
    [DataRow("k1*", false)]
    [DataRow("*", false)]
    [DataRow("*", true)]
    [DataRow("none", false)]
    public async Task Keys_OnDisk_AreListedOutsideTheLocksAsTheyWereAtTheCall(string pattern, bool isFlushed)
    {
        static string name(int i) => $"k{i}-{Large[..100]}";
        HashSet<string> expected = [];
        void set(int from, int to, string options = "")
        {
            foreach (string key in Enumerable.Range(from, to - from).Select(name))
            {
                _runner.Run($"SET {key} v{options}");
                _ = options == "" ? expected.Add(key) : expected.Remove(key);
            }
        }

        _runner.Run("SET k1-elsewhere v");
        _runner.Connection.Database = 1;
        set(0, 3000);
        set(100, 110, " PX 1000");
        await _runner.Keyspace.ReloadAsync();
        if (isFlushed)
        {
            Assert.AreEqual(Resp.Ok, _runner.Run("FLUSHDB"));
            expected.Clear();
        }

        set(1000, 1200, " PX 1000");
        set(2900, 12_000);
        _runner.Run($"GET {name(1500)}");
        _runner.Run($"DEL {name(1501)} {name(11_000)}");
        expected.ExceptWith([name(1501), name(11_000)]);
        _runner.Connection.Database = 0;
        _runner.Run("SET k1-unsaved-elsewhere v");
        _runner.Connection.Database = 1;
        _runner.Advance(2000);

        SteppedCall call = await StartAsync($"KEYS {pattern}");
        Assert.IsTrue(call.Ticket.IsStreaming);
        _runner.Run($"RENAME {name(2950)} k1-later");
        Assert.AreEqual(Resp.Ok, _runner.Run("FLUSHALL"));
        await _runner.Keyspace.CheckpointAsync();

        string[] lines = (await FinishAsync(call)).Split("\r\n");
        string[] wanted = [.. expected.Where(key => pattern != "none" && key.StartsWith(pattern[..^1], StringComparison.Ordinal))];
        Assert.AreEqual($"*{wanted.Length}", lines[0]);
        CollectionAssert.AreEquivalent(wanted, lines.Where(static (_, i) => i > 0 && i % 2 == 0).ToArray());
    }

    [TestMethod]
    public async Task Keys_AwaitingACheckpoint_TakeLittleMoreMemoryThanTheirNames()
    {
        const int Unsaved = 20_000;
        _runner.Run("SET cold v");
        await _runner.Keyspace.ReloadAsync();
        for (int i = 0; i < Unsaved; i++)
        {
            _runner.Run($"SET k{i:D9} v");
        }

        SteppedCall call = await StartAsync("KEYS *");
        Assert.IsInRange(10 * Unsaved, 32 * Unsaved, call.Ticket.StreamBytes);
        Assert.StartsWith($"*{Unsaved + 1}\r\n", await FinishAsync(call));
    }

    /// <summary>Collects all parts in one writer, as for a forwarded command. Each part is short, and empty only if it ends at its limit of skipped rows.</summary>
    private async Task<string> FinishAsync(SteppedCall call)
    {
        var store = (SortedStore)_runner.Store;
        var rest = new RespWriter();
        for ((int length, long rows) = (0, store.RowsRead); await call.Ticket.WritePartAsync(rest); (length, rows) = (rest.Length, store.RowsRead))
        {
            long skipped = store.RowsRead - rows - rest.Written[length..].Count((byte)'$');
            Assert.IsInRange(skipped < 900 ? 1 : 0, 2 * Limits.ReplyPartBytes, rest.Length - length);
            Assert.IsLessThan(1100, skipped);
        }

        return call.Reply + Encoding.Latin1.GetString(rest.Written);
    }

    private async Task<SteppedCall> StartAsync(string line)
    {
        var call = new SteppedCall(_runner, line) { Database = _runner.Connection.Database };
        while (!call.TryRun() && !call.Ticket.IsStreaming)
        {
            await call.WhenReady();
        }

        return call;
    }
}
