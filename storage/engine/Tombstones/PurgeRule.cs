using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Decides what may be purged, be it in memory or in the store: <b>what every connected member has applied, and no
/// absent member can know.</b> That holds for expired content, final removals, counter resets and flushes.
/// <list type="bullet">
/// <item>A removed dot needs no other node: it goes once the applied vector covers it.</item>
/// <item>A counter reset also waits while its origin writes to the partition without holding it.</item>
/// <item>Outside the partitions that this node has whole, a tombstone goes once the owners have it.</item>
/// </list>
/// </summary>
internal sealed class PurgeRule(CausalContext context)
{
    /// <summary>Flushes up to here may be purged. Each concerns all that an absent member knows.</summary>
    public Stamp FlushesThrough => BoundsIn(JournalEntry.EveryPartition) is var (stable, known) && known == Stamp.Zero
        ? stable
        : Stamp.Zero;

    /// <summary>Whether something that has ended may be purged: every connected member has passed its end, and no
    /// absent member can know it.</summary>
    /// <param name="since">The timestamp of its first write.</param>
    /// <param name="end">Unix milliseconds.</param>
    /// <remarks>The absent members are checked twice, since one may leave or return between the two reads.</remarks>
    public bool MayPurge(Stamp since, long end) =>
        IsUnknownToAbsent(since) && end <= context.ReapedThrough && IsUnknownToAbsent(since);

    /// <summary>The same within a key, whose partition may lag.</summary>
    public bool MayPurge(KeyEntry entry, Stamp since, long end) => MayPurge(since, end) && end <= context.ReapedThroughOf(entry);

    /// <summary>Whether an expired key may be purged whole.</summary>
    public bool MayPurge(KeyEntry entry) => MayPurge(entry, entry.Oldest, entry.Deadline);

    /// <summary>Takes the tombstones that may be purged out of a record.</summary>
    public void Prune(Cell cell, ushort partition)
    {
        bool isCovered(Dot dot) =>
            context.Faults.HasFlag(ReplicationFault.ForgetTombstones) || context.IsSettled(partition, dot);
        (Stamp stable, Stamp known) = BoundsIn(partition);
        cell.Prune(isCovered, stable, origin => context.IsActive(partition, origin), known);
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
            // The owners retain it for absent members, once they have it.
            (Stamp stable, Stamp known) = BoundsIn(partition);
            known = isKnown ? Stamp.Zero : known;
            cell.Prune(_ => isKnown, stable, origin => context.Cluster.IsActive(partition, origin), known);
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

    /// <summary>Whether a group may have a row that is due.</summary>
    public bool MayPurgeSome(TombstoneGroup group) => !context.Presence.IsWhole(group.Partition) ||
        IsDue(group.Partition, group.Origin, group.LatestSince, group.Oldest);

    public bool MayPurge(TombstoneRow row) =>
        !context.Presence.IsWhole(row.Key.Partition) || IsDue(row.Key.Partition, row.Key.Origin, row.Since, row.Stamp);

    /// <summary>Whether a final removal or a counter reset may be purged.</summary>
    /// <param name="partition">Its partition.</param>
    /// <param name="origin">The origin of the counter slot; zero for a final removal.</param>
    /// <param name="since">The first write that it concerns.</param>
    /// <param name="stamp">Its own timestamp.</param>
    public bool IsDue(ushort partition, Origin origin, Stamp since, Stamp stamp) =>
        BoundsIn(partition) is var (stable, known) && stamp <= stable && IsUnknown(Stamp.Min(since, stable), known) &&
        (origin == default || context.IsActive(partition, origin));

    /// <summary>Whether a record has a final removal or a counter reset that stays for an absent member.</summary>
    public bool IsRetained(Cell cell) =>
        cell.Slots.Any(slot => !slot.IsPresent && !IsUnknownToAbsent(slot.Generation)) ||
        cell.Dots.Any(dot => dot.State == DotState.Final && !IsUnknownToAbsent(dot.Inserted));

    /// <summary>Whether the delete of a key stays, because elements whose anchors it covers may still arrive.</summary>
    public bool IsRetained(PendingClear delete) => delete.Vector.AnchorsSince != Stamp.Zero &&
        !IsDue(delete.Partition, origin: default, delete.Vector.AnchorsSince, delete.Stamp);

    public bool IsUnknownToAbsent(Stamp since) => IsUnknown(since, context.AbsentKnowThrough);

    private static bool IsUnknown(Stamp since, Stamp known) => known == Stamp.Zero || since > known;

    /// <summary>Reads what is stable and what absent members can know, so that both hold together.</summary>
    private (Stamp Stable, Stamp Known) BoundsIn(ushort partition)
    {
        Stamp before = context.AbsentKnowThrough;
        return (context.StableIn(partition), Stamp.Max(before, context.AbsentKnowThrough));
    }
}
