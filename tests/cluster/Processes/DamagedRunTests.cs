using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>A flipped bit in a sorted run of a real node.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class DamagedRunTests
{
    /// <summary>With few keys, the run's first block spans both databases and the unused ones between them.</summary>
    [TestMethod]
    [DataRow(10)]
    [DataRow(2000)]
    public async Task Node_WithADamagedBlock_GetsItsKeysBackFromAPeer(int keys)
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(count: 2, showsLogs: false, isPatient: true);
        NodeProcess node = cluster.Nodes[0];
        string[] names = [.. Enumerable.Range(0, keys).Select(static i => $"k{i}")];
        using (RespClient client = node.Connect())
        {
            client.Call(["MSET", .. names.SelectMany(static name => new[] { name, name })]);
            client.Call("SELECT", "5");
            client.Call("SET", "other", "database");
        }

        Assert.AreEqual(0, await node.StopAsync());
        string run = Directory.GetFiles(cluster.DirectoryOf(node), "*.run", SearchOption.AllDirectories).MaxBy(static file => new FileInfo(file).Length)!;
        byte[] bytes = await File.ReadAllBytesAsync(run);
        bytes[20] ^= 1;
        await File.WriteAllBytesAsync(run, bytes);

        // Each start lists the stored keys.
        await node.RestartAsync();
        await Eventually.HoldsAsync("the node has restarted", () => node.Log.Split("Discarded") is [_, var rest] && rest.Contains("Joined", StringComparison.Ordinal));
        await node.WaitForReadyAsync();
        await cluster.WaitForServingAsync();

        using RespClient reader = node.Connect();
        Array.ForEach(names, name => Assert.AreEqual(name, reader.Call("GET", name).TextOrNull));
        Assert.AreEqual((keys + 1, 0), (ProcessCluster.KeysHeldBy(node), ProcessCluster.Figure(node, "damaged_partitions")));
        Assert.DoesNotContain("ERROR", node.Log.Split("Discarded")[1]);
    }
}
