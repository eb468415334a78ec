namespace Marekvs.Storage.Engine;

/// <summary>
/// Ranges of a paged collection whose visible elements are all in memory, so that a walk need not read the store there. They are
/// kept where that saves most: across runs of deleted rows, which a scan steps over until they are checkpointed and compacted, and at
/// the ends of queues.
/// </summary>
/// <remarks>Writes go to memory and leave a range valid. Unloading a visible element splits it.</remarks>
internal sealed class ResidentRanges
{
    /// <summary>The length from which a run of deleted rows is worth a range.</summary>
    public const int DeletedRowsMin = 32;

    private const int RangesMax = 64;

    // Disjoint and within one kind each; the least recently used comes first.
    private readonly List<(Edge Low, Edge High)> _ranges = [];

    /// <summary>Whether the store may have records in them that are not visible, and not in memory.</summary>
    public bool LacksTombstones { get; set; }

    /// <summary>Whether a lookup need not read the store either.</summary>
    public bool HasAllRecordsAt(ReadOnlySpan<byte> suffix)
    {
        foreach ((Edge low, Edge high) in _ranges)
        {
            if (suffix.SequenceCompareTo(low.At) >= 0 && suffix.SequenceCompareTo(high.At) < 0)
            {
                return !LacksTombstones;
            }
        }

        return false;
    }

    /// <summary>Whether memory has every record from one suffix up to another.</summary>
    public bool HasAllRecordsIn(byte[] from, byte[] to) => !LacksTombstones && _ranges.Exists(range => !IsBefore(from, range.Low.At) && !IsBefore(range.High.At, to));

    /// <summary>The range that a walk enters at a bound, as a page without rows.</summary>
    public ElementPage? Find(byte[] bound, bool reverse)
    {
        for (int i = _ranges.Count - 1; i >= 0; i--)
        {
            (Edge low, Edge high) = _ranges[i];
            if (reverse ? IsBefore(low.At, bound) && !IsBefore(high.At, bound) : !IsBefore(bound, low.At) && IsBefore(bound, high.At))
            {
                _ranges.RemoveAt(i);
                _ranges.Add((low, high));
                return new ElementPage(low.At, high.At, []) { IsResident = true };
            }
        }

        return null;
    }

    /// <summary>Where a walk from a bound meets the next range of its kind; null if there is none.</summary>
    public byte[]? NextAfter(byte tag, byte[] bound, bool reverse)
    {
        byte[]? next = null;
        foreach ((Edge low, Edge high) in _ranges)
        {
            byte[] edge = reverse ? high.At : low.At;
            bool isAhead = low.At[0] == tag && (reverse ? IsBefore(edge, bound) : IsBefore(bound, edge));
            next = isAhead && (next is null || IsBefore(edge, next) != reverse) ? edge : next;
        }

        return next;
    }

    /// <summary>Adds the range from one suffix up to, but excluding, another.</summary>
    public void Add(byte[] from, byte[] to)
    {
        (Edge low, Edge high) = (new Edge(from), new Edge(to));
        for (int i = _ranges.Count - 1; i >= 0; i--)
        {
            (Edge otherLow, Edge otherHigh) = _ranges[i];
            if (otherLow.At[0] == from[0] && !IsBefore(otherHigh.At, from) && !IsBefore(to, otherLow.At))
            {
                low = IsBefore(otherLow.At, from) ? otherLow : low;
                high = IsBefore(to, otherHigh.At) ? otherHigh : high;
                _ranges.RemoveAt(i);
            }
        }

        Keep(low, high);
    }

    /// <summary>Adds the long runs of a page's rows that are deleted, in the store or so far only in memory.</summary>
    public void AddDeletedRuns(ElementPage page, ElementTree tree)
    {
        StoredElement[] rows = page.Rows;
        bool hasRemovals = tree.Weight < tree.Count;
        long deleted = 0;
        for (int row = 0, first = 0; row <= rows.Length; row++)
        {
            deleted += page.SkippedBefore?.GetValueOrDefault(row) ?? 0;
            if (row < rows.Length &&
                (!rows[row].State.IsVisible || (hasRemovals && tree.Find(rows[row].Suffix) is { IsValid: true, IsVisible: false })))
            {
                LacksTombstones |= !rows[row].State.IsVisible;
                deleted++;
                continue;
            }

            // A page of large rows holds only a few.
            if (deleted >= DeletedRowsMin || (deleted > 0 && first == 0 && row == rows.Length))
            {
                Add(first == 0 ? page.Low : [.. rows[first - 1].Suffix, 0], row == rows.Length ? page.High : rows[row].Suffix);
            }

            (first, deleted) = (row + 1, 0);
        }
    }

    /// <summary>A visible element leaves memory.</summary>
    public void Exclude(byte[] suffix)
    {
        for (int i = 0; i < _ranges.Count; i++)
        {
            (Edge low, Edge high) = _ranges[i];
            if (!IsBefore(suffix, low.At) && IsBefore(suffix, high.At))
            {
                _ranges.RemoveAt(i);
                Keep(low, new Edge(suffix, IsSplit: true));
                Keep(new Edge([.. suffix, 0], IsSplit: true), high);
                return;
            }
        }
    }

    private static bool IsBefore(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right) < 0;

    /// <summary>The many fragments between unloaded elements are dropped: they would displace the useful ranges.</summary>
    private void Keep(Edge low, Edge high)
    {
        if (IsBefore(low.At, high.At) && !(low.IsSplit && high.IsSplit))
        {
            _ranges.Add((low, high));
            _ranges.RemoveRange(0, Math.Max(0, _ranges.Count - RangesMax));
        }
    }

    private readonly record struct Edge(byte[] At, bool IsSplit = false);
}
