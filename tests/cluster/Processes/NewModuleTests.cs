using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>A module that brings a record kind comes to a running cluster, one node after the other.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class NewModuleTests
{
    private const string Before = "keys,strings";

    [TestMethod]
    [Timeout(180_000)]
    public async Task RecordKind_IsWrittenOnceAllNodesKnowIt_AndTheyStayConnected()
    {
        using TemporaryDirectory plugins = LinkPlugins();
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true, settings: new()
        {
            ["MAREKVS_PLUGINS"] = plugins.Path,
            ["MAREKVS_MODULES"] = Before,
        });
        for (int i = 0; i < 3; i++)
        {
            NodeProcess node = cluster.Nodes[i];
            Assert.AreEqual(0, await node.StopAsync());
            await node.RestartWithAsync("MAREKVS_MODULES", Before + ",tally");
            await cluster.WaitForMembersAsync(3);

            string newest = $"written at {node.Resp}";
            Assert.AreEqual("OK", ProcessCluster.Ask(node, "SET", "key", newest));
            await cluster.WaitAsync(newest, other => ProcessCluster.Find(other, "GET", "key") == newest);
            if (i < 2)
            {
                string refusal = $"ERR node {i + 2} does not know \"tally entry\" records yet";
                await cluster.WaitAsync(refusal, other => other != node || IsRefused(node, refusal));
            }
        }

        await cluster.WaitAsync("all take tallies", node => Add(node, "probe") is { IsError: false });
        Assert.IsTrue(cluster.Nodes.TrueForAll(node => Add(node, "birds") is { IsError: false }));
        await cluster.WaitAsync(
            "all have all tallies", node => ProcessCluster.Find(node, "TALLY.GET", "birds", "wren") == "3");
    }

    private static bool IsRefused(NodeProcess node, string refusal)
    {
        RespReply reply = Add(node, "birds");
        Assert.IsTrue(reply.IsError, "not all nodes know it");
        return reply.Text.StartsWith(refusal, StringComparison.Ordinal);
    }

    private static RespReply Add(NodeProcess node, string key)
    {
        using RespClient client = node.Connect();
        return client.Call("TALLY.ADD", key, "wren", "1");
    }

    private static TemporaryDirectory LinkPlugins()
    {
        var plugins = new TemporaryDirectory();
        Directory.CreateDirectory(plugins.Combine("modules"));
        foreach (string module in Before.Split(','))
        {
            Directory.CreateSymbolicLink(
                plugins.Combine("modules/" + module), Path.Combine(BuiltFiles.HostPlugins, "modules", module));
        }

        Directory.CreateSymbolicLink(
            plugins.Combine("modules/tally"), Path.Combine(BuiltFiles.TestPlugins, "modules", "tally"));
        foreach (string kind in new[] { "storage", "cluster" })
        {
            Directory.CreateSymbolicLink(plugins.Combine(kind), Path.Combine(BuiltFiles.HostPlugins, kind));
        }

        return plugins;
    }
}
