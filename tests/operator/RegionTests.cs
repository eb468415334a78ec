using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;

namespace Marekvs.Operator.Tests;

/// <summary>A resource that is the second of three regions.</summary>
[TestClass]
public sealed class RegionTests : ModelTest
{
    private static readonly RegionSpec Region = new(1, "us", ["eu.example.com"]);
    private static readonly StoreSpec Store = new(ClaimName: "backups");

    private protected override ClusterSpec Spec => World.Usual with { Size = 2, Replicas = 1, Region = Region };

    [TestMethod]
    public async Task Region_ScalesRollsAndBacksUp_WhileOthersAreDownOrBehind()
    {
        AddMembers(new(1, "down", Region: "eu"), new(2001, "active", Connected: 1, LagBytes: 1L << 40, Region: "asia"));
        await World.SettleAsync(spec => spec with { Size = 3 });
        await World.SettleAsync(spec => spec with { Size = 2 });
        await World.SettleAsync(spec => spec with { Version = "0.2.0", Backups = new(Store, Request: "now") });

        Assert.AreEqual("start 1003, remove 1003, backup 1001 and keep 7, stop 1002, start 1002, stop 1001, start 1001", History);
        Assert.AreEqual(
            "data-marekvs-1003", World.Store.All<V1PersistentVolumeClaim>().Single(volume => volume.GetAnnotation(Names.RetiredAt) is not null).Name());
    }

    [TestMethod]
    public async Task OtherRegion_WithTheSameName_StopsChanges()
    {
        AddMembers(new MemberFacts(1, "active", Connected: 1, Region: "us"));
        World.Ask(spec => spec with { Size = 1 });
        await AssertStaysAsync("node 1001 still counts node 1 as a member");
    }

    [TestMethod]
    public async Task StatefulSet_IsRecreatedOnlyWithTheIndexOfItsVolumes()
    {
        World.Store.Remove<V1StatefulSet>(World.Name);
        World.Ask(spec => spec with { Region = null });
        await AssertStaysAsync("data-marekvs-1001 belongs to another spec.region.index");
        await World.SettleAsync(spec => spec with { Region = Region });
        Assert.AreEqual("", History);
    }

    [TestMethod]
    public async Task Restore_IsRefusedWithSeeds_AndNeedsABackupOfTheSameIndex()
    {
        var nodes = new ModelKubelet();
        await using World world = await World.CreateAsync(nodes, Spec with { Partial = false, Restore = new(Store, "series/monday") });
        await world.RunUntilAsync("cannot join running regions");
        world.Ask(spec => spec with { Region = Region with { Seeds = null } });
        await world.RunUntilAsync(() => world.Store.All<V1Job>().Length == 1);
        IList<string> arguments = world.Store.All<V1Job>()[0].Spec.Template.Spec.Containers[0].Args;
        await world.SettleAsync();

        Assert.Contains("--node=1 --layout=partial: false, region.index: 1", string.Join(' ', arguments));
        Assert.AreEqual("restore 1001, start 1001, start 1002", string.Join(", ", nodes.History));
    }

    private void AddMembers(params MemberFacts[] others) => Nodes.Distort = report => report with
    {
        Cluster = report.Cluster with { Members = [.. report.Cluster.Members.Select(member => member with { Region = "us" }), .. others] },
    };
}
