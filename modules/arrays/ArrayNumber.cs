using System.Globalization;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Arrays;

/// <summary>
/// A number of AROP, whose answers have 17 digits: more than a double gets right. So numbers of the usual sizes are
/// decimals, and only the very large and the very small ones are doubles. A sum may have both parts.
/// </summary>
internal readonly record struct ArrayNumber(decimal Exact, double Rest)
{
    private const double ExactMin = 1e-10;
    private const double ExactMax = 1e25;

    private double Rounded => Exact == 0 ? Rest : (double)Exact + Rest;

    internal static bool TryParse(ReadOnlySpan<byte> text, out ArrayNumber number)
    {
        if (RedisNumber.TryParseInt64(text, out long integer))
        {
            number = new ArrayNumber(integer, 0);
            return true;
        }

        bool isNumber = RedisNumber.TryParseDouble(text, out double value);
        number = Math.Abs(value) is >= ExactMin and <= ExactMax &&
            decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal exact)
                ? new ArrayNumber(exact, 0)
                : new ArrayNumber(0, value);
        return isNumber;
    }

    /// <summary>Reads the whole part of a number, if 64 bits hold it.</summary>
    internal static bool TryParseWhole(ReadOnlySpan<byte> text, out long whole)
    {
        bool fits = TryParse(text, out ArrayNumber number) &&
            number is { Exact: >= long.MinValue and <= long.MaxValue, Rest: >= long.MinValue and < long.MaxValue };
        whole = fits ? (long)number.Exact + (long)number.Rest : 0;
        return fits;
    }

    internal ArrayNumber Add(ArrayNumber other) => Math.Abs(Exact) < decimal.MaxValue / 2
        ? new ArrayNumber(Exact + other.Exact, Rest + other.Rest)
        : new ArrayNumber(other.Exact, Rounded + other.Rest);

    internal bool IsLess(ArrayNumber other) =>
        Rest == 0 && other.Rest == 0 ? Exact < other.Exact : Rounded < other.Rounded;

    internal string Format() =>
        Rest == 0 && Exact != 0 ? Exact.ToString("g17", CultureInfo.InvariantCulture)
        : double.IsNaN(Rest) ? "nan"
        : RedisNumber.Format(Rounded);
}
