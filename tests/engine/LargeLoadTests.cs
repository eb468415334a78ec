using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine.Resident;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>What waiting calls keep in memory when many of them need large values from disk.</summary>
[TestClass]
public sealed class LargeLoadTests : IAsyncDisposable
{
    private const int Keys = 12;
    private const int ValueBytes = 1_100_000;

    private static readonly string Value = new('v', ValueBytes);

    // One value fills the working memory.
    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(MemoryMax: 4 * ValueBytes, SegmentBytes: 4 << 20) { RunsInline = true },
        new SortedStore(), new StringsModule(), new HashesModule(), new ListsModule(), new StreamsModule(), new StepsModule());

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("SET #", "MGET #")]
    [DataRow("SET #", "GETEX # EX 100")]
    [DataRow("SET #", "STEPS GET #")]
    [DataRow("HSET # f", "HGET # f")]
    [DataRow("RPUSH #", "LINDEX # 0")]
    public async Task Reads_OfManyClients_PinOneWorkingMemory_AndAllEnd(string write, string read)
    {
        await StoreAsync(write, Value);
        SteppedCall[] calls = [.. Enumerable.Range(0, 2 * Keys).Select(i => new SteppedCall(_runner, ForKey(read, i % Keys)))];

        List<SteppedCall> parked = [.. calls.Where(static call => !call.TryRun())];
        for (int round = 0; round < 20 * Keys && parked.Count > 0; round++)
        {
            Assert.IsLessThan(2 * ValueBytes, await PinnedBytesAsync());
            Assert.IsLessThan(2 * ValueBytes, parked.Sum(static call => call.LoadedBytes));
            parked.RemoveAll(TryStep);
        }

        Assert.IsTrue(calls.All(static call => call.Reply.EndsWith(Resp.Bulk(Value), StringComparison.Ordinal)));
    }

    [TestMethod]
    public async Task Read_BehindOneThatHangs_RunsAfterASecond()
    {
        await StoreAsync("SET #", Value);
        (SteppedCall hanging, SteppedCall next) = (MissValue(0), MissValue(1));
        Assert.IsFalse(TryFinish(next));
        Assert.IsTrue(TryFinish(Miss("GETRANGE k2 0 9")), "a small read does not wait");

        _runner.Advance(1000);

        Assert.IsTrue(TryFinish(next));
        Assert.IsTrue(TryFinish(hanging));
    }

    [TestMethod]
    public async Task Reads_ThatAreAbandoned_GiveUpTheirPlaces()
    {
        await StoreAsync("SET #", Value);
        SteppedCall[] calls = [.. Enumerable.Range(0, 4).Select(MissValue)];

        calls[1].Ticket.Abandon();
        calls[0].Ticket.Abandon();

        Assert.IsFalse(TryFinish(calls[3]), "the third is first");
        Assert.IsTrue(TryFinish(calls[2]));
        Assert.IsTrue(TryFinish(calls[3]));
    }

    /// <summary>The average size of the elements does not give away such a read.</summary>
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
        await StoreAsync("XADD # 1-1 f", Value[..EntryBytes]);
        SteppedCall[] calls = [.. Enumerable.Range(0, Keys).Select(i => Miss($"XREAD BLOCK 0 STREAMS k{i} $"))];
        Assert.IsFalse(calls.Any(TryFinish));

        Assert.IsLessThan(EntryBytes, await PinnedBytesAsync());
        Assert.AreEqual(0, _runner.Keyspace.Data.Supplies.Bytes);
        _runner.Run("XADD k3 2-1 f new");
        Assert.IsTrue(TryFinish(calls[3]));
        Assert.EndsWith(Resp.Bulk("new"), calls[3].Reply);
    }

    private static string ForKey(string line, int key) => line.Replace("#", $"k{key}", StringComparison.Ordinal);

    private static bool TryStep(SteppedCall call) => call.Ticket.TryEndWait() && call.TryRun();

    private static bool TryFinish(SteppedCall call) => Enumerable.Repeat(call, 10).Any(TryStep);

    private SteppedCall Miss(string line)
    {
        var call = new SteppedCall(_runner, line);
        Assert.IsFalse(call.TryRun());
        return call;
    }

    /// <summary>The first run misses the key, and the second its value. GET would stream that instead of loading it.</summary>
    private SteppedCall MissValue(int key)
    {
        SteppedCall call = Miss($"MGET k{key}");
        Assert.IsFalse(TryStep(call));
        return call;
    }

    private async Task StoreAsync(string write, string value)
    {
        for (int key = 0; key < Keys; key++)
        {
            _runner.Run($"{ForKey(write, key)} {value}");
            await _runner.Keyspace.ReloadAsync();
        }
    }

    private async Task<long> PinnedBytesAsync()
    {
        await _runner.Keyspace.ReloadAsync();
        return _runner.Keyspace.Data.EntryBytes;
    }
}
