using Marekvs.Modules.VectorSets;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Each holder of a large vector set keeps its own graph, however the elements reach it.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class VectorGraphTests : IDisposable
{
    private readonly Dictionary<SimulatedNode, VectorIndexer> _indexers = [];
    private readonly Random _random = new(1);
    private readonly MovingCluster _cluster;
    private readonly string _key;

    public VectorGraphTests()
    {
        _cluster = new MovingCluster(MovingOptions.Hasty() with { Extensions = node => [_indexers[node] = new VectorIndexer(node.Modules, node.Modules)] }, replicas: 2);
        _cluster.Form(3);
        _cluster.Settle();
        _key = _cluster.KeyOf(_cluster.Nodes[0], _cluster.Nodes[1]);
        Write(_cluster.Nodes[0], from: 0, count: 560);
    }

    public void Dispose() => _cluster.Dispose();

    [TestMethod]
    public void Graphs_FollowWritesRepairAndMoves()
    {
        (SimulatedNode first, SimulatedNode second) = (_cluster.Nodes[0], _cluster.Nodes[1]);
        AssertIndexed(560);

        _cluster.CutOff(second);
        Write(first, from: 550, count: 30);
        Write(second, from: 570, count: 30);
        Assert.AreEqual(1, _cluster.Run(first, "VREM", _key, "e0").Number);
        _cluster.OutrunJournal(first);
        _cluster.Heal();
        AssertIndexed(599);

        _cluster.Kill(second, backAfter: 500, losesPower: true);
        Write(first, from: 600, count: 5);
        _cluster.Add();
        _cluster.Leave(first);
        AssertIndexed(604);
    }

    [TestMethod]
    public void Graphs_AreRebuilt_WhenAnotherShapeWins()
    {
        _cluster.Settle(withCopies: true);
        _cluster.CutOff(_cluster.Nodes[1]);
        Write(_cluster.Nodes[0], from: 0, count: 560);
        _cluster.Run(100);
        _cluster.Run(_cluster.Nodes[1], "DEL", _key);
        _cluster.Run(_cluster.Nodes[1], "VADD", _key, "VALUES", "3", "1", "2", "3", "other", "NOQUANT");
        _cluster.Heal();
        AssertIndexed(561);
        Assert.AreEqual(3, _cluster.Run(_cluster.Nodes[0], "VDIM", _key).Number);
    }

    private void Write(SimulatedNode node, int from, int count)
    {
        for (int i = from; i < from + count; i++)
        {
            Assert.IsFalse(_cluster.Run(node, ["VADD", _key, "VALUES", "4", .. Enumerable.Range(0, 4).Select(_ => $"{_random.Next(-99, 100)}"), $"e{i}", "EF", "20"]).IsError);
        }
    }

    /// <summary>The shared command table knows no node's graphs, so it scans.</summary>
    private void AssertIndexed(int count)
    {
        _cluster.Settle(withCopies: true);
        _cluster.Run(3000);
        string[] search = ["VSIM", _key, "ELE", "e7", "COUNT", "1000", "EF", "1000", "WITHSCORES"];
        string[] expected = _cluster.Run(_cluster.Active.First(), search).Texts;
        Assert.HasCount(2 * count, expected);
        foreach (SimulatedNode node in _cluster.Active)
        {
            CollectionAssert.AreEqual(expected, _cluster.Run(node, search).Texts);
            bool holds = MovingCluster.Holds(node, _key);
            Assert.HasCount(holds ? 1 : 0, node.Modules.FindNodeIndex("vectorsets")!.Scan([(byte)'h'], [(byte)'i']));
            if (holds)
            {
                var client = new KeyspaceConnection(9, node.Keyspace, new ModuleTable(new VectorSetsModule(_indexers[node], node.Time)));
                Assert.AreEqual(count, ReplyText.Read(client.Run($"VINFO {_key}")).Parts[^1].Number);
                CollectionAssert.AreEqual(expected, ReplyText.Read(client.RunArguments(search)).Texts);
            }
        }
    }
}
