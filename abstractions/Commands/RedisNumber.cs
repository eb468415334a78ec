using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace Marekvs.Abstractions.Commands;

/// <summary>Numbers as Redis reads and writes them.</summary>
public static class RedisNumber
{
    private const NumberStyles DecimalStyle = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>The framework's parser lets trailing NUL bytes pass.</summary>
    private static readonly SearchValues<byte> DecimalBytes = SearchValues.Create("0123456789.eE+-"u8);

    /// <summary>Redis writes whole doubles up to here as integers: half of what 64 bits hold.</summary>
    private const double IntegerMax = long.MaxValue / 2;

    /// <summary>Redis's own bound for a number with a fraction.</summary>
    internal const int DoubleBytesMax = 5 * 1024;

    /// <summary>Room for any double that <see cref="FormatDouble"/> writes.</summary>
    internal const int FormattedBytesMax = 32;

    /// <summary>No 64-bit integer has more digits, and so many cannot overflow an unsigned one.</summary>
    private const int IntegerDigitsMax = 19;

    private const int PlainZerosMax = 7;
    private const int PlainExponentMax = 4;

    /// <summary>
    /// Reads a 64-bit integer in the one spelling Redis accepts: no blanks, no plus sign, no leading zeros, no minus
    /// zero.
    /// </summary>
    /// <param name="text">The digits.</param>
    /// <param name="value">The integer.</param>
    /// <returns>False for any other spelling or an integer out of range.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool TryParseInt64(ReadOnlySpan<byte> text, out long value)
    {
        value = 0;
        if (text.IsEmpty)
        {
            return false;
        }

        bool negative = text[0] == (byte)'-';
        ReadOnlySpan<byte> digits = negative ? text[1..] : text;
        if (digits.Length is 0 or > IntegerDigitsMax || (digits[0] == (byte)'0' && (digits.Length > 1 || negative)))
        {
            return false;
        }

        ulong magnitude = 0;
        foreach (byte digit in digits)
        {
            uint n = (uint)(digit - '0');
            if (n > 9)
            {
                return false;
            }

            magnitude = (magnitude * 10) + n;
        }

        ulong limit = negative ? 1UL << 63 : long.MaxValue;
        if (magnitude > limit)
        {
            return false;
        }

        value = negative ? (long)(0 - magnitude) : (long)magnitude;
        return true;
    }

    /// <summary>Reads a floating point argument: decimal or hexadecimal, exponent, inf, infinity; no blanks, no nan,
    /// nothing that a double cannot hold or would round to zero.</summary>
    /// <param name="text">The number.</param>
    /// <param name="value">The double.</param>
    /// <returns>False when it is none.</returns>
    public static bool TryParseDouble(ReadOnlySpan<byte> text, out double value)
    {
        // Most scores are counts and times. A zero may have a sign.
        if (Utf8Parser.TryParse(text, out long whole, out int length) && length == text.Length && length <= DoubleBytesMax &&
            (whole != 0 || length == 1))
        {
            value = whole;
            return true;
        }

        value = 0;
        if (text.Length is 0 or > DoubleBytesMax)
        {
            return false;
        }

        bool negative = text[0] == (byte)'-';
        ReadOnlySpan<byte> unsigned = text[0] is (byte)'-' or (byte)'+' ? text[1..] : text;
        if (Ascii.EqualsIgnoreCase(unsigned, "inf"u8) || Ascii.EqualsIgnoreCase(unsigned, "infinity"u8))
        {
            value = negative ? double.NegativeInfinity : double.PositiveInfinity;
            return true;
        }

        bool isHexadecimal = unsigned.Length > 2 && Ascii.EqualsIgnoreCase(unsigned[..2], "0x"u8);
        bool parsed = isHexadecimal
            ? HexadecimalNumber.TryParse(unsigned[2..], out value)
            : !unsigned.ContainsAnyExcept(DecimalBytes) &&
                double.TryParse(unsigned, DecimalStyle, CultureInfo.InvariantCulture, out value);
        if (!parsed || !double.IsFinite(value) || (value == 0 && !isHexadecimal && !IsWrittenAsZero(unsigned)))
        {
            return false;
        }

        value = negative ? -value : value;
        return true;
    }

    /// <summary>
    /// Writes a double as Redis's replies do since 7.2: whole numbers within 62 bits in full; otherwise the shortest
    /// digits that read back the same, in plain notation while they are few and near the point, else with an exponent.
    /// </summary>
    /// <param name="value">A finite number or an infinity.</param>
    public static string Format(double value) => Encoding.ASCII.GetString(FormatDouble(value, stackalloc byte[FormattedBytesMax]));

    /// <summary>Writes an integer into a buffer.</summary>
    /// <param name="value">The integer.</param>
    /// <param name="destination">At least 20 bytes.</param>
    /// <returns>The digits written.</returns>
    public static ReadOnlySpan<byte> Format(long value, Span<byte> destination)
    {
        Utf8Formatter.TryFormat(value, destination, out int length);
        return destination[..length];
    }

    /// <summary>Writes a double into a buffer, as <see cref="Format(double)"/> does.</summary>
    internal static ReadOnlySpan<byte> FormatDouble(double value, Span<byte> destination)
    {
        if (double.IsInfinity(value))
        {
            return value > 0 ? "inf"u8 : "-inf"u8;
        }

        if (Math.Abs(value) <= IntegerMax && Math.Truncate(value) == value)
        {
            return value == 0 && double.IsNegative(value) ? "-0"u8 : Format((long)value, destination);
        }

        Span<byte> shortest = stackalloc byte[FormattedBytesMax];
        Math.Abs(value).TryFormat(shortest, out int length, "R", CultureInfo.InvariantCulture);
        int sign = value < 0 ? 1 : 0;
        destination[0] = (byte)'-';
        return destination[..(sign + Layout(DigitsOf(shortest[..length], out int exponent), exponent, destination[sign..]))];
    }

    private static bool IsWrittenAsZero(ReadOnlySpan<byte> text)
    {
        int exponent = text.IndexOfAny((byte)'e', (byte)'E');
        return (exponent < 0 ? text : text[..exponent]).IndexOfAnyInRange((byte)'1', (byte)'9') < 0;
    }

    /// <summary>The significant digits of a number in .NET's shortest notation, and the power of ten of the first.
    /// </summary>
    private static ReadOnlySpan<byte> DigitsOf(Span<byte> shortest, out int exponent)
    {
        int mark = shortest.IndexOf((byte)'E');
        int shift = mark < 0 ? 0 : int.Parse(shortest[(mark + 1)..], CultureInfo.InvariantCulture);
        Span<byte> all = mark < 0 ? shortest : shortest[..mark];
        int point = all.IndexOf((byte)'.');
        int whole = point < 0 ? all.Length : point;
        if (point >= 0)
        {
            all[(point + 1)..].CopyTo(all[point..]);
            all = all[..^1];
        }

        Span<byte> digits = all.TrimStart((byte)'0');
        exponent = shift + whole - 1 - (all.Length - digits.Length);
        return digits.TrimEnd((byte)'0');
    }

    /// <returns>The bytes written.</returns>
    private static int Layout(ReadOnlySpan<byte> digits, int exponent, Span<byte> text)
    {
        ReadOnlySpan<byte> zeros = "0000000"u8;
        int lastPower = exponent - digits.Length + 1;
        bool isPlain = lastPower >= 0 ? lastPower <= PlainZerosMax : lastPower > -PlainZerosMax || Math.Abs(exponent) < PlainExponentMax;
        int length;
        if (!isPlain)
        {
            Utf8.TryWrite(
                text, CultureInfo.InvariantCulture,
                $"{digits[..1]}{(digits.Length > 1 ? "." : "")}{digits[1..]}e{(exponent < 0 ? '-' : '+')}{Math.Abs(exponent)}", out length);
        }
        else if (lastPower >= 0)
        {
            Utf8.TryWrite(text, CultureInfo.InvariantCulture, $"{digits}{zeros[..lastPower]}", out length);
        }
        else if (exponent < 0)
        {
            Utf8.TryWrite(text, CultureInfo.InvariantCulture, $"0.{zeros[..(-exponent - 1)]}{digits}", out length);
        }
        else
        {
            Utf8.TryWrite(text, CultureInfo.InvariantCulture, $"{digits[..(exponent + 1)]}.{digits[(exponent + 1)..]}", out length);
        }

        return length;
    }
}
