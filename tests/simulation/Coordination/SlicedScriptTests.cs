using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Simulation.Tests.Scenarios;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>A script that runs in slices is still serialized with the other read-modify-write commands of its region.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SlicedScriptTests
{
    private const string Increment = "local n = (redis.call('GET', KEYS[2]) or 0) + 1 redis.call('SET', KEYS[2], n) return n";

    [TestMethod]
    [DataRow(Keeping.Part)]
    [DataRow(Keeping.All)]
    public void ConcurrentScripts_LoseNoUpdate(Keeping keeps)
    {
        using var timed = new TimedCluster(keeps, ("", 4));
        MovingCluster cluster = timed.Cluster;
        cluster.Nodes.ForEach(SlicedTransactionTests.Shrink);
        string counter = cluster.Keys("counter").First();
        RoutedClient[] clients = [.. cluster.Nodes.Select(static node => new RoutedClient(node))];
        foreach (RoutedClient client in clients)
        {
            client.SendWords(Enumerable.Range(0, 4).Select(i => (string[])
                ["EVAL", i == 1 ? $"{SlicedTransactionTests.Large} {Increment}" : Increment, "2", cluster.Keys($"large{client.Node.Number}.{i}").First(), counter]));
        }

        cluster.Await(() => clients.All(static client => client.IsIdle));

        string[] replies = [.. clients.SelectMany(static client => client.Replies).Select(static reply => reply.Text!)];
        CollectionAssert.AreEquivalent(Enumerable.Range(1, 16).Select(static n => $":{n}").ToArray(), replies, string.Join(' ', replies));
        Assert.IsGreaterThan(100, cluster.Nodes.Sum(static node => node.Keyspace.Statistics.JournalEntries));
    }

    [TestMethod]
    public void DistributedLock_OutlastsItsTimeout_UntilTheLastSlice()
    {
        using var timed = new TimedCluster(Keeping.Part, ("", 4));
        MovingCluster cluster = timed.Cluster;
        SimulatedNode node = cluster.Nodes[0];
        SlicedTransactionTests.Shrink(node);
        string counter = cluster.Keys("counter").First(key => !MovingCluster.Holds(node, key));
        string large = cluster.Keys("large").First(key => MovingCluster.Holds(node, key));
        SteppedClient slow = new SteppedClient(node).SendWords(["EVAL", $"{SlicedTransactionTests.Large.Replace("2500", "24000", StringComparison.Ordinal)} {Increment}", "2", large, counter]);
        cluster.Await(slow.GoOnUntilSliced);
        long began = cluster.Now;

        var other = new RoutedClient(cluster.Nodes[1]);
        do
        {
            other.SendWords(["EVAL", Increment, "2", $"{{{counter}}}", counter]);
            cluster.Await(() => other.IsIdle);
        }
        while (other.Reply.Text!.StartsWith("-TRYAGAIN", StringComparison.Ordinal));

        Assert.IsGreaterThan(10_000, cluster.Now - began);
        cluster.Await(slow.GoOn);
        Assert.AreEqual(":1 :2", $"{slow.Reply!.Text} {other.Reply.Text}");
    }
}
