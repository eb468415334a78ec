using System.Globalization;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Cluster;

/// <summary>Nodes that can have others.</summary>
internal static class GossipNode
{
    public static Task<TestNode> StartAsync(int number, params (string Name, string Value)[] environment) =>
        AclNode.StartAsync([
            ("MAREKVS_CLUSTER", "gossip"), ("MAREKVS_NODE_ID", number.ToString(CultureInfo.InvariantCulture)),
            ("MAREKVS_GOSSIP_ADDR", "127.0.0.1:0"), ("MAREKVS_MESH_ADDR", "127.0.0.1:0"),
            ("MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS", "100"),

            // None of them dies, so none is to be taken for dead.
            ("MAREKVS_CLUSTER_DOWN_MS", "600000"), .. environment,
        ]);

    /// <summary>Starts one and waits until it takes writes.</summary>
    public static async Task<TestNode> ServeAsync(int number, params (string Name, string Value)[] environment)
    {
        TestNode node = await StartAsync(number, environment);
        using RedisConnection client = node.Connect();
        await Eventually.HoldsAsync(
            "the node serves", () => node.Server.Cluster.View.Owners.Width > 0 && client.Run("DEL none") == ":0\r\n");
        return node;
    }

    /// <summary>The setting by which others find a node.</summary>
    public static (string Name, string Value) SeedOf(TestNode node) =>
        ("MAREKVS_SEEDS", $"127.0.0.1:{node.Server.Cluster.View.Self.GossipPort}");
}
