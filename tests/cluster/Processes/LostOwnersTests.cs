using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Placement;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Two real nodes with one copy of every partition: what one of them knows when the other is lost.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class LostOwnersTests
{
    private static readonly PlacementNode[] Nodes = [new(1, ""), new(2, "")];

    /// <summary>Counters run at their owners, so a node may never have read what its clients were told.</summary>
    [TestMethod]
    [Timeout(180_000)]
    public async Task Counter_WhoseOwnersAreLost_GoesOnFromWhatItsClientWasTold()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            Nodes.Length, isPatient: true,
            settings: new Dictionary<string, string>(ProcessCluster.PartialAndAvailable) { ["MAREKVS_REPLICAS"] = "1" });
        await cluster.WaitForOwnersAsync();
        using RespClient client = cluster.Nodes[1].Connect();
        string[][] counts =
        [
            ["INCR", KeyOfFirst("n")], ["HINCRBY", KeyOfFirst("h"), "f", "1"], ["ZINCRBY", KeyOfFirst("z"), "1", "m"],
        ];
        string transacted = KeyOfFirst("t");
        for (int expected = 1; expected <= 3; expected++)
        {
            foreach (string[] count in counts)
            {
                RespReply reply = CallAgainWhenInDoubt(client, count);
                string text = expected.ToString(CultureInfo.InvariantCulture);
                Assert.AreEqual(text, reply.TextOrNull, string.Join(' ', count));
            }

            RespReply counted = CallAgainWhenInDoubt(client, ["MULTI"], ["INCR", transacted], ["EXEC"]);
            Assert.AreEqual(expected, counted.Items[0].Integer, "in a transaction");
            if (expected == 2)
            {
                cluster.Nodes[0].Kill();
            }
        }
    }

    [TestMethod]
    [Timeout(180_000)]
    public async Task Key_WhoseOwnersAreDown_IsRefusedUntilTheyAreBack()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            Nodes.Length, isPatient: true,
            settings: new Dictionary<string, string>(ProcessCluster.Partial) { ["MAREKVS_REPLICAS"] = "1" });
        await cluster.WaitForOwnersAsync();
        (NodeProcess owner, NodeProcess other, string key) = (cluster.Nodes[0], cluster.Nodes[1], KeyOfFirst("s"));
        ProcessCluster.Ask(owner, "SADD", key, "old");
        owner.Kill();

        // It serves again once it has all that it shall keep and can get, and it shall keep everything now.
        other.Kill();
        await other.RestartAsync();
        await cluster.WaitAsync("it takes a blind write", node => ProcessCluster.Ask(node, "SADD", key, "new") == "1");
        Assert.StartsWith("CLUSTERDOWN no node", ProcessCluster.Ask(other, "SCARD", key));
        Assert.StartsWith(
            "CLUSTERDOWN no node", ProcessCluster.Ask(other, "EVAL", "return redis.pcall('scard', ARGV[1])", "0", key));
        await cluster.WaitAsync("it tells what it lacks", node => OutOfReach(node) > 0);
        using HttpClient http = new();
        Assert.Contains("out of reach", await http.GetStringAsync(new Uri($"http://{other.Http}/ready")));

        await owner.RestartAsync();
        await cluster.WaitAsync(
            "both have both", node => ProcessCluster.Ask(node, "SCARD", key) == "2" && OutOfReach(node) == 0);
    }

    private static long OutOfReach(NodeProcess node) => ProcessCluster.Figure(node, "cluster_partitions_out_of_reach");

    /// <summary>A node does not learn at once that another is gone. What it sends there meanwhile is in doubt, and as the
    /// other was dead already, nothing has been counted.</summary>
    private static RespReply CallAgainWhenInDoubt(RespClient client, params string[][] commands)
    {
        RespReply[] replies;
        do
        {
            replies = [.. commands.Select(command => client.Call(command))];
        }
        while (replies[^1].IsError && replies[^1].Text.StartsWith("INDOUBT", StringComparison.Ordinal));

        return replies[^1];
    }

    private static string KeyOfFirst(string prefix) => Enumerable.Range(0, int.MaxValue)
        .Select(i => string.Create(CultureInfo.InvariantCulture, $"{prefix}{i}"))
        .First(key => Rendezvous.Place(Nodes, 1).Of(KeyAddress.PartitionOf(Encoding.ASCII.GetBytes(key)))[0] == 1);
}
