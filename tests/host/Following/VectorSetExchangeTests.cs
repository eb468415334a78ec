using System.Globalization;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>Vector sets come from a Redis 8, and go to one.</summary>
[TestClass]
public sealed class VectorSetExchangeTests
{
    public static readonly string[] Modules = [.. AclNode.Modules, "vectorsets"];

    private readonly Random _random = new(1);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(true)]
    [DataRow(false)]
    public async Task Replica_GetsTheSnapshot_AndLaterChanges(bool isRedisMaster)
    {
        using var redis = new RealMaster(isNewest: true);
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection ours = node.Connect();
        (RedisConnection master, RedisConnection replica) = isRedisMaster ? (redis.Client, ours) : (ours, redis.Client);
        Add(master, from: 0, count: 600);
        await AwaitGraphAsync(isRedisMaster ? null : ours, 600);
        replica.Do($"REPLICAOF 127.0.0.1 {(isRedisMaster ? redis.Port : node.Server.RespEndPoint!.Port)}");
        await replica.CatchUpAsync(master);

        Add(master, from: 600, count: 20);
        master.Do("EXPIRE q8 1000", "VREM q8 e1", "VSETATTR q8 e2 ''", "VSETATTR q8 e3 '{\"n\":-1}'", "VADD new VALUES 2 1 -1 e BIN M 8");
        await replica.CatchUpAsync(master);
        await AwaitGraphAsync(ours, 619);
        foreach (string read in (string[])["VRANGE q8 - +", "VSIM q8 ELE e5 WITHATTRIBS FILTER .n<7", "VSIM q8 ELE e610 EF 500", "VSIM reduced ELE e610", "VEMB new e", "PEXPIRETIME q8"])
        {
            Assert.AreEqual(master.Run(read), replica.Run(read), read);
        }

        Assert.IsLessThan(0.001, Embedding(master).Zip(Embedding(replica), (a, b) => Math.Abs(a - b)).Max());
    }

    [TestMethod]
    public async Task Digest_DoesNotDependOnTheGraph_AndTheModuleIsListedAsInRedis()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, ("MAREKVS_ENABLE_DEBUG_COMMAND", "yes"));
        using RedisConnection client = node.Connect();
        Assert.Contains("vectorset\r\n$3\r\nver\r\n:1\r\n", client.Run("MODULE LIST"));
        Add(client, from: 0, count: 520);
        await AwaitGraphAsync(client, 520);
        client.Do("COPY q8 copy");
        Assert.AreEqual(client.Run("DEBUG DIGEST-VALUE q8"), client.Run("DEBUG DIGEST-VALUE copy"));
        Assert.StartsWith("*1", client.Run("DEBUG DIGEST-VALUE q8"));
    }

    private static Task AwaitGraphAsync(RedisConnection? client, int nodes) => Eventually.HoldsAsync(
        "the graph is complete", () => client?.Run("VINFO q8").EndsWith($"hnsw-max-node-uid\r\n:{nodes}\r\n", StringComparison.Ordinal) != false);

    private static IEnumerable<double> Embedding(RedisConnection client) =>
        client.Run("VEMB reduced e610").Split("\r\n")[1..^1].Where(line => line[0] != '$').Select(line => double.Parse(line, CultureInfo.InvariantCulture));

    private void Add(RedisConnection client, int from, int count)
    {
        for (int i = from; i < from + count; i++)
        {
            string values = $"VALUES 11 {string.Join(' ', Enumerable.Range(0, 11).Select(_ => _random.Next(-99, 100)))}";
            client.Do($"VADD q8 {values} e{i} EF 30 SETATTR '{{\"n\":{i}}}'");
            if (i % 10 == 0)
            {
                client.Do($"VADD reduced REDUCE 7 {values} e{i} NOQUANT");
            }
        }
    }
}
