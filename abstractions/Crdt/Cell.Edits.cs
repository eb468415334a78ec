namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// The rule for strings: <b>readers see the visible value, or an empty string, with the edits applied in the order of
/// their dots.</b> Edits are an add-wins set, and a dot removes the edits of its origin up to its own timestamp. So the
/// tombstones of a removal are those of any other record.
/// </summary>
public sealed partial class Cell
{
    /// <summary>Whether it has edits, folded or not.</summary>
    public bool HasEdits => Edits is not null;

    /// <summary>The number of edits that are not folded.</summary>
    public int PendingEdits => Edits?.Pending.Count ?? 0;

    /// <summary>Their encoded size.</summary>
    public long PendingEditBytes => Edits?.Bytes ?? 0;

    /// <summary>The timestamp of the oldest of them; <see cref="Stamp.Latest"/> if there is none.</summary>
    public Stamp OldestPendingEdit => PendingEdits > 0 ? Edits!.Pending[0].Dot.Stamp : Stamp.Latest;

    /// <summary>The value with the stable edits folded in, or null. Its dot has no origin, and only names its bytes.
    /// </summary>
    public CellDot? Folded => Edits?.Fold?.Value;

    /// <summary>Everything that can have a payload: <see cref="Dots"/> and <see cref="Folded"/>.</summary>
    public IReadOnlyList<CellDot> Values => Folded is { } folded ? [.. _dots, folded] : _dots;

    /// <summary>The oldest and the newest edits of each origin. A vector covers all edits if it covers these.</summary>
    public IEnumerable<Dot> EditDots => Edits is null ? [] : ListEditDots(Edits);

    /// <summary>What readers see, if that includes pending edits.</summary>
    public EditedString? Edited => PendingEdits > 0 && CountHiddenEdits() is var hidden && hidden < PendingEdits
        ? new EditedString(Edits!, hidden, TryGetBase(out CellDot value) ? value : default)
        : null;

    /// <summary>The write that began the visible string: its base value, or else its first edit. Folding does not
    /// change it.</summary>
    public Dot FirstWrite => ShowsFold ? Edits!.Fold!.First
        : TryGetVisible(out CellDot value) ? value.Dot
        : CountHiddenEdits() is var hidden && hidden < PendingEdits ? Edits!.Pending[hidden].Dot
        : default;

    /// <summary>Null for none.</summary>
    internal EditLog? Edits { get; private set; }

    private bool ShowsFold => Edits?.Fold is { } fold && fold.Through > Cut;

    /// <summary>The value that the pending edits apply to: <see cref="Folded"/>, or else the visible dot.</summary>
    /// <param name="value">The value.</param>
    /// <returns>False if there is none.</returns>
    public bool TryGetBase(out CellDot value)
    {
        value = ShowsFold ? Edits!.Fold!.Value : default;
        return value.IsLive || TryGetVisible(out value);
    }

    /// <summary>Whether <see cref="Folded"/> stands for a write, which then has no payload of its own.</summary>
    /// <param name="dot">The write.</param>
    public bool IsFolded(Dot dot) => dot.Origin != default && dot.Stamp <= Edits?.Fold?.Through;

    /// <summary>Whether this has folded more edits into the same string than another state has.</summary>
    /// <param name="other">The other state.</param>
    public bool IsFoldedBeyond(Cell other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Edits?.Fold is { } mine && other.Edits?.Fold is { } theirs && mine.First == theirs.First &&
            mine.Through > theirs.Through;
    }

    /// <summary>Whether a write is a pending edit.</summary>
    /// <param name="dot">The write.</param>
    public bool HasEdit(Dot dot) => Edits?.Has(dot) == true;

    /// <summary>The timestamp of an origin's newest edit up to a bound, for a tombstone; null if there is none.</summary>
    /// <param name="bound">The origin and the bound.</param>
    public Stamp? LastEditThrough(Dot bound) =>
        (Edits?.Pending ?? []).Select(static edit => edit.Dot).Concat(EditDots)
            .Where(edit => edit.Origin == bound.Origin && edit.Stamp <= bound.Stamp).Max(static edit => (Stamp?)edit.Stamp);

    /// <summary>The number of pending edits that readers do not see. They are the oldest.</summary>
    internal int CountHiddenEdits() => Edits?.CountThrough(Cut) ?? 0;

    /// <summary>What the fold contributes to the digest, or else the patches of the values that it will replace.</summary>
    internal ulong HashOfBase() => Edits?.Fold?.Hash ??
        _dots.Aggregate(0UL, static (hash, dot) => hash ^ ((dot.PatchDigest + (ulong)dot.Length) ?? 0));

    /// <summary>Replaces the edits, apart from those that a dot removes.</summary>
    internal void SetEdits(EditLog? log)
    {
        log = log?.Without(edit => FindDot(edit.Origin) is >= 0 and int at && edit.Stamp <= _dots[at].Stamp);
        if (log?.Fold is { } fold)
        {
            bool isRemoved = _dots.Exists(dot => fold.IsRemovedBy(dot));
            log = isRemoved ? log with { Fold = null } : log;
            for (int i = 0; i < _dots.Count; i++)
            {
                // The digest covers the payload of a union, so that stays.
                if (_dots[i] is { IsLive: true } dot && dot.Stamp <= fold.Through)
                {
                    _dots[i] = isRemoved ? CellRoots.Replaced(dot)
                        : dot.State == DotState.LiveUnion ? dot
                        : dot with { Payload = default, Patched = null, Paged = null };
                }
            }
        }

        Edits = log is { IsEmpty: false } ? log : null;
    }

    /// <summary>Adds the tombstones of the edits to the delta of a removal.</summary>
    internal void AddEditTombstones(Cell delta)
    {
        foreach (Dot edit in EditDots)
        {
            delta.AddDot(new CellDot(edit.Origin, edit.Stamp, DotState.Dead, default));
        }
    }

    /// <summary>Removes the edits that another replica has applied and no longer holds.</summary>
    /// <remarks>A removal takes an origin's oldest edits. So a missing edit after one that is held was not removed.
    /// </remarks>
    internal void RemoveEditsMissingFrom(Cell other, Func<Dot, bool> otherApplied)
    {
        if (Edits is null)
        {
            return;
        }

        var removed = new VersionVector();
        IEnumerable<Dot> edits = Edits.Pending.Select(static edit => edit.Dot);
        foreach (Dot edit in Edits.Fold is { } fold ? edits.Prepend(fold.First) : edits)
        {
            if (!other.HoldsWriteThrough(edit) && !other.IsFolded(edit) && otherApplied(edit))
            {
                removed.Raise(edit.Origin, edit.Stamp);
            }
        }

        foreach ((Origin origin, Stamp stamp) in removed.Entries)
        {
            AddDot(CellRoots.ReplacedIn(other, new Dot(stamp, origin)));
        }
    }

    private static IEnumerable<Dot> ListEditDots(EditLog log)
    {
        IEnumerable<Dot> pending = log.Writers.SelectMany(
            static writer => (Dot[])[new(writer.First, writer.Origin), new(writer.Last, writer.Origin)]);
        return log.Fold is { } fold
            ? fold.Writes.Entries.Select(static entry => new Dot(entry.Value, entry.Key)).Append(fold.First).Concat(pending)
            : pending;
    }

    /// <summary>The oldest and the newest timestamp of the edits after a cut.</summary>
    private (Stamp Oldest, Stamp Newest) EditsAfter(Stamp cut)
    {
        (Stamp oldest, Stamp newest) = (Stamp.Latest, Stamp.Zero);
        if (Edits is { Pending.Count: > 0 } log && log.Pending[^1].Dot.Stamp > cut)
        {
            (oldest, newest) = (log.Pending[log.CountThrough(cut)].Dot.Stamp, log.Pending[^1].Dot.Stamp);
        }

        return Edits?.Fold is { } fold && fold.Through > cut
            ? (Stamp.Max(fold.First.Stamp, new Stamp(cut.Value + 1)), Stamp.Max(newest, fold.Through))
            : (oldest, newest);
    }

    private void PurgeEdits(Stamp cut)
    {
        if (Edits is not null && !ShowsFold)
        {
            DropEdits(edit => edit.Stamp <= cut);
        }
    }

    /// <summary>Whether it holds that write, or an earlier one of its origin.</summary>
    private bool HoldsWriteThrough(Dot dot) =>
        (FindDot(dot.Origin) is >= 0 and int at && _dots[at].IsLive && _dots[at].Stamp <= dot.Stamp) ||
        Edits?.Fold?.Writes[dot.Origin] > Stamp.Zero ||
        Edits?.Writers.Any(writer => writer.Origin == dot.Origin && writer.First <= dot.Stamp) == true;

    /// <summary>Joins in the edits of a state whose dots have been joined.</summary>
    private void JoinEdits(EditLog? other)
    {
        // Each side first loses what the dots remove, or a removed fold could replace the other one.
        ApplyDotsToEdits();
        if (other is not null)
        {
            EditLog? mine = Edits;
            SetEdits(other);
            SetEdits(Edits is null ? mine : mine?.Join(Edits) ?? Edits);
        }
    }

    private void ApplyDotsToEdits()
    {
        if (Edits is not null)
        {
            SetEdits(Edits);
        }
    }

    /// <summary>Drops edits without leaving tombstones. The fold goes with its first write, and takes the
    /// values along that it stands for.</summary>
    /// <param name="isCovered">If it holds for a dot, it holds for the earlier ones of that origin.</param>
    private void DropEdits(Func<Dot, bool> isCovered)
    {
        EditLog? log = Edits?.Without(isCovered);
        if (log?.Fold is { } fold && isCovered(fold.First))
        {
            _dots.RemoveAll(dot => dot.IsLive && dot.Stamp <= fold.Through);
            log = log with { Fold = null };
        }

        Edits = log is { IsEmpty: false } ? log : null;
    }

    /// <summary>Drops the fold and the values that it stands for, from a state whose folded bytes are not at hand.</summary>
    public void DropFold()
    {
        if (Edits?.Fold is { } fold)
        {
            DropEdits(dot => dot == fold.First);
        }
    }

    private void ChangeFold(Func<CellDot, CellDot> change)
    {
        if (Edits?.Fold is { } fold)
        {
            Edits = Edits with { Fold = fold with { Value = change(fold.Value) } };
        }
    }
}
