namespace Marekvs.Storage.Engine;

/// <summary>
/// Tells the store what a resident collection has no longer. Queues lose many elements at their ends: all that lies
/// before the first element of a kind that is left, or behind the last, goes as one range. The rest goes one by one.
/// </summary>
/// <remarks>Elements that a queue lost at one end go to the store as one range from 512 on: each popped element would
/// cost the store a row of its own. There are few ranges, because every later read looks at each of them. A collection
/// names its removals before what it writes, so an element that came back needs no lookup.</remarks>
/// <param name="rows">On their way to the store.</param>
/// <param name="entry">The collection; its lock is held while this is made, not when it writes.</param>
/// <param name="removed">Suffixes that the store may have. Those the collection has again are written anew later.</param>
internal sealed class ElementRemovals(KeyRows rows, KeyEntry entry, RemovedElements removed)
{
    /// <summary>A removed range is something every later read of the store has to look at.</summary>
    private const int RangeAtLeast = 512;

    private readonly List<(byte[] From, byte[] To)> _ends =
        removed.Count < RangeAtLeast ? [] : EndsOf(entry.Elements!.Tree, removed.Tags);

    public void Write()
    {
        int[] counts = new int[_ends.Count + 1];
        foreach (ReadOnlyMemory<byte> suffix in removed.All)
        {
            counts[EndWith(suffix.Span)]++;
        }

        int left = removed.Count;
        for (int i = _ends.Count - 1; i >= 0; i--)
        {
            if (counts[i] < RangeAtLeast)
            {
                _ends.RemoveAt(i);
                continue;
            }

            rows.RemoveRange(entry, _ends[i].From, _ends[i].To);
            left -= counts[i];
        }

        foreach (ReadOnlyMemory<byte> suffix in left > 0 ? removed.All : [])
        {
            if (EndWith(suffix.Span) == _ends.Count)
            {
                rows.WriteRecord(entry, suffix.Span, default);
            }
        }
    }

    /// <summary>The ranges before and behind what is left of some kinds.</summary>
    private static List<(byte[] From, byte[] To)> EndsOf(ElementTree left, ReadOnlySpan<byte> tags)
    {
        List<(byte[] From, byte[] To)> ends = [];
        foreach (byte tag in tags)
        {
            byte[] from = [tag];
            if (left.FirstOf(tag) is { IsValid: true } first && first.Tag == tag)
            {
                ends.Add((from, first.Suffix));

                // The last one itself stays, so the range begins with what follows it at once.
                from = [.. left.LastOf(tag).SuffixBytes, 0];
            }

            ends.Add((from, [(byte)(tag + 1)]));
        }

        return ends;
    }

    /// <summary>In which of the ranges a suffix lies; their number when in none.</summary>
    private int EndWith(ReadOnlySpan<byte> suffix)
    {
        int end = 0;
        while (end < _ends.Count &&
            (suffix.SequenceCompareTo(_ends[end].To) >= 0 || suffix.SequenceCompareTo(_ends[end].From) < 0))
        {
            end++;
        }

        return end;
    }
}
