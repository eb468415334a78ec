namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// The causal join of anti-entropy: keeps what both hold and what the other side has not seen; "you do not have it, yet
/// your applied vector covers it" means you deleted it.
/// </summary>
public static class CausalJoin
{
    /// <summary>Joins the states of two replicas.</summary>
    /// <param name="mine">This side's state, or null.</param>
    /// <param name="theirs">The other side's state, or null.</param>
    /// <param name="myApplied">Whether this side's applied vector covers a dot.</param>
    /// <param name="theirApplied">Whether the other side's vector, taken before its state was read, covers a dot.
    /// </param>
    /// <param name="now">A fresh stamp of this side; slots found reset carry it as version.</param>
    /// <returns>The joined state; neither input is changed.</returns>
    public static Cell Of(
        Cell? mine, Cell? theirs, Func<Dot, bool> myApplied, Func<Dot, bool> theirApplied, Stamp now)
    {
        ArgumentNullException.ThrowIfNull(myApplied);
        ArgumentNullException.ThrowIfNull(theirApplied);
        Cell left = mine?.Clone() ?? new Cell();
        Cell right = theirs?.Clone() ?? new Cell();
        Cell leftBefore = left.Clone();
        KillUnknown(left, right, theirApplied, now);
        KillUnknown(right, leftBefore, myApplied, now);
        left.Join(right);
        return left;
    }

    private static void KillUnknown(Cell cell, Cell other, Func<Dot, bool> otherApplied, Stamp now)
    {
        CellRoots.RemoveRootless(cell, other, otherApplied);
        for (int i = 0; i < cell.DotList.Count; i++)
        {
            CellDot dot = cell.DotList[i];
            int at = other.FindDot(dot.Origin);
            bool same = at >= 0 && other.DotList[at].Stamp == dot.Stamp &&
                other.DotList[at].State is not (DotState.Dead or DotState.Added);
            if (dot.State != DotState.Dead && !same && otherApplied(dot.Dot))
            {
                cell.DotList[i] = CellRoots.ReplacedIn(other, dot);
            }
        }

        cell.RemoveEditsMissingFrom(other, otherApplied);
        foreach (CellDeadline entry in cell.DeadlineList.ToArray())
        {
            if (entry.IsLive && !Keeps(other, entry) && otherApplied(new Dot(entry.Stamp, entry.Origin)))
            {
                cell.AddDeadline(entry with { Deadline = Cell.DeadDeadline });
            }
        }

        cell.DropPurgedTotals(other, otherApplied);

        for (int i = 0; i < cell.SlotList.Count; i++)
        {
            CounterSlot slot = cell.SlotList[i];
            CounterSlot? theirs = other.FindSlot(slot.Origin);
            bool newer = theirs is not { } known || slot.Generation > known.Generation ||
                (slot.Generation == known.Generation && slot.Updated > known.Updated);
            if (newer && slot.IsPresent && otherApplied(new Dot(slot.Updated, slot.Origin)))
            {
                cell.SlotList[i] = slot.Reset();
                cell.Version = Stamp.Max(cell.Version, now);
            }
        }
    }

    /// <summary>Whether the other side has not removed an entry. Removing a carried one would have removed its origin's
    /// set entry too. One that a later entry has replaced is left to the join, which keeps the end of its life.</summary>
    private static bool Keeps(Cell other, in CellDeadline entry)
    {
        int at = other.FindDeadline(entry.Origin);
        CellDeadline? set = at >= 0 && other.DeadlineList[at].IsLive ? other.DeadlineList[at] : null;
        return entry.IsCarried
            ? set is not null || (other.FindDeadline(entry.Origin, isCarried: true) is >= 0 and int carried &&
                other.DeadlineList[carried].Stamp >= entry.Stamp)
            : set?.Stamp >= entry.Stamp;
    }
}
