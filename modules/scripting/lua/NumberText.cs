using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Marekvs.Lua;

/// <summary>Numbers as C's <c>printf</c> and <c>strtod</c> write and read them, digit for digit.</summary>
internal static class NumberText
{
    /// <summary>Enough for the longest number with the largest precision.</summary>
    public const int BytesMax = 512;

    /// <summary>Enough for a number as <c>tostring</c> writes it.</summary>
    public const int ShortBytesMax = 32;

    private const int TostringPrecision = 14;
    private const int PrecisionMax = 99;

    private static readonly double[] PowersOfTen = [.. Enumerable.Range(0, 18).Select(power => Math.Pow(10, power))];
    private static readonly string[] FixedForms = Forms('F');
    private static readonly string[] ExponentForms = Forms('E');

    /// <summary>Writes a number as <c>tostring</c> does: with 14 digits.</summary>
    public static int Write(double number, Span<byte> target) => Write(number, 'g', TostringPrecision, target);

    /// <summary>A number as <c>tostring</c> writes it.</summary>
    public static byte[] Write(double number)
    {
        Span<byte> text = stackalloc byte[ShortBytesMax];
        return text[..Write(number, text)].ToArray();
    }

    /// <summary>Writes a number as <c>printf</c> does.</summary>
    /// <param name="number">The number.</param>
    /// <param name="form">One of <c>e f g</c>, or a capital for capitals.</param>
    /// <param name="precision">Digits behind the point, or in all for <c>g</c>.</param>
    /// <param name="target">Where to.</param>
    /// <param name="keepsZeros">The flag <c>#</c>: <c>g</c> keeps zeros at the end.</param>
    /// <returns>How many bytes.</returns>
    public static int Write(double number, char form, int precision, Span<byte> target, bool keepsZeros = false)
    {
        if (!double.IsFinite(number))
        {
            string name = double.IsNaN(number) ? "nan" : "inf";
            name = double.IsNegative(number) ? "-" + name : name;
            return Encoding.ASCII.GetBytes(char.IsUpper(form) ? name.ToUpperInvariant() : name, target);
        }

        bool isGeneral = form is 'g' or 'G';
        if (form is 'f' or 'F')
        {
            number.TryFormat(target, out int length, FixedForms[precision], CultureInfo.InvariantCulture);
            return length;
        }

        precision = isGeneral ? Math.Max(precision, 1) : precision;
        if (isGeneral && !keepsZeros && IsShortInteger(number, precision))
        {
            return WriteInteger(number, target);
        }

        // d.dddE+ddd, to be brought into C's form.
        Span<byte> text = stackalloc byte[PrecisionMax + 16];
        number.TryFormat(
            text, out int written, ExponentForms[isGeneral ? precision - 1 : precision], CultureInfo.InvariantCulture);
        int mark = text[..written].IndexOf((byte)'E');
        int exponent = int.Parse(text[(mark + 1)..written], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
        int at = 0;
        ReadOnlySpan<byte> digits = text[..mark];
        if (digits[0] == '-')
        {
            target[at++] = (byte)'-';
            digits = digits[1..];
        }

        if (isGeneral && exponent >= -4 && exponent < precision)
        {
            return at + WritePlain(digits, exponent, keepsZeros, target[at..]);
        }

        if (isGeneral && !keepsZeros && digits.Contains((byte)'.'))
        {
            digits = digits.TrimEnd((byte)'0').TrimEnd((byte)'.');
        }

        digits.CopyTo(target[at..]);
        at += digits.Length;
        target[at++] = (byte)(char.IsUpper(form) ? 'E' : 'e');
        target[at++] = (byte)(exponent < 0 ? '-' : '+');
        exponent = Math.Abs(exponent);
        if (exponent < 10)
        {
            target[at++] = (byte)'0';
        }

        Utf8Formatter.TryFormat(exponent, target[at..], out int more);
        return at + more;
    }

    /// <summary>Reads a number as <c>strtod</c> does, with blanks around it and hexadecimal integers.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out double number)
    {
        number = 0;
        while (!text.IsEmpty && IsBlank(text[0]))
        {
            text = text[1..];
        }

        while (!text.IsEmpty && IsBlank(text[^1]))
        {
            text = text[..^1];
        }

        if (text.IsEmpty)
        {
            return false;
        }

        if (TryReadDigits(text, out number))
        {
            return true;
        }

        bool isNegative = text[0] == '-';
        ReadOnlySpan<byte> unsigned = text[0] is (byte)'-' or (byte)'+' ? text[1..] : text;
        if (unsigned.IsEmpty)
        {
            return false;
        }

        if (unsigned.Length > 2 && unsigned[0] == '0' && (unsigned[1] | 32) == 'x')
        {
            return TryReadHexadecimal(unsigned[2..], isNegative, out number);
        }

        return (unsigned[0] | 32) is 'i' or 'n'
            ? TryReadName(unsigned, isNegative, out number)
            : double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out number);
    }

    public static bool IsBlank(byte c) => c is (byte)' ' or >= 9 and <= 13;

    /// <summary>The value of a digit in bases up to 36; 99 for what is none.</summary>
    public static int DigitOf(byte c) =>
        c is >= (byte)'0' and <= (byte)'9' ? c - '0'
        : (c | 32) is >= 'a' and <= 'z' ? (c | 32) - 'a' + 10
        : 99;

    private static string[] Forms(char form) =>
        [.. Enumerable.Range(0, PrecisionMax + 1).Select(digits => string.Create(CultureInfo.InvariantCulture, $"{form}{digits}"))];

    private static bool IsShortInteger(double number, int precision) =>
        number == Math.Truncate(number) && Math.Abs(number) < 1e15 &&
        (precision >= PowersOfTen.Length || Math.Abs(number) < PowersOfTen[precision]);

    private static int WriteInteger(double number, Span<byte> target)
    {
        if (number == 0 && double.IsNegative(number))
        {
            "-0"u8.CopyTo(target);
            return 2;
        }

        Utf8Formatter.TryFormat((long)number, target, out int length);
        return length;
    }

    /// <summary>Digits such as 1.2340 without an exponent.</summary>
    private static int WritePlain(ReadOnlySpan<byte> digits, int exponent, bool keepsZeros, Span<byte> target)
    {
        Span<byte> all = stackalloc byte[digits.Length];
        int count = 0;
        foreach (byte digit in digits)
        {
            if (digit != '.')
            {
                all[count++] = digit;
            }
        }

        while (!keepsZeros && count > 1 && count > exponent + 1 && all[count - 1] == '0')
        {
            count--;
        }

        int at = 0;
        if (exponent < 0)
        {
            "0."u8.CopyTo(target);
            at = 2;
            for (int zero = -1; zero > exponent; zero--)
            {
                target[at++] = (byte)'0';
            }
        }

        for (int i = 0; i < count; i++)
        {
            if (exponent >= 0 && i == exponent + 1)
            {
                target[at++] = (byte)'.';
            }

            target[at++] = all[i];
        }

        return at;
    }

    private static bool TryReadDigits(ReadOnlySpan<byte> text, out double number)
    {
        number = 0;
        if (text.Length >= 16)
        {
            return false;
        }

        long value = 0;
        foreach (byte c in text)
        {
            if ((uint)(c - '0') >= 10)
            {
                return false;
            }

            value = (value * 10) + c - '0';
        }

        number = value;
        return true;
    }

    private static bool TryReadHexadecimal(ReadOnlySpan<byte> digits, bool isNegative, out double number)
    {
        number = 0;
        foreach (byte c in digits)
        {
            int digit = DigitOf(c);
            if (digit > 15)
            {
                return false;
            }

            number = (number * 16) + digit;
        }

        number = isNegative ? -number : number;
        return true;
    }

    private static bool TryReadName(ReadOnlySpan<byte> name, bool isNegative, out double number)
    {
        string text = Encoding.ASCII.GetString(name);
        if (text.Equals("nan", StringComparison.OrdinalIgnoreCase))
        {
            number = double.NaN;
            return true;
        }

        number = isNegative ? double.NegativeInfinity : double.PositiveInfinity;
        return text.Equals("inf", StringComparison.OrdinalIgnoreCase) ||
            text.Equals("infinity", StringComparison.OrdinalIgnoreCase);
    }
}
