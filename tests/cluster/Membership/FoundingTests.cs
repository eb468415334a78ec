using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;
using static Marekvs.Cluster.Tests.Membership.SimulatedCluster;

namespace Marekvs.Cluster.Tests.Membership;

/// <summary>Empty nodes found exactly one cluster, and only when none can exist.</summary>
[TestClass]
public sealed class FoundingTests
{
    private static readonly PeerAddress Service = new("service", 7946);
    private static readonly ushort[] Numbers = [1, 2, 3, 4, 5];

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("one seed")]
    [DataRow("the same list")]
    [DataRow("the others")]
    [DataRow("the previous node")]
    [DataRow("one name")]
    [DataRow("one name and a founder")]
    public void EmptyNodes_StartedInAnyOrder_AgreeOnOneId(string layout)
    {
        for (int seed = 0; seed < TestSize.Of(50, 1000); seed++)
        {
            var random = new Random(seed);
            var cluster = new SimulatedCluster(seed) { Loss = 0.05 };
            cluster.Resolve = peer => peer == Service ? [.. cluster.Nodes.Select(node => node.Address)] : [peer];
            foreach (ushort number in Numbers.OrderBy(_ => random.Next()))
            {
                PeerAddress[] seeds = layout switch
                {
                    "one seed" => [AddressOf(3)],
                    "the same list" => [.. Numbers.Select(AddressOf)],
                    "the others" => [.. Numbers.Where(other => other != number).Select(AddressOf)],
                    "the previous node" => number == 1 ? [] : [AddressOf((ushort)(number - 1))],
                    _ => [Service],
                };
                cluster.Start(
                    number, seeds: seeds, stored: Affiliation.None,
                    identity: new IdentityOptions { Founder = layout.EndsWith("founder", StringComparison.Ordinal) ? 1 : null });
                cluster.Run(random.Next(seed % 2 == 0 ? 300 : 5000));
            }

            cluster.RunUntil(() => cluster.Nodes.All(node => node.Protocol.IsSettled(cluster.Now)), within: 30_000);
            Assert.HasCount(1, cluster.Nodes.Select(node => node.Identity.Current.Id).Distinct(), $"seed {seed}");
        }
    }

    [TestMethod]
    [DataRow(false, "seed service:7946 does not resolve")]
    [DataRow(true, "seed 10.0.0.9:7946 has not answered")]
    public void EmptyNode_WhoseSeedNameFailsOrIsStale_WaitsAndLogsWhy(bool isStale, string reason)
    {
        var cluster = new SimulatedCluster(seed: 1);
        cluster.Form(2);
        cluster.Resolve = peer => peer != Service ? [peer] : isStale ? [AddressOf(3), AddressOf(9)] : [];
        SimulatedNode empty = cluster.Start(3, seeds: [Service], stored: Affiliation.None);
        cluster.Run(600_000);
        Assert.IsFalse(empty.Protocol.IsSettled(cluster.Now));
        Assert.Contains(reason, empty.Log.Text);

        cluster.Resolve = peer => [peer == Service ? AddressOf(1) : peer];
        cluster.RunUntil(() => empty.Protocol.IsSettled(cluster.Now), within: 5_000);
        Assert.AreEqual(cluster.Node(1).Identity.Current.Id, empty.Identity.Current.Id);
    }

    [TestMethod]
    public void WipedFirstSeed_ThatKnowsNoOtherAddress_IsFoundByItsCluster()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var cluster = new SimulatedCluster(seed);
            cluster.Form(4);
            cluster.Crash(cluster.Node(1));
            cluster.Run(20_000);
            SimulatedNode wiped = cluster.Start(1, seeds: [], stored: Affiliation.None);

            cluster.RunUntil(() => wiped.Identity.Current.IsDecided, within: 1_000);
            Assert.AreEqual(cluster.Node(2).Identity.Current.Id, wiped.Identity.Current.Id);
        }
    }

    [TestMethod]
    [DataRow("members 2 3", 35_000)]
    [DataRow("members", 3_000)]
    public void Member_ThatReachesNobody_WaitsAsConfiguredIfItHasPeers(string memory, int wait)
    {
        var cluster = new SimulatedCluster(seed: 1) { AloneAfter = TimeSpan.FromSeconds(35) };
        SimulatedNode node = cluster.Start(1, memory: PeerMemory.Parse(memory));

        Assert.IsInRange(wait, wait + 2_000, cluster.RunUntil(() => node.Protocol.IsSettled(cluster.Now), within: 60_000));
    }
}
