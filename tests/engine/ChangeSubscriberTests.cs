using System.Text;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The change feed and the derived rows on one node.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ChangeSubscriberTests : IAsyncDisposable
{
    private readonly ModuleServices _services = new();
    private readonly KeyMirror _mirror = new();
    private readonly List<string> _seen = [];
    private KeyspaceRunner _runner = null!;

    private SortedStore Store => (SortedStore)_runner.Store;

    private FeedBacklog Backlog => _runner.Keyspace.Data.Subscriptions!.All[0].Backlog;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    public async Task EachKindOfChange_NamesItsKeys_WithItsCause()
    {
        await StartAsync(new RunnerSettings(ResidentElementsMax: 4) { RunsInline = true, LargeKeyRecords = 4, RangeTombstoneElements = 2 });
        await ExpectAsync("a:Command brief:Command l:Command", "SET a 1", "SET a 2", "SET brief v PX 100", "RPUSH l 1 2 3 4 5 6 7 8 9");
        await ExpectAsync("", "GET a", "SET a 3 NX", "LPUSH a wrong");
        await ExpectAsync("a:Command b:Command", "RENAME a b");
        await _runner.Keyspace.CheckpointAsync();
        await ExpectAsync("l:Command m:Command", "RENAME l m");
        await ExpectAsync("@1b:Command b:Command", "MOVE b 1");
        await ExpectAsync("m:Command", "LTRIM m 6 -1");

        _runner.Advance(200);
        await _runner.Keyspace.TickAsync();
        await ExpectAsync("brief:Expiry m:Expiry");
        await ExpectAsync("reset", "FLUSHDB", "DEL none");

        _runner.Keyspace.Eviction = new EvictionOptions { Policy = EvictionPolicy.Named("allkeys-lru"), BytesMax = 1 };
        await Eventually.HoldsAsync("the key is evicted", () => _runner.Keyspace.TickAsync().IsCompleted && _runner.Keyspace.KeyCount == 0);
        await ExpectAsync("@1b:Eviction");
    }

    [TestMethod]
    public async Task SwappedDatabases_KeepTheirSpaces()
    {
        await StartAsync();
        _runner.Run("SET pending v");
        _runner.Keyspace.MapDatabases(() => [1, 0, .. Enumerable.Range(2, 14)]);
        await ExpectAsync("@1after:Command pending:Command", "SET after v");
        Assert.AreEqual(2, await CheckAsync());
    }

    [TestMethod]
    public async Task Crash_RepeatsOnlyWhatTheStoredRowsLack()
    {
        await StartAsync();
        await ExpectAsync("done:Command", "SET done v");
        _runner.Run("SET pending v");
        await _runner.Keyspace.CheckpointAsync();
        await ExpectAsync("pending:Command replayed:Command", "SET replayed v");

        await RestartAsync(_runner.CrashAsync());
        await ExpectAsync("pending:Recovery replayed:Recovery");
        await RestartAsync(_runner.ReopenAsync());
        await ExpectAsync("");
        Assert.AreEqual(3, await CheckAsync());
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public async Task RandomWrites_WithFailuresAndCrashes_AreNeverMissed(int seed)
    {
        var random = new Random(seed);
        var writes = new RandomWrites(random, [.. RandomWrites.OfFieldDeadlines, "FLUSHDB"]);
        await StartAsync(new RunnerSettings(MemoryMax: 128 * 1024, ResidentElementsMax: 8) { RunsInline = true, RangeTombstoneElements = 4 });
        for (int round = 0; round < 12; round++)
        {
            _mirror.AfterBatch = (_, _) => random.Next(4) == 0 ? throw new InvalidOperationException("planted") : Task.CompletedTask;
            for (int i = 0; i < 100; i++)
            {
                _runner.Connection.Database = random.Next(2);
                writes.Run(_runner.Connection.RunArguments);
                if (random.Next(15) == 0)
                {
                    _runner.Advance(random.Next(700));
                    Store.FailsCommits = random.Next(5) == 0;
                    await _runner.Keyspace.TickAsync();
                    Store.FailsCommits = false;
                }
            }

            await RestartAsync(round % 3 == 0 ? _runner.ReopenAsync() : _runner.CrashAsync());
            _mirror.AfterBatch = null;
            await (round % 2 == 1 ? CheckAsync() : Task.CompletedTask);
        }

        Assert.IsGreaterThan(0, await CheckAsync());
    }

    [TestMethod]
    public async Task ConcurrentWritersAndCheckpoints_AreNeverMissed()
    {
        await StartAsync(new RunnerSettings(MemoryMax: 512 * 1024));
        _mirror.AfterBatch = null;
        Task writing = Task.WhenAll(Enumerable.Range(0, 2).Select(seed => (Random: new Random(seed), Client: _runner.Connect())).Select(writer => Task.Run(() =>
        {
            for (int i = 0; i < 4000; i++)
            {
                string key = $"{{{writer.Random.Next(8)}}}{writer.Random.Next(200)}";
                writer.Client.Run(writer.Random.Next(1000) switch { 0 => "FLUSHALL", < 200 => $"DEL {key}", _ => $"HINCRBY {key} f 1" });
            }
        })).ToList());
        while (!writing.IsCompleted)
        {
            await _runner.Keyspace.TickAsync();
            await _runner.Keyspace.CheckpointAsync();
        }

        await writing;
        _runner.Run("SET last v");
        Assert.AreEqual(_runner.Keyspace.KeyCount, await CheckAsync());
    }

    [TestMethod]
    public async Task StalledSubscriber_TakesBoundedMemory_AndGetsAResetInstead()
    {
        const int Keys = 3000;
        await StartAsync(new RunnerSettings(MemoryMax: 512 * 1024) { RunsInline = true });
        Func<IChangeBatch, CancellationToken, Task> record = _mirror.AfterBatch!;
        var stall = new TaskCompletionSource();
        _mirror.AfterBatch = (_, _) => stall.Task;
        _runner.Run("SET first v");
        await _runner.Keyspace.TickAsync();
        for (int i = 0; i < Keys; i++)
        {
            _runner.Run($"SET {{one}}{i} v");
            Assert.IsLessThanOrEqualTo(Backlog.BytesMax, Backlog.PendingBytes);
        }

        _mirror.AfterBatch = (batch, stopping) =>
        {
            Assert.IsLessThanOrEqualTo(Backlog.BytesMax, Backlog.RowBytes);
            return record(batch, stopping);
        };
        stall.SetResult();
        Assert.AreEqual(Keys + 1, await CheckAsync());
        Assert.AreEqual((1, Keys), (_seen.Count(seen => seen == "reset"), _seen.Count(seen => seen.EndsWith(":Scan", StringComparison.Ordinal))));
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual((0, 0), (Backlog.PendingBytes, Backlog.RowBytes));
    }

    [TestMethod]
    public async Task FailingSubscriber_FailsQueries_LeavesNoRows_AndGetsTheKeysAgain()
    {
        await StartAsync();
        Func<IChangeBatch, CancellationToken, Task> record = _mirror.AfterBatch!;
        _mirror.AfterBatch = (batch, _) =>
        {
            batch.Put("half done"u8, []);
            throw new InvalidOperationException("planted");
        };
        _runner.Run("SET k v");
        Assert.StartsWith("ERR 'mirror' cannot process", (await Assert.ThrowsExactlyAsync<QueryException>(() => OpenAsync("k"))).Message);

        _mirror.AfterBatch = record;
        await ExpectAsync("k:Command");
        Assert.HasCount(1, (await OpenAsync("k")).Scan([], []).ToList());
    }

    [TestMethod]
    public async Task Scan_MergesUnsavedAndStoredRows_AndFailsAfterAReset()
    {
        await StartAsync();
        SortedSet<string> expected = new(StringComparer.Ordinal);
        var random = new Random(1);
        for (int round = 0; round < 3; round++)
        {
            await _runner.Keyspace.CheckpointAsync();
            foreach (string key in Enumerable.Range(0, 1500).Select(_ => $"{{one}}{random.Next(2000)}"))
            {
                _runner.Run(expected.Add(key) || !expected.Remove(key) ? $"SET {key} v" : $"DEL {key}");
            }

            await OpenAsync("one");
        }

        IPartitionView view = await OpenAsync("one");
        Assert.AreEqual(string.Join(' ', expected), Scan("", ""));
        Assert.AreEqual(string.Join(' ', expected.GetViewBetween("{one}12", "{one}7").Except(["{one}7"])), Scan("{one}12", "{one}7"));
        await Assert.ThrowsExactlyAsync<ArgumentException>(async () => await view.ReadKeyAsync([.. "other"u8], key => key.Exists));

        _runner.Run("FLUSHALL");
        Assert.StartsWith("TRYAGAIN", Assert.ThrowsExactly<QueryException>(() => Scan("", "")).Message);
        await OpenAsync("one");
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual(1, CountStoredRows(), "the header");

        string Scan(string from, string to) =>
            string.Join(' ', view.Scan(Encoding.ASCII.GetBytes(from), Encoding.ASCII.GetBytes(to)).Select(row => Encoding.ASCII.GetString(row.Key)));
    }

    [TestMethod]
    public async Task NewVersion_OrStateInMemory_ListsAllKeysAgain()
    {
        await StartAsync();
        await ExpectAsync("k:Command", "SET k v");
        _mirror.Version++;
        await ExpectAsync("k:Scan reset");
        await RestartAsync(_runner.ReopenAsync());
        await ExpectAsync("");

        _mirror.Version++;
        await RestartAsync(_runner.CrashAsync());
        await ExpectAsync("k:Scan reset");

        _mirror.RebuildsAtStart = true;
        await RestartAsync(_runner.ReopenAsync());
        await ExpectAsync("k:Scan reset");
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task RunWithoutTheSubscriber_LeadsToARebuild(bool hasStaleRows)
    {
        await StartAsync();
        await ExpectAsync("gone:Command", "SET gone v");
        await RestartAsync(_runner.ReopenAsync());
        var untouched = new WriteBatch();
        ForEachStoredRow(rows => untouched.Put(rows.Key, rows.Value));

        _services.Register([]);
        await _runner.ReopenAsync();
        Assert.AreEqual(0, CountStoredRows());
        _runner.Run("RENAME gone new");
        if (hasStaleRows)
        {
            // As if that run had left these tables alone.
            Store.Commit(untouched);
        }

        _services.Register([_mirror]);
        await RestartAsync(_runner.ReopenAsync());
        await ExpectAsync("new:Scan reset");
        Assert.AreEqual(1, await CheckAsync());
    }

    [TestMethod]
    public async Task Close_CancelsTheSubscriber_AndEndsOpenViews()
    {
        await StartAsync();
        await ExpectAsync("k:Command", "SET k v");
        await _runner.Keyspace.CheckpointAsync();
        IPartitionView view = await OpenAsync("k");
        Func<IChangeBatch, CancellationToken, Task> record = _mirror.AfterBatch!;
        _mirror.AfterBatch = (_, stopping) => new TaskCompletionSource().Task.WaitAsync(stopping);
        _runner.Run("SET interrupted v");
        await _runner.Keyspace.TickAsync();

        await RestartAsync(_runner.ReopenAsync());
        Assert.StartsWith("LOADING", Assert.ThrowsExactly<QueryException>(() => view.Find("k"u8)).Message);
        _mirror.AfterBatch = record;
        await ExpectAsync("interrupted:Recovery");
    }

    private async Task StartAsync(RunnerSettings? settings = null)
    {
        _mirror.AfterBatch = (batch, _) =>
        {
            string space = batch.Space == 0 ? "" : $"@{batch.Space}";
            _seen.AddRange(batch.Keys.Select(key => $"{space}{Encoding.Latin1.GetString(key.Name)}:{key.Causes}").Concat(batch.IsReset ? ["reset"] : []));
            return Task.CompletedTask;
        };
        Assert.IsEmpty(_services.Register([_mirror]));
        _runner = new KeyspaceRunner(
            (settings ?? new RunnerSettings { RunsInline = true }) with { Modules = _services }, new SortedStore(),
            new StringsModule(), new KeysModule(), new HashesModule(), new ListsModule(), new Modules.Sets.SetsModule(), new Modules.Zsets.ZsetsModule(),
            new Modules.Streams.StreamsModule(), new FlushModule());
        await _services.StartAsync(CancellationToken.None);
    }

    private async Task RestartAsync(Task opening)
    {
        await opening;
        await _services.StartAsync(CancellationToken.None);
    }

    private async Task ExpectAsync(string expected, params string[] commands)
    {
        Array.ForEach(commands, command => _runner.Run(command));
        await CheckAsync();
        Assert.AreEqual(expected, string.Join(' ', _seen.Distinct().Order(StringComparer.Ordinal)));
        _seen.Clear();
    }

    private Task<int> CheckAsync() => _mirror.CheckAsync(_runner.Keyspace, _services, spaces: 2);

    private Task<IPartitionView> OpenAsync(string key) =>
        _services.OpenAsync(_mirror.Name, space: 0, KeyAddress.PartitionOf(Encoding.ASCII.GetBytes(key)), CancellationToken.None).AsTask();

    private int CountStoredRows()
    {
        int count = 0;
        ForEachStoredRow(_ => count++);
        return count;
    }

    private void ForEachStoredRow(Action<IStoreScan> visit)
    {
        using IStoreScan rows = Store.Scan([DerivedKeys.Headers], []);
        while (rows.MoveNext())
        {
            visit(rows);
        }
    }
}
