namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// The current life of a key or field, which follows from its <see cref="CellDeadline"/> entries without a clock.
/// Entries that overlap are one life, with the longest deadline. A life has ended once anything is stamped after it.
/// Its content is then hidden, until a late renewal makes the lives overlap.
/// </summary>
/// <param name="Cut">Content stamped up to here belongs to ended lives; zero if there are none.</param>
/// <param name="Since">When it began; <see cref="Stamp.Latest"/> if it has neither content nor entries.</param>
/// <param name="End">Its last stamp; <see cref="Stamp.Latest"/> without a deadline.</param>
/// <param name="Deadline">Unix milliseconds, or <see cref="Cell.NoDeadline"/>.</param>
public readonly record struct Life(Stamp Cut, Stamp Since, Stamp End, long Deadline)
{
    private const int EntriesOnStack = 8;

    /// <summary>The expiry entry of a write that belongs to this life.</summary>
    /// <param name="dot">The write.</param>
    /// <param name="deadline">The deadline that it sets or carries.</param>
    public CellDeadline EntryOf(Dot dot, long deadline) =>
        new(dot.Origin, dot.Stamp, deadline) { Since = Stamp.Min(dot.Stamp, Stamp.Max(Since, new Stamp(Cut.Value + 1))) };

    /// <summary>Walks the lives of a cell from the oldest to the last.</summary>
    internal static Life Of(Cell cell)
    {
        int count = cell.DeadlineList.Count + cell.DotList.Count;
        Span<CellDeadline> buffer = count <= EntriesOnStack ? stackalloc CellDeadline[count] : new CellDeadline[count];

        for (Stamp cut = cell.HiddenThrough; ;)
        {
            (Stamp oldest, Stamp newest) = cell.ContentAfter(cut);
            Span<CellDeadline> entries = buffer[..Collect(cell, cut, buffer)];
            if (entries.IsEmpty)
            {
                return new Life(cut, oldest, Stamp.Latest, Cell.NoDeadline);
            }

            (Stamp since, Stamp reach, Stamp end, long deadline) = (entries[0].Since, default, default, long.MinValue);
            int next = 0;
            do
            {
                CellDeadline entry = entries[next++];
                (reach, end) = (Stamp.Max(reach, entry.Reach), Stamp.Max(end, entry.End));
                deadline = Math.Max(deadline, entry.Deadline);
            }
            while (next < entries.Length && entries[next].Since <= reach);

            Stamp ended = next < entries.Length ? Stamp.Min(end, new Stamp(entries[next].Since.Value - 1))
                : newest > end ? end
                : Stamp.Min(cell.PreviousEnd, new Stamp(Math.Max(1, since.Value) - 1));
            if (ended <= cut)
            {
                return new Life(cut, Stamp.Min(since, oldest), end, deadline);
            }

            cut = ended;
        }
    }

    /// <summary>Lists the entries that count after a cut, by their start. Of concurrent values, only the visible one
    /// has its own TTL counted, unless it has kept that of another. A value without an entry has none.</summary>
    private static int Collect(Cell cell, Stamp cut, Span<CellDeadline> entries)
    {
        bool hasWinner = cell.TryFindWinner(cut, out CellDot winner);
        bool countsAll = hasWinner && (winner.State == DotState.LiveUnion ||
            (cell.FindDeadline(winner.Origin) is >= 0 and int own && cell.DeadlineList[own].KeptFrom != Stamp.Zero));
        bool hasLost(in CellDot dot) => dot.IsLive && dot.Stamp > cut && dot.Dot != winner.Dot && !countsAll;
        bool counts(in CellDeadline entry) => entry.IsLive && entry.Reach > cut && entry.Stamp > cell.HiddenThrough &&
            !(hasWinner && cell.FindDot(entry.Origin) is >= 0 and int at && cell.DotList[at].Stamp == entry.Stamp && hasLost(cell.DotList[at]));

        int count = 0;
        foreach (CellDot dot in cell.DotList)
        {
            if (dot.IsLive && dot.Stamp > cut && !hasLost(dot) && cell.FindDeadline(dot.Origin) < 0)
            {
                entries[count++] = new CellDeadline(dot.Origin, dot.Stamp, Cell.NoDeadline);
            }
        }

        foreach (CellDeadline entry in cell.DeadlineList)
        {
            if (!entry.IsCarried && entry.KeptFrom == Stamp.Zero && counts(entry))
            {
                entries[count++] = entry;
            }
        }

        Span<CellDeadline> set = entries[..count];
        set.Sort(BySince);
        foreach (CellDeadline entry in cell.DeadlineList)
        {
            if ((entry.IsCarried || entry.KeptFrom != Stamp.Zero) && counts(entry) && entry.Stamp > cut &&
                !IsFalseStart(entry, cell) && !TryOverride(entry, set))
            {
                entries[count++] = entry;
            }
        }

        entries[..count].Sort(BySince);
        return count;
    }

    /// <summary>Whether an entry marks the start of a life, although another has carried the previous one beyond it.
    /// </summary>
    private static bool IsFalseStart(CellDeadline entry, Cell cell) => entry.IsMarker && cell.DeadlineList.Exists(
        other => other is { IsLive: true, IsCarried: true, IsMarker: false } &&
            other.Since <= cell.PreviousEnd && other.Stamp > cell.PreviousEnd && other.Reach >= entry.Stamp);

    /// <summary>Finds the first set entry that overrides a repeated one, and extends it back to the start of that.</summary>
    private static bool TryOverride(in CellDeadline repeated, Span<CellDeadline> set)
    {
        foreach (ref CellDeadline entry in set)
        {
            if (entry.Stamp > repeated.KeptFrom && repeated.Stamp <= entry.End && entry.Since <= repeated.Reach)
            {
                entry = entry with { Since = Stamp.Min(entry.Since, repeated.Since) };
                return true;
            }
        }

        return false;
    }

    private static int BySince(CellDeadline left, CellDeadline right) => left.Since.CompareTo(right.Since);
}
