using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Import;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Host.Tests.Following;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RealMasterTests
{
    [TestMethod]
    [DataRow(false, "yes")]
    [DataRow(false, "no")]
    [DataRow(true, "yes")]
    public async Task Following_UnderWritesAndCuts_EndsWithTheSameData(bool isNewest, string isDiskless)
    {
        using var redis = new RealMaster(isNewest);
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        RedisConnection master = redis.Client;
        master.Fill(isNewest);
        master.Do($"CONFIG SET repl-diskless-sync {isDiskless}");
        client.Do("SET old v", $"REPLICAOF 127.0.0.1 {redis.Port}");
        var random = new Random(2);
        for (int cuts = 0; cuts < 3; cuts++)
        {
            await Eventually.HoldsAsync("the link is up", () =>
            {
                master.WriteSome(random, 50);
                return master.Info("connected_slaves") == "1" && client.Info("master_link_status") == "up";
            });
            master.WriteSome(random, 200);
            master.Do("SWAPDB 1 2", "CLIENT KILL TYPE replica");
        }

        await client.CatchUpAsync(master);
        Assert.AreEqual(":1\r\n", master.Run("WAIT 1 0"));
        Dataset.AssertSame(master, client);
        Assert.AreEqual(":1\r\n", client.Run("FCALL one 0"));
        Assert.AreEqual(("1", "0"), (master.Info("sync_full"), client.Info("master_left_out")));
    }

    [TestMethod]
    public async Task Following_OneDatabaseAsAUser_HasThatAsTheFirst()
    {
        using var redis = new RealMaster();
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_MASTERUSER", "copier"), ("MAREKVS_MASTERDB", "1"));
        using RedisConnection client = node.Connect();
        RedisConnection master = redis.Client;
        master.Do("ACL SETUSER copier on >secret +psync +replconf", "MSET a 0 far 0", "SELECT 1", "MSET a 1 b 1");
        client.Do($"REPLICAOF 127.0.0.1 {redis.Port}");
        await client.AwaitInfoAsync("master_link_trouble", "WRONGPASS");
        client.Do("CONFIG SET masterauth secret");
        string[][] steps = [[], ["MOVE b 2", "COPY a c DB 1", "COPY a d DB 2", "SELECT 2", "INCR a", "FLUSHDB"], ["SELECT 0", "MOVE far 1"]];
        foreach (string[] step in steps)
        {
            master.Do([.. step, "SELECT 1"]);
            await client.CatchUpAsync(master);
            Assert.AreEqual(master.ReadAll(), client.ReadAll());
        }

        Assert.AreEqual("2", master.Info("sync_full"));
        Assert.DoesNotContain("db1", client.Run("INFO keyspace"));
    }

    [TestMethod]
    public async Task Master_BehindTls_IsFollowedAndChecked()
    {
        using var authority = new TestAuthority();
        using var ports = new ReservedPorts();
        int port = ports.Next();
        Dictionary<string, string> variables = authority.Variables.ToDictionary();
        using var redis = new RedisServer(options:
        [
            "--repl-diskless-sync-delay", "0", "--tls-port", $"{port}", "--tls-ca-cert-file", authority.RootFile,
            "--tls-cert-file", variables["MAREKVS_TLS_CERT_FILE"], "--tls-key-file", variables["MAREKVS_TLS_KEY_FILE"],
        ]);
        await using TestNode node = await AclNode.StartAsync(
            [.. authority.Variables, ("MAREKVS_TLS_REPLICATION", "true"), ("MAREKVS_REPLICAOF", $"127.0.0.1:{port}")]);
        using RedisConnection client = node.Connect();
        await client.CatchUpAsync(redis.Connection);
        await client.CatchUpAsync(redis.Connection);

        var terminal = new Terminal(Stream.Null, Console.Out, Console.Out, isWatched: false, TimeProvider.System);
        Assert.AreEqual(0, ImportProgram.On(variables, terminal).Run(["check", $"rediss://127.0.0.1:{port}"]));
    }

    [TestMethod]
    public async Task RedisCluster_WhoseSlotMoves_IsFollowedWhole_AndKeysMigrateBothWays()
    {
        // {b} is slot 3300, {c} 7365 and {a} 15495.
        using RealMaster low = new(isInCluster: true), high = new(isInCluster: true);
        low.Client.Do("CLUSTER SET-CONFIG-EPOCH 1", "CLUSTER ADDSLOTSRANGE 0 8000");
        high.Client.Do("CLUSTER SET-CONFIG-EPOCH 2", "CLUSTER ADDSLOTSRANGE 8001 16383", $"CLUSTER MEET 127.0.0.1 {low.Port} {low.BusPort}");
        await using TestNode node = await GossipNode.ServeAsync(1);
        using RedisConnection client = node.Connect();
        await Eventually.HoldsAsync("the cluster is up", () => low.Client.Run("SET b 1") + high.Client.Run("SET a 2") == "+OK\r\n+OK\r\n");
        (string lowId, string highId) = (low.Client.Run("CLUSTER MYID")[5..^2], high.Client.Run("CLUSTER MYID")[5..^2]);
        client.Do($"REPLICAOF 127.0.0.1 {low.Port}");
        await client.CatchUpAsync(low.Client, "c");

        high.Client.Do($"CLUSTER SETSLOT 3300 IMPORTING {lowId}");
        low.Client.Do($"CLUSTER SETSLOT 3300 MIGRATING {highId}", $"MIGRATE 127.0.0.1 {high.Port} b 0 60000");
        await client.AwaitInfoAsync("master_link_trouble", "being moved");
        high.Client.Do($"CLUSTER SETSLOT 3300 NODE {highId}");
        low.Client.Do($"CLUSTER SETSLOT 3300 NODE {highId}");
        await client.CatchUpAsync(high.Client, "b");
        await client.CatchUpAsync(low.Client, "c");
        Assert.AreEqual("*3\r\n$1\r\n2\r\n$1\r\n2\r\n$1\r\n2\r\n", client.Run("MGET a b c"));

        client.Do("REPLICAOF NO ONE", "FLUSHALL");
        low.Client.Do($"MIGRATE 127.0.0.1 {node.Server.RespEndPoint!.Port} c 0 60000");
        Assert.Contains("MOVED 7365", client.Run($"MIGRATE 127.0.0.1 {high.Port} c 0 60000"));
        high.Client.Do($"CLUSTER SETSLOT 7365 IMPORTING {lowId}", "ASKING");
        client.Do($"MIGRATE 127.0.0.1 {high.Port} c 0 60000");
        Assert.AreEqual("$1\r\n2\r\n", high.Client.Run("GET c"));
    }
}
