using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Nodes keep up, or clients are slowed down.</summary>
[TestClass]
public sealed class OverloadTests
{
    private const int Clients = 4;
    private const int ValueBytes = 1000;
    private const int BacklogBytes = 32 * 1024;

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Clients_FasterThanAPeer_AreSlowedDownEvenly(bool keepAll) => OutrunAPeer(BacklogBytes, keepAll);

    /// <summary>The journal also holds the writes of other nodes, so these alone can keep it beyond its bound.</summary>
    [TestMethod]
    public void Clients_BehindAPeerThatAlsoWrites_AreNotStarved()
    {
        using MovingCluster cluster = Form(8 * BacklogBytes);
        cluster.Network.Slow(2, 100);
        Write(cluster, steps: 100);
        string key = cluster.Keys("other").First();
        cluster.Run(cluster.Nodes[1], "SET", key, new string('v', 8 * BacklogBytes));

        int[] written = [.. Enumerable.Range(0, 6).Select(_ => Write(cluster, steps: 70).Min())];

        Assert.IsGreaterThan(1, written.Min(), string.Join(' ', written));
        Write(cluster, steps: 1000);
        Assert.IsLessThan(9 * BacklogBytes, LagOf(cluster));
    }

    [TestMethod]
    public void Backlog_WithoutABound_IsFound() => Assert.Throws<AssertFailedException>(() => OutrunAPeer(1L << 40, keepAll: false));

    [TestMethod]
    [DataRow("dead")]
    [DataRow("cut off")]
    [DataRow("taking nothing in")]
    public void Peer_ThatDoesNotGoOn_StopsNoWrites(string how)
    {
        using MovingCluster cluster = Form(BacklogBytes);
        if (how == "dead")
        {
            cluster.Kill(cluster.Nodes[1]);
        }
        else if (how == "cut off")
        {
            cluster.CutOff(cluster.Nodes[1]);
        }
        else
        {
            cluster.Network.Holds = (from, _, message) => from == 1 && message[0] == (byte)MessageKind.Batch;
        }

        Write(cluster, steps: 400);
        Assert.AreEqual(400, Write(cluster, steps: 400).Min());
    }

    [TestMethod]
    public void Peer_ThatComesBackFarBehind_CatchesUpWhileClientsWrite()
    {
        using MovingCluster cluster = Form(BacklogBytes);
        cluster.CutOff(cluster.Nodes[1]);
        Write(cluster, steps: 150);
        cluster.Heal();
        cluster.Network.Slow(2, 100);

        for (int second = 0; second < 40; second++)
        {
            Assert.IsGreaterThan(1, Write(cluster, steps: 100).Min());
        }

        Assert.IsLessThan(2 * BacklogBytes, LagOf(cluster));
    }

    [TestMethod]
    public void Partition_ThatWaitsForItsOwners_IsNotRead() => WaitWithLargeRemovals(OwnershipFault.None);

    [TestMethod]
    public void ReadRemovals_Planted_IsFound() =>
        Assert.Throws<AssertFailedException>(() => WaitWithLargeRemovals(OwnershipFault.ReadRemovals));

    private static void WaitWithLargeRemovals(OwnershipFault fault)
    {
        const int MemberBytes = 10_000;
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault), replicas: 3);
        SimulatedNode[] nodes = cluster.Form(3);
        (string key, string member) = (cluster.Keys("set").First(), new string('m', MemberBytes));
        cluster.Network.Holds = (from, to, _) => (from, to) == (1, 3);
        cluster.Run(nodes[0], "SADD", key, member);
        cluster.Await(() => cluster.Run(nodes[1], "SREM", key, member).Number == 1);
        cluster.Await(() => !nodes[2].Replica.Partitions.IsTidy(MovingCluster.PartitionOf(key)));
        var outgoing = new OutgoingTransfers(nodes[2].Replica, cluster.Options.Ownership);
        outgoing.Migrate([MovingCluster.PartitionOf(key)]);
        void look() => outgoing.AdvanceMigrations(
            cluster.Of(nodes[2]).View with { Owners = Placements.Of([1, 2], 2) },
            nodes[2].Keeper.Peers.ToDictionary(peer => peer.Node), outgoing.Migrating);
        look();

        long before = GC.GetAllocatedBytesForCurrentThread();
        look();
        Assert.IsLessThan(MemberBytes, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    private static void OutrunAPeer(long backlogBytes, bool keepAll)
    {
        using MovingCluster cluster = Form(backlogBytes, keepAll);
        cluster.Network.Slow(2, 100);
        cluster.Stepped = () => Assert.IsLessThan(BacklogBytes + (2 * Clients * ValueBytes), LagOf(cluster));
        int[] written = Write(cluster, steps: 500);

        Assert.IsGreaterThan(50, written.Min());
        Assert.IsLessThan(written.Min() * 3 / 2, written.Max());
        Assert.IsGreaterThan(0, cluster.Nodes[0].Replicator.ThrottledMilliseconds);
    }

    private static long LagOf(MovingCluster cluster) => cluster.Nodes[0].Replicator.Sessions.Single().Sender.Lag;

    private static MovingCluster Form(long backlogBytes, bool keepAll = false)
    {
        SimulationOptions options = MovingOptions.Hasty();
        var cluster = new MovingCluster(
            options with
            {
                SegmentBytes = 1024 * 1024,
                Replication = options.Replication with { BacklogBytes = backlogBytes, WindowBytes = 16 * 1024, BatchBytes = 4096 },
            },
            replicas: 2);
        cluster.Form(2, keepAll);
        cluster.Run(1000);
        return cluster;
    }

    /// <summary>Each client of the first node writes once in a step, unless it waits.</summary>
    /// <returns>How many writes each has begun.</returns>
    private static int[] Write(MovingCluster cluster, int steps)
    {
        string[] keys = [.. cluster.Keys("key").Take(Clients)];
        SteppedClient[] clients = [.. keys.Select(_ => new SteppedClient(cluster.Nodes[0]))];
        int[] written = new int[Clients];
        for (int step = 0; step < steps; step++, cluster.Step())
        {
            for (int i = 0; i < Clients; i++)
            {
                if (clients[i].GoOn())
                {
                    written[i] += clients[i].Reply is { IsError: true } ? 0 : 1;
                    clients[i].SendWords(["SET", keys[i], $"{step,ValueBytes}"]);
                }
            }
        }

        return written;
    }
}
