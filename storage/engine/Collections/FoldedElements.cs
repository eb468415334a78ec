namespace Marekvs.Storage.Engine;

/// <summary>
/// Packed elements, each without what the one before has in the same places. Neighbours in a list or a stream differ in
/// a byte or two of their positions and of their dots, and often in little else.
/// <code>
/// block:    header and first element as in PackedElements | steps
/// step:     bytes as in the element before u8 | bytes that follow u8 | these        none lies in two elements
/// </code>
/// Where the elements begin is known to whoever holds the block.
/// </summary>
internal static class FoldedElements
{
    private const int StepBytes = 2;

    /// <summary>So many elements show whether it is worth its while.</summary>
    private const int Sample = 8;

    /// <summary>Folds elements.</summary>
    /// <param name="block">The elements in order, with nothing between them or behind.</param>
    /// <param name="places">Where each begins.</param>
    /// <returns>Null when less than a quarter would be saved.</returns>
    public static byte[]? TryFold(ReadOnlySpan<byte> block, ReadOnlySpan<ushort> places)
    {
        Span<byte> folded = stackalloc byte[block.Length + (2 * PackedElements.ElementBytesMax)];
        int length = places[1];
        block[..length].CopyTo(folded);
        for (int i = 1; i < places.Length; i++)
        {
            int end = i + 1 < places.Length ? places[i + 1] : block.Length;
            length += Fold(block[places[i - 1]..places[i]], block[places[i]..end], folded[length..]);
            if (i >= Sample && 4 * (length - places[1]) > 3 * (end - places[1]))
            {
                return null;
            }
        }

        return folded[..length].ToArray();
    }

    /// <summary>The block as it was.</summary>
    public static byte[] Unfold(ReadOnlySpan<byte> folded, ReadOnlySpan<ushort> places, int length)
    {
        byte[] block = GC.AllocateUninitializedArray<byte>(length);
        int read = places[1];
        folded[..read].CopyTo(block);
        for (int i = 1; i < places.Length; i++)
        {
            Span<byte> element = block.AsSpan(places[i]..(i + 1 < places.Length ? places[i + 1] : length));
            block.AsSpan(places[i - 1], Math.Min(element.Length, places[i] - places[i - 1])).CopyTo(element);
            for (int at = 0; at < element.Length;)
            {
                at += folded[read++];
                for (int own = folded[read++]; own > 0; own--)
                {
                    element[at++] = folded[read++];
                }
            }
        }

        return block;
    }

    private static int Fold(ReadOnlySpan<byte> before, ReadOnlySpan<byte> element, Span<byte> to)
    {
        int both = Math.Min(before.Length, element.Length);
        int length = 0;
        for (int at = 0; at < element.Length;)
        {
            int same = at < both ? Math.Min(byte.MaxValue, element[at..].CommonPrefixLength(before[at..])) : 0;
            int step = length;
            length += StepBytes;
            at += same;

            // A single byte that is the same does not pay for another step.
            int end = Math.Min(element.Length, at + byte.MaxValue);
            while (at < end && !(at + 1 < both && element[at] == before[at] && element[at + 1] == before[at + 1]))
            {
                to[length++] = element[at++];
            }

            (to[step], to[step + 1]) = ((byte)same, (byte)(length - step - StepBytes));
        }

        return length;
    }
}
