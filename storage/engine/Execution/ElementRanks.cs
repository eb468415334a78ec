using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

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

    /// <summary>Bytes, for each element that a run is to have, of a page by which a long one is divided.</summary>
    private const int DividedBytesMax = 2048;

    /// <summary>Counts the visible elements before a suffix.</summary>
    /// <returns>Of no meaning when a part of the store is missing.</returns>
    public static long RankOf(EngineCall call, KeyEntry entry, byte tag, byte[] suffix)
    {
        if (!TryFindShort(call, entry, tag, runs => runs.Find(suffix), out ElementRun run))
        {
            return 0;
        }

        long rank = run.Before;
        RecordCursor walk = PagedCursor.Open(call, entry, tag, run.Low, reverse: false, fromEnd: false);
        walk.Expect(run.Count);
        while (rank < run.Before + run.Count && walk.StepCounted() && walk.Suffix.AsSpan().SequenceCompareTo(suffix) < 0)
        {
            rank++;
        }

        return rank;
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
            return Skip(PagedCursor.Open(call, entry, tag, default, reverse: false, fromEnd: true), index);
        }

        if (count - index <= near)
        {
            RecordCursor? end = Skip(PagedCursor.Open(call, entry, tag, default, reverse: true, fromEnd: true), count - index);
            return end is null ? null : PagedCursor.Open(call, entry, tag, end.Suffix, reverse: false, fromEnd: false);
        }

        if (!TryFindShort(call, entry, tag, runs => runs.FindAt(index), out ElementRun run))
        {
            return null;
        }

        return Skip(PagedCursor.Open(call, entry, tag, run.Low, reverse: false, fromEnd: false), index - run.Before);
    }

    private static RecordCursor? Skip(RecordCursor walk, long elements)
    {
        walk.Expect(elements + 1);
        while (elements > 0 && walk.StepCounted())
        {
            elements--;
        }

        return elements > 0 ? null : walk;
    }

    /// <summary>Finds a run that is short enough to be walked through, of which the call has what the store has.</summary>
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
            int bytes = isLong
                ? runs.Length * (int)Math.Min(DividedBytesMax, 2 * Math.Max(ElementReader.RowCost, entry.Elements!.AverageBytes))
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
            if (!isLong && (isWhole || page.IsResident || entry.Elements!.ResidentRanges.Find(page.High, reverse: false) is not null))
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
