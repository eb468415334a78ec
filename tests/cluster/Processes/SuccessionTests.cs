using System.Collections.Concurrent;
using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: one soft owner follows another while clients go on.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
[DoNotParallelize]
public sealed class SuccessionTests
{
    private const int Counters = 12;
    private const int OtherWrites = 20;

    /// <summary>Counters stand for all that is handed out once, and never run dry. Other writes keep the node that
    /// comes back behind the others.</summary>
    [TestMethod]
    [Timeout(240_000)]
    [DataRow(false, DisplayName = "all keep everything")]
    [DataRow(true, DisplayName = "each keeps a part")]
    public async Task Numbers_WhileTheirOwnerIsRestarted_AreGivenOnce(bool isPartial)
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            3, settings: isPartial ? ProcessCluster.Partial : null, isPatient: true);
        NodeProcess restarted = cluster.Nodes[2];
        var given = new ConcurrentBag<string>();
        using var end = new CancellationTokenSource();
        Task[] clients = [.. Enumerable.Range(0, 8).Select(i => Task.Factory.StartNew(
            () => Count(cluster.Nodes[i % 2], given, end.Token),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        try
        {
            await CountsForOthersAsync(restarted);
            await restarted.StopAsync();
            await restarted.RestartAsync();
            await cluster.WaitForMembersAsync(3);
            await CountsForOthersAsync(restarted);
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(clients);
        }

        string twice = string.Join(' ', given.CountBy(one => one).Where(one => one.Value > 1).Select(one => one.Key).Take(20));
        Assert.AreEqual("", twice);
    }

    private static Task CountsForOthersAsync(NodeProcess node) => Eventually.HoldsAsync(
        "it counts for the others", () => ProcessCluster.Figure(node, "cluster_routed_runs_total") > 100);

    private static void Count(NodeProcess node, ConcurrentBag<string> given, CancellationToken end)
    {
        using RespClient client = node.Connect();
        var others = new CommandBuffer();
        for (int i = 0; i < OtherWrites; i++)
        {
            others.Add("HSET", "other", i.ToString(CultureInfo.InvariantCulture), "value");
        }

        for (int turn = 0; !end.IsCancellationRequested; turn++)
        {
            client.Send(others.Written);
            for (int i = 0; i < OtherWrites; i++)
            {
                client.Read();
            }

            string key = string.Create(CultureInfo.InvariantCulture, $"counter:{turn % Counters}");
            int together = 1 + (turn / Counters % 3);
            client.Send(new CommandBuffer().Repeat(together, "INCR", key).Written);
            for (int i = 0; i < together; i++)
            {
                RespReply reply = client.Read();
                if (!reply.IsError || !reply.Text.StartsWith("INDOUBT", StringComparison.Ordinal))
                {
                    given.Add(string.Create(CultureInfo.InvariantCulture, $"{key}={reply.Integer}"));
                }
            }
        }
    }
}
