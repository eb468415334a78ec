using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>Reads and writes ranges of byte arrays that are stored in pages.</summary>
/// <param name="Kind">The kind of the pages.</param>
/// <param name="Stride">The bytes of the array in each page. A page may have more behind them.</param>
internal sealed record PageArrays(RecordKind Kind, int Stride)
{
    /// <summary>Copies the stored bytes of a range, and leaves the others as they are.</summary>
    /// <returns>Whether the range has any page.</returns>
    public bool Read(Key key, ulong array, long offset, Span<byte> range)
    {
        bool hasPage = false;
        ElementCursor walk = key.Scan(Kind, SketchRecords.PageName(array, offset / Stride));
        while (walk.MoveNext() && walk.Element.Length == SketchRecords.PageNameBytes && SketchRecords.IdIn(walk.Element) == array)
        {
            long start = (SketchRecords.IndexIn(walk.Element) * Stride) - offset;
            ReadOnlySpan<byte> page = walk.Value.Payload;
            (long from, long to) = (Math.Max(0, -start), Math.Min(Math.Min(page.Length, Stride), range.Length - start));
            if (from < to)
            {
                page[(int)from..(int)to].CopyTo(range[(int)(start + from)..]);
                hasPage = true;
            }

            if (start + Stride >= range.Length)
            {
                break;
            }
        }

        return hasPage;
    }

    /// <summary>Stores the pages of a new array that are not all zeros.</summary>
    public void Write(Key key, ulong array, ReadOnlySpan<byte> bytes)
    {
        for (int at = 0; at < bytes.Length; at += Stride)
        {
            ReadOnlySpan<byte> page = bytes.Slice(at, Math.Min(Stride, bytes.Length - at));
            if (page.ContainsAnyExcept((byte)0))
            {
                key.Put(Kind, SketchRecords.PageName(array, at / Stride), SketchRecords.Trim(page));
            }
        }
    }
}
