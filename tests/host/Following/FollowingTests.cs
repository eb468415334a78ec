using System.Text.Json.Nodes;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

using ScriptedReplica = Marekvs.Host.Tests.Replicas.ScriptedReplica;

namespace Marekvs.Host.Tests.Following;

/// <summary>Nodes under a master that does at the right moment what a real one does seldom.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class FollowingTests : IDisposable
{
    private const string ReadOnly = "-READONLY You can't write against a read only replica.\r\n";
    private const string MasterDown = "-MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.\r\n";

    private static readonly byte[] Counter = HandMadeRdb.With("n", "1");

    /// <summary>What a master did long ago to keys that lived then, and how it saved them in time.</summary>
    private static readonly string[] Doomed =
    [
        "SET s 1 PXAT 5000", "INCR s", "RPUSH l a", "PEXPIREAT l 5000", "RPUSH l b", "HSETEX h PXAT 5000 FIELDS 2 f 1 g 2", "HINCRBY h f 1",
        "SET gone v PXAT 5000",
    ];

    private static readonly string[] Saved = ["INCR s", "PERSIST s", "PEXPIREAT l 4100000000000", "HPERSIST h FIELDS 2 f g"];

    private readonly ScriptedMaster _master = new();
    private readonly TemporaryDirectory _directory = new();

    public void Dispose()
    {
        _master.Dispose();
        _directory.Dispose();
    }

    [TestMethod]
    public async Task ReplicaOf_UntilNoOne_ClientsOnlyRead()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        Assert.AreEqual("-ERR Invalid master port\r\n", client.Run("REPLICAOF 127.0.0.1 65536"));
        client.Do("SET old v", $"SLAVEOF {_master.Address}");
        await _master.SynchronizeAsync(Counter);

        Assert.AreEqual("+OK Already connected to specified master\r\n", client.Run($"REPLICAOF {_master.Address}"));
        Assert.AreEqual("*1\r\n$1\r\nn\r\n", client.Run("KEYS *"));
        Assert.AreEqual(ReadOnly, client.Run("INCR n"));
        Assert.AreEqual(ReadOnly, client.Run("FUNCTION FLUSH"));
        Assert.StartsWith("-READONLY", client.Run("EVAL \"redis.call('del','n')\" 0"));
        Assert.EndsWith($"connected\r\n:{_master.Offset}\r\n", client.Run("ROLE"));
        Assert.Contains("replica", client.Run("HELLO"));
        JsonNode status = JsonNode.Parse(await node.Http.GetStringAsync(new Uri("/status", UriKind.Relative)))!;
        Assert.AreEqual(_master.Offset, (long)status["following"]!["link"]!["offset"]!);

        client.Do("CONFIG SET replica-read-only no", "INCR n", "CONFIG SET replica-read-only yes", "REPLICAOF NO ONE");
        Assert.AreEqual(":3\r\n", client.Run("INCR n"));
        Assert.AreEqual("master", client.Info("role"));
    }

    [TestMethod]
    public async Task Link_CutWithinTransaction_GoesOnBeforeIt()
    {
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_REPLICAOF", _master.Address));
        using RedisConnection client = node.Connect();
        await _master.SynchronizeAsync(HandMadeRdb.File("REDIS0009", RdbOpcode.Aux, "repl-stream-db", "3"));
        await _master.RunAsync("INCR n");
        string[] transaction = ["MULTI", "INCR n", "SELECT 0", "INCR n", "EXEC"];
        _master.Send(ScriptedMaster.Encode(transaction)[..^3]);
        _master.Cut();

        Assert.AreEqual(_master.TheRest, await _master.AcceptAsync());
        _master.Send("+CONTINUE\r\n");
        await _master.RunAsync(transaction);
        Assert.AreEqual("$1\r\n1\r\n", client.Run("GET n"));
        client.Do("SELECT 3");
        Assert.AreEqual("$1\r\n2\r\n", client.Run("GET n"));
    }

    [TestMethod]
    public async Task Master_ThatSendsNonsense_CostsNoData()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Do("SET old v", $"REPLICAOF {_master.Address}");
        await _master.AcceptAsync();
        (Action Send, string Trouble)[] cases =
        [
            (() => _master.Send("+CONTINUE\r\n"), "what a Redis would not"),
            (() => _master.SendFile([.. Counter[..^1], (byte)~Counter[^1]]), "checksum"),
            (() => _master.SendFile(HandMadeRdb.File("REDIS0009", RdbOpcode.SelectDatabase, 99, RdbValueType.String, "k", "v")), "database 99"),
        ];
        foreach ((Action send, string trouble) in cases)
        {
            send();
            Assert.AreEqual(ScriptedMaster.Everything, await _master.AcceptAsync());
            Assert.Contains(trouble, client.Info("master_link_trouble")!);
            Assert.AreEqual("$1\r\nv\r\n", client.Run("GET old"));
        }

        _master.SendFile(Counter);
        await _master.RunAsync("CONFIG SET requirepass x", "SHUTDOWN", "JSON.SET k . 1", "LPUSH n x", "BLPOP none 0", "INCR n");
        Assert.AreEqual("4", client.Info("master_left_out"));
        Assert.AreEqual("$1\r\n2\r\n", client.Run("GET n"));
    }

    [TestMethod]
    public async Task File_ThatBreaksOffWhileLoading_IsNotServed()
    {
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_REPLICAOF", _master.Address));
        using RedisConnection client = node.Connect();
        await _master.SynchronizeAsync(Counter);
        using var replica = new ScriptedReplica(node);
        client.Do("CONFIG SET repl-timeout 90000", "MULTI", "GET n");
        _master.Cut();
        await _master.AcceptAsync();
        _master.SendFile(HandMadeRdb.File("REDIS0015", RdbValueType.HashTemplateListpackReference, "h", "no listpack"));

        Assert.AreEqual(ScriptedMaster.Everything, await _master.AcceptAsync());
        Assert.StartsWith("-EXECABORT Transaction discarded because of: LOADING", client.Run("EXEC"));
        Assert.StartsWith("-LOADING", client.Run("GET n"));
        Assert.StartsWith("-LOADING", client.Run("EVAL \"return redis.call('get','n')\" 0"));
        await client.AwaitInfoAsync("connected_slaves", "0");
        client.Do("REPLICAOF NO ONE", "INCR n");
    }

    [TestMethod]
    public async Task StaleData_WhereItIsNotToBeServed_IsRefusedWhileTheLinkIsDown()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Do("CONFIG SET replica-serve-stale-data no", $"REPLICAOF {_master.Address}");
        Assert.AreEqual(MasterDown, client.Run("GET n"));
        await _master.SynchronizeAsync(Counter);
        Assert.AreEqual(":1\r\n", client.Run("EXISTS n"));
        Assert.AreEqual(ReadOnly, client.RunArguments("EVAL", "#!lua\nreturn 1", "0"));

        _master.Cut();
        await _master.AcceptAsync();
        const string MayBeStale = "#!lua flags=no-writes,allow-stale\nreturn ";
        Assert.AreEqual((MasterDown, ReadOnly), (client.Run("GET n"), client.Run("DEL n")));
        Assert.AreEqual(MasterDown, client.RunArguments("EVAL", "return 1", "0"));
        Assert.AreEqual(":1\r\n", client.RunArguments("EVAL", MayBeStale + "1", "0"));
        Assert.Contains("on a stale replica", client.RunArguments("EVAL", MayBeStale + "redis.call('get','n')", "0"));
        client.Do("CONFIG SET replica-serve-stale-data yes", "GET n", "CONFIG SET slave-serve-stale-data no", "REPLICAOF NO ONE", "GET n");
    }

    [TestMethod]
    public async Task Master_ThatCopiesAnotherNodeOfTheCluster_IsRefused()
    {
        await using TestNode first = await GossipNode.ServeAsync(1);
        await using TestNode second = await GossipNode.ServeAsync(2, GossipNode.SeedOf(first));
        await Eventually.HoldsAsync("they know each other", () => new[] { first, second }.All(
            node => node.Server.Cluster.View.Members.Count(member => member.RespPort > 0) == 2));
        using RedisConnection client = second.Connect();
        using var replica = new ScriptedReplica(first);
        client.Do("SET old v", $"REPLICAOF {_master.Address}");
        await _master.AcceptAsync();
        _master.SendFile(Counter, history: replica.Answer.Split(' ')[1]);

        await client.AwaitInfoAsync("master_link_trouble", "node 1 of this cluster, or a replica of it");
        Assert.AreEqual(":1\r\n", client.Run("EXISTS old"));
    }

    [TestMethod]
    public async Task Scripts_AsRedisSendsThemBefore7_RunOnce_AlsoWhenTheyTakeLong()
    {
        const string Slow = "EVAL redis.call('incr','n');for\ti=1,3e6\tdo\tend 0";
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_REPLICAOF", _master.Address));
        using RedisConnection client = node.Connect();
        await _master.SynchronizeAsync(Counter);
        await _master.RunAsync(Slow, Slow, "MULTI", "INCR n", Slow, "EXEC");
        await Eventually.HoldsAsync("all have run", () => client.Run("GET n") == "$1\r\n5\r\n");
    }

    [TestMethod]
    public async Task Write_RefusedForNow_IsTakenLater()
    {
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_REPLICAOF", _master.Address));
        using RedisConnection client = node.Connect();
        await _master.SynchronizeAsync(Counter);
        node.Server.Keyspace.RefuseWrites("MISCONF not now");
        Task applied = _master.RunAsync("MULTI", "INCR n", "EXEC");
        await client.AwaitInfoAsync("master_link_trouble", "not now");
        node.Server.Keyspace.RefuseWrites(null);
        await applied;
        Assert.AreEqual("$1\r\n2\r\n", client.Run("GET n"));
    }

    [TestMethod]
    public async Task Restart_InOrder_GoesOnWithWhatExpiredMeanwhile_AndTheSettingCountsOnce()
    {
        await using (await StartOnDiskAsync())
        {
            await _master.SynchronizeAsync(Counter);
            await _master.RunAsync(Doomed);
        }

        await using (TestNode node = await StartOnDiskAsync())
        {
            using RedisConnection client = node.Connect();
            Assert.AreEqual(_master.TheRest, await _master.AcceptAsync());
            _master.Send("+CONTINUE history\r\n");
            Assert.AreEqual(":0\r\n", client.Run("EXISTS s l h gone"));
            await _master.RunAsync(Saved);
            client.Do("REPLICAOF NO ONE");
            await AssertSavedAsync(client);
        }

        await using TestNode last = await StartOnDiskAsync();
        using RedisConnection writer = last.Connect();
        Assert.AreEqual(":2\r\n", writer.Run("INCR n"));
    }

    [TestMethod]
    public async Task Restart_AfterCrash_CopiesAll_AndFromBackup_Nothing()
    {
        string state = _directory.Combine("following");
        await using (await StartOnDiskAsync())
        {
            await _master.SynchronizeAsync(Counter);
        }

        byte[] whileRunning;
        await using (await StartOnDiskAsync())
        {
            Assert.AreEqual(_master.TheRest, await _master.AcceptAsync());
            whileRunning = await File.ReadAllBytesAsync(state);
        }

        await File.WriteAllBytesAsync(state, whileRunning);
        await using (await StartOnDiskAsync())
        {
            Assert.AreEqual(ScriptedMaster.Everything, await _master.AcceptAsync());
        }

        File.Delete(state);
        await using TestNode restored = await StartOnDiskAsync();
        using RedisConnection client = restored.Connect();
        await client.AwaitInfoAsync("master_link_trouble", "send REPLICAOF again");
        using var successor = new ScriptedMaster();
        client.Do("CLIENT SETNAME sentinel-0123abcd-cmd", $"SLAVEOF {successor.Address}", "CLIENT SETNAME admin");
        await client.AwaitInfoAsync("master_link_trouble", "send REPLICAOF again");
        client.Do($"REPLICAOF {_master.Address}");
        Assert.AreEqual(ScriptedMaster.Everything, await _master.AcceptAsync());
    }

    [TestMethod]
    public async Task RedirectBySentinel_KeepsThePosition_SurvivesARestart_AndEndsWithNoOne()
    {
        using var successor = new ScriptedMaster();
        await using (TestNode node = await StartOnDiskAsync())
        {
            using RedisConnection sentinel = node.Connect();
            await _master.SynchronizeAsync(Counter);
            sentinel.Do("CLIENT SETNAME sentinel-0123abcd-cmd", $"SLAVEOF {successor.Address}");
            Assert.AreEqual(_master.TheRest, await successor.AcceptAsync());
        }

        await using TestNode restarted = await StartOnDiskAsync();
        using RedisConnection client = restarted.Connect();
        Assert.AreEqual(_master.TheRest, await successor.AcceptAsync());
        client.Do("REPLICAOF NO ONE", "CLIENT SETNAME sentinel-0123abcd-cmd");
        Assert.StartsWith("-ERR a Sentinel may not", client.Run($"SLAVEOF {successor.Address}"));
        Assert.AreEqual(":2\r\n", client.Run("INCR n"));
    }

    [TestMethod]
    public async Task ReplicaOf_AtOneNode_HoldsForItsCluster()
    {
        await using TestNode first = await GossipNode.ServeAsync(1);
        await using TestNode second = await GossipNode.ServeAsync(2, GossipNode.SeedOf(first));
        using RedisConnection linked = first.Connect(), other = second.Connect();
        other.Do("SET old v");
        await Eventually.HoldsAsync("the nodes have met", () => linked.Run("EXISTS old") == ":1\r\n");
        linked.Do($"REPLICAOF {_master.Address}");
        await other.AwaitInfoAsync("master_link_node", "1");
        Assert.AreEqual(ReadOnly, other.Run("SET n 0"));
        other.Do("CONFIG SET replica-serve-stale-data no");
        Assert.AreEqual(MasterDown, other.Run("GET old"));

        await _master.SynchronizeAsync(Counter);
        await _master.RunAsync([.. Doomed, "INCR n"]);
        await Eventually.HoldsAsync("the other node has it", () => other.Run("GET n") == "$1\r\n2\r\n");
        other.Do("CONFIG SET replica-serve-stale-data yes");
        Assert.AreEqual(":0\r\n", other.Run("EXISTS old h gone"));
        await _master.RunAsync(Saved);
        await Eventually.HoldsAsync("the other node has that too", () => other.Run("EXISTS h") == ":1\r\n");
        linked.Do("REPLICAOF NO ONE");
        await AssertSavedAsync(other);
        await AssertSavedAsync(linked);
        other.Do("SET n 0");
    }

    [TestMethod]
    public async Task ReplicaOf_AnotherNode_CopiesIt_AndItselfOrItsReplica_Nothing()
    {
        await using TestNode source = await AclNode.StartAsync(), node = await AclNode.StartAsync();
        using RedisConnection master = source.Connect(), client = node.Connect();
        client.Do("SET old v", $"REPLICAOF 127.0.0.1 {node.Server.RespEndPoint!.Port}");
        await client.AwaitInfoAsync("master_link_trouble", "this node itself");
        Assert.AreEqual(":1\r\n", client.Run("EXISTS old"));

        master.Fill(isNewest: true);
        client.Do($"REPLICAOF 127.0.0.1 {source.Server.RespEndPoint!.Port}");
        await client.CatchUpAsync(master);
        master.WriteSome(new Random(3), 300);
        await client.CatchUpAsync(master);
        Dataset.AssertSame(master, client);
        Assert.AreEqual("0", client.Info("master_left_out"));

        master.Do($"REPLICAOF 127.0.0.1 {node.Server.RespEndPoint!.Port}");
        await master.AwaitInfoAsync("master_link_trouble", "or a replica of it");
        client.Do("REPLICAOF NO ONE");
        await master.AwaitInfoAsync("master_link_status", "up");
    }

    [TestMethod]
    public async Task ReplicaOf_WithoutTheServerFeature_DoesNotMixTheData()
    {
        await using TestNode source = await AclNode.StartAsync(), node = await AclNode.StartAsync(("MAREKVS_DISABLED_FEATURES", "server"));
        using RedisConnection master = source.Connect(), client = node.Connect();
        master.Do("SET new v");
        client.Do("SET old v", $"REPLICAOF 127.0.0.1 {source.Server.RespEndPoint!.Port}");

        await Eventually.HoldsAsync("the link reports the cause", () =>
        {
            var info = new InfoText();
            node.Blueprint.Extensions.Replication!.WriteInfo(info);
            return info.ToString().Contains("cannot be replaced", StringComparison.Ordinal);
        });
        Assert.AreEqual(":1\r\n", client.Run("EXISTS old"));
        Assert.AreEqual(":0\r\n", client.Run("EXISTS new"));
    }

    private static async Task AssertSavedAsync(RedisConnection client)
    {
        await Eventually.HoldsAsync("what has expired is removed", () => client.Run("DBSIZE") == ":4\r\n");
        Assert.AreEqual("$1\r\n3\r\n", client.Run("GET s"));
        Assert.AreEqual(":2\r\n", client.Run("LLEN l"));
        Assert.AreEqual("*2\r\n$1\r\n2\r\n$1\r\n2\r\n", client.Run("HMGET h f g"));
    }

    private Task<TestNode> StartOnDiskAsync() =>
        AclNode.StartAsync(("MAREKVS_DATA_DIR", _directory.Path), ("MAREKVS_STORAGE", "rocksdb"),
            ("MAREKVS_PLUGINS", PluginRoot.HostPlugins), ("MAREKVS_REPLICAOF", _master.Address));
}
