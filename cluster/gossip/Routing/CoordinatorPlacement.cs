using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>An immutable snapshot of the coordinators in this node's view: the first available owner of each partition.</summary>
/// <param name="layout">The owners.</param>
/// <param name="ready">The nodes that are connected and caught up, which may include this one.</param>
/// <param name="peers">All connected peers, in ascending order.</param>
/// <param name="self">This node.</param>
internal sealed class CoordinatorPlacement(RegionLayout layout, HashSet<ushort> ready, ushort[] peers, ushort self)
{
    public static CoordinatorPlacement None { get; } = new(RegionLayout.None, [], [], self: 0);

    private readonly HashSet<ushort> _connected = [.. peers];

    public IReadOnlyList<ushort> Peers { get; } = peers;

    /// <summary>The nodes with a gap in a replication stream. They coordinate only if no other owner is available.</summary>
    public IReadOnlyList<ushort> NodesWithGaps { get; init; } = [];

    public IReadOnlyList<ushort> RegionPeers { get; } = [.. peers.Where(layout.IsLocal)];

    /// <summary>The coordinator of a partition in this region; 0 for none. An owner that is still catching up is the last resort.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="except">A node to leave out.</param>
    public ushort Of(ushort partition, ushort except = 0) =>
        FirstOf(layout.Local.Of(partition), ready, except) is > 0 and var node ? node
        : layout.Local.Owns(partition, self) ? self
        : FirstOf(layout.Local.Of(partition), _connected, except);

    /// <summary>The coordinator of a partition's global keys: its coordinator in their home region or, failing that, in the first region
    /// by name that has one. A fully replicated region has no distributed locks for multi-key calls, so there one node takes all partitions.
    /// </summary>
    public ushort AcrossRegions(ushort partition, ushort except, string? home)
    {
        ushort found = 0;
        foreach ((string name, OwnerTable owners, bool isSharded) in layout.Regions)
        {
            if ((found == 0 || name == home) && FirstOf(owners.Of(isSharded ? partition : (ushort)0), ready, except) is > 0 and var node)
            {
                found = node;
            }
        }

        return found > 0 ? found : Of(partition, except);
    }

    public bool IsSame(RegionLayout otherLayout, HashSet<ushort> otherReady) => ReferenceEquals(layout, otherLayout) && ready.SetEquals(otherReady);

    private ushort FirstOf(ReadOnlySpan<ushort> owners, HashSet<ushort> available, ushort except) =>
        NodesWithGaps.Count > 0 && FirstOf(owners, available, except, NodesWithGaps) is > 0 and var complete
            ? complete
            : FirstOf(owners, available, except, avoided: null);

    private static ushort FirstOf(ReadOnlySpan<ushort> owners, HashSet<ushort> available, ushort except, IReadOnlyList<ushort>? avoided)
    {
        foreach (ushort node in owners)
        {
            if (node != except && available.Contains(node) && avoided?.Contains(node) != true)
            {
                return node;
            }
        }

        return 0;
    }
}
