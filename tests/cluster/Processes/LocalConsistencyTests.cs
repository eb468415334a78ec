using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Two real nodes with <c>cluster.consistency=local</c>, each of which owns half of the keys.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class LocalConsistencyTests
{
    private const string Script = "return redis.call('INCR', KEYS[1]) + redis.call('HINCRBY', KEYS[2], 'f', 1)";

    [TestMethod]
    [Timeout(120_000)]
    public async Task BlindWritesAskNoOwner_AndScriptsTakeNoLock()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, isPatient: true, settings: new Dictionary<string, string>
        {
            ["MAREKVS_CLUSTER_CONSISTENCY"] = "local",
            ["MAREKVS_PARTIAL"] = "true",
            ["MAREKVS_REPLICAS"] = "1",
            ["MAREKVS_DROP_SECONDS"] = "1",
        });
        await cluster.WaitForOwnersAsync();
        using RespClient writer = cluster.Nodes[0].Connect();
        using RespClient other = cluster.Nodes[1].Connect();
        long total(string name) => ProcessCluster.Figure(cluster.Nodes[0], $"cluster_{name}_total");
        int markers = 0;

        // Metrics are sampled periodically. Of two new samples, the second was taken after this call began.
        async Task awaitFreshMetricsAsync()
        {
            for (int sample = 0; sample < 2; sample++)
            {
                long served = total("fetches_served");
                await Eventually.HoldsAsync(
                    "a new sample", () => other.Call("INCR", $"marker{markers++}").Integer == 1 && total("fetches_served") > served);
            }
        }

        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"key{i}")];
        Array.ForEach(keys, key => other.Call("INCRBY", key, "5"));

        // Once the writer has later writes of the other node, the increments are not concurrent with its own.
        other.Call("SELECT", "1");
        Array.ForEach(keys, key => other.Call("SET", key, "v"));
        other.Call("SELECT", "0");
        await Eventually.HoldsAsync("one has arrived", () => writer.Call("INFO", "keyspace").Text.Contains("db1:", StringComparison.Ordinal));

        Array.ForEach(keys, key => writer.Call("SET", key, "10"));
        Array.ForEach(keys, key => writer.Call("HSET", $"hash:{key}", "f", "1"));
        await awaitFreshMetricsAsync();
        Assert.AreEqual(0, total("glances") + total("fetches"));

        Array.ForEach(keys, key => Assert.AreEqual(13, writer.Call("EVAL", Script, "2", key, $"hash:{key}").Integer));
        await awaitFreshMetricsAsync();
        Assert.IsGreaterThan(0, total("fetches"));
        Assert.AreEqual(0, total("fences"));
        await Eventually.HoldsAsync("the other node agrees", () => keys.All(key => other.Call("GET", key).TextOrNull == "11"));
    }
}
