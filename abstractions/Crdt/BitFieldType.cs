namespace Marekvs.Abstractions.Crdt;

/// <summary>An integer at any bit of a string, with its most significant bit first.</summary>
/// <param name="Width">Its bits, 1 to 64.</param>
/// <param name="IsSigned">Whether it may be negative.</param>
public readonly record struct BitFieldType(int Width, bool IsSigned)
{
    private Int128 Least => IsSigned ? -(Int128.One << (Width - 1)) : 0;

    private Int128 Most => (Int128.One << (IsSigned ? Width - 1 : Width)) - 1;

    /// <summary>How many bytes a field touches.</summary>
    /// <param name="offset">Its first bit.</param>
    public int BytesAt(long offset) => (int)((offset % 8) + Width + 7) / 8;

    /// <summary>Reads a field.</summary>
    /// <param name="bytes">The bytes that it touches.</param>
    /// <param name="offset">Its first bit in the string.</param>
    public Int128 Read(ReadOnlySpan<byte> bytes, long offset)
    {
        UInt128 read = 0;
        foreach (byte next in bytes)
        {
            read = (read << 8) | next;
        }

        return Wrap((Int128)(read >> (int)(7 - ((offset + Width - 1) % 8))));
    }

    /// <summary>Writes the low bits of a number into a field.</summary>
    /// <param name="bytes">The bytes that it touches.</param>
    /// <param name="offset">Its first bit in the string.</param>
    /// <param name="value">The number.</param>
    public void Write(Span<byte> bytes, long offset, Int128 value)
    {
        for (long bit = (offset % 8) + Width - 1; bit >= offset % 8; bit--, value >>= 1)
        {
            byte mask = (byte)(0x80 >> (int)(bit % 8));
            ref byte at = ref bytes[(int)(bit / 8)];
            at = (byte)((value & 1) == 1 ? at | mask : at & ~mask);
        }
    }

    /// <summary>Makes a number fit.</summary>
    /// <param name="value">The number.</param>
    /// <param name="overflow">What to do if it does not fit.</param>
    /// <param name="fit">The result.</param>
    /// <returns>False if nothing is to be written.</returns>
    public bool TryFit(Int128 value, BitFieldOverflow overflow, out Int128 fit)
    {
        bool fits = value >= Least && value <= Most;
        fit = fits ? value
            : overflow == BitFieldOverflow.Wrap ? Wrap(value)
            : value < Least ? Least
            : Most;
        return fits || overflow != BitFieldOverflow.Fail;
    }

    private Int128 Wrap(Int128 value)
    {
        Int128 low = value & ((Int128.One << Width) - 1);
        return low > Most ? low - (Int128.One << Width) : low;
    }
}
