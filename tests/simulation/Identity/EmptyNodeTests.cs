using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Identity;

/// <summary>An empty node never answers for data that it has not seen. Two nodes are fully replicated, four are sharded.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class EmptyNodeTests
{
    [TestMethod]
    [DataRow(2)]
    [DataRow(4)]
    public void EmptyNodes_ThatReachNoSeed_ServeOnlyAfterJoining(int nodes)
    {
        using var cluster = new GossipingCluster(nodes);
        GossipingNode[] added = [cluster.Add(), cluster.Add()];
        cluster.Isolate(added);
        cluster.Start(added);
        cluster.Run(15_000);
        Assert.DoesNotContain(node => node.IsServing, added);
        Assert.Contains("seed node1:1 has not answered", added[0].Log.Text);

        cluster.Network.HealAll();
        cluster.AwaitServing(added);
        cluster.AssertComplete(added);
    }

    [TestMethod]
    [DataRow(2, false)]
    [DataRow(2, true)]
    [DataRow(4, false)]
    [DataRow(4, true)]
    public void WipedNode_PartitionedAfterItLearnedTheId_DoesNotServe(int nodes, bool restarts)
    {
        using var cluster = new GossipingCluster(nodes);
        GossipingNode wiped = Wipe(cluster.Nodes[0]);
        cluster.Network.Holds = static (_, _, _) => true;
        cluster.Start(wiped);
        cluster.Await(() => wiped.Membership.IsAdmitted);
        cluster.Isolate(wiped);
        cluster.Network.Holds = static (_, _, _) => false;
        if (restarts)
        {
            wiped.Kill();
            cluster.Start(wiped);
        }

        cluster.Run(15_000);
        Assert.IsFalse(wiped.IsServing);

        cluster.Network.HealAll();
        cluster.AwaitServing(wiped);
        cluster.AssertComplete([.. cluster.Nodes]);
    }

    [TestMethod]
    [DataRow(2)]
    [DataRow(4)]
    public void WipedSoleSeed_ThatFoundedASecondCluster_IsKeptApartUntilItIsWipedAgain(int nodes)
    {
        using var cluster = new GossipingCluster(nodes);
        GossipingNode seed = Wipe(cluster.Nodes[0]);
        seed.Seeds = [seed.Address];
        cluster.Isolate(seed);
        cluster.Start(seed);
        cluster.AwaitServing(seed);
        cluster.Run(seed, "SET", cluster.Keys[0], "overwritten", "NX");
        cluster.Run(2000);

        cluster.Network.HealAll();
        for (int i = 0; i < 4; i++)
        {
            cluster.AssertComplete([.. cluster.Nodes[1..]]);
            cluster.Run(500);
        }

        Assert.IsFalse(seed.IsServing);
        cluster.Nodes.ForEach(node => Assert.Contains("start them with empty data directories", node.Log.Text));
        cluster.Start(Wipe(seed));
        cluster.AwaitServing(seed);
        cluster.AssertComplete([.. cluster.Nodes]);
    }

    /// <summary>No replication stream carries them, only anti-entropy.</summary>
    [TestMethod]
    [DataRow(2)]
    [DataRow(4)]
    public void WipedNode_ServesOnlyOnceItHasItsOwnEarlierWrites(int nodes)
    {
        using var cluster = new GossipingCluster(nodes);
        GossipingNode writer = Wipe(cluster.Nodes[0]);
        cluster.Network.Holds = static (_, _, message) => message[0] == (byte)MessageKind.Records;
        cluster.Start(writer);
        cluster.Run(3000);
        Assert.IsFalse(writer.IsServing);

        cluster.Network.Holds = static (_, _, _) => false;
        cluster.AwaitServing(writer);
        cluster.AssertComplete(writer);
    }

    [TestMethod]
    [DataRow(null)]
    [DataRow(IdentityOptions.NoFounder)]
    [DataRow((ushort)1)]
    public void WipedFirstSeed_FoundsNothingWhileASeedIsSilent(ushort? founder)
    {
        using var cluster = new GossipingCluster(2) { Settings = new IdentityOptions { Founder = founder } };
        GossipingNode seed = Wipe(cluster.Nodes[0]);
        cluster.Isolate(seed);
        cluster.Start(seed);
        cluster.Run(15_000);
        Assert.IsFalse(seed.IsServing);

        cluster.Network.HealAll();
        cluster.AwaitServing(seed);
        cluster.AssertComplete(seed);
    }

    private static GossipingNode Wipe(GossipingNode node)
    {
        node.Kill();
        node.Wipe();
        return node;
    }
}
