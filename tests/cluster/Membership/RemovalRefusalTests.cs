using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Membership;

namespace Marekvs.Cluster.Tests.Membership;

/// <summary>Removals that the cluster could not keep.</summary>
[TestClass]
public sealed class RemovalRefusalTests
{
    [TestMethod]
    public void Removals_UpToTheLimit_ReachANewNode_AndOneMoreIsRefused()
    {
        var cluster = new SimulatedCluster(seed: 1);
        ushort[] unseen = [.. Enumerable.Range(1000, Limits.RemovedNodesMax + 1).Select(node => (ushort)node)];
        MembershipProtocol first = cluster.Start(1, memory: PeerMemory.Empty with { Members = unseen }).Protocol;
        Assert.Contains("a moment ago", first.Remove("1000", partitionsAtRisk: 0, cluster.Now)!);
        cluster.Run(10_000);

        Array.ForEach(unseen[..^1], node => Assert.IsNull(first.Remove($"{node}", partitionsAtRisk: 0, cluster.Now)));
        Assert.Contains("at most", first.Remove($"{unseen[^1]}", partitionsAtRisk: 0, cluster.Now)!);

        MembershipProtocol second = cluster.Start(2).Protocol;
        cluster.RunUntil(() => second.View.Removed.SequenceEqual(unseen[..^1]), within: 10_000);
    }
}
