using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

/// <summary>Upgrades of a sharded cluster to a version whose nodes cannot connect to the old ones.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ProtocolChangeTests : ModelTest
{
    private const string New = ModelKubelet.NewProtocol + "a";
    private const string Newer = ModelKubelet.NewProtocol + "b";
    private const string Upgrade = "stop 4, start 4, stop 1, stop 2, stop 3, start 1, start 2, start 3";

    [TestMethod]
    public async Task Upgrade_TriesOneNode_AndRestartsTheOthersInTheNextRound()
    {
        string[] volumes = Volumes();
        await UpgradeOneNodeAsync();
        await World.RunAsync(rounds: 2);
        Assert.IsFalse(Nodes.IsSplit);
        await World.SettleAsync();

        Assert.AreEqual(Upgrade, History);
        CollectionAssert.AreEqual(volumes, Volumes());
    }

    [TestMethod]
    public async Task Upgrade_WithinTheNewProtocol_GoesNodeByNode()
    {
        await World.SettleAsync(spec => spec with { Version = New });
        await World.SettleAsync(spec => spec with { Version = Newer });
        Assert.AreEqual($"{Upgrade}, stop 4, start 4, stop 3, start 3, stop 2, start 2, stop 1, start 1", History);
    }

    [TestMethod]
    public async Task Upgrade_WhoseNodeHasItsDataOpenButCannotJoin_GoesOn()
    {
        Nodes.Distort = report => report.Protocol == 14 && Nodes.IsSplit
            ? report with { Node = report.Node with { State = "loading", Refusal = "LOADING this node is joining the cluster" } }
            : report;
        await World.SettleAsync(spec => spec with { Version = New });
        Assert.AreEqual(Upgrade, History);
    }

    [TestMethod]
    public async Task Upgrade_InterruptedBetweenDeletions_RestartsEachNodeOnce()
    {
        await UpgradeOneNodeAsync();
        int deletions = 0;
        World.Server.Before = request =>
        {
            if (request == "delete pods" && Interlocked.Increment(ref deletions) is 2 or 3)
            {
                throw new ApiException(503, "away");
            }
        };
        await World.RunAsync(rounds: 3);
        Assert.IsFalse(Nodes.IsSplit);
        await World.SettleAsync();

        CollectionAssert.AreEquivalent(Upgrade.Split(", "), Nodes.History);
    }

    [TestMethod]
    [DataRow(ModelKubelet.BrokenVersion, "node 4 does not answer", "0.1.0", "stop 4, start 4")]
    [DataRow(ModelKubelet.HangingVersion, "node 4 is loading", New, Upgrade)]
    public async Task Image_ThatDoesNotOpenTheData_CostsOneNodeUntilItIsReplaced(string fault, string said, string next, string history)
    {
        World.Ask(spec => spec with { Version = ModelKubelet.NewProtocol + fault });
        await AssertStaysAsync(said);
        await World.SettleAsync(spec => spec with { Version = next });
        Assert.AreEqual($"stop 4, start 4, {history}", History);
    }

    [TestMethod]
    public async Task Upgrade_WhileAnOldNodeDoesNotAnswer_RestartsThatToo()
    {
        await UpgradeOneNodeAsync();
        Nodes.Lost.Add(2);
        await World.RunAsync(rounds: 3);
        Assert.AreEqual(Upgrade, History);
        Nodes.Lost.Clear();
        await World.SettleAsync();
    }

    [TestMethod]
    public async Task Version_ThatChangesAgainMidway_ReachesAllNodes()
    {
        await UpgradeOneNodeAsync();
        await World.SettleAsync(spec => spec with { Version = Newer });
        Assert.AreEqual($"{Upgrade}, stop 4, start 4", History);
    }

    [TestMethod]
    public async Task Version_ThatIsRevertedMidway_LeavesTheOldNodesServing_AndCanBeSetAgain()
    {
        await UpgradeOneNodeAsync();
        World.Ask(spec => spec with { Version = "0.1.0" });
        await AssertStaysAsync("node 4 does not answer");
        Assert.AreEqual("stop 4, start 4, stop 4, start 4", History);

        await World.SettleAsync(spec => spec with { Version = New });
        Assert.EndsWith(Upgrade, History);
    }

    [TestMethod]
    public async Task Version_ThatIsRevertedAfterSeveralNodes_IsReportedWithTheRemedy()
    {
        await UpgradeOneNodeAsync();
        World.Store.Remove<V1Pod>("marekvs-3");
        World.Ask(spec => spec with { Version = "0.1.0" });
        await AssertStaysAsync("node 1 has cluster protocol 13 and node 3 has 14: spec.version must name");
        await World.SettleAsync(spec => spec with { Version = New });
    }

    [TestMethod]
    public async Task Backup_RequestedWithTheUpgrade_RunsFirstAndWithTheOldImage()
    {
        World.Ask(spec => spec with { Version = New, Size = 3, Backups = new(new("backups"), Request: "now") });
        await World.RunUntilAsync(() => World.Store.All<V1Job>() is [_]);
        Assert.AreEqual("marekvs:0.1.0", World.Store.All<V1Job>()[0].Spec.Template.Spec.Containers[0].Image);
        await World.SettleAsync();
        Assert.AreEqual($"backup 1 and keep 7, {Upgrade}, remove 4", History);
    }

    [TestMethod]
    [DataRow(1, "stop 1001, start 1001")]
    [DataRow(3, "stop 1003, start 1003, stop 1001, stop 1002, start 1001, start 1002")]
    public async Task Region_UpgradesWhileAnotherIsUnreachable_AlsoIfRequestsFail(int size, string history)
    {
        var nodes = new ModelKubelet();
        MemberFacts other = new(1, "down", Region: "eu");
        nodes.Distort = report => report with { Cluster = report.Cluster with { Members = [.. report.Cluster.Members, other] } };
        await using World world = await World.CreateAsync(nodes, World.Usual with { Size = size, Replicas = size, Region = new(1, "us") });
        await world.SettleAsync();
        nodes.History.Clear();

        world.FailAtRandom(seed: 1);
        await world.SettleAsync(spec => spec with { Version = New });
        CollectionAssert.AreEquivalent(history.Split(", "), nodes.History);
    }

    /// <summary>Ends just before the round in which the first upgraded node starts.</summary>
    private Task UpgradeOneNodeAsync()
    {
        World.Ask(spec => spec with { Version = New });
        return World.RunUntilAsync(() => History == "stop 4");
    }

    private string[] Volumes() => [.. World.Store.All<V1PersistentVolumeClaim>().Select(volume => volume.Uid())];
}
