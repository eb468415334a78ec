using System.Globalization;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Sets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Draws from collections larger than memory.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ElementDrawTests
{
    private const int Names = 1_000;

    [TestMethod]
    [DataRow("n{0}", 0)]
    [DataRow("n{0}", 3)]
    [DataRow("a-long-prefix-that-all-names-share-{0:D9}", 2)]
    public async Task Draw_LargeBag_GivesEveryNameTheSameChance(string format, int usedOneIn)
    {
        const int Draws = 12_000;
        await using KeyspaceRunner runner = Open(new SortedStore());
        int[] drawn = new int[Names];
        string[] names =
            [.. Enumerable.Range(0, Names).Select(i => string.Format(CultureInfo.InvariantCulture, format, i))];
        Dictionary<string, int> numbers = names.Index().ToDictionary(pair => pair.Item, pair => pair.Index);
        foreach (string name in names)
        {
            runner.Run($"BAG.PUT bag {name} value");
        }

        await runner.Keyspace.CheckpointAsync();
        await runner.ReopenAsync();
        for (int i = 0; usedOneIn > 0 && i < Names; i += usedOneIn)
        {
            // Some names are in memory, some changed there, some gone without the store knowing.
            runner.Run(i % 2 == 0 ? $"BAG.GET bag {names[i]}" : $"BAG.PUT bag {names[i]} other");
            if (i % 5 == 0)
            {
                runner.Run($"BAG.REMOVE bag {names[i]}");
                numbers.Remove(names[i]);
            }
        }

        for (int i = 0; i < Draws / 100; i++)
        {
            foreach (string name in runner.Run("DRAW bag 100").Split("\r\n").Where(line => numbers.ContainsKey(line)))
            {
                drawn[numbers[name]]++;
            }
        }

        Assert.AreEqual(Draws, drawn.Sum(), "what was removed is not drawn");
        double expected = (double)Draws / numbers.Count;
        double distance = numbers.Values.Sum(number => Math.Pow(drawn[number] - expected, 2) / expected);

        // Chi-squared is about normal with so many names; five deviations.
        Assert.IsLessThan(numbers.Count + (5 * Math.Sqrt(2.0 * numbers.Count)), distance);
    }

    [TestMethod]
    public async Task Draw_LargeBag_ReadsLittleOfTheStore()
    {
        const int Draws = 200;
        var store = new CountingStore(new SortedStore());
        await using KeyspaceRunner runner = Open(store);
        for (int i = 0; i < 10 * Names; i++)
        {
            runner.Run($"BAG.PUT bag n{i} value");
        }

        await runner.Keyspace.CheckpointAsync();
        await runner.ReopenAsync();
        runner.Run("BAG.GET bag n1");
        long before = store.Rows;
        for (int i = 0; i < Draws; i++)
        {
            Assert.StartsWith("*1\r\n$", runner.Run("DRAW bag 1"));
        }

        Assert.IsLessThan(150 * Draws, store.Rows - before);
    }

    /// <summary>A large budget keeps what was read between runs, and a small one reads directly. Few members are drawn, and a
    /// large share is chosen in one walk.</summary>
    [TestMethod]
    [DataRow(64 * 1024 * 1024, 250, 150 * 250)]
    [DataRow(1024 * 1024, 250, 150 * 250)]
    [DataRow(64 * 1024 * 1024, 4000, 20_000)]
    [DataRow(1024 * 1024, 4000, 20_000)]
    public async Task Spop_OfManyMembers_ReadsNoMoreThanChoosingThem(int budget, int popped, int rowsMax)
    {
        const int Members = 10_000;
        var store = new CountingStore(new SortedStore());
        await using KeyspaceRunner runner = await OpenSetAsync(store, Members, budget);
        (long rows, long lookups) = (store.Rows, store.Lookups);

        Assert.StartsWith($"*{popped}\r\n", runner.Run($"SPOP s {popped}"));

        Assert.AreEqual(lookups, store.Lookups);
        Assert.IsLessThan(rowsMax, store.Rows - rows);
        Assert.AreEqual($":{Members - popped}\r\n", runner.Run("SCARD s"));
    }

    [TestMethod]
    [DataRow(3000)]
    [DataRow(-3000)]
    [DataRow(-30_000)]
    public async Task Srandmember_OfALargeShare_ReadsTheSetAboutOnce(int count)
    {
        const int Members = 10_000;
        var store = new CountingStore(new SortedStore());
        await using KeyspaceRunner runner = await OpenSetAsync(store, Members, budget: 1024 * 1024);
        long rows = store.Rows;

        Assert.StartsWith($"*{Math.Abs(count)}\r\n", runner.Run($"SRANDMEMBER s {count}"));

        Assert.IsLessThan(2 * Members, store.Rows - rows);
    }

    [TestMethod]
    public void Windows_OfALongCall_ReachAllHashes_AndAreTheSameInEachRun()
    {
        const long Elements = 1_000_000_000;
        var windows = new DrawWindows(seed: 1);
        DrawWindow[] first = [.. Enumerable.Range(0, 20_000).Select(_ => windows.Next(Elements))];

        windows.Restart();

        Assert.IsGreaterThan(19_990, first.DistinctBy(window => window.Start).Count());
        CollectionAssert.AreEqual(first, first.Select(_ => windows.Next(Elements + 1000)).ToArray());
    }

    [TestMethod]
    public async Task Draw_FewNamesLeft_FindsThem()
    {
        await using KeyspaceRunner runner = Open(new SortedStore());
        for (int i = 0; i < 500; i++)
        {
            runner.Run($"BAG.PUT bag n{i} value");
        }

        for (int i = 0; i < 499; i++)
        {
            runner.Run($"BAG.REMOVE bag n{i}");
        }

        Assert.AreEqual("*2\r\n$4\r\nn499\r\n$4\r\nn499\r\n", runner.Run("DRAW bag 2"));
        runner.Run("BAG.REMOVE bag n499");
        Assert.AreEqual("*0\r\n", runner.Run("DRAW bag 2"));
    }

    /// <summary>Leaves the set <c>s</c> in the store alone.</summary>
    private static async Task<KeyspaceRunner> OpenSetAsync(IStore store, int members, int budget)
    {
        var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1, MemoryMax: budget, ResidentElementsMax: 10), store, new SetsModule());
        foreach (int[] added in Enumerable.Range(0, members).Chunk(100))
        {
            runner.Run($"SADD s {string.Join(' ', added)}");
        }

        await runner.Keyspace.CheckpointAsync();
        await runner.ReopenAsync();
        runner.Run("SCARD s");
        return runner;
    }

    private static KeyspaceRunner Open(IStore store) => new(
        new RunnerSettings(Shards: 1, MemoryMax: 64 * 1024, ResidentElementsMax: 10),
        store,
        new BagModule(order: ElementOrder.ByHash),
        new DrawModule());

    /// <summary><c>DRAW key count</c>: names drawn from a bag.</summary>
    private sealed class DrawModule : IModule
    {
        public string Name => "draws";

        public void Register(IModuleRegistry registry) =>
            registry.AddCommands(new CommandSpec("DRAW", 3, CommandFlags.ReadOnly, KeySpec.One, Draw));

        private static Reply Draw(in CommandCall call)
        {
            Key key = call.Open(call.Args[1]);
            var names = new List<byte[]>();
            int count = int.Parse(call.Args[2], CultureInfo.InvariantCulture);
            while (names.Count < count && key.Type is { } type && key.TryDraw(type.Kind, out ElementCursor? drawn))
            {
                names.Add(drawn.Element.ToArray());
            }

            call.Writer.Array(names.Count);
            foreach (byte[] name in names)
            {
                call.Writer.Bulk(name);
            }

            return Reply.Written;
        }
    }

    /// <summary>Counts lookups, and the rows that scans give.</summary>
    private sealed class CountingStore(IStore store) : IStore
    {
        public long Rows;
        public long Lookups;

        public ulong Watermark => store.Watermark;

        public ulong DurableWatermark => store.DurableWatermark;

        public long SizeBytes => store.SizeBytes;

        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            Interlocked.Increment(ref Lookups);
            return store.Get(key);
        }

        public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) =>
            new CountingScan(this, store.Scan(from, to, reverse));

        public void Commit(WriteBatch batch) => store.Commit(batch);

        public void Flush() => store.Flush();

        public void Dispose() => store.Dispose();
    }

    private sealed class CountingScan(CountingStore store, IStoreScan scan) : IStoreScan
    {
        public ReadOnlySpan<byte> Key => scan.Key;

        public ReadOnlySpan<byte> Value => scan.Value;

        public bool MoveNext()
        {
            Interlocked.Increment(ref store.Rows);
            return scan.MoveNext();
        }

        public void Dispose() => scan.Dispose();
    }
}
