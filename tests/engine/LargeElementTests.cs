using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Collections of few large elements are paged like those of many small ones.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LargeElementTests
{
    private const int Elements = 120;
    private const int MemoryMax = 2 * 1024 * 1024;

    private static readonly string Padding = new('v', 60_000);

    [TestMethod]
    [DataRow("RPUSH k @", "LLEN k", "LPOP k", "RPOP k", "LINDEX k -2", "LSET k 1 x")]
    [DataRow("HSET k # @", "HLEN k", "HGET k 7", "HDEL k 8", "HSCAN k 0 COUNT 1")]
    [DataRow("SADD k @", "SCARD k", "SISMEMBER k @", "SREM k @", "SSCAN k 0 COUNT 1")]
    [DataRow("ZADD k # @", "ZCARD k", "ZPOPMIN k", "ZRANGE k -1 -1", "ZSCORE k @")]
    [DataRow("XADD k #-1 f @", "XLEN k", "XRANGE k 50 + COUNT 1", "XDEL k 60-1")]
    public async Task Commands_OnAKeyOfSeveralTimesTheBound_ReadFewElements(string add, string count, params string[] others)
    {
        await using KeyspaceRunner runner = await FillAsync(add);
        await runner.ReopenAsync();
        Assert.AreEqual(Resp.Integer(Elements), Run(runner, count));
        foreach (string command in (string[])[add, .. others, "DEL k"])
        {
            await runner.Keyspace.CheckpointAsync();
            runner.Keyspace.Data.Memory.DropClean();
            Assert.IsLessThan(Elements / 3, CountRowsRead(runner, command), command);
        }

        await runner.ReopenAsync();
        Assert.AreEqual(Resp.Integer(0), Run(runner, count));
    }

    [TestMethod]
    [DataRow("RPUSH k @", "LINDEX k 60")]
    [DataRow("ZADD k # @", "ZRANGE k 60 60")]
    public async Task Rank_AskedAgain_ReadsFewElements_AndKeepsNoneAsABound(string add, string read)
    {
        await using KeyspaceRunner runner = await FillAsync(add);
        await runner.ReopenAsync();
        Assert.Contains($"\n61{Padding}\r", Run(runner, read));
        Assert.IsLessThan(Elements / 6, CountRowsRead(runner, read));
        Assert.IsLessThan(MemoryMax / 2, runner.Keyspace.Data.Shards[0].ResidentBytes);
    }

    [TestMethod]
    public async Task Draws_ReadNarrowWindows()
    {
        await using KeyspaceRunner runner = await FillAsync("HSET k # @");
        await runner.ReopenAsync();
        Assert.IsLessThan(Elements / 3, Enumerable.Range(0, 20).Average(_ => CountRowsRead(runner, "HRANDFIELD k")));
    }

    [TestMethod]
    public async Task Key_ThatHasShrunk_IsReadWholeAgain()
    {
        await using KeyspaceRunner runner = await FillAsync("HSET k # @");
        Run(runner, $"HSET k {string.Join(" short ", Enumerable.Range(1, Elements))} short");
        await runner.ReopenAsync();
        Run(runner, "HLEN k");
        Assert.AreEqual(0, CountRowsRead(runner, "HGETALL k"));
    }

    [TestMethod]
    public async Task Scrub_OfSuchAKey_ReadsItInSteps()
    {
        await using KeyspaceRunner runner = await FillAsync("RPUSH k @", scrubRecordsPerSecond: 10);
        await runner.ReopenAsync();
        var store = (SortedStore)runner.Store;
        for (int second = 0; second < Elements && runner.Keyspace.Statistics.ScrubRounds == 0; second++)
        {
            long before = store.RowsRead;
            runner.Advance(1000);
            await runner.Keyspace.TickAsync();
            Assert.IsLessThan(Elements / 2, store.RowsRead - before);
        }

        Assert.AreEqual((1, 0), (runner.Keyspace.Statistics.ScrubRounds, runner.Keyspace.Statistics.DigestMismatches));
    }

    private static async Task<KeyspaceRunner> FillAsync(string add, int scrubRecordsPerSecond = 0)
    {
        var runner = new KeyspaceRunner(
            new RunnerSettings(Shards: 1, MemoryMax, ScrubRecordsPerSecond: scrubRecordsPerSecond), new SortedStore(),
            new KeysModule(), new ListsModule(), new HashesModule(), new SetsModule(), new ZsetsModule(), new StreamsModule());
        for (int i = 1; i <= Elements; i++)
        {
            Run(runner, add, i);
            if (i % 4 == 0)
            {
                await runner.Keyspace.CheckpointAsync();
            }
        }

        Assert.IsLessThan(4 * Elements, ((SortedStore)runner.Store).RowsRead, "adding an element does not reload the others");
        return runner;
    }

    private static long CountRowsRead(KeyspaceRunner runner, string command)
    {
        long before = ((SortedStore)runner.Store).RowsRead;
        Run(runner, command);
        return ((SortedStore)runner.Store).RowsRead - before;
    }

    /// <summary>Runs a command in which # is a number and @ a large element that begins with it.</summary>
    private static string Run(KeyspaceRunner runner, string command, int number = Elements + 1)
    {
        string reply = runner.Connection.RunArguments(
            [.. command.Replace("#", $"{number}", StringComparison.Ordinal).Split(' ').Select(word => word == "@" ? number + Padding : word)]);
        Assert.AreNotEqual('-', reply[0], reply);
        return reply;
    }
}
