using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real nodes keep their data within its bound together.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class EvictionTests
{
    private const int KeyBytes = 1024;

    [TestMethod]
    [Timeout(180_000)]
    public async Task Owners_EvictTheirShareEverywhere_AndANodeFarOverItsBoundHelpsItself()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, isPatient: true, settings: new()
        {
            ["MAREKVS_MAXMEMORY_POLICY"] = "allkeys-lru",
            ["MAREKVS_MEMORY_MAX"] = $"{1000 * KeyBytes}",
        });
        using RespClient client = cluster.Nodes[0].Connect();
        for (int i = 0; i < 1100; i++)
        {
            Assert.AreEqual("OK", client.Call("SET", $"k{i}", new string('v', KeyBytes - 52)).Text);
        }

        await cluster.WaitAsync("each key that is gone was evicted once", node =>
            Keys(node) is > 900 and <= 1000 and long keys && keys + cluster.Nodes.Sum(Evicted) == 1100);

        client.Call("CONFIG", "SET", "maxdata", $"{80 * KeyBytes}");
        await cluster.WaitAsync("an eighth more at most", node => Keys(node) is > 40 and <= 90);
    }

    private static long Keys(NodeProcess node) => long.Parse(ProcessCluster.Ask(node, "DBSIZE"), CultureInfo.InvariantCulture);

    private static long Evicted(NodeProcess node) => ProcessCluster.Figure(node, "evicted_keys");
}
