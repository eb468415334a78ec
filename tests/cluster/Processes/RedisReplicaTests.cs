using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>A Redis gets all data of a cluster, or none.</summary>
[TestClass]
public sealed class RedisReplicaTests
{
    private const int Keys = 100;

    [TestMethod]
    [Timeout(300_000)]
    public async Task NodesThatKeepAPart_Refuse_AndWhatTheyAdviseBringsEverything()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            1, isPatient: true, settings: new(ProcessCluster.Partial) { ["MAREKVS_REPLICAS"] = "1" });
        NodeProcess first = cluster.Nodes[0];
        using var redis = new RedisServer();
        Write(first, "before");
        redis.Run($"REPLICAOF 127.0.0.1 {first.Resp.Port}");
        await Eventually.HoldsAsync("a node alone has everything", () => redis.Run("DBSIZE") == $":{Keys}\r\n");

        NodeProcess second = await cluster.AddAsync();
        await cluster.WaitForMembersAsync(2);
        await Eventually.HoldsAsync("the replica is dropped", () => redis.Run("INFO").Contains("link_status:down", StringComparison.Ordinal));
        Assert.Contains("keeps only a part", ProcessCluster.Ask(first, "PSYNC", "?", "-1"));

        NodeProcess whole = await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_PARTIAL"] = "false" });
        await cluster.WaitForMembersAsync(3);
        redis.Run($"REPLICAOF 127.0.0.1 {whole.Resp.Port}");
        await Eventually.HoldsAsync("the link", () => redis.Run("INFO").Contains("link_status:up", StringComparison.Ordinal));
        Assert.AreEqual($":{Keys}\r\n", redis.Run("DBSIZE"));
        Write(second, "after");
        await Eventually.HoldsAsync("all keys", () => redis.Run("DBSIZE") == $":{2 * Keys}\r\n");
    }

    private static void Write(NodeProcess node, string prefix)
    {
        using RespClient client = node.Connect();
        for (int i = 0; i < Keys; i++)
        {
            Assert.AreEqual("OK", client.Call("SET", $"{prefix}{i}", "v").Text);
        }
    }
}
