using System.Numerics;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Searches numbers in ascending order.</summary>
internal static class Ascending
{
    /// <summary>The index of the last that is not above a bound, or else 0.</summary>
    public static int LastThrough<T>(ReadOnlySpan<T> numbers, T bound)
        where T : struct, IComparisonOperators<T, T, bool>
    {
        int last = 0;
        for (int left = numbers.Length; left > 1; left -= left >> 1)
        {
            last += numbers[last + (left >> 1)] <= bound ? left >> 1 : 0;
        }

        return last;
    }
}
