using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A node whose store cannot read some keys gets their partitions back from its peers.</summary>
[TestClass]
public sealed class DamageRepairTests
{
    [TestMethod]
    [DataRow(2, Keeping.All, 1)]
    [DataRow(2, Keeping.All, 2)]
    [DataRow(3, Keeping.All, 3)]
    [DataRow(3, Keeping.Part, 4)]
    [DataRow(4, Keeping.Part, 5)]
    public void Damage_UnderWrites_IsRepairedAndNeverReadAsAbsent(int nodes, Keeping keeps, int seed)
    {
        using MovingCluster cluster = Form(nodes, keeps, seed);
        (var workload, SimulatedNode node) = (new MovingWorkload(cluster, new Random(seed)), cluster.Nodes[0]);
        string[] keys = [.. cluster.Keys("damaged").Where(key => MovingCluster.Holds(node, key)).Take(5)];
        Array.ForEach(keys, key => cluster.Run(node, "SADD", key, "old"));
        workload.Write(1000);
        Damage(cluster, node, keys);

        // This write stops the peer's stream.
        cluster.Run(cluster.Nodes.Last(peer => MovingCluster.Holds(peer, keys[0])), "SADD", keys[0], "new");
        cluster.Stepped = () =>
        {
            if (node.IsUp && IsRestartDue(node) && cluster.Of(node).State == MemberState.Active)
            {
                cluster.Leave(node, backAfter: 100);
            }
            else if (node is { IsUp: true, Life: 2, Keeper.IsPartial: false } && cluster.Of(node).State == MemberState.Active)
            {
                Assert.IsTrue(Array.TrueForAll(keys, key => node.Run("SISMEMBER", key, "old") == ":1\r\n"));
            }
        };
        workload.Write(3000);
        if (node.Life == 1)
        {
            // A sharded node cannot hand a damaged partition over, so its drain times out.
            cluster.Stop(node, backAfter: 100);
        }

        workload.Write(3000);
        workload.Settle();
        workload.Check();
        Assert.AreEqual((2, false, keeps == Keeping.Part), (node.Life, node.Store.IsDamaged, node.Keeper.IsPartial));
        AssertEverywhere(cluster, keys.Length + 1, at => keys.Sum(key => cluster.Run(at, "SCARD", key).Number));
        Assert.IsTrue(cluster.BecomesStable());
        Assert.AreEqual(0, node.Replica.Holdings.Discarded.Count);
    }

    [TestMethod]
    public void Damage_InTheElementsOfALargeCollection_IsRepaired()
    {
        using MovingCluster cluster = Form();
        (SimulatedNode node, string key) = (cluster.Nodes[0], cluster.Keys("damaged").First());
        cluster.Run(node, ["SADD", key, .. Enumerable.Range(0, 600).Select(static i => $"member{i}")]);
        Damage(cluster, node, static row => row[0] == StorageKeys.Elements);
        Assert.ThrowsExactly<StorageException>(() => cluster.Run(node, "SISMEMBER", key, "member1"));
        Restart(cluster, node);
        cluster.Settle();

        Assert.IsFalse(node.Store.IsDamaged);
        AssertEverywhere(cluster, 1, at => cluster.Run(at, "SISMEMBER", key, "member1").Number);
    }

    [TestMethod]
    public void Repair_InASmallCluster_DoesNotSwitchItToSharding()
    {
        using MovingCluster cluster = Form(keeps: Keeping.AllWhileFew);
        (SimulatedNode node, string key) = (cluster.Nodes[0], cluster.Keys("damaged").First());
        cluster.Run(node, "SET", key, "1");
        Damage(cluster, node, key);
        Restart(cluster, node);
        cluster.Settle();

        AssertEverywhere(cluster, ("1", false), at => (cluster.Run(at, "GET", key).Text, at.Keeper.IsPartial));
    }

    [TestMethod]
    public void Partition_WithWritesThatNoPeerHas_IsKeptUntilOneHasThem()
    {
        using MovingCluster cluster = Form();
        (SimulatedNode node, string key) = (cluster.Nodes[0], cluster.Keys("damaged").First());
        (string added, string deleted) = ($"{{{key}}}added", $"{{{key}}}deleted");
        cluster.Run(node, "MSET", key, "1", deleted, "1");
        cluster.Settle();
        cluster.CutOff(node);
        cluster.Run(node, "SET", added, "2");
        cluster.Run(node, "DEL", deleted);
        Damage(cluster, node, key);
        Assert.IsFalse(cluster.RunUntil(() => IsRestartDue(node), 15_000));

        cluster.Heal();
        Restart(cluster, node);
        cluster.Settle();
        AssertEverywhere(cluster, "1,2,", at => string.Join(',', cluster.Run(at, "MGET", key, added, deleted).Parts.Select(part => part.Text)));
    }

    [TestMethod]
    public void Partition_WhoseWritesThePeerCannotGet_IsKept()
    {
        using MovingCluster cluster = Form(retainsJournal: false);
        (SimulatedNode node, string key) = (cluster.Nodes[0], cluster.Keys("damaged").First());
        cluster.Run(node, "SET", key, "1");
        Damage(cluster, node, key);
        cluster.CutOff(node);
        cluster.Run(node, "SET", $"{{{key}}}added", "2");
        cluster.OutrunJournal(node);
        cluster.Heal();

        Assert.IsFalse(cluster.RunUntil(() => IsRestartDue(node), 15_000));
        Assert.AreEqual("1", cluster.Run(cluster.Nodes[1], "GET", key).Text);
    }

    [TestMethod]
    public void Partition_DamagedOnBothReplicas_IsKeptWhileOthersAreRepaired()
    {
        using MovingCluster cluster = Form();
        (SimulatedNode node, SimulatedNode peer) = (cluster.Nodes[0], cluster.Nodes[1]);
        string[] keys = [.. cluster.Keys("damaged").DistinctBy(MovingCluster.PartitionOf).Take(2)];
        Array.ForEach(keys, key => cluster.Run(node, "SET", key, "1"));
        cluster.Settle();
        cluster.CutOff(node);
        Damage(cluster, node, keys);
        Damage(cluster, peer, keys[0]);
        cluster.Heal();
        Restart(cluster, node);
        cluster.Settle();

        Assert.AreEqual("1", cluster.Run(node, "GET", keys[1]).Text);
        Assert.IsFalse(cluster.RunUntil(() => IsRestartDue(node) || IsRestartDue(peer), 15_000));
        Assert.IsTrue(node.Store.IsDamaged && peer.Store.IsDamaged);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Node_WhoseDonorGoesAfterTheDiscard_ServesOnlyWhenThatIsBack(bool leaves)
    {
        using MovingCluster cluster = Form();
        (SimulatedNode node, SimulatedNode peer, string key) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Keys("damaged").First());
        cluster.Run(node, "SET", key, "1");
        Damage(cluster, node, key);
        Restart(cluster, node);
        cluster.Await(() => cluster.Of(node).View.Find(peer.Number) is not null);
        Action<SimulatedNode, long?> go = leaves ? cluster.Leave : (gone, backAfter) => cluster.Kill(gone, backAfter);
        go(peer, 15_000);
        cluster.Joined = joined => Assert.AreEqual("$1\r\n1\r\n", joined.Run("GET", key), $"at {joined}");
        cluster.Await(() => peer.Life == 2);
        cluster.Settle();
    }

    [TestMethod]
    public void Node_WhoseDonorIsLost_ServesItsOtherPartitionsWhenSharded()
    {
        using MovingCluster cluster = Form();
        SimulatedNode node = cluster.Nodes[0];
        string[] keys = [.. cluster.Keys("damaged").DistinctBy(MovingCluster.PartitionOf).Take(2)];
        Array.ForEach(keys, key => cluster.Run(node, "SET", key, "1"));
        Damage(cluster, node, keys[0]);
        node.Keeps = Keeping.Part;
        Restart(cluster, node);
        cluster.Kill(cluster.Nodes[1]);
        cluster.Await(() => cluster.Active.Contains(node));

        Assert.StartsWith("-CLUSTERDOWN", cluster.Run(node, "GET", keys[0]).Text);
        Assert.AreEqual("1", cluster.Run(node, "GET", keys[1]).Text);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Discard_WhoseCheckpointIsCutShort_IsReplayed(bool storesRows)
    {
        using MovingCluster cluster = Form();
        (SimulatedNode node, string key) = (cluster.Nodes[0], cluster.Keys("damaged").First());
        cluster.Run(node, "MSET", key, "1", $"{{{key}}}other", "2");
        Damage(cluster, node, key);
        cluster.Await(() => IsRestartDue(node));
        cluster.Run(node, "SET", cluster.Keys("dirty").First(), "3");
        node.Store.RefusesBatch = batch => !storesRows || batch.Watermark is not null;
        node.Stop();
        node.Store.RefusesBatch = null;
        Assert.AreEqual(storesRows, !node.Store.IsDamaged);
        cluster.Start(node);
        cluster.Settle();

        AssertEverywhere(cluster, 3, at => cluster.Run(at, "DBSIZE").Number);
        Assert.IsNull(NodeChecks.All(node));
    }

    private static MovingCluster Form(int nodes = 2, Keeping keeps = Keeping.All, int seed = 1, bool retainsJournal = true)
    {
        // With few partitions, a restart would end full replication.
        SimulationOptions options = keeps == Keeping.AllWhileFew ? MovingOptions.AllPartitions : MovingOptions.Hasty();
        options = options with
        {
            Ownership = options.Ownership with { Keeps = keeps },
            RetainBytes = retainsJournal ? options.RetainBytes : 0,
            InterruptsCheckpoints = true,
            DefersApplies = seed % 2 == 0,
        };
        var cluster = new MovingCluster(options, replicas: keeps == Keeping.Part ? 2 : nodes, seed);
        cluster.Form(nodes);
        cluster.Settle();
        return cluster;
    }

    /// <summary>Damages the rows of some keys, and lets a client find that.</summary>
    private static void Damage(MovingCluster cluster, SimulatedNode node, params string[] keys)
    {
        Damage(cluster, node, row => row[0] == StorageKeys.Heads && keys.Contains(Encoding.Latin1.GetString(StorageKeys.NameIn(row))));
        Assert.ThrowsExactly<StorageException>(() => cluster.Run(node, "EXISTS", keys[0]));
    }

    private static void Damage(MovingCluster cluster, SimulatedNode node, Predicate<byte[]> rows)
    {
        cluster.Run(500);
        node.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        node.Keyspace.Data.Memory.DropClean();
        node.Store.Damage(rows);
    }

    private static bool IsRestartDue(SimulatedNode node) => ((PartitionHoldings)node.Replica.Holdings).WhenRestartDue.IsCompleted;

    private static void Restart(MovingCluster cluster, SimulatedNode node)
    {
        cluster.Await(() => IsRestartDue(node));
        node.Stop();
        cluster.Start(node);
    }

    private static void AssertEverywhere<T>(MovingCluster cluster, T expected, Func<SimulatedNode, T> read) =>
        cluster.Nodes.ForEach(node => Assert.AreEqual(expected, read(node), $"at {node}"));
}
