using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>A running node whose streams have resumed after a gap. Repair is held up, so that the gap stays open.</summary>
[TestClass]
public sealed class GapReadTests
{
    [TestMethod]
    [DataRow(Keeping.All, 3)]
    [DataRow(Keeping.Part, 4)]
    public void Reads_GoToACompleteReplica_UntilTheGapIsClosed(Keeping keeps, int nodes)
    {
        using MovingCluster cluster = Form(keeps, ("", nodes));
        (SimulatedNode stale, SimulatedNode writer) = (cluster.Nodes[0], cluster.Nodes[1]);
        string key = cluster.Keys("key").First(key => CoordinatorOf(key, stale) == stale.Number && MovingCluster.Holds(writer, key));
        Diverge(cluster, [stale], key, writer);
        cluster.Await(() => stale.Routing.Protocol.CompleteReplicaOf(MovingCluster.PartitionOf(key)) != 0);
        cluster.Run(500);

        var client = new RoutedClient(stale);
        Assert.AreEqual("old", cluster.Run(stale, "GET", key).Text);
        Assert.AreEqual(("n2 n2 n2", 1), Send(cluster, client, $"GET {key}", $"GET {key}", $"GET {key}"));
        Assert.AreEqual(("n2", 1), Send(cluster, client, "MULTI", $"GET {key}", "EXEC"));
        Assert.IsTrue(cluster.Nodes.TrueForAll(node => CoordinatorOf(key, node) != stale.Number));
        Assert.AreEqual(1, stale.Replicator.Gaps.Figures.First(static figure => figure.Name == "gap_open").Value);
        Send(cluster, client, $"SET {key} own");
        Assert.AreEqual(("own", 1), Send(cluster, client, $"GET {key}"));

        cluster.Network.Holds = static (_, _, _) => false;
        cluster.Await(() => cluster.Nodes.TrueForAll(node => CoordinatorOf(key, node) == stale.Number));
        Assert.AreEqual(("own", 0), Send(cluster, client, $"GET {key}"));
    }

    [TestMethod]
    public void Reads_RunHere_WhenBothSidesHaveGaps()
    {
        using MovingCluster cluster = Form(Keeping.All, ("", 3));
        (SimulatedNode alone, SimulatedNode other) = (cluster.Nodes[0], cluster.Nodes[1]);
        string key = cluster.Keys("key").First();
        ushort coordinator = CoordinatorOf(key, alone);
        Diverge(cluster, [alone], key, alone, other);

        for (int step = 0; step < 100; step++)
        {
            Assert.AreEqual(("n1", 0), Send(cluster, new RoutedClient(alone), $"GET {key}"));
            cluster.Step();
        }

        Assert.IsTrue(cluster.Nodes.TrueForAll(node => node.Routing.Protocol.HasGap && CoordinatorOf(key, node) == coordinator));
        Assert.AreEqual(("n2", 0), Send(cluster, new RoutedClient(other), $"GET {key}"));
    }

    [TestMethod]
    public void Reads_StayInTheirRegion()
    {
        using MovingCluster cluster = Form(Keeping.All, ("east", 1), ("west", 1));
        (SimulatedNode stale, string key) = (cluster.Nodes[0], cluster.Keys("key").First());
        Diverge(cluster, [stale], key, cluster.Nodes[1]);
        cluster.Await(() => stale.Routing.Protocol.HasGap);
        cluster.Run(2000);
        Assert.AreEqual(("old", 0), Send(cluster, new RoutedClient(stale), $"GET {key}"));
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public void Read_RunsHere_WhenTheReplicaRefusesOrIsLost(bool refuses)
    {
        using MovingCluster cluster = Form(Keeping.All, ("", 2));
        (SimulatedNode stale, SimulatedNode writer, string key) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Keys("key").First());
        Diverge(cluster, [stale], key, writer);
        cluster.Await(() => stale.Routing.Protocol.CompleteReplicaOf(MovingCluster.PartitionOf(key)) != 0);
        writer.Routing.Refuses = static _ => true;
        RoutedClient client = new RoutedClient(stale).Send($"GET {key}");
        Assert.IsFalse(client.IsIdle);
        if (!refuses)
        {
            cluster.Kill(writer);
        }

        cluster.Await(() => client.IsIdle);
        Assert.AreEqual("old", client.Reply.Text);
    }

    private static MovingCluster Form(Keeping keeps, params (string Name, int Nodes)[] regions)
    {
        SimulationOptions options = MovingOptions.Hasty();
        var cluster = new MovingCluster(options with { RetainBytes = 0, Ownership = options.Ownership with { Keeps = keeps } }, replicas: 3) { Patience = 20_000 };
        cluster.FormRegions(regions);
        cluster.Settle();
        cluster.Nodes.ForEach(node => _ = node.Routing.Router);
        cluster.Run(2000);
        return cluster;
    }

    /// <summary>During a network partition, each writer sets a key to its name, and all nodes on its side truncate their journals.</summary>
    private static void Diverge(MovingCluster cluster, SimulatedNode[] side, string key, params SimulatedNode[] writers)
    {
        cluster.Run(writers[0], "SET", key, "old");
        cluster.Settle();
        cluster.CutOff(side);
        cluster.Run(1500);
        foreach (SimulatedNode writer in writers)
        {
            cluster.Run(writer, "SET", key, $"{writer}");
            cluster.Run(100);
            cluster.Nodes.FindAll(node => side.Contains(node) == side.Contains(writer)).ForEach(cluster.OutrunJournal);
            cluster.Run(500);
        }

        cluster.Await(() => !cluster.Nodes.Exists(static node => node.Routing.Protocol.HasGap));
        cluster.Network.Holds = static (_, _, message) => message[0] == (byte)MessageKind.Roots;
        cluster.Heal();
    }

    private static ushort CoordinatorOf(string key, SimulatedNode asSeenBy) => asSeenBy.Routing.Protocol.Owners.Of(MovingCluster.PartitionOf(key));

    /// <returns>The replies, and the number of requests that the client's node has forwarded meanwhile.</returns>
    private static (string Replies, int Forwarded) Send(MovingCluster cluster, RoutedClient client, params string[] commands)
    {
        long before = client.Node.Routing.Protocol.Calls.Sent;
        client.Send(commands);
        cluster.Await(() => client.IsIdle);
        return (string.Join(' ', client.Replies.Select(static reply => reply.Text ?? reply.Parts[0].Text)), (int)(client.Node.Routing.Protocol.Calls.Sent - before));
    }
}
