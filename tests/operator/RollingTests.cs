using k8s.Models;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RollingTests : ModelTest
{
    [TestMethod]
    public async Task Version_ThatIsNew_ReachesOneNodeAfterTheOther()
    {
        await World.SettleAsync(spec => spec with { Version = "0.2.0" });

        Assert.AreEqual("stop 4, start 4, stop 3, start 3, stop 2, start 2, stop 1, start 1", History);
        Assert.IsTrue(World.Store.All<V1Pod>().All(pod => pod.Spec.Containers[0].Image == "marekvs:0.2.0"));
    }

    [TestMethod]
    public async Task Partial_ThatWasFalseAndIsRemoved_ReachesOneNodeAfterTheOther()
    {
        await World.SettleAsync(spec => spec with { Partial = false });
        Nodes.History.Clear();

        await World.SettleAsync(spec => spec with { Partial = null });

        Assert.AreEqual("stop 4, start 4, stop 3, start 3, stop 2, start 2, stop 1, start 1", History);
        Assert.IsTrue(World.Store.All<V1Pod>().All(
            pod => pod.Spec.Containers[0].Env.Single(variable => variable.Name == "MAREKVS_PARTIAL").Value == "auto"));
    }

    [TestMethod]
    public async Task Version_ThatDoesNotStart_CostsOneNodeAndCanBeTakenBack()
    {
        World.Ask(spec => spec with { Version = ModelKubelet.BrokenVersion });
        await AssertStaysAsync("node 4 does not answer");
        Nodes.Lost.Add(1);
        await AssertStaysAsync("node 1 does not answer");
        Nodes.Lost.Clear();

        await World.SettleAsync(spec => spec with { Version = "0.1.0" });
        Assert.AreEqual("stop 4, start 4, stop 4, start 4", History);
    }

    [TestMethod]
    [DataRow(ModelKubelet.HangingVersion, "node 4 is loading")]
    [DataRow(ModelKubelet.LonelyVersion, "node 1 is not connected to node 4")]
    public async Task Version_ThatStartsAndNeverJoins_CanBeTakenBack(string version, string said)
    {
        World.Ask(spec => spec with { Version = version });
        await AssertStaysAsync(said);
        await World.SettleAsync(spec => spec with { Version = "0.1.0" });
        Assert.AreEqual("stop 4, start 4, stop 4, start 4", History);
    }

    [TestMethod]
    public async Task Nodes_ThatOnlyTheOperatorCannotReach_AreLeftAlone()
    {
        Nodes.Distort = _ => throw new HttpRequestException("No route to host");
        World.Ask(spec => spec with { Version = "0.2.0" });
        await AssertStaysAsync("No route to host");
        Assert.AreEqual("", History);
    }
}
