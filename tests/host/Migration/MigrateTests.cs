using System.Net;
using System.Net.Sockets;
using System.Text;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Host.Tests.Migration;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class MigrateTests
{
    private const string Ok = "+OK\r\n";
    private const string Patience = "60000";

    private static readonly string[] Modules = ["keys", "strings", "lists", "hashes", "sets", "zsets", "streams"];

    [TestMethod]
    public async Task Migrate_ToRedisAndBack_MovesEveryTypeAndAnswersAlike()
    {
        using var ports = new ReservedPorts();
        int port = ports.Next();
        using var redis = new RedisServer(port: port);
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        string[] writes = [$"SET s {new string('v', 200_000)} EX 5000", "RPUSH l a b", "HSET h f v", "SADD t m", "ZADD z 1.5 m", "XADD x 1-1 f v"];
        string[] reads = ["GET s", "LRANGE l 0 -1", "HGETALL h", "SMEMBERS t", "ZSCORE z m", "XRANGE x - +", "EXPIRE s 9 NX"];
        Array.ForEach(writes, line => client.Run(line));
        string[] values = [.. reads.Select(client.Run)];
        string[] calls =
        [
            "none # T", "s x T", "s # T AUTH", "s # T WHAT", "s # T KEYS l", "\"\" # T KEYS", "s # T COPY AUTH2 nobody KEYS", "l # T COPY REPLACE",
            "\"\" # T KEYS l none h", "h # T", "\"\" # T REPLACE AUTH2 default any KEYS s l t z x",
        ];
        string[] migrate(RedisConnection from, int to, int database) =>
        [
            .. calls.Select(call => from.Run(
                $"MIGRATE 127.0.0.1 {to} {call.Replace("# T", $"{database} {Patience}", StringComparison.Ordinal)}")),
        ];

        string[] there = migrate(client, port, database: 3);
        redis.Run("SELECT 3");
        CollectionAssert.AreEqual(values, reads.Select(redis.Run).ToArray());
        Assert.AreEqual(":0\r\n", client.Run("DBSIZE"));

        CollectionAssert.AreEqual(migrate(redis.Connection, node.Server.RespEndPoint!.Port, database: 0), there);
        CollectionAssert.AreEqual(values, reads.Select(client.Run).ToArray());
    }

    [TestMethod]
    public async Task Migrate_KeysLargerThanTheWorkingMemory_ArriveWhole()
    {
        await using TestNode source = await TestNode.StartAsync(Modules, ("MAREKVS_MEMORY_MAX", "2097152"));
        await using TestNode target = await TestNode.StartAsync(Modules);
        using RedisConnection from = source.Connect();
        using RedisConnection to = target.Connect();
        var random = new Random(1);
        for (int i = 0; i < 200; i++)
        {
            string value = random.GetHexString(3000);
            string[] writes = [$"RPUSH l {value}", $"HSET h {i} {value}", $"SADD t {value}", $"ZADD z {i} {value}", $"XADD x 1-{i} f {value}"];
            Array.ForEach(writes, line => Assert.IsFalse(from.Run(line).StartsWith('-')));
        }

        string[] reads = ["LRANGE l 0 -1", "HGETALL h", "SORT t ALPHA", "ZRANGE z 0 -1 WITHSCORES", "XRANGE x - +"];
        string[] values = [.. reads.Select(from.Run)];
        await source.Server.Keyspace.ReloadAsync();

        Assert.AreEqual(Ok, from.Run($"MIGRATE 127.0.0.1 {target.Server.RespEndPoint!.Port} \"\" 0 {Patience} KEYS l h t z x"));
        CollectionAssert.AreEqual(values, reads.Select(to.Run).ToArray());
        Assert.AreEqual(":0\r\n", from.Run("DBSIZE"));
    }

    [TestMethod]
    [DataRow("APPEND k more", "firstmore")]
    [DataRow("DEL k", "DEL")]
    public async Task Migrate_KeyChangedWhileTheTargetIsAwaited_TellsTheTarget(string change, string told)
    {
        await using TestNode node = await TestNode.StartAsync(Modules, ("MAREKVS_SHARDS", "1"));
        using RedisConnection client = node.Connect();
        using RedisConnection other = node.Connect();
        using var target = new PlayedTarget(client);

        Assert.IsFalse(other.Run(change).StartsWith('-'));
        target.Answer(Ok);
        Assert.Contains(told, target.Commands.ReadReply());
        target.Answer(Ok);

        Assert.AreEqual(Ok, client.ReadReply());
        Assert.AreEqual(":0\r\n", client.Run("EXISTS k"));
    }

    [TestMethod]
    public async Task Migrate_KeyDeletedOnItsWayToAnImportingSlot_IsDeletedThereToo()
    {
        await using TestNode node = await GossipNode.ServeAsync(1);
        using RedisConnection client = node.Connect();
        using RedisConnection other = node.Connect();
        using var target = new PlayedTarget(client);

        other.Run("DEL k");
        target.Answer(Ok);
        Assert.Contains("DEL", target.Commands.ReadReply());
        target.Answer("-MOVED 7629 127.0.0.1:1\r\n");
        Assert.Contains("ASKING", target.Commands.ReadReply());
        Assert.Contains("DEL", target.Commands.ReadReply());
        target.Answer(Ok + ":1\r\n");

        Assert.AreEqual(Ok, client.ReadReply());
    }

    [TestMethod]
    public async Task Migrate_ThatFails_KeepsTheKey()
    {
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        foreach (string nonsense in new[] { "", "HTTP/1.1 400\r\n", new string('+', 5000) })
        {
            using (var target = new PlayedTarget(client))
            {
                target.Answer(nonsense);
            }

            Assert.StartsWith("-IOERR", client.ReadReply());
            Assert.AreEqual(":1\r\n", client.Run("EXISTS k"));
        }

        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        string toItself = $"MIGRATE 127.0.0.1 {node.Server.RespEndPoint!.Port} k";
        Assert.StartsWith("-IOERR", client.Run($"MIGRATE 127.0.0.1 {((IPEndPoint)silent.LocalEndpoint).Port} k 0 1"));
        Assert.StartsWith("-TRYAGAIN", client.Run($"{toItself} 0 {Patience} REPLACE"));
        Assert.Contains("DB index is out of range", client.Run($"{toItself} 99 {Patience}"));
        Assert.AreEqual("$5\r\nfirst\r\n", client.Run("GET k"));
    }

    /// <summary>A target that has been sent the key <c>k</c>, and answers when the test says so.</summary>
    private sealed class PlayedTarget : IDisposable
    {
        private readonly Socket _socket;

        public PlayedTarget(RedisConnection client)
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            client.Run("SET k first");
            client.Send($"MIGRATE 127.0.0.1 {((IPEndPoint)listener.LocalEndpoint).Port} k 0 {Patience}");
            Assert.IsTrue(listener.Server.Poll(Eventually.Patience, SelectMode.SelectRead));
            _socket = listener.AcceptSocket();
            _socket.ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds;
            Commands = new RedisConnection(new NetworkStream(_socket, ownsSocket: true));
            Assert.Contains("SELECT", Commands.ReadReply());
            Answer(Ok);
            Assert.Contains("first", Commands.ReadReply());
        }

        public RedisConnection Commands { get; }

        public void Answer(string reply) => _socket.Send(Encoding.ASCII.GetBytes(reply));

        public void Dispose() => Commands.Dispose();
    }
}
