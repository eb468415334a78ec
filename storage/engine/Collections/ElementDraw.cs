using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Draws an element of a paged collection that is ordered by hash. A window of hashes is laid at random; it is taken
/// with a chance that grows with the number of elements in it, and then one of them is drawn, each with the same
/// chance. Every element lies in equally many windows, and the chance of a window to be taken times the chance of one of
/// its elements is always 1 / <see cref="DrawWindows.ElementsMax"/>: so every element has exactly the same chance, wherever the
/// hashes lie, as long as no window has more elements than that. Names made to share hashes can exceed it, as can values far
/// larger than the average; then elements of crowded windows come up less often.
/// <para>
/// A draw looks at two or three windows, each a short run of the store, whatever the size of the collection.
/// </para>
/// </summary>
/// <remarks>The element behind a random point would come up as often as the gap before it is wide, and some never.
/// Every element lies in equally many windows of one width, and rejecting windows evens out how full they are: all
/// chances are exactly equal, for two or three short reads.</remarks>
internal static class ElementDraw
{
    /// <summary>Windows in which nothing was drawn until any element will do; with random hashes hardly ever.</summary>
    private const int WindowsMax = 64;

    private const int PageBytes = 4 * 1024 * 1024;

    /// <returns>A cursor that stands on the element; null when there is none, or a part of the store is missing.
    /// </returns>
    public static RecordCursor? From(EngineCall call, KeyEntry entry, RecordKind kind, Random random)
    {
        Collection elements = entry.Elements!;
        long count = elements.CountOf(kind.Tag);
        if (count == 0)
        {
            return null;
        }

        DrawWindows windows = call.Pages.DrawWindowsOf(elements, random);
        int bytesMax = (int)Math.Clamp(windows.ElementsMax * elements.AverageBytes, PageBytes, int.MaxValue);
        DrawWindow window = default;
        for (int i = 0; i < WindowsMax; i++)
        {
            window = windows.Next(count);
            (byte[] low, byte[] high) = BoundsOf(kind, window);
            ElementPage? page = call.Pages.FindRange(entry, kind.Tag, low, high, bytesMax);
            if (page is null)
            {
                foreach (DrawWindow coming in windows.Coming(count))
                {
                    (byte[] from, byte[] to) = BoundsOf(kind, coming);
                    call.Pages.RequestRange(entry, kind.Tag, from, to, bytesMax);
                }

                return null;
            }

            long seen = Look(call, elements, page, low, high, long.MaxValue, out _);
            long limit = window.Width == DrawWindows.HashCount ? 1 : windows.ElementsMax;
            if (window.Acceptance * limit < seen)
            {
                Look(call, elements, page, low, high, (long)(window.Choice * seen), out StoredElement drawn);
                call.Pages.Retain(elements, drawn.Suffix, drawn.State);
                return new DrawnElement(call, kind, drawn);
            }
        }

        RecordCursor next = PagedCursor.Open(
            call, entry, kind.Tag, BoundsOf(kind, window).Low, reverse: false, fromEnd: false);
        return next.MoveNext() || (next = PagedCursor.Open(call, entry, kind.Tag, default, reverse: false, fromEnd: true)).MoveNext() ? next : null;
    }

    private static (byte[] Low, byte[] High) BoundsOf(RecordKind kind, DrawWindow window)
    {
        long end = window.Start + window.Width;
        return (
            ElementSuffix.At(kind, (uint)Math.Max(0, window.Start)),
            end >= DrawWindows.HashCount ? [(byte)(kind.Tag + 1)] : ElementSuffix.At(kind, (uint)end));
    }

    /// <summary>Goes through the elements in a window that readers see, in the order of their suffixes. That does not depend on
    /// which of them are in memory, so each run of a call draws the same ones.</summary>
    /// <param name="call">The call.</param>
    /// <param name="elements">The collection.</param>
    /// <param name="page">What the store has there.</param>
    /// <param name="low">Where the window begins.</param>
    /// <param name="high">Where it ends.</param>
    /// <param name="index">Which element is wanted.</param>
    /// <param name="found">That element, if there are as many.</param>
    /// <returns>How many came before it.</returns>
    private static long Look(
        EngineCall call,
        Collection elements,
        ElementPage page,
        byte[] low,
        byte[] high,
        long index,
        out StoredElement found)
    {
        long seen = 0;
        found = default;
        ElementTree.Position at = elements.Tree.Seek(low);
        for (int row = page.CountBefore(low), end = page.CountBefore(high); ;)
        {
            byte[] limit = row < end ? page.Rows[row].Suffix : high;
            int order = at.IsValid ? at.SuffixBytes.SequenceCompareTo(limit) : 1;
            if (row == end && order >= 0)
            {
                break;
            }

            // Where both have an element, memory is newer.
            if ((order <= 0 ? call.IsSeen(at) : call.IsSeen(page.Rows[row].State)) && seen++ == index)
            {
                found = order <= 0 ? new StoredElement(at.Suffix, at.State) : page.Rows[row];
                return index;
            }

            at = order <= 0 ? at.Next() : at;
            row += order >= 0 ? 1 : 0;
        }

        return seen;
    }

    /// <summary>Stands on one element.</summary>
    private sealed class DrawnElement(EngineCall call, RecordKind kind, StoredElement drawn) : RecordCursor(call, kind)
    {
        private readonly RecordState _state = drawn.State;

        public override byte[] Suffix => drawn.Suffix;

        public override ref readonly RecordState State => ref _state;

        public override bool Step() => false;

        public override void Resume(ReadOnlySpan<byte> removed)
        {
        }
    }
}
