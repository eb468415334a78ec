using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Clients;

/// <summary>Clients of another world: those of Node.js.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class NodeJsTests
{
    [TestMethod]
    [DataRow("ioredis.mjs")]
    [DataRow("node-redis.mjs")]
    public async Task Script_OfAClientLibrary_Works(string script)
    {
        using NodeScripts scripts = await NodeScripts.InstallAsync();
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        await scripts.AssertAsync(script, node.Resp.Address.ToString(), $"{node.Resp.Port}");
    }

    /// <summary>What keeps tools away from a server is mostly the number in their URL.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(1)]
    [DataRow(3)]
    public async Task Script_WithDatabasesInItsUrls_KeepsThemApart(int nodes)
    {
        using NodeScripts scripts = await NodeScripts.InstallAsync();
        using ProcessCluster cluster = await ProcessCluster.StartAsync(nodes, isPatient: true);
        await scripts.AssertAsync("databases.mjs", [.. cluster.Nodes.Select(node => $"{node.Resp}")]);
    }

    /// <summary>It sends each command to the node that has the slot, and goes on when one of three dies.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    public async Task Script_OfAClusterClient_GoesOnWhenANodeDies()
    {
        using NodeScripts scripts = await NodeScripts.InstallAsync();
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3);
        await scripts.AssertAsync(
            "ioredis-cluster.mjs", [$"{cluster.Nodes[2].ProcessId}", .. cluster.Nodes.Select(node => $"{node.Resp}")]);
        await cluster.Nodes[2].WaitForExitAsync(Eventually.Patience);
    }
}
