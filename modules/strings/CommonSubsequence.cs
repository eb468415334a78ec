using System.Numerics;
using Marekvs.Abstractions;

namespace Marekvs.Modules.Strings;

/// <summary>A run of bytes that both strings share.</summary>
/// <param name="LongerStart">Where it begins in the longer string.</param>
/// <param name="ShorterStart">Where it begins in the shorter string.</param>
/// <param name="Length">Its length.</param>
internal readonly record struct SharedRun(int LongerStart, int ShorterStart, int Length);

/// <summary>
/// The longest common subsequence of two strings. The table of lengths has a row for each prefix of the longer string, which is read
/// part by part. A row has a bit for each byte of the shorter one, which is zero where the length grows. Only the first row of each
/// block is kept, and the walk back computes the others again.
/// </summary>
/// <remarks>Crochemore, Iliopoulos, Pinzon and Reid, "A fast and practical bit-vector algorithm for the longest common subsequence problem" (2001).</remarks>
internal ref struct CommonSubsequence
{
    private const int WordBits = 64;

    private readonly StringView _longer;
    private readonly ReadOnlySpan<byte> _shorter;
    private readonly int _words;
    private readonly int _blockRows;

    // For each byte value, its positions in the shorter string.
    private readonly ulong[] _matches;
    private readonly ulong[] _blockStarts;
    private ReadOnlySpan<byte> _part;
    private int _partStart;

    /// <summary>Computes the length.</summary>
    internal CommonSubsequence(StringView longer, ReadOnlySpan<byte> shorter)
    {
        _longer = longer;
        _shorter = shorter;
        _words = (shorter.Length + WordBits - 1) / WordBits;
        _blockRows = 1 + (int)Math.Sqrt(longer.Length);
        _matches = new ulong[256 * _words];
        _blockStarts = new ulong[_blockRows * _words];
        for (int at = 0; at < shorter.Length; at++)
        {
            _matches[(shorter[at] * _words) + (at / WordBits)] |= 1UL << (at % WordBits);
        }

        ulong[] row = new ulong[_words];
        Array.Fill(row, ulong.MaxValue);
        for (int at = 0, block = 0; at < longer.Length && _words > 0 && !IsIncomplete; at++)
        {
            if (at == block * _blockRows)
            {
                row.CopyTo(RowOf(_blockStarts, block++));
            }

            Advance(row, ByteAt(at));
        }

        Length = LengthAt(row, shorter.Length);
    }

    /// <summary>Length of the subsequence.</summary>
    internal int Length { get; }

    /// <summary>Whether a part has yet to be loaded, so that the command will run again.</summary>
    internal bool IsIncomplete { get; private set; }

    /// <summary>Bytes that Redis's table for two strings takes.</summary>
    internal static long TableBytes(int firstLength, int secondLength) =>
        (firstLength + 1L) * (secondLength + 1L) * sizeof(int);

    /// <summary>The shared runs, from the end of the strings to their beginning. Of several longest subsequences it chooses the one
    /// that Redis does: it shortens the first string only when that keeps strictly more.</summary>
    internal List<SharedRun> Runs(bool isLongerFirst)
    {
        List<SharedRun> runs = [];
        ulong[] rows = new ulong[(_blockRows + 1) * _words];
        byte[] bytes = new byte[_blockRows];
        (int i, int j, int length, int first) = (_longer.Length, _shorter.Length, 0, int.MaxValue);
        while (i > 0 && j > 0 && !IsIncomplete)
        {
            if (i <= first)
            {
                first = FillBlock(i, rows, bytes);
            }

            if (bytes[i - 1 - first] == _shorter[j - 1])
            {
                (i, j, length) = (i - 1, j - 1, length + 1);
                continue;
            }

            Close(runs, i, j, ref length);
            int lead = LengthAt(RowOf(rows, i - 1 - first), j) - LengthAt(RowOf(rows, i - first), j - 1);
            (i, j) = lead > 0 || (lead == 0 && !isLongerFirst) ? (i - 1, j) : (i, j - 1);
        }

        Close(runs, i, j, ref length);
        return runs;
    }

    /// <summary>The length of the subsequence of a row's prefix and a prefix of the shorter string.</summary>
    private static int LengthAt(ReadOnlySpan<ulong> row, int prefix)
    {
        (int words, int bits) = Math.DivRem(prefix, WordBits);
        int ones = bits == 0 ? 0 : BitOperations.PopCount(row[words] << (WordBits - bits));
        foreach (ulong word in row[..words])
        {
            ones += BitOperations.PopCount(word);
        }

        return prefix - ones;
    }

    private static void Close(List<SharedRun> runs, int longer, int shorter, ref int length)
    {
        if (length > 0)
        {
            runs.Add(new SharedRun(longer, shorter, length));
            length = 0;
        }
    }

    private readonly Span<ulong> RowOf(ulong[] rows, int index) => rows.AsSpan(index * _words, _words);

    /// <summary>Turns a row into the next.</summary>
    private readonly void Advance(Span<ulong> row, byte value)
    {
        ReadOnlySpan<ulong> matches = RowOf(_matches, value);
        ulong carry = 0;
        for (int word = 0; word < row.Length; word++)
        {
            UInt128 sum = (UInt128)row[word] + (row[word] & matches[word]) + carry;
            (row[word], carry) = ((ulong)sum | (row[word] & ~matches[word]), (ulong)(sum >> WordBits));
        }
    }

    /// <summary>Computes the rows of a block up to one, and copies the bytes between them.</summary>
    /// <returns>The block's first row.</returns>
    private int FillBlock(int last, ulong[] rows, byte[] bytes)
    {
        int block = (last - 1) / _blockRows;
        int first = block * _blockRows;
        RowOf(_blockStarts, block).CopyTo(rows);
        for (int row = 0; first + row < last; row++)
        {
            RowOf(rows, row).CopyTo(RowOf(rows, row + 1));
            Advance(RowOf(rows, row + 1), bytes[row] = ByteAt(first + row));
        }

        return first;
    }

    private byte ByteAt(int offset)
    {
        if ((uint)(offset - _partStart) >= (uint)_part.Length)
        {
            _partStart = offset - (offset % Limits.ValuePageBytes);
            _part = _longer.PartAt(_partStart, _longer.Length);
            IsIncomplete |= _part.IsEmpty;
        }

        return _part.IsEmpty ? (byte)0 : _part[offset - _partStart];
    }
}
