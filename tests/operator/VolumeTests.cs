using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;

namespace Marekvs.Operator.Tests;

[TestClass]
public sealed class VolumeTests : ModelTest
{
    private V1PersistentVolumeClaim[] Volumes => World.Store.All<V1PersistentVolumeClaim>();

    private string Capacities => string.Join(' ', Volumes.Select(volume => volume.Status.Capacity["storage"]));

    [TestMethod]
    public async Task Volumes_AlsoThoseOfLaterNodes_GrowAndNeverShrink()
    {
        await World.SettleAsync(spec => spec with { Size = 5, Storage = new(new("20Gi")) });
        await World.SettleAsync(spec => spec with { Storage = new(new("1Gi")) });
        Assert.AreEqual("20Gi 20Gi 20Gi 20Gi 20Gi", Capacities);
        Assert.AreEqual("start 5", History);
    }

    [TestMethod]
    public async Task Volumes_ThatAreFull_GrowAlthoughTheNodesAreNotHealthy()
    {
        Nodes.Distort = report => report with { Journal = new(0) };
        World.Ask(spec => spec with { Storage = new(new("20Gi")) });
        await World.RunUntilAsync("cannot write its journal");
        Assert.AreEqual("20Gi 20Gi 20Gi 20Gi", Capacities);
    }

    [TestMethod]
    public async Task Volume_ThatCannotGrow_PausesWithTheReason()
    {
        World.Store.ExpandsVolumes = false;
        World.Ask(spec => spec with { Storage = new(new("20Gi")) });
        await AssertStaysAsync("Expanding data-marekvs-1 to 20Gi was refused: the storage class does not support resizing");
    }

    [TestMethod]
    public async Task Volume_OfARemovedNode_IsKeptAndUsedAgainUnlessItIsStale()
    {
        await World.SettleAsync(spec => spec with { Size = 3 });
        Assert.IsNotNull(Volumes[3].GetAnnotation(Names.RetiredAt));
        World.Time.Advance(TimeSpan.FromHours(71));
        await World.SettleAsync(spec => spec with { Size = 4 });
        Assert.IsNull(Volumes[3].GetAnnotation(Names.RetiredAt));

        await World.SettleAsync(spec => spec with { Size = 3 });
        World.Time.Advance(TimeSpan.FromHours(72));
        World.Ask(spec => spec with { Size = 4 });
        await AssertStaysAsync("data-marekvs-4 was retired over 72 hours ago");
        World.Store.Remove<V1PersistentVolumeClaim>("data-marekvs-4");
        await World.SettleAsync();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Node_ThatWasScaledAway_StaysAMemberUntilItsVolumeIsStaleOrDeleted(bool isDeleted)
    {
        const int OfOtherRegion = 1001;
        Nodes.Absent.Add(OfOtherRegion);
        await World.SettleAsync(spec => spec with { Size = 3 });
        World.Time.Advance(TimeSpan.FromHours(71));
        await World.SettleAsync();
        Assert.Contains(4, Nodes.Absent);

        if (isDeleted)
        {
            World.Store.Remove<V1PersistentVolumeClaim>("data-marekvs-4");
        }
        else
        {
            World.Time.Advance(TimeSpan.FromHours(1));
        }

        await World.SettleAsync();
        Assert.AreEqual(OfOtherRegion, Nodes.Absent.Single());
    }

    [TestMethod]
    public async Task Cluster_MadeAnewAndSmaller_DrainsTheVolumesOfTheFormer()
    {
        ClusterSpec smaller = World.Cluster.Spec with { Size = 3 };
        World.Store.Remove<MarekvsCluster>(World.Name);
        World.Store.Add(new MarekvsCluster { Metadata = new() { Name = World.Name }, Spec = smaller });
        await AssertStaysAsync("is not owned by this resource");

        World.Store.Remove<V1StatefulSet>(World.Name);
        Array.ForEach(World.Store.All<V1Pod>(), pod => World.Store.Remove<V1Pod>(pod.Name()));
        await World.SettleAsync();
        Assert.AreEqual("start 1, start 2, start 3, start 4, remove 4", History);
    }
}
