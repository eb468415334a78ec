using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Loaded strings are what SET would have made, or the load changes nothing.</summary>
[TestClass]
public sealed class StringLoaderTests : IAsyncDisposable
{
    private const long Soon = KeyspaceRunner.StartMilliseconds + 100_000;

    private static readonly (string Name, string Value, long Deadline)[] Strings = MakeStrings(new Random(1));

    private readonly KeyspaceRunner _runner = Make(new RunnerSettings());

    private SortedStore Store => (SortedStore)_runner.Store;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow(0)]
    [DataRow(3)]
    public async Task Strings_ReachTheStoreWithoutMemory_AndSurviveACrash(int database)
    {
        ulong[] empty = ReadDigests(_runner);
        _runner.Connection.Database = database;
        _runner.Run("HSET {0}hash f v");
        Assert.IsTrue(Load(Strings[..150], database) && Load(Strings[150..], database));
        Assert.AreEqual((1, 0), (_runner.Keyspace.Statistics.ResidentKeys, _runner.Keyspace.Data.DirtyKeys));

        _runner.Run("DEL {0}hash");
        AssertHasStrings(_runner, database);
        await _runner.CrashAsync();
        AssertHasStrings(_runner, database);

        // Each delete takes out of the digest what it expects the key to have added.
        Array.ForEach(Strings, text => _runner.Connection.RunArguments("DEL", text.Name));
        CollectionAssert.AreEqual(empty, ReadDigests(_runner));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Strings_ThatTheStoreRefuses_AreKeptByTheJournalOrTheNextCheckpoint(bool checkpoints)
    {
        Store.RefusesBatch = static batch => batch.Watermark is null;
        Assert.IsTrue(Load(Strings));
        Store.RefusesBatch = null;
        Assert.AreEqual(Strings.Length, _runner.Keyspace.Data.DirtyKeys);
        AssertHasStrings(_runner);

        ulong[] digests = ReadDigests(_runner);
        await (checkpoints ? _runner.Keyspace.CheckpointAsync() : Task.CompletedTask);
        await _runner.CrashAsync();
        AssertHasStrings(_runner);
        CollectionAssert.AreEqual(digests, ReadDigests(_runner));
    }

    [TestMethod]
    public async Task Key_ThatWasJustRenamedOrFlushed_StaysLoadedAfterACrash()
    {
        _runner.Run("SET flushed old");
        await _runner.Keyspace.CheckpointAsync();
        _runner.Run("FLUSHALL");
        _runner.Run("HSET moved f v");
        _runner.Run("RENAME moved hash");
        Assert.IsTrue(Load([("moved", "a", Cell.NoDeadline), ("flushed", "b", Cell.NoDeadline)]));

        await _runner.CrashAsync();
        Assert.AreEqual(Resp.Bulk("a") + Resp.Bulk("b") + Resp.Bulk("v"), _runner.Run("GET moved") + _runner.Run("GET flushed") + _runner.Run("HGET hash f"));
        Assert.AreEqual(3, _runner.Keyspace.KeyCount);
    }

    [TestMethod]
    public async Task Deadlines_ThatHavePassed_AreSkipped_AndLaterOnesExpireUnread()
    {
        Assert.IsTrue(Load([("gone", "v", _runner.Now)]) && Load([("gone", "v", 1), .. Strings]));
        Assert.AreEqual(Strings.Length, _runner.Keyspace.KeyCount);

        _runner.Advance(200_000);
        for (int i = 0; i < 10; i++)
        {
            await _runner.Keyspace.TickAsync();
        }

        Assert.AreEqual(Strings.Count(static text => text.Deadline == Cell.NoDeadline), _runner.Keyspace.KeyCount);
    }

    [TestMethod]
    public async Task Peer_ThatJoinsLater_GetsThemFromTheJournal()
    {
        Assert.IsTrue(Load(Strings));
        await using KeyspaceRunner peer = Make(new RunnerSettings(Node: 2));
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(peer, _runner));
        AssertHasStrings(peer);
        CollectionAssert.AreEqual(ReadDigests(_runner), ReadDigests(peer));
    }

    [TestMethod]
    [DataRow("exists")]
    [DataRow("exists on disk")]
    [DataRow("twice")]
    [DataRow("large")]
    [DataRow("memory")]
    [DataRow("cluster")]
    [DataRow("read-only")]
    [DataRow("notifications")]
    [DataRow("eviction")]
    [DataRow("replica")]
    [DataRow("another writer")]
    public async Task Load_WithAnObstacle_IsDeclined(string obstacle)
    {
        (Keyspace keyspace, (string, string, long)[] strings) = (_runner.Keyspace, [.. Strings, ("last", "v", Cell.NoDeadline)]);
        _runner.Run(obstacle.StartsWith("exists", StringComparison.Ordinal) ? "HSET last f v" : "SET other v");
        switch (obstacle)
        {
            case "exists on disk":
                await keyspace.ReloadAsync();
                break;
            case "twice":
                strings[^1] = strings[0];
                break;
            case "large":
                strings[^1] = ("last", new string('v', Limits.LoadedStringBytesMax), Cell.NoDeadline);
                break;
            case "memory":
                keyspace.MemoryMax = 100_000;
                break;
            case "cluster":
                _runner.Cluster.IsAlone = false;
                break;
            case "read-only":
                keyspace.FollowMaster(hasMaster: true, isReadOnly: true);
                break;
            case "notifications":
                keyspace.EnabledEvents = KeyspaceEvents.String | KeyspaceEvents.Keyevent;
                break;
            case "eviction":
                keyspace.Eviction = new EvictionOptions { BytesMax = 1 << 30 };
                await keyspace.TickAsync();
                break;
            case "replica":
                keyspace.Export.TakeSnapshot(static () => new ReplicationBacklog(0, default, static () => (1024, 1024)), CancellationToken.None)!.Dispose();
                break;
            case "another writer":
                Store.AfterCommit = () => _runner.Run("SET other w");
                break;
        }

        Assert.IsFalse(Load(strings));
        Store.AfterCommit = null;
        await _runner.CrashAsync();
        Assert.AreEqual(1, _runner.Keyspace.KeyCount);
    }

    [TestMethod]
    public async Task Load_OfKeysThatAModuleFollows_IsDeclined()
    {
        var services = new ModuleServices();
        services.Register([new KeyMirror()]);
        await using KeyspaceRunner indexed = Make(new RunnerSettings { Modules = services });
        Assert.IsFalse(indexed.Keyspace.StringLoader.TryLoad(0, Encode(Strings), CancellationToken.None));
    }

    [TestMethod]
    public void Strings_ThatAreCutShort_ChangeNothing()
    {
        Assert.Throws<RecordFormatException>(() => _runner.Keyspace.StringLoader.TryLoad(0, Encode(Strings)[..^1], CancellationToken.None));
        Assert.IsTrue(Load(Strings));
        AssertHasStrings(_runner);
    }

    private static KeyspaceRunner Make(RunnerSettings settings)
    {
        var runner = new KeyspaceRunner(settings, new SortedStore(), new StringsModule(), new HashesModule(), new KeysModule(), new FlushModule());
        runner.Keyspace.EnabledEvents = 0;
        return runner;
    }

    private static (string, string, long)[] MakeStrings(Random random) =>
    [
        ("", "", Cell.NoDeadline), ("number", "17", Cell.NoDeadline), ("\xF5\xD8\xC1\x2E\x9B\xFF\0\x01marked", "v", Soon),
        (new string('n', 300), new string('v', Limits.LoadedStringBytesMax - 300), Soon),
        .. Enumerable.Range(0, 300).Select(i => ($"{{{random.Next(20)}}}{i}", random.GetHexString(random.Next(300)), i % 3 == 0 ? Soon + i : Cell.NoDeadline)),
    ];

    private static ReadOnlyMemory<byte> Encode((string Name, string Value, long Deadline)[] strings)
    {
        var writer = new RecordWriter();
        Array.ForEach(strings, text => new LoadedString(Encoding.Latin1.GetBytes(text.Name), Encoding.Latin1.GetBytes(text.Value), text.Deadline).Write(writer));
        return writer.WrittenMemory;
    }

    private static ulong[] ReadDigests(KeyspaceRunner runner) =>
        [.. Enumerable.Range(0, Limits.Partitions).Select(partition => Sites.Of(runner).Partitions.RootOf((ushort)partition))];

    private static void AssertHasStrings(KeyspaceRunner runner, int database = 0)
    {
        runner.Connection.Database = database;
        Assert.AreEqual((Strings.Length, Strings.Count(static text => text.Deadline != Cell.NoDeadline)), runner.Keyspace.CountKeys(database));
        foreach ((string name, string value, long deadline) in Strings)
        {
            Assert.AreEqual(Resp.Bulk(value), runner.Connection.RunArguments("GET", name));
            Assert.AreEqual($":{(deadline == Cell.NoDeadline ? -1 : deadline)}\r\n", runner.Connection.RunArguments("PEXPIRETIME", name));
        }
    }

    private bool Load((string, string, long)[] strings, int database = 0) =>
        _runner.Keyspace.StringLoader.TryLoad(database, Encode(strings), CancellationToken.None);
}
