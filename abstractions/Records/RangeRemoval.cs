namespace Marekvs.Abstractions.Records;

/// <summary>Removes consecutive elements: a few one by one, many with a range tombstone.</summary>
internal static class RangeRemoval
{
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
        RemoveEach(key, kind, walk, to: default, ranks.Count);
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
        return threshold <= key.CountOf(kind) && call.HasMissed ? 0 : RemoveEach(key, kind, key.Scan(kind, from), to, long.MaxValue);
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

    private static long RemoveEach(Key key, RecordKind kind, ElementCursor walk, ReadOnlySpan<byte> to, long atMost)
    {
        List<byte[]>? names = null;
        long count = 0;
        for (; count < atMost && walk.MoveNext() && IsBefore(walk, to); count++)
        {
            if (kind.Indexed is { Index.NameOffset: int offset })
            {
                (names ??= []).Add(walk.Element[offset..].ToArray());
            }
            else
            {
                key.RemoveAt(kind, walk);
            }
        }

        if (names is not null && count == key.CountOf(kind) && key.Type is { Kinds.Count: 1 })
        {
            key.Delete();
            return count;
        }

        for (int i = 0; i < names?.Count; i++)
        {
            key.Remove(kind.Indexed!, names[i]);
        }

        return count;
    }
}
