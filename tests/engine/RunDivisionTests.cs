using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The first rank in a stream or sorted set on disk has to count the elements before it.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RunDivisionTests
{
    private const int Elements = 12_000;

    [TestMethod]
    [DataRow("XADD k # f v", "XTRIM k MAXLEN 1000")]
    [DataRow("XADD k # f v", "XTRIM k MINID 11001")]
    [DataRow("XADD k # f v", "XADD k 20000 f v; XTRIM k MAXLEN 1001")]
    [DataRow("ZADD k # m#", "ZREMRANGEBYSCORE k 1001 +inf")]
    [DataRow("ZADD k # m#", "ZADD k 0 new; ZRANK k m11000")]
    public async Task FirstRank_DoesNotScanUnderALock(string fill, string commands)
    {
        await using Sites sites = await FillAsync(fill);
        var store = (SortedStore)sites.A.Store;
        int underLock = 0;
        store.AfterScanOpened = () => underLock += sites.A.Keyspace.Data.Shards.Count(static shard => shard.Lock.IsHeldByCurrentThread);

        Assert.EndsWith(Resp.Integer(11_000), Run(sites.A, commands));

        Assert.IsLessThan(4, underLock);
    }

    [TestMethod]
    [DataRow("RENAME k r; ZRANK r m11000", ":10999\r\n")]
    [DataRow("ZREMRANGEBYRANK k 0 999; ZSCAN k 0 MATCH none; ZRANK k m11000", ":9999\r\n")]
    [DataRow("ZRANK k m500; ZPOPMIN k 1000; ZRANK k m11000", ":9999\r\n")]
    public async Task FirstRank_AfterChangesThatAreRolledBack_IsFound(string commands, string reply)
    {
        await using Sites sites = await FillAsync("ZADD k # m#");

        Assert.EndsWith(reply, Run(sites.A, commands));
    }

    [TestMethod]
    public async Task FirstRank_OfACallThatReadsDirectly_DoesNotScanUnderALock()
    {
        await using Sites sites = await FillAsync("ZADD k # m#");
        var store = (SortedStore)sites.A.Store;
        sites.A.Run("ZCARD k");
        int underLock = 0;
        store.AfterScanOpened = () => underLock += sites.A.Keyspace.Data.Shards.Count(static shard => shard.Lock.IsHeldByCurrentThread);
        sites.A.Connection.Ticket.Supplies.ReadsDirectly = true;

        Assert.AreEqual(Resp.Integer(10_999), sites.A.Run("ZRANK k m11000"));

        Assert.IsLessThan(4, underLock);
    }

    [TestMethod]
    public async Task FirstRank_WhileOthersWrite_IsExact()
    {
        await using Sites sites = await FillAsync("ZADD k # m#");
        var random = new Random(1);

        Task<string> rank = sites.A.Connect().Start("ZRANK k m11000");
        for (int i = 0; i < 200; i++)
        {
            sites.A.Run($"ZADD k {random.Next(10_000)} m{random.Next(1, 10_000)}");
            await (i % 10 == 0 ? sites.A.Keyspace.CheckpointAsync() : Task.CompletedTask);
        }

        Assert.AreEqual(Resp.Integer(10_999), await rank);
        Assert.AreEqual(Resp.Integer(10_499), sites.A.Run("ZRANK k m10500"));
    }

    [TestMethod]
    public async Task FirstRank_WhileTheStoreFails_Fails()
    {
        await using Sites sites = await FillAsync("ZADD k # m#");
        var store = (SortedStore)sites.A.Store;
        sites.A.Run("ZCARD k");
        store.AfterScanOpened = static () => throw new StorageException("unreadable");

        Assert.Throws<StorageException>(() => sites.A.Run("ZRANK k m11000"));

        store.AfterScanOpened = null;
        Assert.AreEqual(Resp.Integer(10_999), sites.A.Run("ZRANK k m11000"));
    }

    private static string Run(KeyspaceRunner node, string commands) =>
        commands.Contains(';') ? node.Connection.RunTransaction([.. commands.Split("; ").Select(static line => line.Split(' '))]) : node.Run(commands);

    private static async Task<Sites> FillAsync(string fill)
    {
        var sites = new Sites(1, new RunnerSettings(MemoryMax: 8 << 20, ResidentElementsMax: 128) { RangeTombstoneElements = 64 });
        for (int i = 1; i <= Elements; i++)
        {
            sites.A.Run(fill.Replace("#", $"{i}", StringComparison.Ordinal));
        }

        await sites.A.ReopenAsync();
        return sites;
    }
}
