using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;

namespace Marekvs.Operator.Tests;

/// <summary>The founder and the restore label that each node starts with.</summary>
[TestClass]
public sealed class BootstrapTests : ModelTest
{
    private protected override ClusterSpec Spec => World.Usual with { Restore = new(new(ClaimName: "backups"), "series/monday") };

    [TestMethod]
    public async Task Cluster_IsNewOnlyUntilANodeServes_AlsoIfAllAreLostLater()
    {
        World.FailAtRandom(seed: 1);
        await World.SettleAsync(spec => spec with { Restore = null });
        await World.SettleAsync(spec => spec with { Size = 4 });
        Nodes.Lost.UnionWith([1, 2, 3, 4]);
        await AssertStaysAsync("node 1 does not answer");
        World.Store.Remove<V1Pod>("marekvs-1");
        await World.RunAsync();

        Assert.AreEqual("start 1, start 2, start 3, start 4, start 1", History);
        Assert.AreEqual("1 1 1 none none", AtStarts(NodeVariables.Founder));
    }

    [TestMethod]
    public async Task Cluster_WhoseFirstVersionNeverStarted_IsStillNew()
    {
        World.Ask(spec => spec with { Restore = null, Version = ModelKubelet.BrokenVersion });
        await AssertStaysAsync("node 1 does not answer");
        World.Ask(spec => spec with { Version = ModelKubelet.HangingVersion });
        await World.RunUntilAsync(() => Nodes.Starts.Count == 6);
        Assert.AreEqual("1 1 1 1 1 1", AtStarts(NodeVariables.Founder));
    }

    [TestMethod]
    public async Task Restore_LabelsItsNodesButNoLaterOnes()
    {
        World.FailAtRandom(seed: 1);
        await World.SettleAsync();
        await World.SettleAsync(spec => spec with { Size = 4 });
        string uid = World.Cluster.Uid();
        Assert.AreEqual($"{uid} {uid} {uid} -", AtStarts(NodeVariables.RestoreLabel));
    }

    [TestMethod]
    public async Task Restore_ThatIsAbandonedBeforeAnyData_FoundsANewCluster()
    {
        Nodes.JobFailure = "no such backup";
        await AssertStaysAsync("no such backup");
        await World.SettleAsync(spec => spec with { Restore = null });
        Assert.AreEqual("- - -", AtStarts(NodeVariables.RestoreLabel));
        Assert.StartsWith("1 ", AtStarts(NodeVariables.Founder));
    }

    [TestMethod]
    public async Task RestoredCluster_WhoseConfigMapIsLost_IsEstablishedAndGetsNoLabel()
    {
        await World.SettleAsync();
        World.Store.Remove<V1ConfigMap>("marekvs-bootstrap");
        Nodes.Lost.Add(3);
        await World.RunAsync();
        Assert.AreEqual(KeyValuePair.Create(NodeVariables.Founder, "none"), World.Store.All<V1ConfigMap>().Single().Data.Single());
    }

    private string AtStarts(string variable) =>
        string.Join(' ', Nodes.Starts.Select(start => start.SingleOrDefault(found => found.Name == variable)?.Value ?? "-"));
}
