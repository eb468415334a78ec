using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// All elements of a small collection in its <see cref="HeadRow"/>: a block of
/// <see cref="PackedElements"/> in which each is marked as stored.
/// </summary>
/// <remarks>A store works by the row, whatever its length: with one for each field, sorting and merging a million sessions
/// cost more than to take them in. A collection has a bundle or rows of elements.</remarks>
internal static class ElementBundle
{
    /// <summary>Checks a row.</summary>
    /// <returns>How many elements it has.</returns>
    /// <exception cref="RecordFormatException">It is no bundle.</exception>
    public static int Check(ReadOnlySpan<byte> row)
    {
        (int count, int at) = (0, PackedElements.First);
        try
        {
            for (ReadOnlySpan<byte> before = []; at < row.Length; at = PackedElements.Next(row, at), count++)
            {
                ReadOnlySpan<byte> suffix = PackedElements.SuffixAt(row, at);
                PackedElements.HeadAt(row, at, out _);
                if (suffix.SequenceCompareTo(before) <= 0)
                {
                    break;
                }

                before = suffix;
            }
        }
        catch (Exception e) when (e is IndexOutOfRangeException or ArgumentOutOfRangeException)
        {
            // Blocks in memory are read without a look at their lengths.
            count = 0;
        }

        return count > 0 && at == row.Length && at <= PackedElements.BytesMax
            ? count
            : throw new RecordFormatException("the elements of a small collection are damaged");
    }

    /// <summary>The elements of a row, as they would be in rows of their own.</summary>
    /// <exception cref="RecordFormatException">It is no bundle.</exception>
    public static List<StoredElement> Read(ReadOnlySpan<byte> row)
    {
        var elements = new List<StoredElement>(Check(row));
        for (int at = PackedElements.First; at < row.Length; at = PackedElements.Next(row, at))
        {
            elements.Add(new StoredElement(PackedElements.SuffixAt(row, at).ToArray(), PackedElements.StateAt(row, at)));
        }

        return elements;
    }
}
