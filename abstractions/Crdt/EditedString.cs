namespace Marekvs.Abstractions.Crdt;

/// <summary>What readers see of a <see cref="Cell"/> with pending edits. It is for the storage engine. A member that
/// needs a missing page of the base value reads it on the calling thread.</summary>
public readonly struct EditedString
{
    private readonly EditLog _log;
    private readonly int _hidden;
    private readonly CellDot _base;

    internal EditedString(EditLog log, int hidden, CellDot value) => (_log, _hidden, _base) = (log, hidden, value);

    /// <summary>The base value, if it is paged.</summary>
    public PagedValue? PagedBase => _base.Paged;

    /// <summary>About its <see cref="Length"/>, which is not computed for that.</summary>
    public int EstimatedLength => _log.EstimateLength(_base.Length);

    /// <summary>Its length in bytes.</summary>
    public int Length
    {
        get
        {
            lock (_log.Evaluation!.Lock)
            {
                return Evaluate().Length;
            }
        }
    }

    /// <summary>Applies the edits as far as the pages in memory allow.</summary>
    /// <returns>Null, or the bytes of <see cref="PagedBase"/> that the next edit reads.</returns>
    public Range? Prepare()
    {
        lock (_log.Evaluation!.Lock)
        {
            return _log.Evaluation.Update(_log, _hidden, _base, mayRead: false);
        }
    }

    /// <summary>Reads bytes up to the end of their page.</summary>
    /// <param name="offset">The first byte.</param>
    /// <param name="end">Where to stop at the latest, within <see cref="Length"/>.</param>
    public ReadOnlySpan<byte> Read(int offset, int end)
    {
        lock (_log.Evaluation!.Lock)
        {
            return Evaluate().Read(offset, end);
        }
    }

    /// <summary>The whole string. Bytes that are written into a short one last until its next edit.</summary>
    public byte[] ReadAll()
    {
        lock (_log.Evaluation!.Lock)
        {
            return Evaluate().ReadAll();
        }
    }

    /// <summary>A copy of what the edits have written, which needs no lock.</summary>
    /// <param name="value">The value that it applies to, and that is followed by zeros.</param>
    public StringOverlay Snapshot(out CellDot value)
    {
        lock (_log.Evaluation!.Lock)
        {
            value = Evaluate().Base;
            return new StringOverlay(_log.Evaluation.Overlay);
        }
    }

    /// <summary>Compares it with an earlier state of its record.</summary>
    /// <param name="before">That state.</param>
    /// <param name="reordered">Gets the number of earlier edits that new ones were inserted before.</param>
    /// <returns>The ranges that may differ; null unless only edits were added.</returns>
    public List<Range>? RangesChangedSince(Cell before, out int reordered)
    {
        ArgumentNullException.ThrowIfNull(before);
        reordered = 0;
        EditLog old = before.Edits ?? EditLog.Empty;
        int hidden = before.CountHiddenEdits();
        before.TryGetBase(out CellDot value);
        if (hidden != _hidden || !EditEvaluation.IsSame(value, _base) || EstimatedLength == Limits.ValueBytesMax)
        {
            return null;
        }

        int count = old.Pending.Count - hidden;
        int common = EditEvaluation.CountCommon(_log.Pending, hidden, count, index => old.Pending[hidden + index].Dot);
        (ulong added, int kept) = (0, common);
        for (int i = hidden + common; i < _log.Pending.Count; i++)
        {
            bool isOld = kept < count && old.Pending[hidden + kept].Dot == _log.Pending[i].Dot;
            (added, kept) = isOld ? (added, kept + 1) : (added ^ _log.Pending[i].Hash, kept);
        }

        if (kept < count || (old.Hash ^ added) != _log.Hash)
        {
            return null;
        }

        reordered = count - common;
        lock (_log.Evaluation!.Lock)
        {
            // Where a reordered append was, there may be a gap now.
            return Evaluate().RangesFrom(common, gapsBefore: reordered == 0 ? 0 : old.EstimateLength(value.Length));
        }
    }

    private EditEvaluation Evaluate()
    {
        _log.Evaluation!.Update(_log, _hidden, _base, mayRead: true);
        return _log.Evaluation;
    }
}
