using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Partitions that change hands.</summary>
[TestClass]
public sealed class OwnershipTests
{
    private const string SeedVariable = "MAREKVS_OWNERSHIP_SEED";
    private const string SeedsVariable = "MAREKVS_OWNERSHIP_SEEDS";
    private const string KeyVariable = "MAREKVS_SIM_KEY";

    [TestMethod]
    public void ManySeeds_NothingIsLost_NothingComesBack_NothingStays()
    {
        string? watched = Environment.GetEnvironmentVariable(KeyVariable);
        int count = TestSize.Of(2, 30, whenLong: 2000);
        List<string> failures = Seeds.RunNamed(SeedVariable, SeedsVariable, count, seed => MovingRun.Run(seed, watched));
        Assert.IsEmpty(failures, string.Join('\n', failures));
    }

    [TestMethod]
    public void Renames_ManySeeds_LoseNothing()
    {
        string? watched = Environment.GetEnvironmentVariable(KeyVariable);
        List<string> failures = Seeds.RunNamed(SeedVariable, SeedsVariable, TestSize.Of(2, 6, whenLong: 200), seed => MovingRun.Run(seed, watched, renames: true));
        Assert.IsEmpty(failures, string.Join('\n', failures));
    }

    /// <summary>A replica refuses a rename, and its writer's journal has moved on when the stream begins again.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void RefusedRename_WithinALargerGap_LosesNoOtherWrite() => Assert.IsNull(MovingRun.Run(83, watched: null, renames: true).Fault);

    /// <summary>One seed in 250 spreads its keys over all partitions, which the default range does not reach.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void Seed_WithAllPartitions_LosesNothing() => Assert.IsNull(MovingRun.Run(250).Fault);

    [TestMethod]
    public void RetriedFetch_DoesNotReadTheStoreOnTheProtocolThread() => Assert.IsNull(MovingRun.Run(StoreGuard.KeyLeavesDuringFetch).Fault);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void Seed_RunTwice_HasTheSameHistory() =>
        CollectionAssert.AreEqual(MovingRun.Run(7).History.ToArray(), MovingRun.Run(7).History.ToArray());

    [TestMethod]
    public void FiveNodes_ThreeCopies_EachPartitionOnItsOwners()
    {
        using var cluster = new MovingCluster(MovingOptions.AllPartitions, replicas: 3);
        MovingWorkload workload = Begin(cluster, nodes: 5);
        workload.Settle();
        workload.Check();

        Assert.AreEqual(3 * Limits.Partitions, cluster.Active.Sum(node => node.Keeper.Holding.Held.Count));
        foreach (SimulatedNode node in cluster.Active)
        {
            Assert.IsTrue(node.Keeper.Holding.Whole.Equals(node.Keeper.Holding.Held), "no hole is left open");
            Assert.AreEqual(new CopyCount(3, 0), OwnershipFigures.Count(node.Keeper, cluster.Of(node).View));
            Assert.AreEqual(node.Keeper.Holding.Held, node.Keeper.Holders.Even);
        }
    }

    [TestMethod]
    public void Join_OfANode_TakesItsShareOver_BeforeItServes()
    {
        using var cluster = new MovingCluster(MovingOptions.AllPartitions, replicas: 2);
        MovingWorkload workload = Begin(cluster, nodes: 3);
        SimulatedNode fourth = cluster.Add();
        cluster.Await(() => cluster.Active.Contains(fourth));

        Assert.IsGreaterThan(Limits.Partitions / 3, fourth.Keeper.Holding.Held.Count);
        workload.Write(500);
        workload.Settle();
        workload.Check();
    }

    [TestMethod]
    public void Partitions_ThatHaveNewOwners_GoAFewAtATime_AndNoneEarly()
    {
        const long Stay = 8000;
        SimulationOptions options = MovingOptions.AllPartitions;
        using var cluster = new MovingCluster(options with { Ownership = options.Ownership with { DropMilliseconds = Stay } }, replicas: 2);
        SimulatedNode first = cluster.Form(2)[0];
        SimulatedNode third = cluster.Add();
        cluster.Await(() => cluster.Active.Contains(third));
        cluster.Run(Stay - 100);
        Assert.IsTrue(first.Replica.Holdings.Held.IsAll);

        List<int> held = [Limits.Partitions];
        cluster.Stepped = () => held.Add(first.Replica.Holdings.Held.Count);
        cluster.Run((Stay / 2) + 500);
        Assert.AreEqual(first.Keeper.Wanted, first.Replica.Holdings.Held);
        Assert.IsLessThanOrEqualTo(Limits.Partitions / OwnershipOptions.DropSteps, held.Zip(held.Skip(1), (was, now) => was - now).Max());
    }

    [TestMethod]
    public void Leave_OfANode_HandsEverythingOver_BeforeItGoes()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        MovingWorkload workload = Begin(cluster, nodes: 4);
        workload.Settle();
        cluster.Leave(cluster.Nodes[0]);
        workload.Write(10_000);

        Assert.IsFalse(cluster.Nodes[0].IsUp, "it goes while clients write");
        workload.Settle();
        workload.Check();
    }

    [TestMethod]
    public void Leave_WhileAnotherNodeWritesWithoutAPause_ComesToAnEnd()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        cluster.Settle();
        string key = cluster.KeyOf(nodes[1], nodes[0]);
        cluster.Network.Slow(nodes[2].Number, 100);
        cluster.Stepped = () => nodes[1].Run("INCR", key);
        cluster.Leave(nodes[0]);

        Assert.IsTrue(cluster.RunUntil(() => !nodes[0].IsUp, 20_000));
    }

    [TestMethod]
    public void Loss_OfANode_OthersTakeItsPartitionsOver()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 3);
        MovingWorkload workload = Begin(cluster, nodes: 5);
        workload.Settle();
        cluster.Kill(cluster.Nodes[4]);
        workload.Write(3000);

        workload.Settle();
        workload.Check();
    }

    [TestMethod]
    public void Return_OfANode_GetsBackWhatIsItsOwn_AndNothingThatWasRemoved()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 3);
        MovingWorkload workload = Begin(cluster, nodes: 5);
        cluster.Kill(cluster.Nodes[4], backAfter: 6000);
        workload.Write(5000);

        workload.Settle();
        workload.Check();
        foreach (SimulatedNode node in cluster.Active)
        {
            Assert.IsTrue(node.Keeper.Holding.Attached.Equals(node.Keeper.Holding.Held), "all vectors are one again");
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Keeping.Part)]
    [DataRow(Keeping.AllWhileFew)]
    public void Nodes_ThatKeptEverything_GoOverOneByOne_AndKeepItUntilTheLastHas(Keeping keeps)
    {
        using var cluster = new MovingCluster(MovingOptions.AllPartitions, replicas: 2);
        var workload = new MovingWorkload(cluster, new Random(1));
        foreach (SimulatedNode node in cluster.Form(4, keepAll: true))
        {
            workload.Write(2000);
            Assert.IsTrue(cluster.Nodes.TrueForAll(one => one.Replica.Holdings.Held.IsAll));
            node.Keeps = keeps;
            cluster.Leave(node, backAfter: 2000);
            workload.Write(3000);
            cluster.Await(() => !cluster.IsOnTheMove);
        }

        workload.Settle();
        workload.Check();
    }

    private static MovingWorkload Begin(MovingCluster cluster, int nodes)
    {
        cluster.Form(nodes);
        var workload = new MovingWorkload(cluster, new Random(nodes));
        workload.Write(2000);
        return workload;
    }
}
