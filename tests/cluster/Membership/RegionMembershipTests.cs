using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Membership;

[TestClass]
public sealed class RegionMembershipTests
{
    private readonly SimulatedCluster _cluster = new(seed: 1);

    [TestMethod]
    public void UnnamedCluster_TakesItsName_WhenTheLastNodeHasIt()
    {
        _cluster.Form(3);
        Start(4, "us");
        Restart(1, "eu");
        Restart(2, "eu");
        Restart(1, "eu");
        AssertRegions(",,,us");
        Assert.Contains("node 3 has no MAREKVS_REGION", _cluster.Node(1).Log.Text);

        Restart(3, "eu");
        AssertRegions("eu,eu,eu,us");

        Start(5, "");
        Restart(1, "eu");
        AssertRegions("eu,eu,eu,us,");
    }

    [TestMethod]
    public void Regions_HaveTheirOwnOwners()
    {
        Start(1, "eu");
        Start(2, "us");
        Start(3, "eu");

        AssertRegions("eu,us,eu");
        ClusterView view = _cluster.Node(1).Protocol.View;
        Assert.AreEqual((2, 1, 0), (view.Owners.Width, view.OwnersIn("us").Width, view.OwnersIn("other").Width));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void LossOfALargeRegion_MarksNoNodeOfASmallOneDown()
    {
        _cluster.DownAfter = TimeSpan.FromMilliseconds(1500);
        for (ushort number = 1; number <= 24; number++)
        {
            Start(number, number > 22 ? "small" : "large");
        }

        _cluster.Run(10_000);
        _cluster.Nodes[..22].ForEach(_cluster.Crash);

        for (int i = 0; i < 100; i++)
        {
            _cluster.Run(100);
            Assert.IsTrue(_cluster.Nodes.TrueForAll(node => node.Protocol.View.Owners.Width == 2));
        }
    }

    private SimulatedNode Start(ushort number, string region, PeerMemory? memory = null)
    {
        SimulatedNode node = _cluster.Start(number, memory: memory, region: region);
        node.Protocol.Enter(MemberState.Active, _cluster.Now);
        return node;
    }

    private void Restart(ushort number, string region)
    {
        SimulatedNode node = _cluster.Node(number);
        _cluster.Crash(node);
        Start(number, region, PeerMemory.Parse(node.Protocol.Memory.Format()));
        _cluster.Run(3000);
    }

    private void AssertRegions(string expected)
    {
        _cluster.Run(5000);
        _cluster.Nodes.ForEach(node => Assert.AreEqual(expected, string.Join(',', node.Protocol.View.Members.Select(m => m.Region))));
    }
}
