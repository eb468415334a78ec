using System.Numerics;

namespace Marekvs.Abstractions.Storage;

/// <summary>Sorts numbers by their most significant digits first. Equal ones keep their order, so the rows of a collection
/// that were written in order need no sorting at all.</summary>
/// <param name="countMax">How many there are at most.</param>
internal sealed class HeadSort(int countMax)
{
    private const int DigitBits = 8;
    private const int Digits = 1 << DigitBits;

    /// <summary>So many are sorted by insertion.</summary>
    private const int Few = 32;

    private readonly ulong[] _heads = GC.AllocateUninitializedArray<ulong>(countMax);
    private readonly long[] _places = GC.AllocateUninitializedArray<long>(countMax);

    /// <summary>Sorts heads, and their places with them.</summary>
    public void Sort(Span<ulong> heads, Span<long> places)
    {
        ulong differing = 0;
        bool isSorted = true;
        for (int i = 1; i < heads.Length; i++)
        {
            differing |= heads[i] ^ heads[0];
            isSorted &= heads[i - 1] <= heads[i];
        }

        if (isSorted)
        {
            return;
        }

        if (heads.Length <= Few)
        {
            SortFew(heads, places);
        }
        else
        {
            SortByDigit(heads, places, Math.Max(0, BitOperations.Log2(differing) + 1 - DigitBits));
        }
    }

    private static void SortFew(Span<ulong> heads, Span<long> places)
    {
        for (int i = 1; i < heads.Length; i++)
        {
            (ulong head, long place, int at) = (heads[i], places[i], i);
            for (; at > 0 && heads[at - 1] > head; at--)
            {
                (heads[at], places[at]) = (heads[at - 1], places[at - 1]);
            }

            (heads[at], places[at]) = (head, place);
        }
    }

    private void SortByDigit(Span<ulong> heads, Span<long> places, int shift)
    {
        Span<int> next = stackalloc int[Digits];
        foreach (ulong head in heads)
        {
            next[(byte)(head >> shift)]++;
        }

        for (int digit = 0, before = 0; digit < Digits; digit++)
        {
            (next[digit], before) = (before, before + next[digit]);
        }

        for (int i = 0; i < heads.Length; i++)
        {
            int at = next[(byte)(heads[i] >> shift)]++;
            (_heads[at], _places[at]) = (heads[i], places[i]);
        }

        _heads.AsSpan(0, heads.Length).CopyTo(heads);
        _places.AsSpan(0, heads.Length).CopyTo(places);
        int from = 0;
        foreach (int to in next)
        {
            if (to - from > 1)
            {
                Sort(heads[from..to], places[from..to]);
            }

            from = to;
        }
    }
}
