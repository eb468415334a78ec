using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>What there is to tell of partitions and their copies.</summary>
internal static class OwnershipFigures
{
    /// <summary>Copies as this node knows of them: its own, and those of peers it is connected with.</summary>
    public static CopyCount Count(PartitionKeeper keeper, ClusterView view)
    {
        // By a number of copies, the partitions that have at least so many.
        PartitionSet[] reaching = [PartitionSet.All, .. Enumerable.Repeat(PartitionSet.None, view.Replicas)];
        foreach (PartitionSet held in keeper.HeldInRegion)
        {
            for (int copies = view.Replicas; copies > 0; copies--)
            {
                reaching[copies] = reaching[copies].Union(reaching[copies - 1].Intersect(held));
            }
        }

        return new CopyCount(Array.FindLastIndex(reaching, static partitions => partitions.IsAll), Limits.Partitions - reaching[^1].Count);
    }

    public static int CountOwned(ClusterView view) => view.Owners.Width == 0 ? 0 : PartitionSet.Where(p => view.Owners.Owns(p, view.Self.Origin.Node)).Count;

    public static IEnumerable<ClusterFigure> Read(PartitionKeeper keeper, int owned, double stalenessSeconds)
    {
        Holding holding = keeper.Holding;
        int missing = keeper.IsPartial ? keeper.Wanted.Except(holding.Held).Count : 0;
        yield return new("partitions_owned", "Partitions that this node owns.", owned);
        yield return new("partitions_held", "Partitions with a complete replica on this node.", holding.Held.Count);
        yield return new("partitions_kept",
            "Partitions with a replica on this node, complete or left over from a migration.", holding.Kept.Count);
        yield return new("partitions_missing", "Partitions assigned to this node that it has not received yet.", missing);
        yield return new("partitions_rebalancing", "Partitions that an owner in this region has not received yet.", keeper.Rebalancing.Count);
        yield return new("partitions_out_of_reach", "Partitions with no reachable replica.",
            keeper.OutOfReach);
        yield return new("partitions_at_risk", "Partitions whose last replica may be on a node that is down.", keeper.AtRisk.Count);
        yield return new("partitions_detached", "Local partitions that track replication with their own version vector.",
            holding.Held.Count - holding.Attached.Count);
        yield return new("partitions_taken_over_total", "Partitions migrated to this node since startup.", keeper.TakenOver);
        yield return new("partitions_dropped_total", "Partitions migrated away since startup.", keeper.Dropped);
        yield return new("partitions_dropping", "Partitions whose keys are being removed from this node.", keeper.Dropping);
        yield return new("worst_staleness_seconds",
            "Time since the most stale partition was last up to date.", stalenessSeconds);
    }
}
