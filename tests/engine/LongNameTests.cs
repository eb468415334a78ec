using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Background work limits the bytes of the names that it holds, and not only their number.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LongNameTests
{
    private const int Budget = 4 * 1024 * 1024;
    private const int Count = 600;

    private static readonly string Name = new('x', 20_000);

    [TestMethod]
    public async Task RangeSweep_OfLongMembers_CheckpointsOnTheWay()
    {
        await using KeyspaceRunner runner = await FillAsync("ZADD z 1 #");
        runner.Run("ZREMRANGEBYRANK z 1 -2");
        Assert.IsFalse(runner.Keyspace.Data.RangeSweeps.IsEmpty);

        runner.Keyspace.Data.RangeSweeps.FinishAll();

        Assert.IsLessThan(Budget, ((SortedStore)runner.Store).PeakBatchRows * Name.Length);
        Assert.AreEqual(":2\r\n", runner.Run("ZCARD z"));
    }

    [TestMethod]
    public async Task Expiry_OfColdKeys_ReadsTheirNamesInParts()
    {
        await using KeyspaceRunner runner = await FillAsync("SET # v PX 100");
        var deadlines = new StoredDeadlines();

        int[] parts = [.. Enumerable.Range(0, Count).Select(_ => deadlines.ReadDue(runner.Store, runner.Now + 100, atMost: 1000).Count)];

        Assert.AreEqual(Count, parts.Sum());
        Assert.IsLessThan(Budget / 4, parts.Max() * Name.Length);
    }

    [TestMethod]
    public async Task DeadlineRows_OfFlushedKeys_AreDeletedInParts()
    {
        await using KeyspaceRunner runner = await FillAsync("SET # v PX 100");
        var store = (SortedStore)runner.Store;
        runner.Connection.Database = 1;
        runner.Run("SET cold v");
        runner.Connection.Database = 0;
        Assert.AreEqual(Resp.Ok, runner.Run("FLUSHDB"));
        await runner.Keyspace.ReloadAsync();
        Assert.IsGreaterThan(Count, store.Count);

        for (int round = 0; round < 100; round++)
        {
            runner.Advance(1000);
            await runner.Keyspace.TickAsync();
            await runner.Keyspace.CheckpointAsync();
        }

        Assert.IsLessThan(10, store.Count);
        Assert.IsLessThan(Budget, store.PeakBatchRows * Name.Length);
    }

    [TestMethod]
    public async Task Listing_OfOnePartition_HasEachKeyOnce_AndNeverHoldsAll()
    {
        await using KeyspaceRunner runner = await FillAsync("SET # v");
        HashSet<ulong> seen = [];
        for (ulong from = 0; from < KeyQuery.End;)
        {
            KeyListing listing = (await Sites.Of(runner).Copies.ListAsync(new KeyQuery(0, PartitionSet.All, from, Count, [(byte)'*']), static () => { }))!;
            Assert.IsLessThan(Count, listing.Count, "keys beyond the answer are skipped");
            Assert.IsTrue(listing.Keys.All(key => seen.Add(key.Position)));
            from = listing.Next;
        }

        Assert.HasCount(Count, seen);
    }

    [TestMethod]
    public async Task DeletedCounters_ThatWaitForAPeer_DoNotPinTheirKeys()
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget));
        await RunForEachAsync(sites.A, "INCR #;DEL #");
        await sites.A.Keyspace.ReloadAsync();

        Assert.IsLessThan(Budget / 4, sites.A.ResidentBytes);
    }

    [TestMethod]
    [DataRow(KeyBlock.NameBytesMax + 1)]
    [DataRow(20_000)]
    public async Task UnloadedKeys_AreNotKeptByThePackingLists(int nameBytes)
    {
        await using var runner = new KeyspaceRunner(new StringsModule());
        for (int i = 0; i < Count; i++)
        {
            runner.Run($"SET {i.ToString(CultureInfo.InvariantCulture).PadRight(nameBytes, 'x')} v");
        }

        await runner.Keyspace.ReloadAsync();

        Assert.AreEqual(0, runner.Keyspace.Data.Shards.Sum(static shard => shard.Hot.Count + shard.Recent.Count));
    }

    private static async Task<KeyspaceRunner> FillAsync(string write)
    {
        var runner = new KeyspaceRunner(new RunnerSettings(MemoryMax: Budget), new SortedStore(), new StringsModule(), new FlushModule(), new ZsetsModule());
        await RunForEachAsync(runner, write);
        await runner.Keyspace.ReloadAsync();
        return runner;
    }

    private static async Task RunForEachAsync(KeyspaceRunner runner, string lines)
    {
        foreach (int[] numbers in Enumerable.Range(0, Count).Chunk(20))
        {
            runner.Connection.RunTransaction(
                numbers.SelectMany(at => lines.Replace("#", $"{{t}}{at}{Name}", StringComparison.Ordinal).Split(';')).Select(static line => line.Split(' ')));
            await runner.Keyspace.CheckpointAsync();
        }
    }
}
