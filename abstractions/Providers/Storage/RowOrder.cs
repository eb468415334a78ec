using System.Buffers.Binary;

namespace Marekvs.Abstractions.Storage;

/// <summary>
/// Finds the order of a batch's rows by key, without those that later ones overwrite or remove. Rows are sorted by their
/// first seven bytes as numbers, then those that begin alike by the next seven, and so on: numbers lie side by side, keys
/// all over the batch.
/// </summary>
internal static class RowOrder
{
    private const int HeadBytes = 7;

    /// <summary>The last byte of a head tells how many bytes the key has left; this one that it goes on.</summary>
    private const byte GoesOn = HeadBytes + 1;

    /// <summary>Sorts rows.</summary>
    /// <param name="batch">Where they lie.</param>
    /// <param name="places">Where each begins; later ones have greater places. Then those that are left, in order.</param>
    /// <param name="ranges">The same of the rows that remove ranges, which are not among them.</param>
    /// <returns>How many are left.</returns>
    public static int Sort(WriteBatch batch, Span<long> places, ReadOnlySpan<long> ranges)
    {
        ulong[] heads = GC.AllocateUninitializedArray<ulong>(places.Length);
        bool[] isVoid = new bool[places.Length];
        var sort = new HeadSort(places.Length);
        var unsorted = new Stack<(int From, int To, int Known)>([(0, places.Length, 0)]);
        while (unsorted.TryPop(out (int From, int To, int Known) run))
        {
            for (int i = run.From; i < run.To; i++)
            {
                heads[i] = HeadOf(batch.RowAt(places[i]).Key[run.Known..]);
            }

            sort.Sort(heads.AsSpan(run.From..run.To), places[run.From..run.To]);
            for (int from = run.From, to; from < run.To; from = to)
            {
                to = from + 1;
                while (to < run.To && heads[to] == heads[from])
                {
                    to++;
                }

                if (to - from > 1 && (byte)heads[from] == GoesOn)
                {
                    unsorted.Push((from, to, run.Known + HeadBytes));
                }
                else if (to - from > 1)
                {
                    isVoid.AsSpan(from..(to - 1)).Fill(true);
                }
            }
        }

        foreach (long place in ranges)
        {
            BatchRow range = batch.RowAt(place);
            for (int i = CountBefore(batch, places, range.Key), end = CountBefore(batch, places, range.Value); i < end; i++)
            {
                isVoid[i] |= places[i] < place;
            }
        }

        int left = 0;
        for (int i = 0; i < places.Length; i++)
        {
            places[left] = places[i];
            left += isVoid[i] ? 0 : 1;
        }

        return left;
    }

    private static ulong HeadOf(ReadOnlySpan<byte> rest)
    {
        if (rest.Length > HeadBytes)
        {
            return (BinaryPrimitives.ReadUInt64BigEndian(rest) & ~(ulong)byte.MaxValue) | GoesOn;
        }

        ulong head = (ulong)rest.Length;
        for (int i = 0; i < rest.Length; i++)
        {
            head |= (ulong)rest[i] << (8 * (HeadBytes - i));
        }

        return head;
    }

    private static int CountBefore(WriteBatch batch, ReadOnlySpan<long> places, ReadOnlySpan<byte> key)
    {
        (int low, int high) = (0, places.Length);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = batch.RowAt(places[middle]).Key.SequenceCompareTo(key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
