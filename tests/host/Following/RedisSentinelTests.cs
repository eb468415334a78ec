using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Host.Tests.Following;

/// <summary>Migration from a Redis that a real Sentinel monitors.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RedisSentinelTests
{
    [TestMethod]
    [DataRow("+@all")]
    [DataRow("+@all -client|setname")]
    public async Task PromotedNode_BesideTheOldMaster_KeepsWritesAndClients_AlsoAfterARestart(string rights)
    {
        using var redis = new RealMaster();
        using var sentinel = new RealSentinel(redis);
        using var ports = new ReservedPorts();
        using var data = new TemporaryDirectory();
        (string, string)[] settings =
        [
            ("MAREKVS_RESP_ADDR", $"127.0.0.1:{ports.Next()}"), ("MAREKVS_DATA_DIR", data.Path),
            ("MAREKVS_USERS", $"default on nopass ~* &* {rights}"),
        ];
        await using (TestNode node = await AclNode.StartAsync(settings))
        {
            using RedisConnection client = node.Connect();
            client.Do("CONFIG SET replica-announced yes", $"REPLICAOF 127.0.0.1 {redis.Port}");
            await sentinel.AwaitReplicasAsync(1);
            client.Do("REPLICAOF NO ONE", "INCR n");
            await AwaitReconfigurationAsync(client);
            Assert.AreEqual(":2\r\n", client.Run("INCR n"));
        }

        await using TestNode restarted = await AclNode.StartAsync(settings);
        using RedisConnection admin = restarted.Connect();
        await AwaitReconfigurationAsync(admin);
        Assert.AreEqual(":3\r\n", admin.Run("INCR n"));

        // Once the node follows that master, it accepts the Sentinel's transaction, which disconnects all clients.
        sentinel.Stop();
        await Eventually.HoldsAsync("the Sentinel has disconnected", () => admin.Run("INFO clients").Contains("connected_clients:1\r", StringComparison.Ordinal));
        admin.Do("MULTI", $"SLAVEOF 127.0.0.1 {redis.Port}", "CONFIG REWRITE", "EXEC");
        await admin.CatchUpAsync(redis.Client);
        Assert.AreEqual(":0\r\n", admin.Run("EXISTS n"));
    }

    [TestMethod]
    public async Task PromotedNode_WhoseOldMasterBecomesItsReplica_SurvivesTheFailover()
    {
        using RealMaster redis = new(), replica = new();
        using var sentinel = new RealSentinel(redis);
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        replica.Client.Do("CONFIG SET replica-priority 1", $"REPLICAOF 127.0.0.1 {redis.Port}");
        client.Do("CONFIG SET replica-announced yes", $"REPLICAOF 127.0.0.1 {redis.Port}");
        await sentinel.AwaitReplicasAsync(2);

        client.Do("REPLICAOF NO ONE", "INCR n");
        redis.Client.Do($"REPLICAOF 127.0.0.1 {node.Server.RespEndPoint!.Port}");
        sentinel.Client.Do("SENTINEL SET main down-after-milliseconds 1000");
        await Eventually.HoldsAsync("the failover", () => MasterIs(sentinel, replica.Port));
        await AwaitReconfigurationAsync(client);
        Assert.AreEqual(":2\r\n", client.Run("INCR n"));
    }

    [TestMethod]
    public async Task FollowingNode_ByDefault_IsNeitherAnnouncedNorPromoted_AndFollowsAFailover()
    {
        using RealMaster redis = new(), replica = new();
        using var sentinel = new RealSentinel(redis);
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_REPLICAOF", $"127.0.0.1 {redis.Port}"));
        using RedisConnection client = node.Connect();
        replica.Client.Do("CONFIG SET replica-priority 200", $"REPLICAOF 127.0.0.1 {redis.Port}");
        await client.CatchUpAsync(redis.Client);
        Assert.AreEqual(("0", "0"), (client.Info("slave_priority"), client.Info("replica_announced")));
        await Eventually.HoldsAsync("both are known", () => sentinel.Client.Run("INFO").Contains("slaves=2", StringComparison.Ordinal));
        await sentinel.AwaitReplicasAsync(1);

        await FailOverAsync(sentinel, () => node.Get<ReplicationNode>().Replica.Status?.Master.Port == replica.Port);
        Assert.IsTrue(MasterIs(sentinel, replica.Port));
        await Eventually.HoldsAsync("the link is up", () => node.Get<ReplicationNode>().Replica.Status!.ReadLink!().Phase == LinkPhase.Following);
    }

    [TestMethod]
    public async Task FollowingNode_WithAPriority_IsPromoted()
    {
        using var redis = new RealMaster();
        using var sentinel = new RealSentinel(redis);
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Do("CONFIG SET slave-priority 7 replica-announced yes", $"REPLICAOF 127.0.0.1 {redis.Port}");
        await sentinel.AwaitReplicasAsync(1);
        Assert.Contains("slave-priority\r\n$1\r\n7\r\n", sentinel.Client.Run("SENTINEL REPLICAS main"));

        await FailOverAsync(sentinel, () => MasterIs(sentinel, node.Server.RespEndPoint!.Port));
        using RedisConnection writer = node.Connect();
        Assert.AreEqual(":1\r\n", writer.Run("INCR n"));
    }

    private static bool MasterIs(RealSentinel sentinel, int port) =>
        sentinel.Client.Run("SENTINEL GET-MASTER-ADDR-BY-NAME main").EndsWith($"\n{port}\r\n", StringComparison.Ordinal);

    /// <summary>Retries, because a Sentinel gives a failover up when the last INFO of a replica is too old.</summary>
    private static Task FailOverAsync(RealSentinel sentinel, Func<bool> isDone) => Eventually.HoldsAsync("the failover", () =>
    {
        if (sentinel.Client.Run("SENTINEL MASTER main").Contains("config-epoch\r\n$1\r\n0\r\n", StringComparison.Ordinal))
        {
            sentinel.Client.Run("SENTINEL FAILOVER main");
        }

        return isDone();
    });

    private static Task AwaitReconfigurationAsync(RedisConnection client)
    {
        client.Do("CONFIG RESETSTAT");
        return Eventually.HoldsAsync(
            "the Sentinel sends SLAVEOF", () => client.Run("INFO commandstats").Contains("cmdstat_slaveof", StringComparison.Ordinal));
    }
}
