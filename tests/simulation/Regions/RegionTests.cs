using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Regions;

/// <summary>Placement, joins and drains with several regions.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RegionTests : IDisposable
{
    private MovingCluster _cluster = new(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 2) { StepMilliseconds = 25 };

    private IEnumerable<string> Keys => _cluster.Keys("k").Take(60);

    public void Dispose() => _cluster.Dispose();

    [TestMethod]
    public void ManySeeds_EveryRegionHasEveryPartition_AndNothingIsLost()
    {
        string? watched = Environment.GetEnvironmentVariable("MAREKVS_SIM_KEY");
        List<string> failures = Seeds.RunNamed(
            "MAREKVS_REGIONS_SEED", "MAREKVS_REGIONS_SEEDS", TestSize.Of(2, 6, whenLong: 1000), seed => RegionRun.Run(seed, watched));

        Assert.IsEmpty(failures, string.Join('\n', failures));
    }

    [TestMethod]
    public void SmallRegion_StaysFullyReplicated_WhileAnotherSwitchesToSharding()
    {
        _cluster = new MovingCluster(MovingOptions.AllPartitions, replicas: 1) { StepMilliseconds = 50 };
        SimulatedNode first = AddRegion("", 1, Keeping.AllWhileFew)[0];
        SimulatedNode small = AddRegion("us", 1, Keeping.AllWhileFew)[0];
        Write(small);
        Assert.IsFalse(first.Keeper.IsPartial);

        AddRegion("", 1, Keeping.AllWhileFew);

        Assert.AreEqual((true, false, false), (first.Keeper.IsPartial, small.Keeper.IsPartial, small.Keeper.HasShardedPeer));
        Assert.IsTrue(_cluster.BecomesStable());
        AssertAllKeysEverywhere();
    }

    [TestMethod]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public void LostRegion_MovesNoPartition_AndBlocksNoRestartJoinOrDrain(Keeping keeps)
    {
        SimulatedNode[] eu = AddRegion("eu", 3, keeps);
        SimulatedNode[] us = AddRegion("us", 3, Keeping.Part);
        long moves = eu.Sum(node => node.Keeper.TakenOver + node.Keeper.Dropped);
        Write(us[0]);
        _cluster.Settle();

        Array.ForEach(us, node => _cluster.Kill(node));
        _cluster.Run(5000);
        Assert.AreEqual(moves, eu.Sum(node => node.Keeper.TakenOver + node.Keeper.Dropped));
        _cluster.Kill(eu[0], backAfter: 100);
        AddRegion("eu", 1, keeps);
        _cluster.Leave(eu[1]);
        _cluster.Settle();

        Assert.AreEqual(MemberState.Left, eu[0].View.Find(eu[1].Number)!.State);
        AssertAllKeysEverywhere();
    }

    [TestMethod]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public void JoiningNode_CopiesFromItsOwnRegion(Keeping keeps)
    {
        AddRegion("eu", 2, keeps);
        SimulatedNode[] us = AddRegion("us", 2, keeps);
        Write(us[0]);
        _cluster.OutrunJournal(us[0]);
        _cluster.Settle();
        _cluster.Network.ConnectPercent = 100;

        SimulatedNode joiner = _cluster.Add(keeps, "eu");
        _cluster.Await(() => !_cluster.IsOnTheMove);

        long recordsFrom(string region) => _cluster.Network.Traffic.Bytes(flow =>
            flow.Kind == MessageKind.Records && flow.To == joiner.Number && _cluster.Nodes[flow.From - 1].Region == region);
        Assert.AreEqual(0, recordsFrom("us"));
        Assert.IsGreaterThan(0, recordsFrom("eu"));
        AssertAllKeysEverywhere();
    }

    [TestMethod]
    public void NewFullRegion_DoesNotServe_WhileSomePartitionsAreUnavailable()
    {
        SimulatedNode[] eu = AddRegion("eu", 3, Keeping.Part);
        Write(eu[0]);
        _cluster.Settle();
        _cluster.OutrunJournal(eu[0]);
        Array.ForEach(eu[1..], node => _cluster.Kill(node, backAfter: 11_000));

        SimulatedNode joiner = _cluster.Add(Keeping.All, "us");

        Assert.IsFalse(_cluster.RunUntil(() => _cluster.Active.Contains(joiner), 10_000));
        Assert.IsGreaterThan(0, eu[0].Keeper.OutOfReach, "the empty node is no donor");
        _cluster.Settle();
        AssertAllKeysEverywhere();
    }

    [TestMethod]
    [DataRow("eu", Keeping.Part)]
    [DataRow("us", Keeping.Part)]
    [DataRow("us", Keeping.All)]
    public void NewNode_StartsNoPartitionEmpty_WhileOnlyItsPeerRemembersTheHolders(string region, Keeping keeps)
    {
        SimulatedNode[] eu = AddRegion("eu", 3, Keeping.Part);
        string key = _cluster.KeyOf(eu[1..]);
        Write(eu[1]);
        _cluster.Run(eu[1], "SET", key, "v");
        _cluster.Settle();
        Array.ForEach(eu, node => _cluster.Kill(node, backAfter: node == eu[0] ? 100 : 9000));

        SimulatedNode joiner = _cluster.Add(keeps, region);
        _cluster.Run(5000);

        Assert.IsTrue(!_cluster.Active.Contains(joiner) || _cluster.Run(joiner, "GET", key).IsError);
        _cluster.Settle();
        AssertAllKeysEverywhere();
    }

    [TestMethod]
    public void NewShardedRegion_Serves_OnlyOnceItHasEveryPartition()
    {
        Write(AddRegion("eu", 1, Keeping.Part)[0]);
        SimulatedNode[] us = [.. Enumerable.Range(0, 3).Select(_ => _cluster.Add(Keeping.Part, "us"))];
        _cluster.Network.Latency = (from, to) => from == 1 && to > 2 ? 400 : 1;

        _cluster.Await(() => _cluster.Active.Count() > 1);

        Assert.IsTrue(Keys.All(key => us.Any(node => MovingCluster.Holds(node, key))));
    }

    [TestMethod]
    [DataRow(Keeping.All, Keeping.All)]
    [DataRow(Keeping.All, Keeping.Part)]
    [DataRow(Keeping.Part, Keeping.All)]
    [DataRow(Keeping.Part, Keeping.Part)]
    public void LastNodeOfARegion_HandsOver_WhatALostNeighbourWrote(Keeping staying, Keeping leaving)
    {
        SimulatedNode[] eu = AddRegion("eu", 3, staying);
        SimulatedNode[] us = AddRegion("us", 2, leaving);
        _cluster.CutOff(us);
        Write(us[0]);
        _cluster.Run(1000);
        _cluster.Kill(us[0]);
        _cluster.Run(1500);
        _cluster.Network.Holds = (_, _, message) => (MessageKind)message[0] == MessageKind.Roots;
        _cluster.Heal();
        _cluster.Run(1500);

        _cluster.Leave(us[1]);
        Assert.IsFalse(_cluster.RunUntil(() => !us[1].IsUp, 2000));
        _cluster.Network.Release(_cluster.Now);
        _cluster.Await(() => !us[1].IsUp);

        Assert.AreEqual("eu us", string.Join(' ', eu[0].View.Regions), "the lost node is still a member");
        Assert.AreEqual(MemberState.Left, eu[0].View.Find(us[1].Number)!.State);
        AssertAllKeysEverywhere();
    }

    [TestMethod]
    public void Replicas_AreCountedPerRegion_ButWaitCountsAllRegions()
    {
        AddRegion("eu", 3, Keeping.Part);
        SimulatedNode us = AddRegion("us", 1, Keeping.Part)[0];
        var acknowledgements = new JournalAcknowledgements(() => us.View, static () => { });
        acknowledgements.Look(us.Replicator.Sessions);

        Assert.AreEqual((1, 2), (us.Keeper.CopiesOf(0), acknowledgements.Count(position: 0, partition: 0).Having));
    }

    [TestMethod]
    public void SlowRegion_CausesNoBackpressure_AndGetsAWiderWindow()
    {
        const int Window = 4000;
        var replication = new ReplicationOptions { WindowBytes = Window, BacklogBytes = 2 * Window, BatchBytes = Window / 4 };
        _cluster = new MovingCluster(MovingOptions.Hasty() with { Replication = replication }, replicas: 2);
        _cluster.SetLatency(withinRegion: 0, betweenRegions: 250);
        SimulatedNode eu = _cluster.FormRegions(("eu", 1), ("us", 1))[0][0];
        _cluster.Run(2000);
        _cluster.Network.Traffic.Clear();

        foreach (string key in Keys)
        {
            _cluster.Run(eu, "SET", key, new string('v', Window / 2));
        }

        _cluster.Run(400);
        Assert.AreEqual(0, eu.Replicator.ThrottledMilliseconds);
        Assert.IsInRange(15 * Window, 19 * Window, _cluster.Network.Traffic.Bytes(flow => flow is { From: 1, Kind: MessageKind.Batch }));
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public void Lag_GrowsWhileARegionIsUnreachable_AndReturnsToZero(bool writes)
    {
        SimulatedNode eu = AddRegion("eu", 1, Keeping.All)[0];
        _cluster.CutOff(AddRegion("us", 2, Keeping.All));
        double figure(string name) => eu.Replicator.Regions.ReadFigures().Single(f => f.Name == $"region_{name}" && f.Region == "us").Value;
        if (writes)
        {
            Write(eu);
        }

        _cluster.Run(10_000);
        Assert.AreEqual(10, figure("lag_seconds"), delta: 1.2);
        Assert.AreEqual((2, 0, writes), (figure("members"), figure("members_connected"), figure("lag_bytes") > 0));
        _cluster.Heal();
        _cluster.Run(5000);

        Assert.AreEqual((0, 0, 2), (figure("lag_seconds"), figure("lag_bytes"), figure("members_connected")));
        Assert.AreEqual(0.05, figure("round_trip_seconds"));
    }

    private SimulatedNode[] AddRegion(string name, int nodes, Keeping keeps)
    {
        SimulatedNode[] added = [.. Enumerable.Range(0, nodes).Select(_ => _cluster.Add(keeps, name))];
        _cluster.Settle();
        return added;
    }

    private void Write(SimulatedNode node) => Keys.ToList().ForEach(key => Assert.IsFalse(_cluster.Run(node, "SET", key, key).IsError));

    private void AssertAllKeysEverywhere()
    {
        foreach (SimulatedNode node in _cluster.Active)
        {
            Keys.ToList().ForEach(key => Assert.AreEqual(key, _cluster.Run(node, "GET", key).Text, $"at {node}"));
        }
    }
}
