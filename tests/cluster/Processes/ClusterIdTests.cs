using Marekvs.Testing;
using Marekvs.Testing.Processes;
using static Marekvs.Testing.Processes.ProcessCluster;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real nodes that start empty or from a backup.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ClusterIdTests
{
    private const string Remedy = "start them with empty data directories";

    [TestMethod]
    [Timeout(180_000)]
    public async Task EmptyNode_WhoseSeedDoesNotResolve_StaysLoading()
    {
        // Longer than a DNS label, so that no name server is asked.
        string seed = new('x', 64);
        using ProcessCluster cluster = await StartAsync(0);
        NodeProcess node = await cluster.AddAsync(
            new Dictionary<string, string> { ["MAREKVS_SEEDS"] = seed, ["MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS"] = "100" });
        await cluster.WaitAsync("it logs why it waits, or serves", _ => Ask(node, "PING") == "PONG" ||
            (Logs(node, "does not serve yet") && Logs(node, $"The name {seed} does not resolve")));

        Assert.StartsWith("LOADING", Ask(node, "SET", "a", "overwritten", "NX"));
    }

    [TestMethod]
    [Timeout(180_000)]
    public async Task WipedSoleSeed_ThatFoundedASecondCluster_OverwritesNothing()
    {
        using ProcessCluster cluster = await StartWithKeyAsync();
        (NodeProcess seed, NodeProcess other) = (cluster.Nodes[0], cluster.Nodes[1]);
        cluster.Nodes.ForEach(node => node.Kill());
        cluster.Wipe(seed);
        await seed.RestartAsync();
        await cluster.WaitForServingAsync();
        Assert.AreEqual("OK", Ask(seed, "SET", "a", "overwritten", "NX"));

        await other.RestartAsync();
        await cluster.WaitAsync("the two have met", node => Logs(node, Remedy) || Find(node, "GET", "a") == Find(other, "GET", "a"));
        Assert.AreNotEqual("overwritten", Find(other, "GET", "a"));

        seed.Kill();
        cluster.Wipe(seed);
        await seed.RestartWithAsync("MAREKVS_CLUSTER_FOUNDER", "none");
        await cluster.WaitForMembersAsync(2);
        Assert.AreEqual("real", Ask(seed, "GET", "a"));
        Assert.AreEqual(IdOf(other), IdOf(seed));
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(180_000)]
    public async Task OldDisk_ThatReturnsAfterARestore_DoesNotRepeatItsFlush()
    {
        using ProcessCluster cluster = await StartWithKeyAsync();
        (NodeProcess restored, NodeProcess old) = (cluster.Nodes[0], cluster.Nodes[1]);
        BackUp(restored);
        Ask(old, "FLUSHALL");
        await StopAllAndRestoreAsync(cluster, restored);

        await old.RestartAsync();
        await cluster.WaitAsync("the two have met", node => Logs(node, Remedy) || Find(restored, "GET", "a") is null);

        Assert.AreEqual("real", Find(restored, "GET", "a"));
        Assert.AreNotEqual(IdOf(old), IdOf(restored));
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(180_000)]
    public async Task Partitions_WithoutABackup_AreReportedAndNeverReadAsEmpty()
    {
        using ProcessCluster cluster = await StartAsync(2, isPatient: true, settings: new(Partial) { ["MAREKVS_REPLICAS"] = "1" });
        (NodeProcess restored, NodeProcess empty) = (cluster.Nodes[0], cluster.Nodes[1]);
        await cluster.WaitForOwnersAsync();
        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"key{i}")];
        Array.ForEach(keys, key => Ask(empty, "SET", key, "real", "NX"));
        (long inBackup, long missing) = (KeysHeldBy(restored), Figure(empty, "cluster_partitions_held"));
        BackUp(restored);
        await StopAllAndRestoreAsync(cluster, restored);
        cluster.Wipe(empty);
        await empty.RestartAsync();
        await cluster.WaitForMembersAsync(2);

        string?[] answers = [.. keys.Select(key => Find(empty, "GET", key)?.Split(' ')[0])];
        Assert.AreEqual((inBackup, keys.Length - inBackup), (answers.LongCount(a => a == "real"), answers.LongCount(a => a == "CLUSTERDOWN")));
        await cluster.WaitAsync("the loss is reported", node =>
            Figure(node, "cluster_partitions_out_of_reach") == missing && Logs(node, "The restore is incomplete"));
    }

    private static async Task<ProcessCluster> StartWithKeyAsync()
    {
        ProcessCluster cluster = await StartAsync(2, isPatient: true);
        Ask(cluster.Nodes[0], "SET", "a", "real");
        await cluster.WaitAsync("the key is replicated", node => Find(node, "GET", "a") == "real");
        return cluster;
    }

    private static void BackUp(NodeProcess node)
    {
        Assert.AreEqual("OK", Ask(node, "BACKUP", "START"));
        Assert.AreEqual("OK", Ask(node, "BACKUP", "SEAL"));
    }

    private static async Task StopAllAndRestoreAsync(ProcessCluster cluster, NodeProcess node)
    {
        cluster.Nodes.ForEach(one => one.Kill());
        using var aside = new TemporaryDirectory();
        Directory.Move(cluster.DirectoryOf(node), aside.Combine("data"));
        Directory.Move(aside.Combine("data/backupdir"), cluster.DirectoryOf(node));
        await node.RestartAsync();
        await cluster.WaitForServingAsync();
    }

    private static bool Logs(NodeProcess node, string text) => node.Log.Contains(text, StringComparison.Ordinal);
}
