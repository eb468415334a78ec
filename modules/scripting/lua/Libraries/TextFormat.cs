using System.Globalization;
using System.Text;

namespace Marekvs.Lua.Libraries;

/// <summary><c>string.format</c>, with the results of C's <c>printf</c>.</summary>
internal static class TextFormat
{
    private const int FlagsMax = 5;
    private const int LongText = 100;

    public static int Format(HostCall call)
    {
        byte[] format = call.Text(1);
        var result = new ByteBuffer();
        int argument = 1;
        int at = 0;
        while (at < format.Length)
        {
            byte c = format[at++];
            if (c != '%')
            {
                result.Add(c);
            }
            else if (at < format.Length && format[at] == '%')
            {
                result.Add(format[at++]);
            }
            else
            {
                if (++argument > call.Count)
                {
                    throw call.ArgumentError(argument, "no value");
                }

                Directive directive = ReadDirective(call, format, ref at);
                Write(call, directive, argument, result);
            }
        }

        return call.Return(result.ToArray());
    }

    private static Directive ReadDirective(HostCall call, ReadOnlySpan<byte> format, ref int at)
    {
        int begin = at;
        var directive = new Directive { Precision = -1 };
        while (at < format.Length && "-+ #0".IndexOf((char)format[at], StringComparison.Ordinal) is int flag and >= 0)
        {
            directive.Flags |= (Flags)(1 << flag);
            at++;
        }

        if (at - begin > FlagsMax)
        {
            throw call.Error("invalid format (repeated flags)");
        }

        directive.Width = ReadTwoDigits(format, ref at);
        if (at < format.Length && format[at] == '.')
        {
            at++;
            directive.Precision = ReadTwoDigits(format, ref at);
        }

        if (at < format.Length && char.IsAsciiDigit((char)format[at]))
        {
            throw call.Error("invalid format (width or precision too long)");
        }

        directive.Kind = at < format.Length ? (char)format[at++] : '\0';
        return directive;
    }

    private static int ReadTwoDigits(ReadOnlySpan<byte> format, ref int at)
    {
        int value = 0;
        for (int digits = 0; digits < 2 && at < format.Length && char.IsAsciiDigit((char)format[at]); digits++)
        {
            value = (value * 10) + format[at++] - '0';
        }

        return value;
    }

    private static void Write(HostCall call, Directive directive, int argument, ByteBuffer result)
    {
        switch (directive.Kind)
        {
            case 'c':
                byte character = (byte)call.Integer(argument);
                Pad(result, directive, "", character == 0 ? [] : [character], isNumber: false);
                break;
            case 'd' or 'i':
                WriteInteger(call, directive, argument, result);
                break;
            case 'u' or 'x' or 'X' or 'o':
                WriteUnsigned(call, directive, argument, result);
                break;
            case 'e' or 'E' or 'f' or 'g' or 'G':
                double number = call.Number(argument);
                Span<byte> text = stackalloc byte[NumberText.BytesMax];
                int precision = directive.Precision < 0 ? 6 : directive.Precision;
                int length = NumberText.Write(number, directive.Kind, precision, text, directive.Has(Flags.Alternate));
                bool isNegative = text[0] == '-';
                Pad(
                    result, directive, isNegative ? "-" : directive.PositiveSign, text[(isNegative ? 1 : 0)..length],
                    double.IsFinite(number));
                break;
            case 'q':
                WriteQuoted(call.Text(argument), result);
                break;
            case 's':
                WriteText(call.Text(argument), directive, result);
                break;
            default:
                throw call.Error($"invalid option '%{(directive.Kind == '\0' ? "" : directive.Kind)}' to 'format'");
        }
    }

    private static void WriteInteger(HostCall call, Directive directive, int argument, ByteBuffer result)
    {
        long value = ScriptInteger.Truncate(call.Number(argument));
        string digits = value.ToString(CultureInfo.InvariantCulture).TrimStart('-');
        WriteDigits(result, directive, value < 0 ? "-" : directive.PositiveSign, digits);
    }

    private static void WriteUnsigned(HostCall call, Directive directive, int argument, ByteBuffer result)
    {
        ulong value = ScriptInteger.ToUnsigned(call.Number(argument));
        string digits = directive.Kind switch
        {
            'u' => value.ToString(CultureInfo.InvariantCulture),
            'o' => Convert.ToString((long)value, 8),
            'x' => value.ToString("x", CultureInfo.InvariantCulture),
            _ => value.ToString("X", CultureInfo.InvariantCulture),
        };
        bool hasPrefix = directive.Has(Flags.Alternate) && value != 0;
        digits = hasPrefix && directive.Kind == 'o' ? "0" + digits : digits;
        string prefix = hasPrefix && directive.Kind is 'x' or 'X' ? "0" + directive.Kind : "";
        WriteDigits(result, directive, prefix, digits);
    }

    /// <summary>A precision of integers is a least number of digits, and ends the padding with zeros.</summary>
    private static void WriteDigits(ByteBuffer result, Directive directive, string sign, string digits) => Pad(
        result, directive, sign, Encoding.ASCII.GetBytes(digits.PadLeft(Math.Max(directive.Precision, 0), '0')),
        isNumber: directive.Precision < 0);

    private static void WriteText(byte[] text, Directive directive, ByteBuffer result)
    {
        if (directive.Precision < 0 && text.Length >= LongText)
        {
            // Too long for C's buffer: taken as it is.
            result.Add(text);
            return;
        }

        int end = Array.IndexOf(text, (byte)0);
        ReadOnlySpan<byte> shown = end < 0 ? text : text.AsSpan(0, end);
        shown = directive.Precision >= 0 && shown.Length > directive.Precision ? shown[..directive.Precision] : shown;
        Pad(result, directive, "", shown, isNumber: false);
    }

    private static void WriteQuoted(byte[] text, ByteBuffer result)
    {
        result.Add((byte)'"');
        foreach (byte c in text)
        {
            switch (c)
            {
                case (byte)'"' or (byte)'\\' or (byte)'\n':
                    result.Add((byte)'\\');
                    result.Add(c);
                    break;
                case (byte)'\r':
                    result.Add("\\r"u8);
                    break;
                case 0:
                    result.Add("\\000"u8);
                    break;
                default:
                    result.Add(c);
                    break;
            }
        }

        result.Add((byte)'"');
    }

    private static void Pad(ByteBuffer result, Directive directive, string sign, ReadOnlySpan<byte> body, bool isNumber)
    {
        int missing = directive.Width - sign.Length - body.Length;
        bool isLeft = directive.Has(Flags.Left);
        bool hasZeros = !isLeft && isNumber && directive.Has(Flags.Zeros);
        if (!isLeft && !hasZeros)
        {
            result.Repeat((byte)' ', missing);
        }

        result.Add(Encoding.ASCII.GetBytes(sign));
        if (hasZeros)
        {
            result.Repeat((byte)'0', missing);
        }

        result.Add(body);
        if (isLeft)
        {
            result.Repeat((byte)' ', missing);
        }
    }

    /// <summary>In the order in which the signs are looked up.</summary>
    [Flags]
    private enum Flags
    {
        None = 0,
        Left = 1,
        Plus = 2,
        Space = 4,
        Alternate = 8,
        Zeros = 16,
    }

    private struct Directive
    {
        public Flags Flags;
        public int Width;
        public int Precision;
        public char Kind;

        public readonly string PositiveSign => Has(Flags.Plus) ? "+" : Has(Flags.Space) ? " " : "";

        public readonly bool Has(Flags flag) => (Flags & flag) != 0;
    }
}
