using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>What waiting calls keep in memory when many of them need large values from disk.</summary>
[TestClass]
public sealed class LargeLoadTests : IAsyncDisposable
{
    private const int Keys = 12;
    private const int ValueBytes = 1_100_000;

    private static readonly string Value = new('v', ValueBytes);

    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(MemoryMax: 4 * ValueBytes, SegmentBytes: 4 << 20) { RunsInline = true },
        new SortedStore(), new StreamsModule(), new StringsModule());

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("SET #", "MGET #")]
    [DataRow("SET #", "STEPS GET #")]
    [DataRow("HSET # f", "HGET # f")]
    [DataRow("RPUSH #", "LINDEX # 0")]
    public async Task Reads_OfManyClients_HoldOneValuePerReaderThread_AndAllEnd(string write, string read)
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(MemoryMax: 4 * ValueBytes, SegmentBytes: 4 << 20) { ReaderThreads = 1 },
            store, new StringsModule(), new HashesModule(), new ListsModule(), new StepsModule());
        await StoreAsync(runner, write, Value);
        SteppedCall[] calls =
            [.. Enumerable.Range(0, 2 * Keys).Select(i => new SteppedCall(runner, ForKey(read, i % Keys)))];
        var gate = new TaskCompletionSource();
        int holdersMax = 0;
        store.BeforeGet = () =>
        {
            gate.Task.Wait();
            holdersMax = Math.Max(holdersMax, calls.Count(static call => call.LoadedBytes > 0));
        };

        Task[] running = Array.ConvertAll(calls, static call => call.RunAsync());
        gate.SetResult();
        await Task.WhenAll(running);

        Assert.IsLessThanOrEqualTo(1, holdersMax);
        Assert.IsTrue(calls.All(static call => call.Reply.EndsWith(Resp.Bulk(Value), StringComparison.Ordinal)));
    }

    [TestMethod]
    public async Task Writes_ThatWaitForACheckpoint_HoldNoLargeValue()
    {
        await StoreAsync(_runner, "SET #", Value);
        SteppedCall[] calls = [.. Enumerable.Range(0, Keys).Select(i => Miss($"GETEX k{i} EX 100"))];

        int waits = 0;
        List<SteppedCall> parked = [.. calls];
        for (int round = 0; round < 10 * Keys && parked.Count > 0; round++)
        {
            parked.RemoveAll(TryStep);
            SteppedCall[] waiting = [.. parked.Where(static call => call.Ticket.AwaitsCheckpoint)];
            Assert.IsLessThan(ValueBytes, waiting.Sum(static call => call.LoadedBytes));
            waits += waiting.Length;
            await _runner.Keyspace.CheckpointAsync();
        }

        Assert.IsGreaterThan(0, waits);
        Assert.IsTrue(calls.All(static call => call.Reply == Resp.Bulk(Value)));
    }

    [TestMethod]
    public async Task QueuedRead_OfAValue_DoesNotPinItsKey()
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(SegmentBytes: 4 << 20) { ReaderThreads = 1 }, store, new StringsModule());
        runner.Run($"MSET a 1 b {Value}");
        await runner.ReopenAsync();
        runner.Run("STRLEN b");
        var gate = new TaskCompletionSource();
        store.BeforeGet = gate.Task.Wait;

        Task<string>[] reads = [runner.Connect().Start("GET a"), runner.Connect().Start("MGET b")];
        KeyspaceData data = runner.Keyspace.Data;
        int pins = data.ShardOf(KeyspaceData.PartitionOf("b"u8)).Find(data.HashOf("b"u8), "b"u8)!.Pins;

        gate.SetResult();
        Assert.AreEqual(0, pins);
        Assert.AreEqual($"{Resp.Bulk("1")}*1\r\n{Resp.Bulk(Value)}", string.Concat(await Task.WhenAll(reads)));
    }

    [TestMethod]
    public async Task QueuedRead_OfAnElement_DoesNotPinIt()
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(RunnerSettings.RowForEach with { ReaderThreads = 1 }, store, new HashesModule());
        runner.Run("HSET h a 1 b 2");
        await runner.ReopenAsync();
        runner.Run("HLEN h");
        var gate = new TaskCompletionSource();
        store.BeforeGet = gate.Task.Wait;

        Task<string>[] reads = [runner.Connect().Start("HGET h a"), runner.Connect().Start("HGET h b")];
        KeyspaceData data = runner.Keyspace.Data;
        KeyEntry entry = data.ShardOf(KeyspaceData.PartitionOf("h"u8)).Find(data.HashOf("h"u8), "h"u8)!;
        var suffix = new RecordWriter();
        ElementSuffix.Write(suffix, data.Types.TypeOf(entry)!.Kind, "b"u8);
        bool isPinned;
        lock (data.ShardOf(entry.Partition).Lock)
        {
            isPinned = entry.Elements!.Pins.Has(suffix.ToArray());
        }

        gate.SetResult();
        Assert.IsFalse(isPinned);
        Assert.AreEqual(Resp.Bulk("1") + Resp.Bulk("2"), string.Concat(await Task.WhenAll(reads)));
    }

    [TestMethod]
    public async Task BlockedCalls_PinNothing()
    {
        const int EntryBytes = 100_000;
        await StoreAsync(_runner, "XADD # 1-1 f", Value[..EntryBytes]);
        SteppedCall[] calls = [.. Enumerable.Range(0, Keys).Select(i => Miss($"XREAD BLOCK 0 STREAMS k{i} $"))];
        Assert.IsFalse(calls.Any(TryFinish));

        Assert.IsLessThan(EntryBytes, await PinnedBytesAsync());
        Assert.AreEqual(0, calls.Sum(static call => call.LoadedBytes));
        _runner.Run("XADD k3 2-1 f new");
        Assert.IsTrue(TryFinish(calls[3]));
        Assert.EndsWith(Resp.Bulk("new"), calls[3].Reply);
    }

    private static string ForKey(string line, int key) => line.Replace("#", $"k{key}", StringComparison.Ordinal);

    private static bool TryStep(SteppedCall call) => call.Ticket.TryEndWait() && call.TryRun();

    private static bool TryFinish(SteppedCall call) => Enumerable.Repeat(call, 10).Any(TryStep);

    private static async Task StoreAsync(KeyspaceRunner runner, string write, string value)
    {
        for (int key = 0; key < Keys; key++)
        {
            runner.Run($"{ForKey(write, key)} {value}");
            await runner.Keyspace.ReloadAsync();
        }
    }

    private SteppedCall Miss(string line)
    {
        var call = new SteppedCall(_runner, line);
        Assert.IsFalse(call.TryRun());
        return call;
    }

    private async Task<long> PinnedBytesAsync()
    {
        await _runner.Keyspace.ReloadAsync();
        return _runner.Keyspace.Data.EntryBytes;
    }
}
