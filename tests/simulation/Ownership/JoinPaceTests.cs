using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>What bounds the pace at which comparisons fill a node, and what that costs the node that gives.</summary>
[TestClass]
public sealed class JoinPaceTests
{
    private const int Keys = 400;
    private const int ValueBytes = 1000;

    /// <summary>Without ticks no checkpoint runs on the thread of the story, where it would wait for ever.</summary>
    private static readonly SimulationOptions NarrowWindows =
        With(new ReplicationOptions { WindowBytes = 10 * ValueBytes, BulkWindowBytes = 10 * ValueBytes }) with
        {
            TickMilliseconds = SimulationOptions.NeverMilliseconds,
        };

    [TestMethod]
    public void Newcomer_ThatTakesLong_SendsNothingBack()
    {
        using MovingCluster cluster = Form(Keeping.All, With(new ReplicationOptions { BulkBytesPerSecond = 20 * ValueBytes }));
        Fill(cluster);
        SimulatedNode newcomer = cluster.Add(Keeping.All);
        cluster.Await(() => !cluster.IsOnTheMove);
        Assert.AreEqual(Keys, newcomer.Keyspace.Statistics.Keys);
        Assert.AreEqual(0, cluster.Nodes.Take(2).SelectMany(node => node.Replicator.Sessions).Sum(peer => peer.Comparison.Joined));
    }

    /// <summary>Streams bring it all partitions until it knows which are its own, and it hands the others over.</summary>
    [TestMethod]
    public void Newcomer_InABusyCluster_CostsTheOwnersOfOtherPartitionsNothingForEachKey()
    {
        using var cluster = new MovingCluster(With(new ReplicationOptions { BulkBytesPerSecond = 20 * ValueBytes }), replicas: 2);
        SimulatedNode[] owners = cluster.Form(2);
        Fill(cluster);
        string[] written = [.. cluster.Keys("k").Take(Keys).DistinctBy(MovingCluster.PartitionOf)];
        SimulatedNode newcomer = cluster.Add();
        cluster.Stepped = () => newcomer.Keeper.IsSettled = false;
        cluster.Run(2000);
        Array.ForEach(written, key => cluster.Run(owners[0], "SET", key, "new"));
        cluster.Await(() => written.All(key => newcomer.Replica.Holdings.KeysIn(MovingCluster.PartitionOf(key)) == 1));
        cluster.Stepped = static () => { };

        cluster.Settle();
        Assert.IsLessThanOrEqualTo(written.Length, JoinedFrom(newcomer, owners[1]));
    }

    [TestMethod]
    public void Node_ThatCrashedWithCopies_CostsTheirOwnersNothingForEachOtherKey()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        Write(cluster);
        cluster.Settle();
        (SimulatedNode owner, SimulatedNode user) = (nodes[0], nodes[2]);
        string[] copied = [.. cluster.Keys("k").Take(Keys).Where(key => !MovingCluster.Holds(user, key)).DistinctBy(MovingCluster.PartitionOf)];
        Assert.AreEqual(copied.Length, cluster.Run(user, ["EXISTS", .. copied]).Number);
        long before = JoinedFrom(user, owner);
        cluster.Kill(user, backAfter: 10);

        cluster.Settle();
        Assert.IsLessThanOrEqualTo(2 * copied.Length, JoinedFrom(user, owner) - before);
    }

    [TestMethod]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public void Newcomer_ThatNeedsManyRounds_DoesNotPauseBetweenThem(Keeping keeps)
    {
        using MovingCluster cluster = Form(keeps, With(new ReplicationOptions { CloserPartitions = 1 }));
        Fill(cluster);
        SimulatedNode newcomer = cluster.Add(keeps);
        Assert.IsTrue(cluster.RunUntil(() => newcomer.Keyspace.Statistics.Keys == Keys, most: 5000));
    }

    [TestMethod]
    public void Newcomer_AsksWhomItWaitsForAtOnce_NotWhenTheNextRoundIsDue()
    {
        const int BetweenRounds = 8000;
        using MovingCluster cluster = Form(Keeping.Part, With(new ReplicationOptions { CompareMilliseconds = BetweenRounds }));
        cluster.Add(Keeping.Part);
        Assert.IsTrue(cluster.RunUntil(() => !cluster.IsOnTheMove, most: BetweenRounds / 4));
    }

    [TestMethod]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public async Task Newcomer_WhoseStoreStandsStill_TakesNoMoreThanItsMemoryHolds_AndThenTheRest(Keeping keeps)
    {
        using MovingCluster cluster = Form(keeps, NarrowWindows);
        Fill(cluster);
        SimulatedNode newcomer = cluster.Add(keeps);
        await StallStoreAsync(cluster, newcomer, meanwhile: static () => { });
    }

    [TestMethod]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public async Task Peer_WhoseStoreStandsStill_IsStreamedNoMoreThanItsMemoryHolds_AndThenTheRest(Keeping keeps)
    {
        using MovingCluster cluster = Form(keeps, NarrowWindows);
        await StallStoreAsync(cluster, cluster.Nodes[1], meanwhile: () => Write(cluster));
    }

    private static long JoinedFrom(SimulatedNode giver, SimulatedNode taker) =>
        taker.Replicator.Sessions.Single(peer => peer.Node == giver.Number).Comparison.Joined;

    private static async Task StallStoreAsync(MovingCluster cluster, SimulatedNode node, Action meanwhile)
    {
        long taken;
        node.Keyspace.MemoryMax = 50 * ValueBytes;
        node.Store.HoldsCommits = true;
        try
        {
            meanwhile();
            cluster.Run(30_000);
            taken = node.Keyspace.Statistics.Keys;
        }
        finally
        {
            node.Store.HoldsCommits = false;
        }

        Assert.IsInRange(1, 150, taken);
        for (int i = 0; i < Keys && node.Keyspace.Statistics.Keys < Keys; i++)
        {
            await node.Keyspace.CheckpointAsync();
            cluster.Run(200);
        }

        Assert.AreEqual(Keys, node.Keyspace.Statistics.Keys);
    }

    private static SimulationOptions With(ReplicationOptions replication) => MovingOptions.Hasty() with
    {
        Replication = replication with { ChunkBytes = 2 * ValueBytes, BatchBytes = 2 * ValueBytes, LoadLagBytes = 0 },
        RetainBytes = 0,
    };

    private static MovingCluster Form(Keeping keeps, SimulationOptions options)
    {
        var cluster = new MovingCluster(options, replicas: 3);
        cluster.Form(2, keepAll: keeps == Keeping.All);
        return cluster;
    }

    /// <summary>Gives both nodes keys that no journal tells of.</summary>
    private static void Fill(MovingCluster cluster)
    {
        Write(cluster);
        cluster.Run(3000);
        cluster.Nodes.ForEach(node => node.Keyspace.CheckpointAsync().GetAwaiter().GetResult());
    }

    private static void Write(MovingCluster cluster)
    {
        foreach (string key in cluster.Keys("k").Take(Keys))
        {
            cluster.Run(cluster.Nodes[0], "SET", key, new string('v', ValueBytes));
        }
    }
}
