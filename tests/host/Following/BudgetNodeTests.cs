using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>What budgets need of the host.</summary>
[TestClass]
public sealed class BudgetNodeTests
{
    private static readonly string[] Modules = [.. AclNode.Modules, "budgets"];

    [TestMethod]
    public async Task Grant_IsSyncedBeforeItsReply_EvenIfOtherWritesAreNot()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, ("MAREKVS_SYNC", "no"));
        using RedisConnection client = node.Connect();
        foreach (string line in (string[])["BG.CREATE stock 10", "BG.RESERVE stock 1", "EVAL \"return redis.call('BG.RESERVE', KEYS[1], 1)\" 1 stock"])
        {
            client.Do(line);
            Assert.AreEqual(node.Blueprint.Data.Keyspace.JournalPositions.End, node.Blueprint.Data.Keyspace.JournalPositions.Synced, line);
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task RedisReplica_GetsTheOtherKeys_AndTheSnapshotNamesTheBudget()
    {
        using var redis = new RealMaster(isNewest: true);
        await using TestNode node = await TestNode.StartAsync(Modules, ("MAREKVS_ENABLE_DEBUG_COMMAND", "yes"));
        using RedisConnection master = node.Connect();
        master.Do("BG.CREATE stock 10", "SET text 1", "SET replaced 1");
        redis.Client.Do($"REPLICAOF 127.0.0.1 {node.Server.RespEndPoint!.Port}");
        await redis.Client.CatchUpAsync(master);
        master.Do("BG.RESERVE stock 1", "BG.CREATE later 10", "RENAME later replaced", "SET text 2", "DEBUG DIGEST");
        await redis.Client.CatchUpAsync(master);
        Assert.AreEqual((":0\r\n", "$1\r\n2\r\n"), (redis.Client.Run("EXISTS stock later replaced"), redis.Client.Run("GET text")));
        Assert.AreEqual("1", master.Info("sync_full"));

        using IDataSnapshot snapshot = node.Blueprint.Replication.TakeSnapshot(PartitionSet.All, atMoment: null, CancellationToken.None)!;
        snapshot.WriteTo(new RdbFileWriter(Stream.Null, isForValkey: false), () => File.Create(Path.Combine(node.DataDirectory, "scratch")), CancellationToken.None);
        Assert.Contains("budget (database 0, 'stock': Redis has no such type)", snapshot.LeftOut.Keys);
    }
}
