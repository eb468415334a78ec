using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>The parts of a view that determine coordinators.</summary>
/// <param name="Local">The owners in this node's region.</param>
/// <param name="Regions">The owners in all regions, ordered by name.</param>
/// <param name="Remote">The members of other regions.</param>
internal sealed record RegionLayout(OwnerTable Local, (string Name, OwnerTable Owners, bool IsSharded)[] Regions, HashSet<ushort> Remote)
{
    public static RegionLayout None { get; } = new(OwnerTable.Empty, [], []);

    public bool IsLocal(ushort node) => !Remote.Contains(node);

    /// <summary>The layout of a view; this instance if nothing has changed.</summary>
    public RegionLayout Follow(ClusterView view)
    {
        bool isSharded(string region) => view.Members.Any(m => m is { State: MemberState.Active, Keeps: Keeping.Part } && m.Region == region);
        var next = new RegionLayout(
            view.Owners,
            [.. view.Regions.Select(region => (region, view.OwnersIn(region), isSharded(region)))],
            [.. view.Members.Select(m => m.Origin.Node).Where(view.IsInOtherRegion)]);
        return next.Local == Local && next.Regions.SequenceEqual(Regions) && next.Remote.SetEquals(Remote) ? this : next;
    }
}
