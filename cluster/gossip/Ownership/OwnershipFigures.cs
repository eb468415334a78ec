using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>What there is to tell of partitions and their copies.</summary>
internal static class OwnershipFigures
{
    /// <summary>Copies as this node knows of them: its own, and those of peers it is connected with.</summary>
    public static CopyCount Count(PartitionKeeper keeper, ClusterView view)
    {
        int least = int.MaxValue;
        int under = 0;
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            int copies = keeper.CopiesOf(partition);
            least = Math.Min(least, copies);
            under += copies < view.Replicas ? 1 : 0;
        }

        return new CopyCount(Math.Min(least, view.Replicas), under);
    }

    /// <summary>How much of what this node shall keep is here.</summary>
    /// <param name="keeper">Knows what is held.</param>
    /// <param name="loaded">Partitions that a bulk load has brought; they are held only once they are compared.</param>
    public static double PercentHere(PartitionKeeper keeper, int loaded)
    {
        int wanted = keeper.Wanted.Count;
        int held = keeper.IsLoading ? 0 : keeper.IsPartial ? keeper.Wanted.Members.Count(keeper.Holding.Held.Contains) : wanted;
        return wanted == 0 ? 100 : 100.0 * Math.Clamp(loaded, held, wanted) / wanted;
    }

    public static IEnumerable<ClusterFigure> Read(PartitionKeeper keeper, ClusterView view, double percentHere, double stalenessSeconds)
    {
        ushort self = view.Self.Origin.Node;
        int owned = view.Owners.Width == 0 ? 0 : PartitionSet.Where(p => view.Owners.Owns(p, self)).Count;
        Holding holding = keeper.Holding;
        int missing = keeper.IsPartial ? keeper.Wanted.Members.Count(p => !holding.Held.Contains(p)) : 0;
        yield return new("partitions_owned", "Partitions this node is an owner of.", owned);
        yield return new("partitions_held", "Partitions of which this node has a complete copy.", holding.Held.Count);
        yield return new("partitions_kept", "Partitions of which this node has a copy, complete or left over.", holding.Kept.Count);
        yield return new("partitions_missing", "Partitions this node shall keep and has not got yet.", missing);
        yield return new("partitions_out_of_reach", "Partitions that only nodes may have which cannot be reached.",
            keeper.OutOfReach);
        yield return new("partitions_detached", "Held partitions with an applied vector of their own.",
            holding.Held.Count - holding.Attached.Count);
        yield return new("partitions_taken_over_total", "Partitions brought in since the start.", keeper.TakenOver);
        yield return new("partitions_dropped_total", "Partitions handed over since the start.", keeper.Dropped);
        yield return new("partitions_dropping", "Partitions whose keys are being removed from this node.", keeper.Dropping);
        yield return new("bootstrap_percent", "How much of what this node shall keep is here.", percentHere);
        yield return new("worst_staleness_seconds",
            "Time since the partition that is farthest behind had everything.", stalenessSeconds);
    }
}
