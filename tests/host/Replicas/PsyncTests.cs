using System.Globalization;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication;
using Marekvs.Testing;
using static Marekvs.Host.Tests.Replicas.TestMaster;

namespace Marekvs.Host.Tests.Replicas;

/// <summary>What a replica is sent, word by word.</summary>
[TestClass]
public sealed class PsyncTests
{
    private const string NoPings = "CONFIG SET repl-ping-replica-period 90000 repl-timeout 90000";
    private const string Question = "REPLCONF GETACK *";

    [TestMethod]
    public async Task Changes_ArriveAsTheirEffects_AndCostByWhatChanged()
    {
        await using TestNode node = await TestNode.StartAsync([.. Families, "tally"], ("MAREKVS_RESIDENT_ELEMENTS", "16"));
        using RedisConnection client = node.Connect();
        string many = string.Join(' ', Enumerable.Range(0, 1000));
        client.RunAll(NoPings, $"RPUSH l {many}", $"HSET h {many}", $"ZADD z {many}", $"SET b {new string('x', 2048)}", "SETRANGE b 0 y");
        await node.Server.Keyspace.ReloadAsync();
        using var replica = new ScriptedReplica(node);
        (string Written, string Sent)[] story =
        [
            ("INCRBY n 5", "SELECT 0; SET n 5"),
            ("GET n; SET n 6 NX; TALLY.ADD foreign a 1; EXPIREAT n 9000000000", "PEXPIREAT n 9000000000000"),
            ("BLPOP l 0; LSET l 500 v; RPUSH l w", "LPOP l; LSET l 500 v; RPUSH l w"),
            ("HINCRBY h 2 1; ZPOPMIN z", "HSET h 2 4; ZREM z 1"),
            ("APPEND b z", "SETRANGE b 2048 z"),
            ("XADD x 1-1 f v; XADD x 2-1 f w", "XADD x 1-1 f v; XADD x 2-1 f w"),
            ("MULTI; SET a 1; SELECT 1; SET a 2; INCR a; EXEC", "MULTI; SET a 1; SELECT 1; SET a 3; EXEC"),
            ("MULTI; FLUSHDB; SADD a m; EXEC", "MULTI; FLUSHDB; SADD a m; EXEC"),
            ("SWAPDB 1 0; DEL n", "SWAPDB 0 1; DEL n"),
            ("MULTI; SET gone 1; FLUSHALL; SET kept 1; EXEC; FLUSHALL", "MULTI; FLUSHALL; SET kept 1; EXEC; FLUSHALL"),
        ];
        foreach ((string written, string sent) in story)
        {
            client.RunAll(written.Split("; "));
            Assert.AreEqual(sent, string.Join("; ", sent.Split("; ").Select(_ => replica.Next())));
        }

        client.RunAll("SET brief v PX 1");
        Assert.StartsWith("SET brief v PXAT ", replica.Next());
        Assert.AreEqual("DEL brief", replica.Next());
        client.RunAll("SET victim v", "CONFIG SET maxmemory-policy allkeys-random maxmemory 1");
        Assert.AreEqual(("SET victim v", "DEL victim"), (replica.Next(), replica.Next()));
    }

    [TestMethod]
    public async Task Psync_GoesOnWithinTheBacklog_AndBeginsAnewElsewhere()
    {
        await using TestNode node = await TestNode.StartAsync(Families, ("MAREKVS_REPL_BACKLOG", "16kb"));
        using RedisConnection client = node.Connect();
        client.RunAll(NoPings);
        using var first = new ScriptedReplica(node);
        string id = client.Info("master_replid");
        Assert.AreEqual($"+FULLRESYNC {id} 0", first.Answer);
        client.RunAll("SET a 1");
        long offset = long.Parse(client.Info("master_repl_offset"), CultureInfo.InvariantCulture);
        client.RunAll("SET b 2");

        using var resumed = new ScriptedReplica(node, id, offset + 1);
        Assert.AreEqual(("+CONTINUE", "SET b 2"), (resumed.Answer, resumed.Next()));

        // One change that is more than may wait for a replica.
        client.RunAll("CONFIG SET client-output-buffer-limit \"replica 32kb 0 0\"", $"SET large {new string('x', 100_000)}");
        await Eventually.HoldsAsync("both are dropped", () => client.Info("connected_slaves") == "0");
        await Eventually.HoldsAsync(
            "the backlog lets go", () => int.Parse(client.Info("repl_backlog_histlen"), CultureInfo.InvariantCulture) < 50_000);
        foreach ((string known, long next) in new[] { (id, offset + 1), (id, long.MaxValue), (id, long.MinValue), ("other", 100_000) })
        {
            using var late = new ScriptedReplica(node, known, next);
            Assert.StartsWith("+FULLRESYNC", late.Answer);
        }

        Assert.AreEqual("4", client.Info("sync_partial_err"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Wait_CountsAReplicaOnceItAcknowledges_AndReportsNameIt()
    {
        await using TestNode node = await TestNode.StartAsync(Families);
        using RedisConnection client = node.Connect();
        client.RunAll(NoPings);
        client.Send("WAIT 1 0");
        await Eventually.HoldsAsync("a wait before there is a replica", () => node.Server.Clients.BlockedCount == 1);
        using var replica = new ScriptedReplica(node);
        replica.Acknowledge("0");
        Assert.AreEqual(":1\r\n", client.ReadReply());
        client.RunAll("SET a 1");
        string offset = client.Info("master_repl_offset");
        Assert.AreEqual(":0\r\n", client.Run("WAIT 1 10"));
        Assert.AreEqual(("SELECT 0", "SET a 1", Question), (replica.Next(), replica.Next(), replica.Next()));

        client.Send("WAIT 1 0");
        replica.Acknowledge(offset);
        Assert.AreEqual(":1\r\n", client.ReadReply());
        Assert.StartsWith($"ip=127.0.0.1,port=7,state=online,offset={offset},lag=", client.Info("slave0"));
        Assert.EndsWith($"*1\r\n*3\r\n$9\r\n127.0.0.1\r\n$1\r\n7\r\n$2\r\n{offset}\r\n", client.Run("ROLE"));
        Assert.Contains("flags=S", client.Run("CLIENT LIST TYPE replica"));
        Assert.DoesNotContain("flags=S", client.Run("CLIENT LIST TYPE normal"));

        client.RunAll("CONFIG SET repl-timeout 1 repl-backlog-ttl 1");
        await Eventually.HoldsAsync("the silent one is given up, then the backlog", () => client.Info("repl_backlog_active") == "0");
    }

    [TestMethod]
    public async Task Wait_AgainAfterAFunction_WaitsForThatToo()
    {
        await using TestNode node = await TestNode.StartAsync(Families);
        using RedisConnection client = node.Connect();
        client.RunAll(NoPings);
        using var replica = new ScriptedReplica(node);
        replica.Acknowledge("0");
        Assert.AreEqual(":1\r\n", client.Run("WAIT 1 0"));
        client.RunArguments("FUNCTION", "LOAD", Library);
        Assert.AreEqual(":0\r\n", client.Run("WAIT 1 10"));
    }

    [TestMethod]
    public async Task Pause_OfAllClients_HoldsNoAcknowledgement()
    {
        await using TestNode node = await TestNode.StartAsync(Families);
        using RedisConnection client = node.Connect();
        using var replica = new ScriptedReplica(node);
        client.RunAll(NoPings, "CLIENT PAUSE 90000000 ALL");
        replica.Acknowledge("0");
        await Eventually.HoldsAsync("it is heard", () => node.Get<ReplicationNode>().Replicas.Links[0].Acknowledged == 0);
    }

    [TestMethod]
    public async Task Messages_ArriveBehindTheirTransaction_AndNotificationsDoNot()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.RunAll(NoPings, "CONFIG SET notify-keyspace-events KEA");
        using var replica = new ScriptedReplica(node);
        client.RunAll("MULTI", "SET a 1", "PUBLISH news 1", "EXEC", "SPUBLISH shard 2", "DEL a");
        foreach (string sent in new[] { "SELECT 0", "SET a 1", "PUBLISH news 1", "SPUBLISH shard 2", "DEL a" })
        {
            Assert.AreEqual(sent, replica.Next());
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task OtherNodes_TheirMessagesArrive_AndWaitCountsTheReplicaForWhatRanThere()
    {
        await using TestNode first = await GossipNode.ServeAsync(1);
        await using TestNode second = await GossipNode.ServeAsync(2, GossipNode.SeedOf(first));
        using RedisConnection client = first.Connect(), other = second.Connect();
        client.RunAll(NoPings);
        using var replica = new ScriptedReplica(first);
        await Eventually.HoldsAsync(
            "a message is passed on", () => other.Run("PUBLISH news 1") == ":0\r\n" && client.Info("master_repl_offset") != "0");
        Assert.AreEqual("PUBLISH news 1", replica.Next());

        int keys = 0;
        await Eventually.HoldsAsync("a write has run at the other node", () =>
            client.Run($"SET k{keys++} v NX") == Ok && first.Server.Clients.Sessions.Any(session => session.Routing.Writes is not null));
        Assert.AreEqual(":1\r\n", client.Run("WAIT 1 0"));
        client.Send("WAIT 2 0");
        replica.SkipThrough(Question);
        replica.Acknowledge($"{long.MaxValue}");
        Assert.AreEqual(":2\r\n", client.ReadReply());
    }

    [TestMethod]
    public async Task Shutdown_WaitsForTheReplica_AndServesReadersMeanwhile()
    {
        await using TestNode node = await TestNode.StartAsync(Families);
        using RedisConnection client = node.Connect();
        client.RunAll(NoPings, "CONFIG SET shutdown-timeout 90000");
        using var replica = new ScriptedReplica(node);
        client.RunAll("SET a 1");
        Assert.AreEqual("SELECT 0", replica.Next());

        Task stopped = node.StopAsync();
        replica.SkipThrough(Question);
        Assert.AreEqual("write", client.Info("paused_actions"));
        Assert.AreEqual("$1\r\n1\r\n", client.Run("GET a"));
        replica.Acknowledge(client.Info("master_repl_offset"));
        await stopped.WaitAsync(Eventually.Patience);
    }

    [TestMethod]
    [DataRow(90000, "SHUTDOWN NOW")]
    [DataRow(1, "SHUTDOWN")]
    public async Task Shutdown_NowOrOutOfTime_LeavesTheReplicaBehind(int seconds, string command)
    {
        await using TestNode node = await TestNode.StartAsync(Families);
        using RedisConnection client = node.Connect();
        client.RunAll(NoPings, $"CONFIG SET shutdown-timeout {seconds}");
        using var replica = new ScriptedReplica(node);
        client.RunAll("SET a 1");
        Assert.AreEqual("SELECT 0", replica.Next());
        client.Send(command);
        await node.Lifetime.WhenStopRequested.WaitAsync(Eventually.Patience);
        await node.StopAsync().WaitAsync(Eventually.Patience);
    }

    [TestMethod]
    public async Task Mistakes_AreRefused_AndMakeNoReplica()
    {
        await using TestNode node = await TestNode.StartAsync(Families);
        using RedisConnection client = node.Connect();
        Assert.AreEqual("-ERR syntax error\r\n", client.Run("REPLCONF capa"));
        Assert.AreEqual("-ERR Unrecognized REPLCONF option: what\r\n", client.Run("REPLCONF what ever"));
        Assert.StartsWith("-ERR value is not an integer", client.Run("REPLCONF listening-port x"));
        Assert.StartsWith("-ERR Unsupported rdb-filter-only", client.Run("REPLCONF rdb-filter-only keys"));
        Assert.StartsWith("-ERR value is not an integer", client.Run("PSYNC ? x"));
        Assert.StartsWith("-ERR PSYNC FAILOVER", client.Run("PSYNC ? -1 FAILOVER"));
        client.RunAll("REPLCONF rdb-filter-only functions");
        Assert.StartsWith("-ERR rdb-filter-only needs", client.Run("SYNC"));
        Assert.AreEqual("0", client.Info("connected_slaves"));
    }
}
