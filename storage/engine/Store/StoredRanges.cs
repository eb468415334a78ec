namespace Marekvs.Storage.Engine;

/// <summary>Ranges of paged collections that were read without a lock, for use in place of the store once the key is locked.</summary>
internal sealed class StoredRanges
{
    private readonly Lock _lock = new();
    private readonly List<StoredRange> _ranges = [];

    public void Add(StoredRange range)
    {
        lock (_lock)
        {
            _ranges.Add(range);
        }
    }

    public void Remove(StoredRange range)
    {
        lock (_lock)
        {
            _ranges.Remove(range);
        }
    }

    /// <summary>The valid range that reaches farthest from a suffix; the key is locked.</summary>
    public StoredRange? Find(Collection elements, byte[] from)
    {
        lock (_lock)
        {
            StoredRange? best = null;
            foreach (StoredRange range in _ranges)
            {
                best = range.Contains(elements, from) && best?.Reaches(range.To) != true ? range : best;
            }

            return best;
        }
    }
}

/// <summary>The stored elements of all kinds from a request's bound up to a suffix, or to the end if that is null.</summary>
internal sealed class StoredRange(ElementPageRequest request, List<StoredElement> rows, byte[]? to)
{
    public byte[]? To => to;

    public long Bytes => rows.Sum(static row => (long)row.Suffix.Length + row.State.Cost);

    public bool Contains(Collection elements, byte[] suffix) => ReferenceEquals(elements, request.Elements) &&
        elements.Generation == request.Generation && elements.TrimVersion == request.TrimVersion &&
        Compare(request.Bound, suffix) <= 0 && (to is null || Compare(suffix, to) < 0);

    public bool Reaches(byte[]? end) => to is null || (end is not null && Compare(end, to) <= 0);

    public IEnumerable<StoredElement> From(byte[] suffix) => rows.SkipWhile(row => Compare(row.Suffix, suffix) < 0);

    private static int Compare(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right);
}
