using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Finds where a long run of a paged collection is cut. The key's lock is held.</summary>
internal static class RunCuts
{
    /// <summary>The runs that one step splits off. Beside a page, memory may hold any number of new elements.</summary>
    public const int CutsMax = 4;

    public static bool IsLong(ElementRuns runs, ElementRun run) => run.Count > 2 * runs.Length;

    /// <summary>Divides a run as far as a page shows what is in it.</summary>
    /// <returns>Where its last part begins.</returns>
    public static byte[] Divide(Collection elements, ElementRuns runs, ElementRun run, ElementPage page)
    {
        bool isWhole = page.High.AsSpan().SequenceCompareTo(run.High) >= 0;
        var cuts = new Stack<(byte[] At, long Before)>();
        long seen = 0;
        long latest = 0;
        byte[]? last = null;
        foreach (byte[] suffix in Visible(elements, run.Low, isWhole ? run.High : page.High, page))
        {
            if (seen - latest == runs.Length)
            {
                cuts.Push((suffix, seen));
                latest = seen;
            }

            if (cuts.Count == CutsMax)
            {
                break;
            }

            seen++;
            last = suffix;
        }

        Invariant.That(isWhole && cuts.Count < CutsMax ? seen == run.Count : seen <= run.Count, "a run has as many elements as it says");
        if (!isWhole && cuts.Count < CutsMax)
        {
            // Bounds stay in memory, and each large element may get one: so the shortest prefix that separates is taken.
            cuts.Push((last is null ? page.High : page.High[..(last.AsSpan().CommonPrefixLength(page.High) + 1)], seen));
        }

        byte[] rest = cuts.Count > 0 ? cuts.Peek().At : run.Low;
        while (cuts.TryPop(out (byte[] At, long Before) cut))
        {
            runs.Split(cut.At, cut.Before);
        }

        return rest;
    }

    /// <summary>The visible elements from one suffix up to another: what memory knows, and what only the store has.
    /// </summary>
    private static IEnumerable<byte[]> Visible(Collection elements, byte[] low, byte[] high, ElementPage page)
    {
        ElementTree.Position at = elements.Tree.Seek(low);
        int row = page.CountBefore(low);
        int end = page.CountBefore(high);
        while (true)
        {
            at = row < end ? at : elements.Tree.VisibleFrom(at, reverse: false);
            bool hasResident = at.IsValid && at.SuffixBytes.SequenceCompareTo(high) < 0;
            if (!hasResident && row >= end)
            {
                yield break;
            }

            int order = !hasResident ? 1
                : row >= end ? -1
                : at.SuffixBytes.SequenceCompareTo(page.Rows[row].Suffix);
            bool isVisible = order <= 0 ? at.IsVisible : page.Rows[row].State.IsVisible;
            byte[] suffix = order <= 0 ? at.Suffix : page.Rows[row].Suffix;
            at = order <= 0 ? at.Next() : at;
            row += order >= 0 ? 1 : 0;
            if (isVisible)
            {
                yield return suffix;
            }
        }
    }
}
