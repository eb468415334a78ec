using System.Globalization;
using System.Text.RegularExpressions;
using Marekvs.EndToEnd.Processes;
using Marekvs.Testing;
using Marekvs.Testing.Processes;
using StackExchange.Redis;

namespace Marekvs.EndToEnd.Clients;

/// <summary>Real tools on the standalone port of a sharded cluster, with TLS and a password.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class StandalonePortTests
{
    private const int Keys = 100;
    private const string Password = "secret";

    [TestMethod]
    public async Task ShardedCluster_IsOneRedisThere_AndAClusterOnItsOtherPort()
    {
        using var authority = new TestAuthority();
        Dictionary<string, string> settings = new(ProcessCluster.Partial)
        {
            ["MAREKVS_PORT_TLS"] = "auto",
            ["MAREKVS_PORT_STANDALONE"] = "auto",
            ["MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS"] = "200",
        };
        Array.ForEach(authority.Variables, variable => settings[variable.Name] = variable.Value);
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, settings: settings, isPatient: true);
        await cluster.WaitForOwnersAsync();
        cluster.Nodes.ForEach(node => Assert.AreEqual("OK", ProcessCluster.Ask(node, "CONFIG", "SET", "requirepass", Password)));
        (NodeProcess node, IssuedFiles own) = (cluster.Nodes[0], authority.Issue("client"));

        ConfigurationOptions options = StackExchangeOptions.For(node.Standalone);
        (options.Password, options.Ssl, options.SslClientAuthenticationOptions) = (Password, true, _ => authority.ClientOptions(own));
        await using ConnectionMultiplexer connection = await ConnectionMultiplexer.ConnectAsync(options);
        IDatabase db = connection.GetDatabase();
        RedisKey[] keys = [.. Enumerable.Range(0, Keys).Select(i => new RedisKey($"key{i}"))];
        Assert.AreEqual(ServerType.Standalone, connection.GetServers().Single().ServerType);
        await db.StringSetAsync([.. keys.Select(key => KeyValuePair.Create(key, (RedisValue)"v"))]);
        Assert.AreEqual(Keys, (await db.StringGetAsync(keys)).Count(value => value == "v"));
        await Task.WhenAll(keys.Take(10).Select(key => connection.GetDatabase(3).StringSetAsync(key, "v", TimeSpan.FromHours(1))));

        using var single = new RedisConnection(authority.Connect(node.Standalone.Port, own));
        Assert.StartsWith("-NOAUTH", single.Run("INFO"));
        Assert.Contains("standalone", single.Run($"HELLO 3 AUTH default {Password}"));
        Assert.Contains("cluster support disabled", single.Run("CLUSTER SLOTS"));
        Assert.AreEqual("+OK\r\n", single.Run("CLUSTER REPAIR"));
        Assert.EndsWith("no\r\n", single.Run("CONFIG GET cluster-enabled"));
        Assert.Contains("redis_mode:standalone", single.Run("EVAL \"return redis.call('INFO', 'server')\" 0"));
        using RespClient member = node.Connect();
        member.Call("AUTH", Password);
        string info = single.Run("INFO");
        Assert.MatchesRegex($"# Keyspace\r\ndb0:keys={Keys},expires=0,avg_ttl=0\r\ndb3:keys=10,expires=10,avg_ttl=3\\d{{6}}\r\n\r\n$", info);
        Assert.AreEqual((0, node.Standalone.Port, 3), (Field(info, "cluster_enabled"), Field(info, "tcp_port"), Field(info, "reporting_nodes")));

        using RespClient elsewhere = cluster.Nodes[1].Connect();
        elsewhere.Call("AUTH", Password);
        elsewhere.Send("BLPOP", "queue", "0");
        await Eventually.HoldsAsync("a client of another node counts", () => Field(single.Run("INFO clients"), "blocked_clients") > 0);

        info = member.Call("INFO").Text;
        Assert.Contains("redis_mode:cluster", info);
        Assert.IsLessThan(Keys, Field(info, "db0:keys"));
        Assert.HasCount(3, member.Call("CLUSTER", "NODES").Text.Trim().Split('\n'));

        using var files = new TemporaryDirectory();
        (int exitCode, string output) = SystemCommand.Run(
            "redis-cli", "-h", "127.0.0.1", "-p", $"{node.Standalone.Port}", "-a", Password, "--tls", "--cacert", authority.RootFile,
            "--cert", own.Certificate, "--key", own.Key, "--rdb", files.Combine("dump.rdb"));
        Assert.AreEqual(0, exitCode, output);
        using var redis = new RedisServer(options: [.. authority.Arguments, "--dir", files.Path, "--tls-replication", "yes", "--masterauth", Password]);
        Assert.AreEqual($":{Keys}\r\n", redis.Run("DBSIZE"));
        redis.Run($"REPLICAOF 127.0.0.1 {node.Standalone.Port}");
        await Eventually.HoldsAsync("the link", () => redis.Run("INFO replication").Contains("link_status:up", StringComparison.Ordinal));
        Assert.AreEqual(Keys - 1, await db.KeyDeleteAsync(keys[1..]));
        await Eventually.HoldsAsync("the deletes", () => redis.Run("DBSIZE") == ":1\r\n");
    }

    [TestMethod]
    public async Task Node_WithoutPlaintextOrTls_RefusesToOpenIt()
    {
        using var data = new TemporaryDirectory();
        NodeExit exit = await NodeProcess.RunToExitAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Arguments = ["--listen.plain", "false", "--unixsocket", data.Combine("node.sock"), "--listen.standalonePort", "auto"],
        });

        Assert.Contains("listen.standalonePort needs listen.tlsPort", exit.Output);
    }

    private static int Field(string info, string name) => int.Parse(Regex.Match(info, $"\n{name}[:=](\\d+)").Groups[1].Value, CultureInfo.InvariantCulture);
}
