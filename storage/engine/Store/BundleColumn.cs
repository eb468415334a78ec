using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// A column of numbers in an <see cref="ElementBundle"/>, bit-packed with a frame of reference. The default column is all zeros.
/// <code>
/// width u8, + 0x80 if a shift follows | [shift u8] | minimum varint | for each row, (number - minimum) >> shift in width bits
/// </code>
/// </summary>
internal readonly struct BundleColumn
{
    /// <summary>Bytes that must be readable behind a column, because each number is loaded as a whole word.</summary>
    public const int Padding = sizeof(ulong);

    private const int ShiftFlag = 0x80;

    /// <summary>Wider numbers might not lie within one word, so they take all 64 bits.</summary>
    private const int UnalignedWidthMax = 56;

    private readonly ulong _minimum;
    private readonly int _start;
    private readonly byte _width;
    private readonly byte _shift;

    /// <summary>Reads the header of a column and skips its rows.</summary>
    public BundleColumn(ReadOnlySpan<byte> bundle, ref int at, int rows)
    {
        byte first = bundle[at++];
        _width = (byte)(first & ~ShiftFlag);
        _shift = first >= ShiftFlag ? bundle[at++] : default;
        _minimum = Varints.Read(bundle, ref at);
        _start = at;
        at += ((rows * _width) + 7) / 8;
    }

    public bool IsConstant => _width == 0;

    /// <returns>False if all numbers are zero; nothing is written then.</returns>
    public static bool TryWrite(ReadOnlySpan<ulong> numbers, RecordWriter writer)
    {
        if (!numbers.ContainsAnyExcept(0UL))
        {
            return false;
        }

        (ulong minimum, ulong maximum, ulong varying) = Survey(numbers);
        int shift = BitOperations.TrailingZeroCount(varying) is < 64 and int zeros && zeros * numbers.Length > 8 ? zeros : 0;
        int width = 64 - BitOperations.LeadingZeroCount((maximum - minimum) >> shift);
        width = width > UnalignedWidthMax ? 64 : width;
        writer.WriteByte((byte)(width | (shift > 0 ? ShiftFlag : 0)));
        if (shift > 0)
        {
            writer.WriteByte((byte)shift);
        }

        writer.WriteVarint(minimum);
        Span<byte> bits = writer.Reserve((((numbers.Length * width) + 7) / 8) + Padding);
        if (width > 0)
        {
            Pack(numbers, minimum, shift, width, bits);
        }

        writer.Truncate(writer.Length - Padding);
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong Read(byte[] bundle, int row)
    {
        if (_width == 0)
        {
            return _minimum;
        }

        int bit = row * _width;
        ulong word = BinaryPrimitives.ReadUInt64LittleEndian(bundle.AsSpan(_start + (bit >> 3), sizeof(ulong))) >> (bit & 7);
        return _minimum + ((word & (ulong.MaxValue >> (64 - _width))) << _shift);
    }

    /// <remarks>The loops are methods of their own, so that their variables stay in registers.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (ulong Minimum, ulong Maximum, ulong Varying) Survey(ReadOnlySpan<ulong> numbers)
    {
        (ulong first, ulong minimum, ulong maximum, ulong varying) = (numbers[0], numbers[0], numbers[0], 0);
        foreach (ulong number in numbers)
        {
            (minimum, maximum, varying) = (Math.Min(minimum, number), Math.Max(maximum, number), varying | (number ^ first));
        }

        return (minimum, maximum, varying);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Pack(ReadOnlySpan<ulong> numbers, ulong minimum, int shift, int width, Span<byte> bits)
    {
        (ulong pending, int bit) = (0, 0);
        foreach (ulong number in numbers)
        {
            pending |= (number - minimum) >> shift << (bit & 7);
            BinaryPrimitives.WriteUInt64LittleEndian(bits.Slice(bit >> 3, sizeof(ulong)), pending);
            pending = width == 64 ? 0 : pending >> (((bit & 7) + width) & ~7);
            bit += width;
        }
    }
}
