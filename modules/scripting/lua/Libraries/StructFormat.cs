namespace Marekvs.Lua.Libraries;

internal enum StructKind
{
    Integer,
    Float,

    /// <summary>A byte of padding.</summary>
    Zero,

    /// <summary>A string of a fixed length; of length 0: as long as the number before it says.</summary>
    Characters,

    /// <summary>A string that ends with a zero.</summary>
    Terminated,
}

/// <summary>An item of a format.</summary>
internal readonly record struct StructItem(StructKind Kind, int Size, int Padding, bool IsLittle, bool IsSigned);

/// <summary>Reads the format of <c>struct.pack</c> and its like.</summary>
/// <param name="call">The call that has it.</param>
/// <param name="format">The format.</param>
internal sealed class StructFormat(HostCall call, string format)
{
    private const int IntegerBytesMax = 32;
    private const int NativeAlignment = 8;

    private int _at;
    private bool _isLittle = true;
    private int _alignment = 1;

    /// <summary>Reads the next item.</summary>
    /// <param name="position">Where it will lie, for its alignment.</param>
    /// <param name="item">The item.</param>
    /// <returns>False at the end.</returns>
    public bool TryRead(int position, out StructItem item)
    {
        while (_at < format.Length)
        {
            char c = format[_at++];
            switch (c)
            {
                case ' ':
                    continue;
                case '<' or '=' or '>':
                    _isLittle = c != '>';
                    continue;
                case '!':
                    _alignment = ReadAlignment();
                    continue;
                default:
                    (StructKind kind, int size) = ReadItem(c);
                    int padding = kind is StructKind.Characters or StructKind.Zero ? 0 : PaddingOf(position, size);
                    item = new StructItem(kind, size, padding, _isLittle, char.IsAsciiLetterLower(c));
                    return true;
            }
        }

        item = default;
        return false;
    }

    private (StructKind Kind, int Size) ReadItem(char c)
    {
        switch (c)
        {
            case 'b' or 'B':
                return (StructKind.Integer, 1);
            case 'h' or 'H':
                return (StructKind.Integer, 2);
            case 'l' or 'L' or 'T':
                return (StructKind.Integer, 8);
            case 'i' or 'I':
                int size = ReadNumber(4);
                return size <= IntegerBytesMax
                    ? (StructKind.Integer, size)
                    : throw call.Error($"integral size {size} is larger than limit of {IntegerBytesMax}");
            case 'f':
                return (StructKind.Float, 4);
            case 'd':
                return (StructKind.Float, 8);
            case 'x':
                return (StructKind.Zero, 1);
            case 'c':
                return (StructKind.Characters, ReadNumber(1));
            case 's':
                return (StructKind.Terminated, 0);
            default:
                throw call.ArgumentError(1, $"invalid format option '{c}'");
        }
    }

    private int ReadAlignment()
    {
        int alignment = ReadNumber(NativeAlignment);
        return alignment > 0 && int.IsPow2(alignment) ? alignment : throw call.Error("alignment is not a power of 2");
    }

    private int ReadNumber(int otherwise)
    {
        if (_at >= format.Length || !char.IsAsciiDigit(format[_at]))
        {
            return otherwise;
        }

        long number = 0;
        while (_at < format.Length && char.IsAsciiDigit(format[_at]))
        {
            number = (number * 10) + format[_at++] - '0';
            if (number > int.MaxValue)
            {
                throw call.Error("integral size overflow");
            }
        }

        return (int)number;
    }

    private int PaddingOf(int position, int size)
    {
        int alignment = Math.Min(size, _alignment);
        return alignment > 1 ? (alignment - (position & (alignment - 1))) & (alignment - 1) : 0;
    }
}
