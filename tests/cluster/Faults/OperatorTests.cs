using System.Net;
using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Faults;

/// <summary>What operators do to a cluster that is in use.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class OperatorTests
{
    /// <summary>A client that goes on to the next node when its own ends is never refused.</summary>
    [TestMethod]
    [Timeout(180_000)]
    [DataRow(false)]
    [DataRow(true, DisplayName = "two copies of three")]
    public async Task RollingRestart_UnderLoad_FailsNoRequest(bool isPartial)
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            3, secret: "hush", settings: isPartial ? ProcessCluster.Partial : null, isPatient: true);
        using var run = new RecordedRun();
        run.StartRoaming(cluster.Nodes);
        foreach (NodeProcess node in cluster.Nodes)
        {
            Assert.AreEqual(0, await node.StopAsync());
            await node.RestartAsync();
            await cluster.WaitForMembersAsync(3);
        }

        await run.StopAsync();
        run.CheckNoneRefused();
        Assert.IsLessThan(cluster.Nodes.Count, run.MostTriesInVain, "some node serves at all times");
        await run.CheckAsync(cluster.Nodes, TimeProvider.System.GetTimestamp());
    }

    /// <summary>The nodes go over to keeping a part by themselves. In the end two of the three that held everything are gone.
    /// </summary>
    [TestMethod]
    [Timeout(180_000)]
    public async Task Scale_ToFiveAndBack_LosesNothing()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            3, secret: "hush", settings: new() { ["MAREKVS_DROP_SECONDS"] = "1" }, isPatient: true);
        using var run = new RecordedRun();
        run.StartRoaming([cluster.Nodes[2], cluster.Nodes[0], cluster.Nodes[1]]);
        await cluster.AddAsync();
        await cluster.AddAsync();
        await cluster.WaitForMembersAsync(5);
        await cluster.WaitForOwnersAsync();
        run.StartOnEach(cluster.Nodes.Skip(3));
        foreach (NodeProcess node in cluster.Nodes.Take(2))
        {
            await DrainAsync(node);
            Assert.AreEqual(0, await node.StopAsync());
        }

        await cluster.WaitForMembersAsync(3);
        await run.StopAsync();
        run.CheckNoneRefused();
        await run.CheckAsync(cluster.Running, TimeProvider.System.GetTimestamp());
        await cluster.WaitAsync("three copies of everything", node => ProcessCluster.Figure(node, "underreplicated_partitions") == 0);
    }

    /// <summary>Over HTTP: others take over, clients that are there are served, new ones are not.</summary>
    private static async Task DrainAsync(NodeProcess node)
    {
        using HttpClient http = new() { BaseAddress = new Uri($"http://{node.Http}") };
        Assert.AreEqual(HttpStatusCode.Accepted, (await http.PostAsync("/drain", null)).StatusCode);
        using var patience = new CancellationTokenSource(Eventually.Patience);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        string progress;
        do
        {
            await ticks.WaitForNextTickAsync(patience.Token);
            progress = await http.GetStringAsync("/drain");
        }
        while (!progress.Contains("\"handover\":\"done\",\"checkpoint\":\"done\"", StringComparison.Ordinal));
    }
}
