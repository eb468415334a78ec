using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Placement;

/// <summary>Places all partitions in each region separately, so a change in one region moves nothing in another.</summary>
internal static class RegionPlacement
{
    /// <summary>Builds the view of a member list.</summary>
    /// <param name="number">The view's number.</param>
    /// <param name="members">The members of all regions.</param>
    /// <param name="replicas">Replicas per region.</param>
    /// <param name="place">Places the partitions on the given nodes of a region.</param>
    public static ClusterView ViewOf(long number, ClusterMember[] members, int replicas, Func<string, PlacementNode[], OwnerTable> place)
    {
        PlacementNode[] nodesIn(string region, params MemberState[] states) =>
        [
            .. members.Where(m => m.Region == region && m.IsCompatible && states.Contains(m.State))
                .Select(m => new PlacementNode(m.Origin.Node, m.Zone)),
        ];

        OwnerTable sourcesIn(string region) => place(region, nodesIn(region, MemberState.Active, MemberState.Leaving));

        // The last nodes of a region remain its owners while they leave.
        OwnerTable ownersIn(string region) => nodesIn(region, MemberState.Active) is [_, ..] active ? place(region, active) : sourcesIn(region);

        string own = members.First(m => m.IsSelf).Region;
        return new ClusterView(number, members, replicas, ownersIn(own), sourcesIn(own))
        {
            OwnersElsewhere = members.Select(m => m.Region).Except([own]).ToDictionary(region => region, ownersIn),
        };
    }
}
