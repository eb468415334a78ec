using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Strings.Bits;

/// <summary>What becomes of a number that does not fit.</summary>
internal enum BitFieldOverflow
{
    /// <summary>The bits that do not fit are lost.</summary>
    Wrap,

    /// <summary>The nearest that fits is taken.</summary>
    Saturate,

    /// <summary>Nothing is written.</summary>
    Fail,
}

/// <summary>An integer of some width.</summary>
/// <param name="Width">Bits.</param>
/// <param name="IsSigned">Whether it may be negative.</param>
internal readonly record struct BitFieldType(int Width, bool IsSigned)
{
    private Int128 Least => IsSigned ? -(Int128.One << (Width - 1)) : 0;

    private Int128 Most => (Int128.One << (IsSigned ? Width - 1 : Width)) - 1;

    /// <summary>Reads <c>i8</c>, <c>u63</c> and the like. What is unsigned has 63 bits at most, since replies are
    /// signed.</summary>
    internal static bool TryParse(ReadOnlySpan<byte> text, out BitFieldType type)
    {
        type = default;
        if (text is not [(byte)'i' or (byte)'u', ..] || !RedisNumber.TryParseInt64(text[1..], out long width) ||
            width < 1 || width > (text[0] == 'i' ? 64 : 63))
        {
            return false;
        }

        type = new BitFieldType((int)width, text[0] == 'i');
        return true;
    }

    /// <summary>Reads an integer; behind the end there are zeros.</summary>
    internal Int128 Read(StringView text, long offset)
    {
        UInt128 read = 0;
        Span<byte> bytes = stackalloc byte[(int)((offset % 8) + Width + 7) / 8];
        text.CopyTo((int)(offset / 8), bytes);
        foreach (byte next in bytes)
        {
            read = (read << 8) | next;
        }

        read = (read >> (int)(7 - ((offset + Width - 1) % 8))) & ((UInt128.One << Width) - 1);
        return Wrap((Int128)read);
    }

    /// <summary>Writes an integer that fits, where there is room for it.</summary>
    internal void Write(Span<byte> bytes, long offset, Int128 value)
    {
        for (long bit = offset + Width - 1; bit >= offset; bit--, value >>= 1)
        {
            byte mask = (byte)(0x80 >> (int)(bit % 8));
            ref byte at = ref bytes[(int)(bit / 8)];
            at = (byte)((value & 1) == 1 ? at | mask : at & ~mask);
        }
    }

    /// <summary>Makes a number fit.</summary>
    /// <returns>False when it does not and nothing is to be written then.</returns>
    internal bool TryFit(Int128 value, BitFieldOverflow overflow, out Int128 fit)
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
