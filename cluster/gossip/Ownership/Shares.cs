using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>What each of the other members shall keep in one view.</summary>
internal sealed class Shares(ClusterView view, PartitionSet partitions)
{
    private readonly (ushort Node, PartitionSet Owned)[] _others =
    [
        .. partitions.Members.SelectMany(partition => view.Owners.Of(partition).ToArray()).Except([view.Self.Origin.Node])
            .Select(node => (node, partitions.Filter(partition => view.Owners.Owns(partition, node)))),
    ];

    /// <summary>The partitions that another member owns.</summary>
    public PartitionSet Of(ushort node) => Array.Find(_others, other => other.Node == node).Owned ?? PartitionSet.None;

    /// <summary>The partitions of which all those among them that are owners have a complete copy on disk.</summary>
    public PartitionSet WithOwners(IReadOnlyDictionary<ushort, PeerHoldings> peers) => _others.Aggregate(
        PartitionSet.All,
        (with, other) => with.Except(other.Owned.Except(peers.GetValueOrDefault(other.Node)?.HeldOnDisk ?? PartitionSet.None)));
}
