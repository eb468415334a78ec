using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>When memory is full, a command reads only what it needs of a collection that could be loaded whole.</summary>
[TestClass]
public sealed class MediumCollectionTests : IDisposable
{
    private const int Elements = 300;
    private const int MemoryMax = 4 * 1024 * 1024;

    private static readonly string Padding = new('p', 100);

    private readonly SortedStore _store = new();

    public void Dispose() => _store.Dispose();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("RPUSH k #~", "LLEN k", 1, 1)]
    [DataRow("RPUSH k #~", "PERSIST k", 1, 1)]
    [DataRow("RPUSH k #~", "DEL k", 1, 1)]
    [DataRow("RPUSH k #~", "LPUSH k v", 1, 1)]
    [DataRow("RPUSH k #~", "RPOP k", 18, 2)]
    [DataRow("RPUSH k #~", "LRANGE k 0 9", 12, 2)]
    [DataRow("RPUSH k #~", "LRANGE k 0 -1", Elements + 1, 2)]
    [DataRow("RPUSH k #~", "LTRIM k 0 297", 4, 2)]
    [DataRow("HSET k f# #~", "HGET k f7", 2, 2)]
    [DataRow("HSET k f# #~", "HSET k f7 v", 2, 2)]
    [DataRow("HSET k f# #~", "HGETALL k", Elements + 1, 2)]
    [DataRow("SADD k #~", "SISMEMBER k 7~", 2, 2)]
    [DataRow("ZADD k # #~", "ZADD k 500 7~", 3, 3)]
    [DataRow("ZADD k # #~", "ZREVRANGE k 0 9 WITHSCORES", 12, 2)]
    [DataRow("ZADD k # #~", "ZRANK k 200~", Elements + 2, 3)]
    [DataRow("ZADD k # #~", "ZPOPMIN k", 19, 3)]
    [DataRow("XADD k #-1 f #~", "XADD k * f v", 7, 3)]
    [DataRow("XADD k #-1 f #~", "XREVRANGE k + - COUNT 5", 23, 4)]
    public async Task Command_ReadsWhatItNeeds_AndAnswersAsInMemory(string fill, string command, int rowsMax, int missesMax)
    {
        await using KeyspaceRunner runner = Open(fill);
        runner.Run("COPY k copy");
        string expected = runner.Run(Expand(command).Replace(" k", " copy", StringComparison.Ordinal));
        await UnloadAsync(runner, isFull: true);
        Assert.IsGreaterThan(Elements, _store.Count, "a row for each element");
        (long rows, long misses) = (_store.RowsRead, runner.Keyspace.Statistics.ColdCalls);

        Assert.AreEqual(expected, runner.Run(Expand(command)));
        Assert.IsLessThanOrEqualTo(rowsMax, _store.RowsRead - rows);
        Assert.IsLessThanOrEqualTo(missesMax, runner.Keyspace.Statistics.ColdCalls - misses);

        await UnloadAsync(runner, isFull: false);
        Assert.AreEqual(runner.Run("DUMP copy"), runner.Run("DUMP k"));
    }

    [TestMethod]
    public async Task Collection_WhileMemoryHasRoom_IsLoadedWhole()
    {
        await using KeyspaceRunner runner = Open("HSET k f# #~");
        await UnloadAsync(runner, isFull: false);
        runner.Run("HLEN k");

        Assert.AreEqual(0, CountMisses(runner, "HGET k f#"));
    }

    [TestMethod]
    public async Task HotCollection_IsPromoted_AndKeepsItsChanges()
    {
        await using KeyspaceRunner runner = Open("HSET k f# #~");
        await UnloadAsync(runner, isFull: true);
        runner.Run("HDEL k f1 f2");
        runner.Run("HSET k f2 again f3 changed new v");

        Assert.IsInRange(Elements / 20, Elements / 4, CountMisses(runner, "HGET k f#"));
        for (int pass = 0; pass < 2; pass++)
        {
            Assert.AreEqual("*4\r\n$-1\r\n$5\r\nagain\r\n$7\r\nchanged\r\n$1\r\nv\r\n", runner.Run("HMGET k f1 f2 f3 new"));
            Assert.AreEqual(Resp.Integer(Elements), runner.Run("HLEN k"));
            await UnloadAsync(runner, isFull: false);
        }
    }

    [TestMethod]
    public async Task Promotion_OvertakenByACheckpoint_DoesNotRestoreRemovedElements()
    {
        await using KeyspaceRunner runner = Open("HSET k f# #~");
        await UnloadAsync(runner, isFull: true);
        runner.Run("HDEL k f1");
        _store.AfterScanOpened = () =>
        {
            _store.AfterScanOpened = null;
            runner.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        };

        CountMisses(runner, "HGET k f2#");

        Assert.IsNull(_store.AfterScanOpened);
        Assert.AreEqual(Resp.Integer(0), runner.Run("HEXISTS k f1"));
    }

    [TestMethod]
    public async Task EndsOfAStream_TooLongForItsHeadRow_AreKeptByReadersAndCounted()
    {
        await using KeyspaceRunner runner = Open("XADD k #-1 f #~~~~~~");
        await UnloadAsync(runner, isFull: true);
        runner.Run("XLEN k");
        long bytes = runner.ResidentBytes;
        string newest = runner.Run("XREVRANGE k + - COUNT 1");
        long rows = _store.RowsRead;

        Assert.AreEqual(newest, runner.Run("XREVRANGE k + - COUNT 1"));
        Assert.AreEqual(rows, _store.RowsRead);
        Assert.IsGreaterThan(bytes + (2 * Padding.Length), runner.ResidentBytes);
    }

    /// <summary>A paged collection stores only a lower bound of its next deadline, and a resident one knows it exactly.</summary>
    [TestMethod]
    public async Task FieldOnDisk_Expires_AfterAnEarlierDeadlineWasRemovedWhilePaged()
    {
        await using KeyspaceRunner runner = Open("HSET k f# #~");
        runner.Run("HPEXPIRE k 10000 FIELDS 1 f1");
        runner.Run("HPEXPIRE k 50000 FIELDS 1 f2");
        await UnloadAsync(runner, isFull: true);
        runner.Run("HDEL k f1");
        await UnloadAsync(runner, isFull: false);
        int rows = _store.Count;

        for (int round = 0; round < 4; round++)
        {
            runner.Advance(20_000);
            await runner.Keyspace.TickAsync();
            await UnloadAsync(runner, isFull: false);
        }

        Assert.AreEqual(rows - 3, _store.Count, "the field, its deadline and the key's deadline row are gone");
        Assert.Contains("h hexpired k", runner.TakeEvents());
    }

    /// <summary>Each run of XADD has another ID, so looking that up would never help.</summary>
    [TestMethod]
    public async Task Appends_ToAPagedStream_ReadOnlyOnce()
    {
        await using KeyspaceRunner runner = Open("XADD k #-1 f #~", new RunnerSettings(ResidentElementsMax: 100));
        await UnloadAsync(runner, isFull: false);
        runner.Run("XADD k * f v");

        Assert.AreEqual(0, CountMisses(runner, "XADD k * f #"));
    }

    private static string Expand(string command, int number = 0) =>
        command.Replace("#", $"{number}", StringComparison.Ordinal).Replace("~", Padding, StringComparison.Ordinal);

    private static long CountMisses(KeyspaceRunner runner, string command)
    {
        long before = runner.Keyspace.Statistics.ColdCalls;
        for (int i = 1; i <= Elements; i++)
        {
            runner.Run(Expand(command, i));
        }

        return runner.Keyspace.Statistics.ColdCalls - before;
    }

    /// <summary>Full is nearly full: nothing has to be unloaded.</summary>
    private static async Task UnloadAsync(KeyspaceRunner runner, bool isFull)
    {
        await runner.Keyspace.CheckpointAsync();
        runner.Keyspace.Data.Memory.DropClean();
        while (isFull && runner.ResidentBytes < MemoryMax / 8 * 7)
        {
            runner.Run($"SADD ballast{runner.ResidentBytes} {new string('b', 30_000)}");
        }
    }

    private KeyspaceRunner Open(string fill, RunnerSettings? settings = null)
    {
        var runner = new KeyspaceRunner(
            settings ?? new RunnerSettings(Shards: 1, MemoryMax), _store,
            new KeysModule(), new ListsModule(), new HashesModule(), new SetsModule(), new ZsetsModule(), new StreamsModule());
        CountMisses(runner, fill);
        return runner;
    }
}
