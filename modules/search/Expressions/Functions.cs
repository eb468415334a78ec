using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Expressions;

/// <summary>The functions of expressions. An argument of the wrong type yields null.</summary>
internal static class Functions
{
    private const int SecondsPerDay = 24 * 60 * 60;

    private static readonly Dictionary<string, Function> All = new(StringComparer.OrdinalIgnoreCase)
    {
        ["exists"] = new(1, 1, static a => Value.Of(!a[0].IsNull)),
        ["log"] = OfNumber(Math.Log),
        ["log2"] = OfNumber(Math.Log2),
        ["abs"] = OfNumber(Math.Abs),
        ["ceil"] = OfNumber(Math.Ceiling),
        ["floor"] = OfNumber(Math.Floor),
        ["exp"] = OfNumber(Math.Exp),
        ["sqrt"] = OfNumber(Math.Sqrt),
        ["to_number"] = new(1, 1, static a => a[0].AsNumber() ?? throw Errors.Of("to_number: cannot convert the value to a number")),
        ["to_str"] = new(1, 1, static a => a[0].AsText() ?? ""),
        ["upper"] = OfText(static text => ByteText.ToUpper(text)),
        ["lower"] = OfText(static text => ByteText.ToLower(text)),
        ["strlen"] = OfText(static text => text.Length),
        ["startswith"] = OfTexts(static (text, start) => Value.Of(text.StartsWith(start, StringComparison.Ordinal))),
        ["contains"] = OfTexts(static (text, part) => part.Length == 0 ? text.Length + 1 : text.AsSpan().Count(part)),
        ["substr"] = new(3, 3, Substring),
        ["format"] = new(1, Limits.SearchExpressionTermsMax, Format),
        ["split"] = new(1, 3, Split),
        ["timefmt"] = new(1, 2, static a => TimeOf(a[0]) is { } time ? Bounded(TimeFormat.Format(time, a.ElementAtOrDefault(1).Text ?? "%FT%TZ")) : Value.Null),
        ["parsetime"] = OfTexts(static (text, format) => TimeFormat.Parse(text, format) is { } seconds ? (double)seconds : Value.Null),
        ["minute"] = OfTime(static time => RoundDown(time, 60)),
        ["hour"] = OfTime(static time => RoundDown(time, 60 * 60)),
        ["day"] = OfTime(static time => RoundDown(time, SecondsPerDay)),
        ["month"] = OfTime(static time => RoundDown(time, SecondsPerDay) - ((time.Day - 1L) * SecondsPerDay)),
        ["dayofweek"] = OfTime(static time => (int)time.DayOfWeek),
        ["dayofmonth"] = OfTime(static time => time.Day),
        ["dayofyear"] = OfTime(static time => time.DayOfYear - 1),
        ["monthofyear"] = OfTime(static time => time.Month - 1),
        ["year"] = OfTime(static time => time.Year),
        ["geodistance"] = new(2, 4, GeoDistance),
    };

    public static Func<Row, Value> Call(string name, Func<Row, Value>[] arguments)
    {
        // It evaluates only the branch that it takes.
        if (name.Is("case"))
        {
            return arguments is [var condition, var then, var otherwise] ? row => condition(row).IsTrue ? then(row) : otherwise(row) : throw WrongCount(name);
        }

        Function function = All.GetValueOrDefault(name) ?? throw Errors.Of($"Unknown function name '{Errors.Shown(name)}'");
        return arguments.Length >= function.ArgumentsMin && arguments.Length <= function.ArgumentsMax
            ? row => function.Compute(Array.ConvertAll(arguments, argument => argument(row)))
            : throw WrongCount(name);
    }

    private static QueryException WrongCount(string name) => Errors.Of($"Wrong number of arguments for function '{name}'");

    private static Function OfNumber(Func<double, double> compute) => new(1, 1, a => a[0].AsNumber() is { } number ? compute(number) : double.NaN);

    private static Function OfText(Func<string, Value> compute) => new(1, 1, a => a[0].AsText() is { } text ? compute(text) : Value.Null);

    private static Function OfTexts(Func<string, string, Value> compute) =>
        new(2, 2, a => (a[0].AsText(), a[1].AsText()) is ({ } first, { } second) ? compute(first, second) : Value.Null);

    private static Function OfTime(Func<DateTimeOffset, double> compute) => new(1, 1, a => TimeOf(a[0]) is { } time ? compute(time) : Value.Null);

    private static DateTimeOffset? TimeOf(Value value) =>
        value.AsNumber() is >= 0 and { } seconds && seconds <= DateTimeOffset.MaxValue.ToUnixTimeSeconds() ? DateTimeOffset.FromUnixTimeSeconds((long)seconds) : null;

    private static long RoundDown(DateTimeOffset time, int seconds) => time.ToUnixTimeSeconds() / seconds * seconds;

    private static string Bounded(string text) => text.Length <= Limits.SearchValueBytesMax ? text : throw TooLong();

    private static QueryException TooLong() => Errors.TooMany("bytes in a computed value", Limits.SearchValueBytesMax);

    /// <summary>A negative offset counts from the end, and so does a negative count: -1 takes the rest.</summary>
    private static Value Substring(Value[] a)
    {
        if ((a[0].AsText(), a[1].AsNumber(), a[2].AsNumber()) is not ({ } text, { } offset, { } count))
        {
            return Value.Null;
        }

        int start = (int)Math.Clamp(offset < 0 ? text.Length + offset : offset, 0, text.Length);
        return text.Substring(start, (int)Math.Clamp(count < 0 ? text.Length - start + count + 1 : count, 0, text.Length - start));
    }

    private static Value Format(Value[] a)
    {
        string format = a[0].Text ?? throw Errors.Of("format: the first argument must be a string");
        var result = new StringBuilder();
        for (int i = 0, next = 1; i < format.Length; i++)
        {
            _ = format[i] != '%' ? result.Append(format[i]) : (++i < format.Length ? format[i] : '\0') switch
            {
                '%' => result.Append('%'),
                's' => result.Append(next < a.Length ? a[next++].AsText() ?? "(null)" : throw Errors.Of("Not enough arguments for format")),
                _ => throw Errors.Of("Unknown format specifier passed"),
            };
            if (result.Length > Limits.SearchValueBytesMax)
            {
                throw TooLong();
            }
        }

        return result.ToString();
    }

    private static Value Split(Value[] a)
    {
        char[] separators = [.. a.ElementAtOrDefault(1).Text ?? ","];
        char[] stripped = [.. a.ElementAtOrDefault(2).Text ?? " "];
        return a[0].AsText() is not { } text ? Value.Null : Value.Of((separators.Length == 0 ? [text] : Bounded(text).Split(separators))
            .Select(part => stripped.Length == 0 ? part : part.Trim(stripped)).Where(static part => part.Length > 0).Select(static part => (Value)part));
    }

    /// <summary>Each point is one argument "longitude,latitude", or two numbers.</summary>
    private static Value GeoDistance(Value[] a)
    {
        List<GeoPoint?> points = [];
        for (int i = 0; i < a.Length; i++)
        {
            points.Add(a[i].AsNumber() is not { } longitude ? GeoPoint.Parse(a[i].Text ?? "")
                : ++i < a.Length && a[i].AsNumber() is { } latitude ? new GeoPoint(longitude, latitude)
                : null);
        }

        return points is [{ } from, { } to] ? Math.Round(from.MetersTo(to), 2) : double.NaN;
    }

    private sealed record Function(int ArgumentsMin, int ArgumentsMax, Func<Value[], Value> Compute);
}
