using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using static Marekvs.Host.Tests.Cluster.GossipNode;

namespace Marekvs.Host.Tests.Cluster;

/// <summary>What clients of Redis Cluster ask, of a node that can have others and of one that cannot.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ClusterCommandTests
{
    [TestMethod]
    [DataRow("CLUSTER INFO")]
    [DataRow("CLUSTER HELP")]
    [DataRow("CLUSTER KEYSLOT k")]
    [DataRow("CLUSTER FOO")]
    [DataRow("CLUSTER MEET 127.0.0.1 1")]
    [DataRow("READONLY")]
    [DataRow("READWRITE")]
    [DataRow("ASKING")]
    public async Task Standalone_Answers_AsRedisWithoutClusterMode(string command)
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection ours = node.Connect();
        using var redis = new RedisServer();
        Assert.AreEqual(redis.Run(command), ours.Run(command));
    }

    [TestMethod]
    public async Task Gossip_NodeAlone_AnswersWhatClientsAsk()
    {
        await using TestNode node = await StartAsync(1);
        using RedisConnection client = node.Connect();
        await Eventually.HoldsAsync("the node serves", () => client.Run("CLUSTER INFO").Contains("cluster_state:ok", StringComparison.Ordinal));

        string id = client.Run("CLUSTER MYID").Split("\r\n")[1];
        Assert.AreEqual(40, id.Length);
        string port = client.Run("CONFIG GET port").Split("\r\n")[4];
        Assert.Contains($"{id} 127.0.0.1:{port}@", client.Run("CLUSTER NODES"));
        Assert.Contains("myself,master - 0 0", client.Run("CLUSTER NODES"));
        Assert.Contains(" connected 0-16383", client.Run("CLUSTER NODES"));
        Assert.AreEqual(
            $"*1\r\n*3\r\n:0\r\n:16383\r\n*4\r\n$9\r\n127.0.0.1\r\n:{port}\r\n$40\r\n{id}\r\n*0\r\n",
            client.Run("CLUSTER SLOTS"));
        Assert.StartsWith("*1\r\n*4\r\n$5\r\nslots\r\n*2\r\n:0\r\n:16383\r\n$5\r\nnodes\r\n*1\r\n*14\r\n", client.Run("CLUSTER SHARDS"));
        Assert.AreEqual("*0\r\n", client.Run("CLUSTER LINKS"));
        Assert.AreEqual("*0\r\n", client.Run($"CLUSTER REPLICAS {id}"));
        Assert.AreEqual("-ERR Unknown node x\r\n", client.Run("CLUSTER REPLICAS x"));
        Assert.AreEqual("-ERR Unknown node x\r\n", client.Run("CLUSTER COUNT-FAILURE-REPORTS x"));
        Assert.AreEqual(":0\r\n", client.Run($"CLUSTER COUNT-FAILURE-REPORTS {id}"));
        Assert.AreEqual(":15495\r\n", client.Run("CLUSTER KEYSLOT {a}b"));
        foreach (string accepted in new[] { "READONLY", "READWRITE", "ASKING" })
        {
            Assert.AreEqual("+OK\r\n", client.Run(accepted));
        }

        Assert.StartsWith("-ERR nodes find each other", client.Run("CLUSTER MEET 127.0.0.1 7000"));
        Assert.StartsWith("-ERR nodes find each other", client.Run("CLUSTER SETSLOT 1 STABLE"));
        Assert.Contains("cluster_enabled:1", client.Run("INFO cluster"));
        await TellsAsync(client, "INFO replication", "underreplicated_partitions:4096");
        await TellsAsync(client, "INFO replication", "effective_rf_min:1");
        Assert.Contains("redis_mode:cluster", client.Run("INFO server"));
        Assert.Contains("cluster", client.Run("HELLO 2"));
        string metrics = await node.Http.GetStringAsync("/metrics");
        Assert.Contains("marekvs_underreplicated_partitions 4096", metrics);
        Assert.Contains("marekvs_cluster_members_active 1", metrics);
    }

    /// <summary>Some clients look for a cluster by themselves, and then do without commands that it would run; those
    /// that are told of one still find its nodes.</summary>
    [TestMethod]
    public async Task Gossip_ShownAsStandalone_HidesFromWhoIsNotToldOfIt()
    {
        await using TestNode node = await StartAsync(1, ("MAREKVS_REDIS_MODE", "standalone"));
        using RedisConnection client = node.Connect();
        await Eventually.HoldsAsync("it takes writes", () => client.Run("SET a x") == "+OK\r\n");
        Assert.Contains("redis_mode:standalone", client.Run("INFO server"));
        Assert.Contains("standalone", client.Run("HELLO 2"));
        Assert.AreEqual("-ERR This instance has cluster support disabled\r\n", client.Run("CLUSTER NODES"));
        Assert.StartsWith("*1\r\n*3\r\n:0\r\n:16383\r\n", client.Run("CLUSTER SLOTS"));
        Assert.StartsWith("*1\r\n", client.Run("CLUSTER SHARDS"));
        Assert.Contains("cluster_enabled:1", client.Run("INFO cluster"));
    }

    /// <summary>What else is known of a node is a map, where there are maps.</summary>
    [TestMethod]
    public async Task Slots_InResp3_EndEachNodeWithAMap()
    {
        await using TestNode node = await StartAsync(1);
        using RedisConnection client = node.Connect();
        await Eventually.HoldsAsync("it takes writes", () => client.Run("SET a x") == "+OK\r\n");
        client.Run("HELLO 3");
        Assert.EndsWith("%0\r\n", client.Run("CLUSTER SLOTS"));
    }

    [TestMethod]
    public async Task KeysInSlot_AreCountedAndListed()
    {
        await using TestNode node = await StartAsync(1);
        using RedisConnection client = node.Connect();
        await Eventually.HoldsAsync("it takes writes", () => client.Run("SET {a}1 x") == "+OK\r\n");
        client.Run("MSET {a}2 x {a}3 x b x");

        Assert.AreEqual(":3\r\n", client.Run("CLUSTER COUNTKEYSINSLOT 15495"));
        Assert.AreEqual(":0\r\n", client.Run("CLUSTER COUNTKEYSINSLOT 0"));
        Assert.StartsWith("*2\r\n$4\r\n{a}", client.Run("CLUSTER GETKEYSINSLOT 15495 2"));
        Assert.StartsWith("*3\r\n", client.Run("CLUSTER GETKEYSINSLOT 15495 10"));
        Assert.AreEqual("*0\r\n", client.Run("CLUSTER GETKEYSINSLOT 15495 0"));
        Assert.AreEqual("-ERR Invalid slot\r\n", client.Run("CLUSTER COUNTKEYSINSLOT 16384"));
        Assert.AreEqual("-ERR value is not an integer or out of range\r\n", client.Run("CLUSTER COUNTKEYSINSLOT x"));
        Assert.AreEqual("-ERR Invalid slot or number of keys\r\n", client.Run("CLUSTER GETKEYSINSLOT 1 -1"));
    }

    [TestMethod]
    public async Task Joining_SilentSeed_RefusesData()
    {
        const string Refusal = "LOADING this node is joining the cluster: 0 % done, waiting for the list of members";

        // It asks for some rounds, which here take a minute.
        using var seed = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        await using TestNode node = await StartAsync(
            1, ("MAREKVS_SEEDS", $"{seed.Client.LocalEndPoint}"), ("MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS", "10000"));
        using RedisConnection client = node.Connect();

        foreach (string command in (string[])["GET a", "EVAL return 1 a", "EVALSHA_RO abc 0", "FCALL f 0"])
        {
            Assert.AreEqual($"-{Refusal}\r\n", client.Run(command), command);
        }

        Assert.Contains("\r\nloading:1\r\n", client.Run("INFO persistence"));
        Assert.Contains("\r\nloading_eta_seconds:1\r\n", client.Run("INFO"));
        Assert.Contains("cluster_state:fail", client.Run("CLUSTER INFO"));
        Assert.Contains("\r\ncluster_bootstrap_percent:0\r\n", client.Run("INFO cluster"));
        Assert.Contains("\r\ncluster_caught_up:0\r\n", client.Run("INFO cluster"));
        using HttpResponseMessage ready = await node.Http.GetAsync(new Uri("/ready", UriKind.Relative));
        Assert.AreEqual((503, $"not ready: {Refusal}\n"), ((int)ready.StatusCode, await ready.Content.ReadAsStringAsync()));
        Assert.AreEqual(503, (int)(await node.Http.GetAsync(new Uri("/caught-up", UriKind.Relative))).StatusCode);
    }

    [TestMethod]
    public async Task Joining_WithoutSeeds_FoundsACluster()
    {
        await using TestNode node = await StartAsync(1);
        using RedisConnection client = node.Connect();
        await Eventually.HoldsAsync("it has joined", () => client.Run("GET a") == "$-1\r\n");
        Assert.Contains("\r\nloading:0\r\n", client.Run("INFO persistence"));
        Assert.DoesNotContain("loading_eta_seconds", client.Run("INFO"));
        Assert.AreEqual(200, (int)(await node.Http.GetAsync(new Uri("/ready", UriKind.Relative))).StatusCode);
        Assert.AreEqual(200, (int)(await node.Http.GetAsync(new Uri("/caught-up?strict", UriKind.Relative))).StatusCode);
        Assert.AreEqual(400, (int)(await node.Http.GetAsync(new Uri("/caught-up?lag=soon", UriKind.Relative))).StatusCode);
        await Eventually.HoldsAsync(
            "it is complete", () => client.Run("INFO cluster").Contains("cluster_bootstrap_percent:100\r\n", StringComparison.Ordinal));
    }

    [TestMethod]
    public async Task Three_Nodes_ShareTheSlots()
    {
        await using TestNode first = await StartAsync(1);
        using RedisConnection client = first.Connect();
        string seed = "127.0.0.1:" + Field(client.Run("INFO replication"), "gossip_port");
        await using TestNode second = await StartAsync(2, ("MAREKVS_SEEDS", seed), ("MAREKVS_ZONE", "b"));
        await using TestNode third = await StartAsync(3, ("MAREKVS_SEEDS", seed));
        await Eventually.HoldsAsync("all three are there", () => client.Run("CLUSTER INFO").Contains("cluster_size:3", StringComparison.Ordinal));

        string[] nodes = client.Run("CLUSTER NODES").Split('\n')[1..4];
        int slots = nodes.Sum(SlotsIn);
        Assert.AreEqual(16384, slots);
        Assert.IsTrue(nodes.All(line => SlotsIn(line) is > 4500 and < 6500), string.Join('\n', nodes));
        await TellsAsync(client, "INFO replication", "underreplicated_partitions:0");
        Assert.Contains("zone=b", client.Run("INFO replication"));
        using RedisConnection other = third.Connect();
        await Eventually.HoldsAsync("all say the same", () => other.Run("CLUSTER SLOTS") == client.Run("CLUSTER SLOTS"));

        await second.StopAsync();
        await Eventually.HoldsAsync("one has left", () => client.Run("CLUSTER INFO").Contains("cluster_size:2", StringComparison.Ordinal));
        await TellsAsync(client, "CLUSTER INFO", "cluster_known_nodes:2");
        Assert.AreEqual(16384, client.Run("CLUSTER NODES").Split('\n')[1..3].Sum(SlotsIn));
    }

    [TestMethod]
    public async Task Duplicate_Number_TheYoungerRefusesAndSaysWhy()
    {
        await using TestNode first = await StartAsync(7);
        using RedisConnection client = first.Connect();
        await Eventually.HoldsAsync("it takes writes", () => client.Run("SET a 1") == "+OK\r\n");
        string seed = "127.0.0.1:" + Field(client.Run("INFO replication"), "gossip_port");
        await using TestNode second = await StartAsync(7, ("MAREKVS_SEEDS", seed));
        using RedisConnection younger = second.Connect();

        await Eventually.HoldsAsync("the younger refuses", () => younger.Run("GET a").StartsWith("-CLUSTERDOWN", StringComparison.Ordinal));
        Assert.Contains("has the number 7 already and is older", younger.Run("GET a"));
        Assert.AreEqual("$1\r\n1\r\n", client.Run("GET a"));
    }

    private static Task TellsAsync(RedisConnection client, string command, string part) =>
        Eventually.HoldsAsync($"{command} tells {part}", () => client.Run(command).Contains(part, StringComparison.Ordinal));

    private static int SlotsIn(string line) => line.Split(' ')[8..].Sum(range =>
    {
        string[] ends = range.Split('-');
        return int.Parse(ends[1], CultureInfo.InvariantCulture) - int.Parse(ends[0], CultureInfo.InvariantCulture) + 1;
    });

    private static string Field(string info, string name)
    {
        int at = info.IndexOf(name + "=", StringComparison.Ordinal) + name.Length + 1;
        return info[at..info.IndexOf(',', at)];
    }
}
