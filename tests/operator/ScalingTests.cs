using k8s.Models;
using Marekvs.Operator.Decisions;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ScalingTests : ModelTest
{
    [TestMethod]
    public async Task Size_UpAndDown_ChangesByOneNodeAtATimeAndTellsOfIt()
    {
        await World.SettleAsync(spec => spec with { Size = 6 });
        await World.SettleAsync(spec => spec with { Size = 4 });

        Assert.AreEqual("start 5, start 6, remove 6, remove 5", History);
        Assert.Contains(
            "under-replicated partitions; Adding node 6; ",
            string.Join("; ", World.Store.All<Corev1Event>().Select(told => told.Message)));
        ClusterStatus status = World.Cluster.Status!;
        Assert.AreEqual((4, 4, "True"), (status.Size, status.ReadyNodes, status.Conditions.Single().Status));
        Assert.DoesNotContain("failed", World.Log.ToString());
    }

    [TestMethod]
    [DataRow(2, 0)]
    [DataRow(2, 1)]
    [DataRow(2, 2)]
    [DataRow(4, 0)]
    [DataRow(4, 1)]
    [DataRow(4, 2)]
    public async Task Node_LostWhileScalingDown_IsWaitedFor(int lost, int afterRounds)
    {
        World.Ask(spec => spec with { Size = 3 });
        await World.RunAsync(afterRounds);

        Nodes.Lost.Add(lost);
        await AssertStaysAsync($"node {lost} does not answer");
        Assert.AreEqual("", History);

        Nodes.Lost.Clear();
        await World.SettleAsync();
        Assert.AreEqual("remove 4", History);
    }

    [TestMethod]
    public async Task Node_CutOffWhileItDrains_IsNotBelieved()
    {
        Nodes.Distort = report => report.Drain.Confirmed ? report with { Cluster = new(0, 3, []) } : report;
        World.Ask(spec => spec with { Size = 3 });
        await AssertStaysAsync("node 4 is not connected to node 1");
    }

    [TestMethod]
    public async Task Node_WithoutWhichAPartitionHasNoCopy_IsBroughtBack()
    {
        Nodes.Distort = report => History == "remove 4" ? report with { Cluster = new(1, 0, report.Cluster.Members) } : report;
        await World.SettleAsync(spec => spec with { Size = 3 });
        Assert.AreEqual("remove 4, start 4, remove 4", History);
    }

    [TestMethod]
    public async Task Trouble_ThatOneNodeReports_HoldsScalingBack()
    {
        (string Said, Func<NodeReport, NodeReport> Distort)[] troubles =
        [
            ("cannot write its journal", report => report with { Journal = new(0) }),
            ("refuses writes (clock)", report => report with { Node = report.Node with { WriteRefusal = "clock" } }),
            ("is loading", report => report with { Node = report.Node with { State = "loading" } }),
            ("another node has its address", report => report with { Node = report.Node with { Id = 9 } }),
            ("Cluster", report => report with { Cluster = null! }),
            ("sees node 1 as joining", report => Seeing(report, new(1, "joining", 1))),
            ("node 1 is far behind", report => Seeing(report, new(1, "active", 1, Health.LagBytesMax + 1))),
            ("still counts node 5", report => Seeing(report, new(5, "leaving", 1))),
        ];
        World.Ask(spec => spec with { Size = 3 });
        foreach ((string said, Func<NodeReport, NodeReport> distort) in troubles)
        {
            Nodes.Distort = report => report.Node.Id == 2 ? distort(report) : report;
            await World.RunAsync();
            Assert.Contains(said, World.Message);
        }

        static NodeReport Seeing(NodeReport report, MemberFacts member) => report with { Cluster = new(0, 3, [member, .. report.Cluster.Members]) };
    }

    [TestMethod]
    public async Task ScalingDown_TakenBack_RestartsTheDrainedNode()
    {
        World.Ask(spec => spec with { Size = 3 });
        await World.RunUntilAsync("Draining node 4");
        await World.SettleAsync(spec => spec with { Size = 4 });
        Assert.AreEqual("stop 4, start 4", History);
    }

    [TestMethod]
    public async Task ScalingUp_WithoutRoom_SaysSoAndCanBeTakenBack()
    {
        World.Controllers.Room = 4;
        World.Ask(spec => spec with { Size = 6 });
        await AssertStaysAsync("node 5 does not answer (Unschedulable)");
        await World.SettleAsync(spec => spec with { Size = 4 });
        Assert.HasCount(4, World.Store.All<V1Pod>());
    }

    [TestMethod]
    public async Task StatefulSet_ScaledDownByHand_GetsItsNodesBack()
    {
        Nodes.IsCareless = true;
        V1StatefulSet set = World.Store.All<V1StatefulSet>().Single();
        set.Spec.Replicas = 1;
        World.Store.Put(set);

        await World.RunUntilAsync("back to 4 nodes");
        await World.SettleAsync();
        Assert.HasCount(4, World.Store.All<V1Pod>());
    }

    [TestMethod]
    public async Task Spec_ThatCannotWork_PausesAndSaysWhy()
    {
        World.Store.Add(World.Secret("empty", ("password", "")));
        World.Store.Add(World.Secret("open", ("password", "any"), ("cluster-secret", "")));
        (string Said, ClusterSpec Spec)[] mistakes =
        [
            ("spec.paused", World.Usual with { Paused = true }),
            ("less than spec.replicas", World.Usual with { Size = 2 }),
            ("less than spec.size", World.Usual with { Autoscaling = new(2, CommandsPerSecond: 1) }),
            ("needs memoryPercent", World.Usual with { Autoscaling = new(5) }),
            ("needs sharding", World.Usual with { Partial = false, Autoscaling = new(5, DiskPercent: 70) }),
            ("may not have MAREKVS_DATA_DIR", World.Usual with { Settings = new() { ["MAREKVS_DATA_DIR"] = "/tmp" } }),
            ("The Secret other does not exist", World.Usual with { SecretName = "other" }),
            ("The Secret empty has no password", World.Usual with { SecretName = "empty" }),
            ("The Secret open has no cluster-secret", World.Usual with { SecretName = "open" }),
            ("The Secret empty has no tls.crt", World.Usual with { TlsSecretName = "empty" }),
        ];
        foreach ((string said, ClusterSpec spec) in mistakes)
        {
            World.Ask(_ => spec);
            await World.RunAsync();
            Assert.Contains(said, World.Message);
            Assert.AreEqual("Warning", World.Store.All<Corev1Event>()[^1].Type);
        }

        Assert.AreEqual(1, World.Store.All<V1StatefulSet>().Single().Generation());
    }
}
