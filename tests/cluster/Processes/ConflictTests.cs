using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>The conflict log of two regions that have taken writes in turn, each while the other was down.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class ConflictTests
{
    [TestMethod]
    [Timeout(300_000)]
    public async Task Conflicts_OfTwoRegions_AreListedCountedKeptAndCleared()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(0);
        NodeProcess eu = await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_REGION"] = "eu" });
        NodeProcess us = await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_REGION"] = "us" });
        await cluster.WaitForServingAsync();
        ProcessCluster.Ask(eu, "RPUSH", "jobs", "first", "second");
        await Eventually.HoldsAsync("both regions have the jobs", () => ProcessCluster.Ask(us, "LLEN", "jobs") == "2");
        await us.StopAsync();
        Write(eu, "eu");
        await eu.StopAsync();
        await us.RestartAsync();
        await cluster.WaitForServingAsync();
        Write(us, "us");
        await eu.RestartAsync();

        const string All = "value email eu eu>us, lock lock us us>eu, pop jobs - us>eu";
        await cluster.WaitAsync("it lists the conflicts", node => List(node) == All);
        await Eventually.HoldsAsync("the summary", () => us.Log.Contains("3 conflicts (value 1, lock 1, pop 1)", StringComparison.Ordinal));
        Assert.AreEqual(1, ProcessCluster.Figure(us, "conflicts_lock"));
        using var http = new HttpClient();
        Assert.Contains("\nmarekvs_module_conflicts_value_total 1\n", await http.GetStringAsync(new Uri($"http://{us.Http}/metrics")));

        us.Kill();
        await cluster.WaitAsync("it names the missing node", node => List(node).EndsWith(" without 2", StringComparison.Ordinal));
        await us.RestartAsync();
        await cluster.WaitAsync("the log is kept", node => List(node) == All);
        Assert.AreEqual(3, ProcessCluster.Figure(us, "conflict_log_entries"));

        Assert.AreEqual("1", ProcessCluster.Ask(eu, "CONFLICTS", "CLEAR", "MATCH", "email"));
        Assert.AreEqual(2, ProcessCluster.Figure(us, "conflict_log_entries"));
    }

    private static void Write(NodeProcess node, string value)
    {
        Assert.AreEqual("OK", ProcessCluster.Ask(node, "SET", "email", value));
        Assert.AreEqual("OK", ProcessCluster.Ask(node, "SET", "lock", value, "NX"));
        Assert.AreEqual("first", ProcessCluster.Ask(node, "LPOP", "jobs"));
    }

    private static string List(NodeProcess node)
    {
        using RespClient client = node.Connect();
        RespReply reply = client.Call("CONFLICTS", "LIST");
        if (reply.IsError)
        {
            return reply.Text;
        }

        IEnumerable<string> entries = reply.Items[1].Items
            .Select(static entry => entry.Items.Chunk(2).ToDictionary(static pair => pair[0].Text, static pair => pair[1].TextOrNull ?? "-"))
            .Select(static entry => $"{entry["kind"]} {entry["key"]} {entry["value"]} {entry["loser-region"]}>{entry["winner-region"]}");
        return string.Join(", ", entries.OrderBy(static entry => entry[0] switch { 'v' => 0, 'l' => 1, _ => 2 })) +
            string.Concat(reply.Items[2].Items.Select(static missing => $" without {missing.Text}"));
    }
}
