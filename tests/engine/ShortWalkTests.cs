using Marekvs.Modules.Hashes;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A few elements from the middle of a large collection on disk cost about as many rows.</summary>
[TestClass]
public sealed class ShortWalkTests
{
    private const int Elements = 6000;

    /// <summary>Ranks are counted from the nearer end of a run of 512.</summary>
    private const int HalfRun = 260;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("ZADD k # m#", "ZRANGEBYSCORE k # +inf LIMIT 0 5", 17, 1)]
    [DataRow("ZADD k # m#", "ZRANGE k # -inf BYSCORE REV LIMIT 0 5", 17, 1)]
    [DataRow("ZADD k # m#", "ZRANGEBYSCORE k # +inf LIMIT 0 100", 250, 2)]
    [DataRow("ZADD k # m#", "ZREVRANGE k 0 9", 12, 1)]
    [DataRow("ZADD k # m#", "ZRANK k m#", HalfRun, 2)]
    [DataRow("ZADD k # m#", "ZCOUNT k # +inf", HalfRun, 2)]
    [DataRow("ZADD k # m#", "ZRANGE k # #", HalfRun, 1)]
    [DataRow("XADD k #-1 f v", "XRANGE k # + COUNT 5", 7, 1)]
    [DataRow("XADD k #-1 f v", "XREVRANGE k # - COUNT 100", 102, 1)]
    [DataRow("XADD k #-1 f v", "XRANGE k # #", 17, 1)]
    [DataRow("XADD k #-1 f v", "XREAD COUNT 40 STREAMS k #", 42, 1)]
    [DataRow("HSET k f# v", "HSCAN k #000000 COUNT 30", 33, 1)]
    public async Task Command_ReadsWhatItReturns(string fill, string command, int rowsMax, int missesMax)
    {
        await using var runner = new KeyspaceRunner(new SortedStore(), new HashesModule(), new ZsetsModule(), new StreamsModule());
        runner.Connection.PacksKeys = false;
        for (int i = 1; i <= Elements; i++)
        {
            runner.Run(fill.Replace("#", $"{i}", StringComparison.Ordinal));
        }

        string measured = command.Replace("#", "3000", StringComparison.Ordinal);
        string expected = runner.Run(measured);
        await runner.ReopenAsync();
        runner.Run(command.Replace("#", "1000", StringComparison.Ordinal));
        var store = (SortedStore)runner.Store;
        (long rows, long misses) = (store.RowsRead, runner.Keyspace.Statistics.ColdCalls);

        Assert.AreEqual(expected, runner.Run(measured));
        Assert.IsInRange(1, rowsMax, store.RowsRead - rows);
        Assert.IsLessThanOrEqualTo(missesMax, runner.Keyspace.Statistics.ColdCalls - misses);
    }
}
