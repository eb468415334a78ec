using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Nodes that keep everything until there are more of them than copies.</summary>
[TestClass]
public sealed class GoingOverTests : IDisposable
{
    private const int Replicas = 2;

    private readonly MovingCluster _cluster;
    private readonly MovingWorkload _workload;

    public GoingOverTests()
    {
        SimulationOptions options = MovingOptions.AllPartitions;
        _cluster = new MovingCluster(options with { Ownership = options.Ownership with { Keeps = Keeping.AllWhileFew } }, Replicas);
        _workload = new MovingWorkload(_cluster, new Random(1));
        _cluster.Form(Replicas);
        _workload.Write(1000);
    }

    private bool KeepAll => _cluster.Active.All(node => !node.Keeper.IsPartial && !node.Keyspace.UsesFences);

    [TestMethod]
    public void Cluster_ThatOutgrowsItsCopies_GoesOverWithoutARestart()
    {
        Assert.IsTrue(KeepAll);
        SimulatedNode third = _cluster.Add();
        int mostHeld = 0;
        _cluster.Stepped = () => mostHeld = Math.Max(mostHeld, third.Keeper.Peers.Count > 0 ? third.Replica.Holdings.Held.Count : 0);
        _workload.Write(3000);
        _workload.Settle();
        _workload.Check();

        Assert.AreEqual(Replicas * Limits.Partitions, _cluster.Active.Sum(node => node.Replica.Holdings.Held.Count));
        Assert.IsTrue(_cluster.Nodes.TrueForAll(node => node.Life == 1));
        Assert.AreEqual(third.Replica.Holdings.Held.Count, mostHeld, "the newcomer has taken its part and no more");
    }

    [TestMethod]
    public void Newcomer_InPlaceOfANodeThatIsDown_LeavesTheClusterAsItIs()
    {
        _workload.Settle();
        _cluster.Kill(_cluster.Nodes[1]);
        _workload.Write(2 * _cluster.DownAfter);
        _cluster.Add();
        _workload.Settle();
        _workload.Check();

        Assert.IsTrue(KeepAll);
    }

    [TestMethod]
    public void Member_ThatIsToKeepEverything_HoldsTheOthersBack()
    {
        _cluster.Add(Keeping.All);
        _workload.Write(3000);

        Assert.HasCount(3, _cluster.Active);
        Assert.IsTrue(KeepAll);
    }

    [TestMethod]
    public void Node_WithAPart_StartsSoThoughItIsCutOff()
    {
        SimulatedNode node = _cluster.Nodes[0];
        _cluster.Add();
        _workload.Settle();
        string elsewhere = _workload.Texts.First(key => !MovingCluster.Holds(node, key));
        _cluster.Kill(node, backAfter: 100);
        _cluster.CutOff(node);
        _cluster.Await(() => _cluster.Active.Contains(node));

        Assert.StartsWith("-CLUSTERDOWN", _cluster.Run(node, "GET", elsewhere).Text);
    }

    public void Dispose() => _cluster.Dispose();
}
