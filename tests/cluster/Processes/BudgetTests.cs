using Marekvs.Testing;
using Marekvs.Testing.Processes;
using static Marekvs.Cluster.Tests.Processes.BudgetCalls;

namespace Marekvs.Cluster.Tests.Processes;

[TestClass]
[TestCategory(Tier.Extended)]
public sealed class BudgetTests
{
    private const string Ttl = "600000";

    /// <summary>One of the three nodes does not store the key.</summary>
    [TestMethod]
    public async Task Stock_IsSoldExactlyOnce_ThroughConcurrentClients_AKill_AndARestoredDisk()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, settings: ProcessCluster.Partial, isPatient: true);
        await cluster.WaitForOwnersAsync();
        (NodeProcess a, NodeProcess b, NodeProcess c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await Eventually.HoldsAsync("the budget is created", () => Call(a, "BG.CREATE", "stock", "300", "TTL", Ttl).Text is "OK" or "ERR the budget already exists");

        // Any node can reserve all of it, and any other can release that.
        foreach ((int i, NodeProcess node) in cluster.Nodes.Index())
        {
            Assert.AreEqual(300, Call(cluster.Nodes[(i + 1) % 3], "BG.RELEASE", "stock", Reserve(node, 300)).Integer);
        }

        int[] sold = await Task.WhenAll(Enumerable.Range(0, 6).Select(i => Task.Factory.StartNew(
            () => SellAll(cluster.Nodes[i % 3]), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        Assert.AreEqual(300, sold.Sum());

        Assert.AreEqual(400, Call(c, "BG.TOPUP", "stock", "100").Integer);
        string open = Reserve(c, 10);
        c.Kill();
        using TemporaryDirectory snapshot = Snapshot(cluster.DirectoryOf(c));
        Assert.StartsWith("TRYAGAIN node 3", Call(a, "BG.RESERVE", "stock", "1").Text);
        await c.RestartAsync();
        await cluster.WaitForMembersAsync(3);
        Assert.AreEqual(0, Call(b, "BG.COMMIT", "stock", open).Integer);
        Assert.AreEqual(0, Call(c, "BG.COMMIT", "stock", Reserve(c, 30)).Integer);

        Assert.AreEqual(0, await c.StopAsync());
        cluster.Wipe(c);
        CopyFiles(snapshot.Path, cluster.DirectoryOf(c));
        await c.RestartAsync();
        await cluster.WaitForMembersAsync(3);
        cluster.Nodes.ForEach(node => Assert.StartsWith("BUDGETEXHAUSTED", Call(node, "BG.RESERVE", "stock", "1").Text));
        Assert.AreEqual(60, Call(a, "BG.RECLAIM", "stock", "3", "FORCE").Integer);

        // A script runs at the key's coordinator, which fetches the share in the background.
        await Eventually.HoldsAsync("a script reserves the rest", () => !Call(b, "EVAL", "return redis.call('BG.RESERVE', KEYS[1], 60)", "1", "stock").IsError);
        Assert.StartsWith("BUDGETEXHAUSTED", Call(c, "BG.RESERVE", "stock", "1").Text);
    }

    private static int SellAll(NodeProcess node)
    {
        using RespClient client = node.Connect();
        for (int sold = 0; ;)
        {
            RespReply reply = client.Call("BG.RESERVE", "stock", "3");
            if (!reply.IsError)
            {
                Assert.AreEqual(0, client.Call("BG.COMMIT", "stock", reply.Items[0].Text).Integer);
                sold += 3;
            }
            else if (!reply.Text.StartsWith("TRYAGAIN", StringComparison.Ordinal))
            {
                Assert.StartsWith("BUDGETEXHAUSTED", reply.Text);
                return sold;
            }
        }
    }

    private static TemporaryDirectory Snapshot(string directory)
    {
        var copy = new TemporaryDirectory();
        CopyFiles(directory, copy.Path);
        return copy;
    }

    private static void CopyFiles(string from, string to)
    {
        foreach (string file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
