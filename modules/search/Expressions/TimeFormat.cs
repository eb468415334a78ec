using System.Globalization;
using System.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Expressions;

/// <summary>Translates the conversions of C's strftime into .NET's. Times are in UTC.</summary>
internal static class TimeFormat
{
    private const int LengthMax = 1024;

    private static readonly Dictionary<char, string> Conversions = new()
    {
        ['Y'] = "yyyy",
        ['y'] = "yy",
        ['m'] = "MM",
        ['b'] = "MMM",
        ['B'] = "MMMM",
        ['d'] = "dd",
        ['a'] = "ddd",
        ['A'] = "dddd",
        ['H'] = "HH",
        ['I'] = "hh",
        ['M'] = "mm",
        ['S'] = "ss",
        ['p'] = "tt",
        ['F'] = "yyyy-MM-dd",
        ['D'] = "MM/dd/yy",
        ['T'] = "HH:mm:ss",
        ['R'] = "HH:mm",
        ['z'] = "'+0000'",
        ['Z'] = "'UTC'",
        ['%'] = "\\%",
    };

    public static string Format(DateTimeOffset time, string format) => time.ToString(Translate(format), CultureInfo.InvariantCulture);

    /// <returns>Unix seconds; null if the text does not fit the format.</returns>
    public static long? Parse(string text, string format) =>
        DateTimeOffset.TryParseExact(text, Translate(format), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? time.ToUnixTimeSeconds()
            : null;

    private static string Translate(string format)
    {
        if (format.Length > LengthMax)
        {
            throw Errors.TooMany("bytes in a time format", LengthMax);
        }

        // The empty quotes keep two conversions apart.
        var translated = new StringBuilder("''");
        for (int i = 0; i < format.Length; i++)
        {
            _ = format[i] != '%' ? translated.Append('\\').Append(format[i])
                : ++i < format.Length && Conversions.TryGetValue(format[i], out string? conversion) ? translated.Append(conversion).Append("''")
                : throw Errors.Unsupported($"The time format '{Errors.Shown(format)}'");
        }

        return translated.ToString();
    }
}
