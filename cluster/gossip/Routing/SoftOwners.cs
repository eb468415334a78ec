using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>Who runs what has to run in one place, as this node sees it: the first owner of each partition that is
/// there. A value that never changes.</summary>
/// <param name="owners">The owners of the partitions.</param>
/// <param name="ready">The nodes that are connected and in step, this one among them when it is.</param>
/// <param name="connected">All other nodes that are connected.</param>
/// <param name="self">This node.</param>
internal sealed class SoftOwners(OwnerTable owners, IReadOnlySet<ushort> ready, IReadOnlySet<ushort> connected, ushort self)
{
    public static SoftOwners None { get; } = new(OwnerTable.Empty, new HashSet<ushort>(), new HashSet<ushort>(), self: 0);

    public IReadOnlySet<ushort> Connected => connected;

    /// <summary>The node that runs the commands of a partition; 0 for none. An owner that is not known to be in step
    /// still has more of it than a node that is none.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="except">A node that does not, whatever is known of it.</param>
    public ushort Of(ushort partition, ushort except = 0) =>
        FirstOf(ready, partition, except) is > 0 and var node ? node
        : owners.Owns(partition, self) ? self
        : FirstOf(connected, partition, except);

    public bool IsSame(OwnerTable others, IReadOnlySet<ushort> otherReady) =>
        ReferenceEquals(owners, others) && ready.SetEquals(otherReady);

    private ushort FirstOf(IReadOnlySet<ushort> nodes, ushort partition, ushort except)
    {
        foreach (ushort node in owners.Of(partition))
        {
            if (node != except && nodes.Contains(node))
            {
                return node;
            }
        }

        return 0;
    }
}
