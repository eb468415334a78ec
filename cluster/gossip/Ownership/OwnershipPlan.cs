using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Placement;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>What the members mean for this node: what it shall keep, and who may have it.</summary>
internal static class OwnershipPlan
{
    /// <summary>The partitions this node shall keep. One that joins keeps what will be its own once all that join now have
    /// joined.</summary>
    public static PartitionSet Wanted(ClusterView view, PartitionSet partitions)
    {
        ClusterMember self = view.Self;
        if (self.State == MemberState.Active)
        {
            return OwnedBy(view.Owners, self.Origin.Node, partitions);
        }

        if (self.State != MemberState.Joining)
        {
            return PartitionSet.None;
        }

        PlacementNode[] nodes =
        [
            .. view.RegionMembers
                .Where(m => m.State is MemberState.Active or MemberState.Joining && m.IsCompatible)
                .Select(m => new PlacementNode(m.Origin.Node, m.Zone)),
        ];
        return OwnedBy(Rendezvous.Place(nodes, view.Replicas, partitions), self.Origin.Node, partitions);
    }

    /// <summary>Whether a node that keeps everything while there are few is to keep a part: another in its region does, or more live than
    /// there are copies and no member holds on to everything. Nodes that are down do not count, for one of them may be what
    /// a newcomer replaces.</summary>
    public static bool IsLarge(ClusterView view)
    {
        ClusterMember[] members = [.. view.RegionMembers.Where(m => m.State != MemberState.Left)];
        return Array.Exists(members, m => m.Keeps == Keeping.Part) ||
            (members.Count(m => m.State is MemberState.Active or MemberState.Joining) > view.Replicas &&
                view.Unmet.Count == 0 && Array.TrueForAll(members, m => m.Keeps != Keeping.All));
    }

    /// <summary>Whether owners will change again when a member is back or has joined, and nobody waits to leave.</summary>
    public static bool IsPassing(ClusterView view) => view.RegionMembers.All(m => m.State != MemberState.Leaving) &&
        (view.Unmet.Count > 0 || view.RegionMembers.Any(m => m.State is MemberState.Down or MemberState.Joining));

    /// <summary>Whether this node is leaving, and only other regions have an active node.</summary>
    public static bool IsRegionClosing(ClusterView view) => view.Self.State == MemberState.Leaving &&
        view.RegionMembers.All(m => m.State != MemberState.Active) && view.Members.Any(m => m.State == MemberState.Active);

    /// <summary>The other members that shall keep a partition.</summary>
    public static IEnumerable<ushort> OtherOwners(ClusterView view, ushort partition)
    {
        ushort self = view.Self.Origin.Node;
        return view.Owners.Width == 0 ? [] : view.Owners.Of(partition).ToArray().Where(node => node != self);
    }

    private static PartitionSet OwnedBy(OwnerTable owners, ushort node, PartitionSet partitions) => owners.Width == 0
        ? PartitionSet.None
        : partitions.Filter(partition => owners.Owns(partition, node));
}
