using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>A disk that is replaced under the same number, a node that is added, and one that hands over and is killed.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class MaintenanceTests
{
    private const int Keys = 400;

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(180_000)]
    public async Task Disk_Replaced_IsFilledAgainByTheOthers()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        Fill(cluster.Nodes[0]);
        Count(cluster.Nodes[2], "INCR", "counter");
        await cluster.WaitAsync("all data everywhere", HasAll);
        await cluster.WaitAsync("the counter everywhere", node => Count(node, "EXISTS", "counter") == 1);
        cluster.Nodes[2].Kill();
        cluster.Wipe(cluster.Nodes[2]);
        await cluster.Nodes[2].RestartWithAsync(ProcessCluster.SlowRounds);
        await cluster.WaitForServingAsync();

        Assert.IsTrue(HasAll(cluster.Nodes[2]), "it serves only with all data");
        await cluster.WaitForMembersAsync(3);
        Count(cluster.Nodes[2], "INCR", "counter");
        await cluster.WaitAsync(
            "an increment under the same number adds to the one before",
            node => ProcessCluster.Find(node, "GET", "counter") == "2");
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(180_000)]
    public async Task Newcomer_WhomNoJournalTellsAll_TakesABulkLoad_WhichOutlastsAKill()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, settings: new() { ["MAREKVS_SEGMENT"] = "1mb" }, isPatient: true);
        Fill(cluster.Nodes[0], new string('v', 8000));
        await cluster.WaitAsync("all data on every disk", node => HasAll(node) && ProcessCluster.Ask(node, "SAVE") == "OK");
        await Eventually.HoldsAsync("the journal has lost its beginning", () => ProcessCluster.Figure(cluster.Nodes[0], "journal_segments") <= 2);
        NodeProcess newcomer = await cluster.AddAsync();
        await cluster.WaitForServingAsync();
        await Eventually.HoldsAsync("it tells of the load", () => ProcessCluster.Figure(newcomer, "cluster_partitions_loaded_total") > Keys / 2);

        cluster.Nodes.ForEach(node => node.Kill());
        await newcomer.RestartAsync();
        await cluster.WaitForServingAsync();
        Assert.IsTrue(HasAll(newcomer));
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task Drain_HandsOverAndKeepsServing()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        Fill(cluster.Nodes[2]);
        using HttpClient http = new() { BaseAddress = new Uri($"http://{cluster.Nodes[2].Http}") };
        Assert.IsTrue((await http.PostAsync("/drain", content: null)).IsSuccessStatusCode);
        await cluster.WaitAsync("the hand-over is done", _ => http.GetStringAsync("/drain").GetAwaiter().GetResult()
            .Contains("\"handover\":\"done\"", StringComparison.Ordinal));
        await cluster.WaitAsync("it is seen leaving", _ => ProcessCluster.Figure(cluster.Nodes[0], "cluster_members_leaving") == 1);
        cluster.Nodes[2].Kill();
        Assert.IsTrue(HasAll(cluster.Nodes[0]));
        Assert.IsTrue(HasAll(cluster.Nodes[1]));
    }

    private static void Fill(NodeProcess node, string value = "v")
    {
        using RespClient client = node.Connect();
        for (int i = 0; i < Keys; i++)
        {
            Assert.AreEqual("OK", client.Call("SET", Key(i), value).Text);
        }
    }

    private static string Key(int i) => string.Create(CultureInfo.InvariantCulture, $"key:{i}");

    private static bool HasAll(NodeProcess node) =>
        Count(node, ["EXISTS", .. Enumerable.Range(0, Keys).Select(Key)]) == Keys;

    private static long Count(NodeProcess node, params string[] command)
    {
        using RespClient client = node.Connect();
        RespReply reply = client.Call(command);
        return reply.IsError ? -1 : reply.Integer;
    }
}
