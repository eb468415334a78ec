using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>The owners that must have this node's data before it releases any: those of its region, or those of the other regions
/// once its own is closing. Anti-entropy repair carries the data on from there.</summary>
internal sealed class Shares
{
    private readonly (ushort Node, PartitionSet Owned)[] _others;

    public Shares(ClusterView view, PartitionSet partitions)
    {
        IEnumerable<string> regions = OwnershipPlan.IsRegionClosing(view)
            ? view.Members.Where(m => m.State == MemberState.Active).Select(m => m.Region).Distinct()
            : [view.Self.Region];
        _others =
        [
            .. regions.Select(view.OwnersIn).SelectMany(owners => partitions.Members
                .SelectMany(partition => owners.Of(partition).ToArray()).Except([view.Self.Origin.Node])
                .Select(node => (node, partitions.Filter(partition => owners.Owns(partition, node))))),
        ];
    }

    /// <summary>The owners of a partition other than this node.</summary>
    public IEnumerable<ushort> OwnersOf(ushort partition) => _others.Where(other => other.Owned.Contains(partition)).Select(other => other.Node);

    /// <summary>The partitions that another member owns.</summary>
    public PartitionSet Of(ushort node) => Array.Find(_others, other => other.Node == node).Owned ?? PartitionSet.None;

    /// <summary>The partitions of which all those among them that are owners have a complete copy on disk.</summary>
    public PartitionSet WithOwners(IReadOnlyDictionary<ushort, PeerHoldings> peers) => _others.Aggregate(
        PartitionSet.All,
        (with, other) => with.Except(other.Owned.Except(peers.GetValueOrDefault(other.Node)?.HeldOnDisk ?? PartitionSet.None)));
}
