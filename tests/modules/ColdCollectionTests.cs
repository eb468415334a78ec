using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>What commands read of collections that only the store has.</summary>
[TestClass]
public sealed class ColdCollectionTests : IDisposable
{
    private static readonly RunnerSettings Paged = new(Shards: 1, ResidentElementsMax: 10);

    private readonly SortedStore _store = new();

    public void Dispose() => _store.Dispose();

    [TestMethod]
    [DataRow("RPUSH k v")]
    [DataRow("LPUSH k v")]
    [DataRow("XADD k * f v")]
    public async Task Append_AfterEachUnload_ReadsOnlyTheKeysRow(string append)
    {
        await using KeyspaceRunner runner = Fill(_ => append);
        for (int i = 0; i < 3; i++)
        {
            await runner.UnloadAllAsync();
            long before = _store.RowsRead;
            _store.AfterScanOpened = static () => Assert.Fail("it has scanned");
            Assert.DoesNotStartWith("-", runner.Run(append));
            _store.AfterScanOpened = null;
            Assert.AreEqual(before + 1, _store.RowsRead);
        }
    }

    [TestMethod]
    [DataRow("HSET k f{0} v", "HGET k f7", "$1\r\nv\r\n")]
    [DataRow("HSET k f{0} v", "HGET k none", "$-1\r\n")]
    [DataRow("HSET k f{0} v", "HSET k f7 w new w", ":1\r\n")]
    [DataRow("RPUSH k {0}", "RPOP k", "$2\r\n99\r\n")]
    [DataRow("ZADD k {0} m{0}", "ZRANGE k 0 1", "*2\r\n$2\r\nm0\r\n$2\r\nm1\r\n")]
    public async Task Command_WhoseRowsAreAtHand_IsNotParked(string fill, string command, string expected)
    {
        await using KeyspaceRunner runner = Fill(i => fill.Replace("{0}", $"{i}", StringComparison.Ordinal));
        await runner.UnloadAllAsync();
        _store.IsAtHand = static () => true;
        Assert.AreEqual((expected, 0L), (runner.Run(command), runner.Keyspace.Statistics.ColdCalls));
    }

    [TestMethod]
    public async Task ElementsThatAreReadAtOnce_StayWithinTheMemoryLimit()
    {
        const int Fields = 4000;
        await using var runner = new KeyspaceRunner(Paged with { MemoryMax = 64 * 1024 }, _store, ModuleSet.Create());
        Array.ForEach([.. Enumerable.Range(0, Fields)], i => runner.Run($"HSET k f{i} {i:D100}"));
        await runner.UnloadAllAsync();
        _store.IsAtHand = static () => true;
        Array.ForEach([.. Enumerable.Range(0, Fields)], i => Assert.AreEqual(Resp.Bulk($"{i:D100}"), runner.Run($"HGET k f{i}")));
        Assert.IsLessThan(128 * 1024, runner.ResidentBytes);
    }

    [TestMethod]
    [DataRow(1, false)]
    [DataRow(2, true)]
    public async Task Stream_ChangedAtBothEndsBetweenUnloads_AnswersAsInMemory(int seed, bool readsAtOnce)
    {
        await using var cold = new KeyspaceRunner(Paged, readsAtOnce ? SortedStore.MostlyCached() : _store, ModuleSet.Create());
        await using KeyspaceRunner warm = ModuleSet.Open(new RunnerSettings());
        var random = new Random(seed);
        for (int step = 0, last = 1; step < 1500; step++)
        {
            string command = random.Next(40) switch
            {
                < 20 => $"XADD k {last += random.Next(2)}-* f {new string('v', random.Next(8) == 0 ? 600 : 1)}",
                < 25 => $"XDEL k {last}-0 {last}-1 {last}-2",
                25 => $"XTRIM k MAXLEN {random.Next(10, 60)}",
                26 => $"XSETID k {last = Math.Max(1, last - 1)}-9",
                < 30 => "XREVRANGE k + - COUNT 2",
                < 33 => "XRANGE k - + COUNT 2",
                33 => "XRANGE k - +",
                _ => "XLEN k",
            };
            Assert.AreEqual(warm.Run(command), cold.Run(command), $"step {step}: {command}");
            await (random.Next(8) switch { 0 or 1 => cold.UnloadAllAsync(), 2 => cold.Keyspace.CheckpointAsync(), _ => Task.CompletedTask });
            (random.Next(20) == 0 ? cold.Unload : (Action?)null)?.Invoke();
        }
    }

    private KeyspaceRunner Fill(Func<int, string> write)
    {
        var runner = new KeyspaceRunner(Paged, _store, ModuleSet.Create());
        Array.ForEach([.. Enumerable.Range(0, 100)], i => runner.Run(write(i)));
        return runner;
    }
}
