namespace Marekvs.Abstractions.Records;

/// <summary>Removes consecutive elements: a few one by one, many with a range tombstone.</summary>
internal static class RangeRemoval
{
    /// <summary>After so many elements of an index, a removal checks whether its range has all of them.</summary>
    private const int WholeKeyCheckedAt = 64;

    public static void ByRank(KeyspaceCall call, Key key, RecordKind kind, ElementRange ranks)
    {
        Invariant.That(kind.HasRanges, "ranges of the kind can be removed");
        if (ranks.Count <= 0)
        {
            return;
        }

        if (ranks.Count >= call.RangeTombstoneThreshold(key, kind))
        {
            long low = ranks.Reverse ? ranks.First - ranks.Count + 1 : ranks.First;
            if (NameAt(key.ScanAt(kind, low)) is { } first && NameAt(key.ScanAt(kind, low + ranks.Count - 1, reverse: true)) is { } last)
            {
                call.WriteRangeTombstone(key, kind, first, last, ranks.Count);
            }

            return;
        }

        ElementCursor walk = key.ScanAt(kind, ranks.First, ranks.Reverse);
        walk.Expect(ranks.Count);
        RemoveEach(key, kind, walk, from: default, to: default, ranks.Count);
    }

    public static long ByName(KeyspaceCall call, Key key, RecordKind kind, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        Invariant.That(kind.HasRanges, "ranges of the kind can be removed");
        long threshold = call.RangeTombstoneThreshold(key, kind);
        if (threshold <= key.CountOf(kind) && HasAtLeast(key.Scan(kind, from), to, threshold))
        {
            if (NameAt(key.Scan(kind, from)) is not { } first || NameAt(key.Scan(kind, to, reverse: true), before: to) is not { } last)
            {
                return 0;
            }

            long count = key.RankOf(kind, last) - key.RankOf(kind, first) + 1;
            call.WriteRangeTombstone(key, kind, first, last, count);
            return count;
        }

        // After a miss, the range may only seem short.
        return threshold <= key.CountOf(kind) && call.HasMissed
            ? 0
            : RemoveEach(key, kind, key.Scan(kind, from), from, to, long.MaxValue);
    }

    private static bool IsBefore(ElementCursor walk, ReadOnlySpan<byte> end) => end.IsEmpty || walk.Element.SequenceCompareTo(end) < 0;

    /// <returns>Null if the element is not in memory, in which case the call runs again.</returns>
    private static byte[]? NameAt(ElementCursor walk, ReadOnlySpan<byte> before = default) =>
        walk.MoveNext() && (IsBefore(walk, before) || walk.MoveNext()) ? walk.Element.ToArray() : null;

    private static bool HasAtLeast(ElementCursor walk, ReadOnlySpan<byte> to, long count)
    {
        while (count > 0 && walk.MoveNext() && IsBefore(walk, to))
        {
            count--;
        }

        return count == 0;
    }

    private static long RemoveEach(
        Key key, RecordKind kind, ElementCursor walk, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, long atMost)
    {
        long count = 0;
        if (kind.Indexed is not { Index.NameOffset: int offset } indexed)
        {
            for (; count < atMost && walk.MoveNext() && IsBefore(walk, to); count++)
            {
                key.RemoveAt(kind, walk);
            }

            return count;
        }

        // Removing an element would disturb the walk over its index.
        List<byte[]>? names = null;
        (long total, long bytes) = (key.CountOf(kind), 0);
        while (count < atMost && walk.MoveNext() && IsBefore(walk, to))
        {
            (names ??= []).Add(walk.Element[offset..].ToArray());
            bytes += names[^1].Length;
            key.Call.ExpectWrites(++count, bytes);
            bool isAll = count == total ||
                (count == WholeKeyCheckedAt && atMost >= total && HasAllBetween(key, kind, from, to));
            if (isAll && key.Type is { Kinds.Count: 1 })
            {
                key.Delete();
                return total;
            }
        }

        for (int i = 0; i < names?.Count; i++)
        {
            key.Remove(indexed, names[i]);
        }

        return count;
    }

    private static bool HasAllBetween(Key key, RecordKind kind, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        key.Scan(kind) is var first && first.MoveNext() && first.Element.SequenceCompareTo(from) >= 0 &&
        key.Scan(kind, reverse: true) is var last && last.MoveNext() && IsBefore(last, to);
}
