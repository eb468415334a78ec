using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>An element that is removed from a paged collection takes memory only until its checkpoint.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class EmptyRecordTests
{
    private const int Elements = 6000;
    private const int Removed = 5000;

    [TestMethod]
    [DataRow("ZADD k # m#", "ZREM k m#")]
    [DataRow("ZADD k # m#", "ZPOPMIN k")]
    [DataRow("HSET k f# v", "HDEL k f#")]
    [DataRow("RPUSH k v#", "LPOP k")]
    public async Task RemovedElements_LeaveMemoryWithTheCheckpoint(string fill, string remove)
    {
        await using Sites sites = await RemoveAsync(fill, remove);
        long before = sites.A.Keyspace.Data.EntryBytes;

        await sites.A.Keyspace.CheckpointAsync();

        Assert.IsLessThan(before / 8, sites.A.Keyspace.Data.EntryBytes);
    }

    [TestMethod]
    public async Task RemovedElements_OfAFailedCheckpoint_StayRemoved()
    {
        await using Sites sites = await RemoveAsync("ZADD k # m#", "ZREM k m#");
        var store = (SortedStore)sites.A.Store;
        store.FailsCommits = true;

        await Assert.ThrowsAsync<StorageException>(() => sites.A.Keyspace.CheckpointAsync());

        store.FailsCommits = false;
        Assert.Contains("m5001", sites.A.Run("ZRANGE k 0 0"));
        await sites.A.Keyspace.CheckpointAsync();
        Assert.AreEqual(Resp.Integer(0), sites.A.Run("ZREM k m1 m2500 m5000"));
    }

    [TestMethod]
    public async Task Changes_DuringTheCheckpoint_AreKept()
    {
        await using Sites sites = await RemoveAsync("ZADD k # m#", "ZREM k m#");
        var store = (SortedStore)sites.A.Store;
        sites.A.Run("ZADD k 2 m2");
        store.HoldsCommits = true;
        Task checkpoint = sites.A.Keyspace.CheckpointAsync();
        await Eventually.HoldsAsync("the batch is taken", () => store.IsHoldingCommit);

        sites.A.Run("ZREM k m2");
        sites.A.Run("ZADD k 3 m3");
        store.HoldsCommits = false;
        await checkpoint;

        Assert.AreEqual("*1\r\n$2\r\nm3\r\n", sites.A.Run("ZRANGEBYSCORE k 0 5000"));
    }

    [TestMethod]
    public async Task PagesOfAParkedCall_StayValid_AndTheNextCheckpointUnloads()
    {
        await using Sites sites = await RemoveAsync("ZADD k # m#", "ZREM k m#");
        long before = sites.A.Keyspace.Data.EntryBytes;
        var call = new SteppedCall(sites.A, "ZRANGEBYSCORE k 4990 5001 LIMIT 0 1");
        Assert.IsFalse(call.TryRun());
        await call.WhenReady();

        await sites.A.Keyspace.CheckpointAsync();

        Assert.IsTrue(call.TryRun());
        Assert.AreEqual(Resp.Bulks("m5001"), call.Reply);
        await sites.A.Keyspace.CheckpointAsync();
        Assert.IsLessThan(before / 8, sites.A.Keyspace.Data.EntryBytes);
    }

    private static async Task<Sites> RemoveAsync(string fill, string remove)
    {
        var sites = new Sites(1, new RunnerSettings(ResidentElementsMax: (Elements - Removed) / 2));
        repeat(fill, Elements);
        await sites.A.ReopenAsync();
        repeat(remove, Removed);
        return sites;

        void repeat(string command, int times)
        {
            for (int i = 1; i <= times; i++)
            {
                sites.A.Run(command.Replace("#", $"{i}", StringComparison.Ordinal));
            }
        }
    }
}
