using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>The keys from one up to, and without, another.</summary>
internal readonly record struct KeyInterval(byte[] From, byte[] To)
{
    public bool IsEmpty => !IsBelow(From, To);

    /// <summary>The least key above all that begin with some bytes, of which the first is below 0xFF.</summary>
    public static byte[] EndOfPrefix(ReadOnlySpan<byte> prefix)
    {
        byte[] end = prefix.TrimEnd(byte.MaxValue).ToArray();
        end[^1]++;
        return end;
    }

    public bool Contains(ReadOnlySpan<byte> key) => !IsBelow(key, From) && IsBelow(key, To);

    public bool Contains(KeyInterval other) => !IsBelow(other.From, From) && !IsBelow(To, other.To);

    public bool Overlaps(KeyInterval other) => !Intersect(other).IsEmpty;

    public KeyInterval Intersect(KeyInterval other) => new(IsBelow(From, other.From) ? other.From : From, IsBelow(other.To, To) ? other.To : To);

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
            if (union.Count == 0 || IsBelow(union[^1].To, next.From))
            {
                union.Add(next);
            }
            else if (IsBelow(union[^1].To, next.To))
            {
                union[^1] = union[^1] with { To = next.To };
            }
        }

        return [.. union];
    }

    /// <summary>The interval of a <see cref="Union"/> that contains a key.</summary>
    public static KeyInterval? Find(KeyInterval[] union, ReadOnlySpan<byte> key) =>
        CountBelow(union, key) is int at && at < union.Length && !IsBelow(key, union[at].From) ? union[at] : null;

    /// <summary>The part of a <see cref="Union"/> within bounds.</summary>
    public static KeyInterval[] Within(KeyInterval[] union, KeyInterval bounds) =>
        CountBelow(union, bounds.From) is int first && first < union.Length && union[first].Overlaps(bounds)
            ? [.. union.Skip(first).Select(bounds.Intersect).TakeWhile(static part => !part.IsEmpty)]
            : [];

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static KeyInterval Read(ref RecordReader reader) => new(reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadBytes(reader.ReadLength()).ToArray());

    /// <summary>Writes <c>length varint | from | length varint | to</c>.</summary>
    public void Write(RecordWriter to)
    {
        to.WriteLength(From.Length);
        to.WriteBytes(From);
        to.WriteLength(To.Length);
        to.WriteBytes(To);
    }

    private static bool IsBelow(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) => left.SequenceCompareTo(right) < 0;

    private static int CountBelow(KeyInterval[] union, ReadOnlySpan<byte> key)
    {
        (int low, int high) = (0, union.Length);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = IsBelow(key, union[middle].To) ? (low, middle) : (middle + 1, high);
        }

        return low;
    }
}
