using System.Runtime.InteropServices;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// The rule for updates: <b>an update names the write that it continues, its root, and is removed with that write.</b>
/// Otherwise it is a write like any other, with its own dot, mark and deadline.
/// </summary>
/// <remarks>
/// <para>
/// An update replaces the dot of its root, so a removed dot does not show that the root is gone. Two things do:
/// an entry of the root's origin, as new as the root or newer, that does not name it; and a replica that has applied
/// the root and holds nothing that continues it. Neither needs a tombstone beyond those that any removal leaves.
/// </para>
/// <para>
/// Of the values, increments and edits that it sees, an update continues the one with the newest root and removes the
/// others. So two updates never remove each other's roots.
/// </para>
/// </remarks>
public static class CellRoots
{
    /// <summary>Turns the delta of a write into that of an update.</summary>
    /// <param name="delta">The result of <see cref="CellDelta.Put"/>; changed in place.</param>
    /// <param name="current">What the writer sees. If that is nothing, the delta stays as it is.</param>
    public static void MakeUpdate(Cell delta, Cell current)
    {
        ArgumentNullException.ThrowIfNull(delta);
        ArgumentNullException.ThrowIfNull(current);
        bool isValue(Dot write) => current.DotList.Exists(dot => dot.Dot == write);
        Dot root = current.DotList.Where(dot => current.Shows(dot)).Select(static dot => RootOf(dot))
            .Concat(current.SlotList.Where(slot => current.Shows(slot)).Select(static slot => RootOf(slot)))
            .Concat(current.EditDots.Where(edit => edit.Stamp > current.Cut && !isValue(edit)))
            .DefaultIfEmpty().Max();
        foreach (ref CellDot dot in CollectionsMarshal.AsSpan(delta.DotList))
        {
            if (dot.IsLive || dot.Origin == root.Origin)
            {
                dot = dot with { Root = root };
            }
        }
    }

    /// <summary>Removes the updates whose roots another replica has applied and no longer holds.</summary>
    /// <param name="cell">A state or a delta; changed in place.</param>
    /// <param name="other">The other replica's whole state of the record.</param>
    /// <param name="isApplied">Whether the other replica's applied vector covers a dot.</param>
    public static void RemoveRootless(Cell cell, Cell other, Func<Dot, bool> isApplied)
    {
        ArgumentNullException.ThrowIfNull(cell);
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(isApplied);
        for (int i = 0; i < cell.DotList.Count; i++)
        {
            if (cell.DotList[i] is { IsUpdate: true, Root: var root } && !Holds(other, root) && isApplied(root))
            {
                cell.DotList[i] = Remove(cell, cell.DotList[i]);
            }
        }
    }

    /// <summary>Applies the rule between a cell and a dot that is about to be joined into it.</summary>
    /// <returns>The dot, or its tombstone.</returns>
    internal static CellDot Meet(Cell cell, CellDot dot)
    {
        if (dot.HasRoot && cell.FindDot(dot.Root.Origin) is >= 0 and int at && Removes(cell.DotList[at], dot.Root))
        {
            dot = Remove(cell, dot);
        }

        foreach (ref CellDot held in CollectionsMarshal.AsSpan(cell.DotList))
        {
            if (held.HasRoot && Removes(dot, held.Root))
            {
                held = Remove(cell, held);
            }
        }

        return dot;
    }

    /// <summary>Adds the tombstones of a record's roots to its removal. Any increment can be a root.</summary>
    internal static void AddTombstones(Cell delta, Cell current)
    {
        foreach (ref readonly CellDot dot in CollectionsMarshal.AsSpan(current.DotList))
        {
            if (dot.IsUpdate)
            {
                delta.AddDot(TombstoneOf(dot.Root));
            }
        }

        foreach (ref readonly CounterSlot slot in CollectionsMarshal.AsSpan(current.SlotList))
        {
            if (slot.IsPresent)
            {
                delta.AddDot(TombstoneOf(RootOf(slot)));
            }
        }
    }

    /// <summary>Drops the updates whose roots the vector of a delete covers.</summary>
    internal static void Clear(Cell cell, VersionVector clear)
    {
        for (int i = cell.DotList.Count - 1; i >= 0; i--)
        {
            if (cell.DotList[i] is { IsUpdate: true } update && clear.Covers(update.Root))
            {
                cell.DotList.RemoveAt(i);
                if (FindDeadline(cell, update) is >= 0 and int at)
                {
                    cell.DeadlineList.RemoveAt(at);
                }
            }
        }
    }

    /// <summary>The tombstone of a dot that another state has replaced: by an update, or by anything else.</summary>
    internal static CellDot ReplacedIn(Cell other, in CellDot dot)
    {
        Dot root = RootOf(dot);
        return TombstoneOf(dot.Dot) with { Root = root.Origin == dot.Origin && Holds(other, root) ? root : default };
    }

    /// <summary>The tombstone of edits that another state has replaced: by an update, or by anything else.</summary>
    internal static CellDot ReplacedIn(Cell other, Dot edit) => TombstoneOf(edit) with
    {
        Root = other.DotList.Where(dot => dot.IsUpdate && dot.Root.Origin == edit.Origin)
            .Select(static dot => dot.Root).DefaultIfEmpty().Max(),
    };

    private static Dot RootOf(in CellDot dot) => dot.HasRoot || !dot.HasPayload ? dot.Root : dot.Dot;

    private static Dot RootOf(in CounterSlot slot) => new(slot.Updated, slot.Origin);

    private static bool Removes(in CellDot entry, Dot root) =>
        entry.Origin == root.Origin && entry.Stamp >= root.Stamp && entry.State != DotState.Added &&
        RootOf(entry) != root;

    /// <summary>Whether a root, or an update of it, is live in a state.</summary>
    /// <param name="cell">The state.</param>
    /// <param name="root">A value, an increment or an edit.</param>
    public static bool Holds(Cell cell, Dot root)
    {
        ArgumentNullException.ThrowIfNull(cell);
        return cell.DotList.Exists(dot => dot.IsLive && RootOf(dot) == root) ||
            cell.HasEdit(root) || (cell.Edits?.Fold is { } fold && fold.First <= root && cell.IsFolded(root)) ||
            (cell.FindSlot(root.Origin) is { } slot &&
                slot.Generation <= root.Stamp && slot.ResetAt < root.Stamp && root.Stamp <= slot.Updated);
    }

    /// <summary>The tombstone of a value that says nothing about its root: the write that replaces it does.</summary>
    internal static CellDot Replaced(in CellDot dot) =>
        TombstoneOf(dot.Dot) with { Root = RootOf(dot).Origin == dot.Origin ? RootOf(dot) : default };

    /// <summary>Removes the deadline that came with a dot.</summary>
    /// <returns>The dot's tombstone.</returns>
    private static CellDot Remove(Cell cell, in CellDot dot)
    {
        if (FindDeadline(cell, dot) is >= 0 and int at)
        {
            cell.DeadlineList[at] = cell.DeadlineList[at] with { Deadline = Cell.DeadDeadline };
        }

        return TombstoneOf(dot.Dot);
    }

    private static int FindDeadline(Cell cell, in CellDot dot) =>
        cell.FindDeadline(dot.Origin) is >= 0 and int at && cell.DeadlineList[at].Stamp == dot.Stamp ? at : -1;

    private static CellDot TombstoneOf(Dot dot) => new(dot.Origin, dot.Stamp, DotState.Dead, default);
}
