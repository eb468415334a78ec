using System.Text.Json.Nodes;
using k8s.Models;
using Marekvs.Operator.Control;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
public sealed class FailureTests : ModelTest
{
    /// <summary>An operator that is killed at a request, and an API server that goes away there, leave the same behind.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(false)]
    [DataRow(true)]
    public async Task EveryChange_ThatIsCutOff_HappensOnce(bool takesEffect)
    {
        HashSet<string> failed = [];
        void Fail(string request)
        {
            bool isChange = request.Split(' ')[0] is "create" or "patch" or "delete";
            if (isChange && (takesEffect || !failed.Remove(request)))
            {
                failed.Add(request);
                throw new ApiException(503, "away");
            }
        }

        World.Server.Before = takesEffect ? null : Fail;
        World.Server.After = takesEffect ? Fail : null;
        await AssertEverythingIsDoneAsync();
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public async Task Requests_ThatFailAtRandom_OnlyDelay(int seed)
    {
        World.FailAtRandom(seed);
        await AssertEverythingIsDoneAsync();
    }

    [TestMethod]
    public async Task Step_OnAnObjectThatChangedMeanwhile_IsRefused()
    {
        World.Ask(spec => spec with { Size = 5 });
        World.Server.After = request =>
        {
            if (request == "get statefulsets")
            {
                V1StatefulSet set = World.Store.All<V1StatefulSet>().Single();
                set.SetAnnotation("touched", "yes");
                World.Store.Put(set);
            }
        };
        await World.RunAsync();
        Assert.AreEqual(4, World.Store.All<V1StatefulSet>().Single().Spec.Replicas);
        await World.SettleAsync();
    }

    [TestMethod]
    public async Task SecondOperator_ActsOnlyWhenTheFirstHasStoppedRenewingOrHasLetGo()
    {
        ControlLoop second = World.Operator("second");
        for (int term = 0; term < 3; term++)
        {
            Assert.IsTrue(await LeadsAsync(World.Operator("first")));
            Assert.IsFalse(await LeadsAsync(second));
            World.Time.Advance(LeaderLease.Duration - TimeSpan.FromSeconds(1));
            Assert.IsFalse(await LeadsAsync(second));
        }

        World.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.IsTrue(await LeadsAsync(second));
        Assert.IsFalse(await LeadsAsync(World.Operator("first")));

        var stopped = new CancellationToken(canceled: true);
        await World.Operator("third").RunAsync(stopped);
        Assert.IsFalse(await LeadsAsync(World.Operator("first")));
        await second.RunAsync(stopped);
        Assert.IsTrue(await LeadsAsync(World.Operator("first")));

        async Task<bool> LeadsAsync(ControlLoop loop) => (await RequestsAsync(loop)).Contains("list marekvsclusters");
    }

    [TestMethod]
    public async Task Round_ThatOutlastsItsLease_TakesNoStep()
    {
        World.Ask(spec => spec with { Size = 5 });
        Nodes.Distort = report =>
        {
            World.Time.Advance(LeaderLease.Duration);
            return report;
        };
        Assert.AreEqual("list pods", (await RequestsAsync(World.Operator("first")))[^1]);
    }

    [TestMethod]
    public async Task Cluster_ThatIsReady_IsOnlyRead() =>
        Assert.AreEqual("list pods", (await RequestsAsync(World.Operator("first")))[^1]);

    [TestMethod]
    public async Task Cluster_ThatIsBeingDeleted_IsLeftAlone()
    {
        MarekvsCluster cluster = World.Cluster;
        cluster.AddFinalizer("of/another");
        World.Store.Put(cluster);
        World.Store.Delete(MarekvsCluster.Plural, World.Name);
        Assert.AreEqual("list marekvsclusters", (await RequestsAsync(World.Operator("first")))[^1]);
    }

    [TestMethod]
    public async Task Resource_ThatCannotBeRead_HoldsNoOtherBack()
    {
        World.Store.Create(MarekvsCluster.Plural, JsonNode.Parse("""{"metadata": {"name": "odd"}, "spec": {"size": "many"}}""")!);
        await World.SettleAsync(spec => spec with { Size = 5 });
        Assert.Contains("odd: failed", World.Log.ToString());
    }

    private async Task<List<string>> RequestsAsync(ControlLoop loop)
    {
        List<string> requests = [];
        World.Server.Before = requests.Add;
        await loop.RunRoundAsync(CancellationToken.None);
        return requests;
    }

    private async Task AssertEverythingIsDoneAsync()
    {
        World.Store.Remove<V1Service>(World.Name);
        await World.SettleAsync(spec => spec with { Size = 3, Storage = new(new("20Gi")) });
        await World.SettleAsync(spec => spec with { Size = 4, Version = "0.2.0", Backups = new(new("backups"), Request: "now") });

        Assert.AreEqual(
            "remove 4, backup 1 and keep 7, stop 3, start 3, stop 2, start 2, stop 1, start 1, start 4", History);
        Assert.HasCount(2, World.Store.All<V1Service>());
        Assert.Contains("failed: away", World.Log.ToString());
    }
}
