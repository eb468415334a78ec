namespace Marekvs.Abstractions.Crdt;

/// <summary>Folds the oldest stable edits of a <see cref="Cell"/> into its base. That changes neither what readers see
/// nor the digest. It is for the storage engine, which holds the key's lock.</summary>
public sealed class FoldStep
{
    /// <summary>So many take a few milliseconds.</summary>
    private const int EditsMax = 8192;

    private readonly Cell _cell;
    private readonly EditLog _edits;
    private readonly CellDot _base;

    private FoldStep(Cell cell, EditLog edits, HashSet<int> pages)
    {
        (_cell, _edits, Pages) = (cell, edits, pages);
        cell.TryGetBase(out _base);
    }

    /// <summary>The base value, if it is paged.</summary>
    public PagedValue? PagedBase => _base.Paged;

    /// <summary>The indexes of the pages that the step is likely to need, and that are not in memory.</summary>
    public IReadOnlySet<int> Pages { get; }

    /// <summary>Chooses the edits of the next step.</summary>
    /// <param name="cell">The record.</param>
    /// <param name="stable">Every replica has all writes up to here, and this one has all that were concurrent with
    /// them.</param>
    /// <param name="pagesMax">About how many pages the step may bring into memory.</param>
    /// <returns>Null if nothing can be folded yet.</returns>
    public static FoldStep? Plan(Cell cell, Stamp stable, int pagesMax)
    {
        ArgumentNullException.ThrowIfNull(cell);
        if (cell.Edits is not { Pending: [LoggedEdit first, ..] } log || first.Dot.Stamp > stable || cell.IsHiding)
        {
            return null;
        }

        // A fold stands for all values, so for all edits that are older than one of them.
        Stamp through = cell.DotList.Where(static dot => dot.IsLive).Select(static dot => dot.Stamp).DefaultIfEmpty().Max();
        if (through > stable)
        {
            return null;
        }

        cell.TryGetBase(out CellDot value);
        HashSet<int> pages = [];
        (int count, long appended) = (0, 0);
        foreach (LoggedEdit logged in log.Pending)
        {
            bool isFull = count >= EditsMax || pages.Count + (appended / ValuePage.Size) >= pagesMax;
            if (logged.Dot.Stamp > through && (isFull || logged.Dot.Stamp > stable))
            {
                break;
            }

            StringEdit edit = logged.Edit;
            (long from, long to) = edit.Kind switch
            {
                EditKind.Append => (value.Length, value.Length + 1),
                EditKind.Write => (edit.Offset, edit.End),
                EditKind.AddToSketch => (0, Math.Min(value.Length, Limits.LoadedValueBytesMax)),
                _ => (edit.Offset / 8, edit.End),
            };
            for (long page = from / ValuePage.Size; page * ValuePage.Size < to; page++)
            {
                if (value.Paged?.IsResident((int)page) != true)
                {
                    pages.Add((int)page);
                }
            }

            (count, appended, through) = (count + 1, appended + edit.Growth, Stamp.Max(through, logged.Dot.Stamp));
        }

        return new FoldStep(cell, log.Take(count), pages);
    }

    /// <summary>Makes the folded record. A paged base is changed in place, so the old record must not be used again.
    /// Nothing has changed if a page cannot be read or allocated.</summary>
    /// <param name="toPages">Copies a value into new pages.</param>
    public Cell Run(Func<CellDot, PagedValue> toPages)
    {
        ArgumentNullException.ThrowIfNull(toPages);
        VersionVector writes = _edits.Fold?.Writes.Clone() ?? new VersionVector();
        _cell.DotList.FindAll(static dot => dot.IsLive).ForEach(dot => writes.Raise(dot.Origin, dot.Stamp));
        foreach ((Origin origin, _, Stamp last) in _edits.Writers)
        {
            writes.Raise(origin, last);
        }

        ulong hash = _cell.HashOfBase() ^ _edits.Hash;
        CellDot value = EditFold.Name(writes.Newest, hash);

        // The shared evaluation of a short string has the count that PFCOUNT has kept.
        EditEvaluation shared = _edits.Evaluation!;
        EditEvaluation result = _base.Paged is null && _edits.Pending.Count == _cell.PendingEdits ? shared : new();
        lock (shared.Lock)
        {
            result.Update(_edits, hidden: 0, _base, mayRead: true);
            bool isShort = result.Base.Paged is null && result.Length <= Limits.LoadedValueBytesMax;
            value = isShort
                ? value with { Payload = result.ReadAll() }
                : value with { Paged = result.Base.Paged ?? toPages(result.Base) };
            var fold = new EditFold(_cell.FirstWrite, writes.Newest, writes, hash, value);
            Cell folded = _cell.Clone();
            folded.SetEdits(_cell.Edits!.With(fold));
            value.Paged?.Overwrite(result.Overlay, result.Length);
            shared.Rebase(_base, value, _edits);
            return folded;
        }
    }
}
