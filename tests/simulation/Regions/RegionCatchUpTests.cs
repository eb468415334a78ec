using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Regions;

/// <summary>What a load balancer learns of a region, fully replicated or sharded.</summary>
[TestClass]
public sealed class RegionCatchUpTests : IDisposable
{
    private readonly MovingCluster _cluster = new(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 2) { StepMilliseconds = 50 };

    private IEnumerable<string> Keys => _cluster.Keys("k").Take(40);

    public void Dispose() => _cluster.Dispose();

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public void Regions_StayCaughtUp_WhenIdle_UnderLoad_AndWhileANodeRestarts(Keeping keeps)
    {
        (SimulatedNode[] eu, SimulatedNode[] us) = Form(keeps);
        SimulatedNode[] watched = [.. eu, .. us[1..]];
        _cluster.Stepped = () => Assert.IsTrue(watched.All(IsCaughtUp));

        _cluster.Run(12_000);
        Assert.IsTrue(watched.All(node => Figure(node, "region_staleness_seconds") < 3));
        foreach (string key in Keys)
        {
            _cluster.Run(eu[0], "INCR", key);
            _cluster.Run(us[1], "INCR", key);
            _cluster.Run(300);
        }

        _cluster.Kill(us[0], backAfter: 12_000);
        _cluster.Run(11_000);
        Assert.IsNull(Figure(eu[0], "region_staleness_seconds"), "the node that is down may have writes");
        _cluster.Run(12_000);
        Assert.IsTrue(_cluster.Nodes.All(node => IsCaughtUp(node) && Figure(node, "region_staleness_seconds") < 3));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Keeping.All, true)]
    [DataRow(Keeping.Part, false)]
    public void AfterAPartition_TheRegionThatWroteMoreKeepsTheClients_AndTheOtherWaitsForRepair(Keeping keeps, bool firstIsBusy)
    {
        (SimulatedNode[] eu, SimulatedNode[] us) = Form(keeps);
        (SimulatedNode[] busy, SimulatedNode[] quiet) = firstIsBusy ? (eu, us) : (us, eu);
        _cluster.Stepped = () => Assert.IsTrue(_cluster.Nodes.All(IsCaughtUp));
        _cluster.CutOff(us);
        _cluster.Run(12_000);
        Assert.IsTrue(_cluster.Nodes.All(node => Figure(node, "region_staleness_seconds") is null));
        Write(busy[0]);
        _cluster.OutrunJournal(busy[0]);

        // Both sides stay behind: one lacks the repair, the other the streams.
        _cluster.Network.Holds = (from, to, message) => RegionOf(from) != RegionOf(to) &&
            (message[0] == (byte)MessageKind.Roots || (message[0] == (byte)MessageKind.Batch && RegionOf(to) == busy[0].Region));
        _cluster.Stepped = static () => { };
        _cluster.Heal();
        _cluster.Run(2000);
        _cluster.Stepped = () => Assert.IsTrue(busy.All(IsCaughtUp));
        Assert.IsFalse(_cluster.RunUntil(() => quiet.Any(IsCaughtUp), 12_000));
        Assert.IsTrue(_cluster.Nodes.All(node => Figure(node, "region_returning") == 1));

        _cluster.Network.Holds = (from, to, message) =>
            RegionOf(from) != RegionOf(to) && message[0] == (byte)MessageKind.Roots && RegionOf(to) == busy[0].Region;
        _cluster.Await(() => busy.All(node => Figure(node, "region_returning") == 0));
        Assert.IsFalse(quiet.Any(IsCaughtUp));
        _cluster.Network.Release(_cluster.Now);
        _cluster.Await(() => quiet.Any(IsCaughtUp));

        foreach (string key in Keys)
        {
            Assert.IsTrue(quiet.Where(node => MovingCluster.Holds(node, key)).All(node => node.Run("EXISTS", key) == ":1\r\n"), key);
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public void AfterAnOutage_TheSurvivorKeepsTheClients_UntilTheRegionHasItsWrites(Keeping keeps)
    {
        (SimulatedNode[] eu, SimulatedNode[] us) = Form(keeps);
        _cluster.Stepped = () => Assert.IsTrue(us.All(IsCaughtUp));
        Array.ForEach(eu, node => _cluster.Kill(node, backAfter: 12_000));
        _cluster.Run(3000);
        Write(us[0]);
        _cluster.OutrunJournal(us[0]);

        _cluster.Await(() => eu.Any(IsCaughtUp));

        Assert.IsTrue(Keys.All(key => eu.Any(node => MovingCluster.Holds(node, key) && node.Run("EXISTS", key) == ":1\r\n")));
        _cluster.Run(5000);
        Assert.IsTrue(eu.All(IsCaughtUp));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void OneStalledNode_PutsItsWholeShardedRegionBehind_OnlyBeyondTheLimit()
    {
        (SimulatedNode[] eu, SimulatedNode[] us) = Form(Keeping.Part);
        _cluster.Stepped = () => Assert.IsTrue(us.All(IsCaughtUp));
        _cluster.Network.Holds = (from, to, message) =>
            to == eu[2].Number && RegionOf(from) == "us" && message[0] != (byte)MessageKind.Probe && message[0] != (byte)MessageKind.ProbeAnswer;

        _cluster.Run(8000);
        Assert.IsTrue(eu.All(IsCaughtUp));
        _cluster.Run(8000);
        Assert.IsTrue(eu.All(node => !IsCaughtUp(node) && Figure(node, "region_staleness_seconds") > 10));

        _cluster.Network.Release(_cluster.Now);
        _cluster.Await(() => eu.All(IsCaughtUp));
    }

    private (SimulatedNode[] Eu, SimulatedNode[] Us) Form(Keeping keeps)
    {
        SimulatedNode[] add(string region) => [.. Enumerable.Range(0, keeps == Keeping.All ? 2 : 3).Select(_ => _cluster.Add(keeps, region))];
        _cluster.SetLatency(withinRegion: 0, betweenRegions: 50);
        (SimulatedNode[] eu, SimulatedNode[] us) = (add("eu"), add("us"));
        _cluster.Settle();
        _cluster.Await(() => _cluster.Nodes.All(node => Figure(node, "region_staleness_seconds") is not null));
        return (eu, us);
    }

    private string RegionOf(ushort node) => _cluster.Nodes[node - 1].Region;

    private void Write(SimulatedNode node) => Keys.ToList().ForEach(key => Assert.IsFalse(_cluster.Run(node, "SET", key, key).IsError));

    private bool IsCaughtUp(SimulatedNode node) => Figure(node, "caught_up") == 1;

    private double? Figure(SimulatedNode node, string name) =>
        Array.Find(node.RegionCatchUp.ReadFigures(_cluster.Active.Contains(node), _cluster.Now), figure => figure.Name == name)?.Value;
}
