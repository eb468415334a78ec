using System.Collections.Concurrent;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Distributed locks of a sharded cluster stay exclusive while its nodes restart one at a time.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
[DoNotParallelize]
public sealed class GracefulRestartTests
{
    private const int Nodes = 5;
    private const int Counters = 12;
    private const int ClientsPerNode = 2;

    /// <summary>The second key makes it take a distributed lock, and so run on its client's node, with cached keys.</summary>
    private const string Increment = "local n = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('MSET', KEYS[1], n, KEYS[2], n) return n";

    [TestMethod]
    [Timeout(600_000)]
    public async Task Scripts_WhileANodeStopsAndStarts_NeverReadAStaleValue()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(Nodes, settings: ProcessCluster.Partial, isPatient: true);
        await cluster.WaitForOwnersAsync();
        ConcurrentQueue<string> results = [];
        foreach (NodeProcess restarted in cluster.Nodes[1..4])
        {
            using var end = new CancellationTokenSource();
            Task[] clients = [.. cluster.Nodes.Where(node => node != restarted).SelectMany(node => Enumerable.Repeat(node, ClientsPerNode))
                .Select((node, seed) => Task.Factory.StartNew(
                    () => Run(node, new Random(seed), results, end.Token),
                    CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
            try
            {
                int before = results.Count;
                await Eventually.HoldsAsync("the nodes have cached the keys", () => results.Count > before + 500);
                Assert.AreEqual(0, await restarted.StopAsync());
                await restarted.RestartAsync();
                await cluster.WaitForMembersAsync(Nodes);
            }
            finally
            {
                await end.CancelAsync();
                await Task.WhenAll(clients);
            }
        }

        Assert.AreEqual("", string.Join(' ', results.CountBy(result => result).Where(result => result.Value > 1).Take(20)), "returned twice");
    }

    private static void Run(NodeProcess node, Random random, ConcurrentQueue<string> results, CancellationToken end)
    {
        using RespClient client = node.Connect();
        while (!end.IsCancellationRequested)
        {
            int counter = random.Next(Counters);
            string reply = client.Call("EVAL", Increment, "2", $"counter:{counter}", $"copy:{counter}").Text;

            // On a busy machine a lock can time out, and the script then does not run.
            if (!reply.StartsWith("TRYAGAIN", StringComparison.Ordinal))
            {
                Assert.IsTrue(char.IsDigit(reply[0]), reply);
                results.Enqueue($"{counter}={reply}");
            }
        }
    }
}
