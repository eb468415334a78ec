namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>The keys from one up to, and without, another.</summary>
internal readonly record struct KeyInterval(byte[] From, byte[] To)
{
    public bool IsEmpty => From.AsSpan().SequenceCompareTo(To) >= 0;

    /// <summary>The keys that begin with a byte below 0xFF.</summary>
    public static KeyInterval OfTable(byte table) => new([table], [checked((byte)(table + 1))]);

    public KeyInterval Intersect(KeyInterval other) => new(
        From.AsSpan().SequenceCompareTo(other.From) >= 0 ? From : other.From,
        To.AsSpan().SequenceCompareTo(other.To) <= 0 ? To : other.To);

    /// <summary>Its parts outside a <see cref="Union"/>.</summary>
    public IEnumerable<KeyInterval> Except(KeyInterval[] union)
    {
        KeyInterval whole = this;
        return union.Select(static taken => taken.To).Prepend(From).Zip(union.Select(static taken => taken.From).Append(To))
            .Select(gap => whole.Intersect(new KeyInterval(gap.First, gap.Second)))
            .Where(static part => !part.IsEmpty);
    }

    /// <summary>The same keys as sorted intervals that do not touch.</summary>
    public static KeyInterval[] Union(IEnumerable<KeyInterval> intervals)
    {
        List<KeyInterval> sorted = [.. intervals.Where(static interval => !interval.IsEmpty)];
        sorted.Sort(static (left, right) => left.From.AsSpan().SequenceCompareTo(right.From));
        List<KeyInterval> union = [];
        foreach (KeyInterval next in sorted)
        {
            if (union.Count == 0 || next.From.AsSpan().SequenceCompareTo(union[^1].To) > 0)
            {
                union.Add(next);
            }
            else if (next.To.AsSpan().SequenceCompareTo(union[^1].To) > 0)
            {
                union[^1] = union[^1] with { To = next.To };
            }
        }

        return [.. union];
    }

    /// <summary>The interval of a <see cref="Union"/> that contains a key.</summary>
    public static KeyInterval? Find(KeyInterval[] union, ReadOnlySpan<byte> key)
    {
        for ((int low, int high) = (0, union.Length - 1); low <= high;)
        {
            int middle = (low + high) >>> 1;
            if (key.SequenceCompareTo(union[middle].From) < 0)
            {
                high = middle - 1;
            }
            else if (key.SequenceCompareTo(union[middle].To) >= 0)
            {
                low = middle + 1;
            }
            else
            {
                return union[middle];
            }
        }

        return null;
    }
}
