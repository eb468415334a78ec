using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Decides whether the tombstone of a record may be purged, be it in memory or in the store.
/// <list type="bullet">
/// <item>A removed dot goes once the applied vector covers it.</item>
/// <item>A final removal goes once it is stable.</item>
/// <item>A counter reset goes once it is stable and its origin is active: an absent one may add to the slot.</item>
/// <item>Outside the partitions that this node has whole, a tombstone goes once the owners have it.</item>
/// </list>
/// </summary>
internal sealed class PurgeRule(CausalContext context)
{
    /// <summary>Whether something that has ended may be purged: every connected member has passed its end, and no
    /// absent member can know it.</summary>
    /// <param name="since">The timestamp of its first write.</param>
    /// <param name="end">Unix milliseconds.</param>
    /// <remarks>The absent members are checked twice, since one may leave or return between the two reads.</remarks>
    public bool MayPurge(Stamp since, long end) =>
        IsUnknownToAbsent(since) && end <= context.ReapedThrough && IsUnknownToAbsent(since);

    /// <summary>Takes the tombstones that may be purged out of a record.</summary>
    public void Prune(Cell cell, ushort partition)
    {
        bool isCovered(Dot dot) =>
            context.Faults.HasFlag(ReplicationFault.ForgetTombstones) || context.IsSettled(partition, dot);
        cell.Prune(isCovered, context.StableIn(partition), origin => context.IsActive(partition, origin));
    }

    /// <summary>The same for a record of a key that may be a cached one.</summary>
    public void Prune(Cell cell, KeyEntry entry)
    {
        ushort partition = entry.Partition;
        if (context.Presence.IsWhole(partition))
        {
            Prune(cell, partition);
            return;
        }

        bool isKnown = context.Presence.IsSeen(entry);
        if (isKnown && cell.Slots.Count > 0)
        {
            // Increments reach a cached key only through an owner, which has joined them with the resets.
            cell.Prune(static _ => true, Stamp.Latest);
        }
        else
        {
            cell.Prune(
                _ => isKnown, context.StableIn(partition), origin => context.Cluster.IsActive(partition, origin));
        }

        if (isKnown)
        {
            context.Presence.NoteDropped(entry);
        }
    }

    /// <summary>Nothing is stable in a replay. But a node without peers has nobody to keep its own resets for.</summary>
    public void PruneInReplay(Cell cell, ushort partition)
    {
        if (context.IsReplaying && context.Presence.IsHeld(partition) && !context.HasPeers)
        {
            cell.Prune(static _ => false, Stamp.Latest, origin => origin.Node == context.Origin.Node);
        }
    }

    /// <summary>Whether the oldest row of a group is due.</summary>
    public bool MayPurgeSome(TombstoneGroup group) => IsDue(group.Partition, group.Origin, group.Oldest);

    public bool MayPurge(TombstoneRow row)
    {
        // A stable deadline need not be final yet.
        (ushort partition, Stamp stamp) = (row.Key.Partition, row.Stamp);
        bool isOpen = row.IsOfDoubt && context.Presence.IsWhole(partition) &&
            stamp.UnixMilliseconds > context.ReapedThrough;
        return !isOpen && IsDue(partition, row.Key.Origin, stamp);
    }

    private bool IsUnknownToAbsent(Stamp since) =>
        context.AbsentKnowThrough is var known && (known == Stamp.Zero || since > known);

    private bool IsDue(ushort partition, Origin origin, Stamp stamp) =>
        !context.Presence.IsWhole(partition) ||
        (stamp <= context.StableIn(partition) && (origin == default || context.IsActive(partition, origin)));
}
