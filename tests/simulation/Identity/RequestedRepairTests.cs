namespace Marekvs.Simulation.Tests.Identity;

/// <summary>The repair that <c>CLUSTER REPAIR</c> starts.</summary>
[TestClass]
public sealed class RequestedRepairTests
{
    [TestMethod]
    [DataRow(2)]
    [DataRow(4)]
    public void Repair_UnderWrites_Ends(int nodes)
    {
        using var cluster = new GossipingCluster(nodes);
        cluster.Nodes.ForEach(node => node.Data.Keeper.RequestRepair());
        Assert.IsTrue(cluster.Nodes.All(node => PendingAt(node) > 0));

        for (long until = cluster.Now + 3000; cluster.Nodes.Sum(PendingAt) > 0; cluster.Run(25))
        {
            Assert.IsLessThan(until, cluster.Now);
            Array.ForEach(cluster.Keys[..10], key => cluster.Run(cluster.Nodes[0], "SET", key, key));
        }
    }

    [TestMethod]
    public void Repair_ThatIsInterrupted_EndsOnlyWhenTheNodeHasWhatItLacked()
    {
        using var cluster = new GossipingCluster(2);
        (GossipingNode node, GossipingNode other) = (cluster.Nodes[0], cluster.Nodes[1]);

        // The node loses writes of its own, which no stream brings back.
        node.BackUp();
        Array.ForEach(cluster.Keys, key => cluster.Run(node, "SET", key, "new"));
        cluster.Run(1000);
        node.Kill();
        node.Restore();
        cluster.Start(node);
        cluster.Await(() => node.Data.Keeper.Peers.Any(peer => peer.IsConnected));
        node.Data.Keeper.RequestRepair();
        cluster.Isolate(other);
        cluster.Run(5000);
        Assert.IsGreaterThan(0, PendingAt(node));
        Assert.AreNotEqual("$3\r\nnew\r\n", node.Data.Run("GET", cluster.Keys[0]));

        cluster.Network.HealAll();
        cluster.Await(() => PendingAt(node) == 0);

        Array.ForEach(cluster.Keys, key => Assert.AreEqual("$3\r\nnew\r\n", node.Data.Run("GET", key)));
    }

    private static int PendingAt(GossipingNode node) =>
        node.Data.Keeper.Peers.Sum(peer => peer.CountRepairPending(node.Data.Replica.Holdings.Held));
}
