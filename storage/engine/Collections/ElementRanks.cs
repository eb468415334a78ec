namespace Marekvs.Storage.Engine;

/// <summary>
/// Ranks in a paged collection: the counts of its runs tell what lies before a run, and a walk through the run the rest.
/// A run that has grown too long is divided on the way, page by page: what is learnt stays when the call has to run
/// again, so however long a run is, a call never holds more than a page of it. Very long runs are left to a <see cref="RunDivision"/>.
/// <para>
/// Runs are divided only while all that the call asked for was there. Else what it did to elements that memory did not
/// know would be counted, and be in another run when it is taken back.
/// </para>
/// </summary>
internal static class ElementRanks
{
    /// <summary>About what an element takes of a page, for asking for a run in one piece.</summary>
    private const int ElementBytes = 160;

    private const int PageBytesAtLeast = 4096;

    /// <summary>A run of more bytes is divided, however few its elements.</summary>
    private const int ShortRunBytesMax = 128 * 1024;

    /// <summary>Bytes, for each element that a run is to have, of a page by which a long one is divided.</summary>
    private const int DividedBytesMax = 2048;

    /// <summary>Counts the visible elements before a suffix.</summary>
    /// <returns>Of no meaning when a part of the store is missing.</returns>
    public static long RankOf(EngineCall call, KeyEntry entry, byte tag, byte[] suffix)
    {
        ElementRuns? known = entry.Elements!.HasRuns ? entry.Elements.Runs.Find(tag) : null;
        if (known?.Last?.AsSpan().SequenceCompareTo(suffix) < 0)
        {
            return entry.Elements.CountOf(tag);
        }

        if (known?.First?.AsSpan().SequenceCompareTo(suffix) >= 0 || !TryFindShort(call, entry, tag, runs => runs.Find(suffix), out ElementRun run))
        {
            return 0;
        }

        return IsNearerToEnd(known, run, suffix)
            ? run.Before + run.Count - PagedCursor.Count(call, entry, suffix, run.High, run.Count)
            : run.Before + PagedCursor.Count(call, entry, run.Low, suffix, run.Count);
    }

    /// <summary>A walk before the visible element at an index; null when a part of the store is missing.</summary>
    /// <param name="call">The call.</param>
    /// <param name="entry">The key.</param>
    /// <param name="tag">The kind's tag.</param>
    /// <param name="index">From 0 to the number of elements.</param>
    public static RecordCursor? WalkAt(EngineCall call, KeyEntry entry, byte tag, long index)
    {
        long count = entry.Elements!.CountOf(tag);
        int near = RunRules.ShortWalk(entry.Elements, call.Pages.RunLength);
        if (index <= near)
        {
            return Skip(PagedCursor.Open(call, entry, tag, default, reverse: false, fromEnd: true), index, PagedCursor.FirstRows);
        }

        if (count - index <= near)
        {
            return Turn(call, entry, Skip(PagedCursor.Open(call, entry, tag, default, reverse: true, fromEnd: true), count - index));
        }

        if (!TryFindShort(call, entry, tag, runs => runs.FindAt(index), out ElementRun run))
        {
            return null;
        }

        (long before, long after) = (index - run.Before, run.Before + run.Count - index);
        return before <= 2 * after
            ? Skip(PagedCursor.Open(call, entry, tag, run.Low, reverse: false, fromEnd: false), before, PagedCursor.FirstRows)
            : Turn(call, entry, Skip(PagedCursor.Before(call, entry, tag, run.High), after));
    }

    /// <summary>A forward walk before the element that a backward one stands on.</summary>
    private static PagedCursor? Turn(EngineCall call, KeyEntry entry, RecordCursor? backward) =>
        backward is null ? null : PagedCursor.Open(call, entry, backward.Suffix[0], backward.Suffix, reverse: false, fromEnd: false);

    /// <summary>Guesses where in its run a suffix lies, by taking names as evenly spread numbers.</summary>
    private static bool IsNearerToEnd(ElementRuns? runs, in ElementRun run, ReadOnlySpan<byte> suffix)
    {
        ReadOnlySpan<byte> low = run.Before == 0 && runs?.First is { } first ? first : run.Low;

        // Without a known end, the last run is counted from the suffix on, which suits a bound behind all names with a prefix.
        ReadOnlySpan<byte> high = run.High[0] == suffix[0] ? run.High : runs?.Last ?? suffix;
        if (suffix.SequenceCompareTo(low) <= 0 || suffix.SequenceCompareTo(high) >= 0)
        {
            return suffix.SequenceCompareTo(low) > 0;
        }

        int shared = low.CommonPrefixLength(high);
        UInt128 number = ElementNode.NumberOf(suffix[shared..]);
        return ElementNode.NumberOf(high[shared..]) - number < number - ElementNode.NumberOf(low[shared..]);
    }

    private static RecordCursor? Skip(RecordCursor walk, long elements, int following = 1)
    {
        walk.Expect(elements + following);
        while (elements > 0 && walk.StepCounted())
        {
            elements--;
        }

        return elements > 0 ? null : walk;
    }

    /// <summary>Finds a run that is short enough to be walked through.</summary>
    /// <returns>False when a part of the store is missing.</returns>
    private static bool TryFindShort(
        EngineCall call, KeyEntry entry, byte tag, Func<ElementRuns, ElementRun> find, out ElementRun run)
    {
        long count = entry.Elements!.CountOf(tag);
        if (call.Pages.IsMedium(entry) && count <= 2 * call.Pages.RunLength)
        {
            // Its one run is not worth a row, which every load of the key would have to read.
            run = new ElementRun([tag], [(byte)(tag + 1)], Before: 0, count);
            return call.Needs.IsEmpty;
        }

        ElementRuns runs = call.Pages.RunsOf(entry, tag);
        run = find(runs);
        while (run.Count > 0)
        {
            if (!call.Needs.IsEmpty)
            {
                return false;
            }

            bool isLong = RunCuts.IsLong(runs, run);
            if (!isLong && run.Count * entry.Elements.AverageBytes <= ShortRunBytesMax && !call.Pages.HasLoadedMuch && !call.Direct.IsActive)
            {
                // The walk reads only its own part. If that is much more than the average suggests, the run is divided after all.
                return true;
            }

            int bytes = isLong
                ? runs.Length * (int)Math.Min(DividedBytesMax, 2 * Math.Max(ElementReader.RowCost, entry.Elements.AverageBytes))
                : PageBytesAtLeast + ((int)run.Count * ElementBytes);
            if (run.Count > RunCuts.CutsMax * runs.Length && call.Session is not null && call.Pages.TryAwaitDivision(entry, runs, run.Low, bytes))
            {
                return false;
            }

            ElementPage? page = PagedCursor.FindPage(call, entry, tag, run.Low, reverse: false, bytes);
            if (page is null)
            {
                return false;
            }

            bool isWhole = page.High.AsSpan().SequenceCompareTo(run.High) >= 0;

            // A page also ends early at a resident range, or if another walk has asked for it.
            if (!isLong && (isWhole || page.CountBytes() < bytes))
            {
                return true;
            }

            RunCuts.Divide(entry.Elements!, runs, run, page);
            call.Pages.KeepRuns(entry);
            if (!isWhole && !page.IsResident)
            {
                call.Pages.Drop(entry, page);
            }

            run = find(runs);
        }

        return true;
    }
}
