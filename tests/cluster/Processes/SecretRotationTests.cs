using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: nodes that are one step apart in a rotation of the secret stay one cluster.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
[DoNotParallelize]
public sealed class SecretRotationTests
{
    private const string Interval = "MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS";
    private const string Refusals = "cluster_gossip_refused_unproven_total";

    [TestMethod]
    [Timeout(120_000)]
    public async Task Secret_RotatedInFilesNodeByNode_NoDatagramIsRefused_AndTheOldOneIsAfterwards()
    {
        using var directory = new TemporaryDirectory();
        using ProcessCluster cluster = await ProcessCluster.StartAsync(0, settings: new() { [Interval] = "100" }, isPatient: true);
        string[] files = [directory.Combine("1"), directory.Combine("2")];
        foreach (string file in files)
        {
            Replace(file, "old\n");
            await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_CLUSTER_SECRET_FILE"] = file });
        }

        await cluster.WaitForMembersAsync(2);
        foreach ((int step, string secrets) in new[] { "old\nnew\n", "new\r\nold", "new\n" }.Index())
        {
            foreach ((NodeProcess node, string file) in cluster.Nodes.Zip(files))
            {
                Replace(file, secrets);
                await Eventually.HoldsAsync("the file is reloaded", () => node.Log.Split("Reloaded the cluster secrets").Length == step + 2);
                long received = ProcessCluster.Figure(node, "cluster_gossip_received_total");
                await Eventually.HoldsAsync("gossip goes on", () => ProcessCluster.Figure(node, "cluster_gossip_received_total") > received + 5);
            }
        }

        Assert.AreEqual(0, cluster.Nodes.Sum(node => ProcessCluster.Figure(node, Refusals)));
        Assert.IsGreaterThan(0, ProcessCluster.Figure(cluster.Nodes[1], "cluster_accepted_secret_uses_total"));

        Replace(files[0], "");
        await Eventually.HoldsAsync("the empty file is reported", () => cluster.Nodes[0].Log.Contains("one or two lines", StringComparison.Ordinal));
        await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_CLUSTER_SECRET"] = "new" });
        await cluster.WaitForMembersAsync(3);
        await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_CLUSTER_SECRET"] = "old" });
        await Eventually.HoldsAsync("the old secret is refused", () => ProcessCluster.Figure(cluster.Nodes[0], Refusals) > 0);
    }

    /// <summary>The middle of a rolling restart, where new connections are made between nodes that sign with different secrets.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task Nodes_ThatSignWithDifferentSecretsAndAcceptBoth_Replicate()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            1, secret: "old", settings: new() { [Interval] = "100", ["MAREKVS_CLUSTER_ACCEPTED_SECRET"] = "new" }, isPatient: true);
        NodeProcess switched = await cluster.AddAsync(
            new Dictionary<string, string> { ["MAREKVS_CLUSTER_SECRET"] = "new", ["MAREKVS_CLUSTER_ACCEPTED_SECRET"] = "old" });
        await cluster.WaitForMembersAsync(2);

        using RespClient client = switched.Connect();
        client.Call("SET", "k", "v");
        Assert.AreEqual(1, client.Call("WAIT", "1", "0").Integer);
        Assert.AreEqual("v", ProcessCluster.Ask(cluster.Nodes[0], "GET", "k"));
        Assert.AreEqual(2, ProcessCluster.Figure(switched, "cluster_secrets"));
    }

    private static void Replace(string file, string secrets)
    {
        File.WriteAllText(file + ".new", secrets);
        File.Move(file + ".new", file, overwrite: true);
    }
}
