using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.Search.Values;

/// <summary>Reads the arguments of a command from left to right.</summary>
internal sealed class Arguments(IReadOnlyList<string> all)
{
    private int _next;

    public bool HasMore => _next < all.Count;

    /// <summary>Copies all arguments but the command's name.</summary>
    public static string[] Copy(CommandArgs args, int bytesMax = Limits.QueryRequestBytesMax)
    {
        long bytes = 0;
        foreach (ArgumentRange argument in args.Ranges)
        {
            bytes += argument.Length;
        }

        string[] copy = bytes > bytesMax ? throw Errors.TooMany("bytes in the arguments", bytesMax) : new string[args.Count - 1];
        for (int i = 0; i < copy.Length; i++)
        {
            copy[i] = ByteText.Of(args[i + 1]);
        }

        return copy;
    }

    public static long ParseInteger(string text, string option, long min, long max) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value) && value >= min && value <= max
            ? value
            : throw Errors.Of(string.Create(CultureInfo.InvariantCulture, $"Bad arguments for {option}: expected an integer from {min} to {max}"));

    public static double ParseNumber(string text, string option, double min = 0, double max = double.MaxValue) =>
        ByteText.TryParseNumber(text, out double value) && value >= min && value <= max
            ? value
            : throw Errors.Of($"Bad arguments for {option}: `{Errors.Shown(text)}` is not a number, or out of range");

    public string? Peek() => HasMore ? all[_next] : null;

    /// <summary>Takes the next argument if it is this keyword.</summary>
    public bool Accept(string keyword)
    {
        bool isNext = HasMore && all[_next].Is(keyword);
        _next += isNext ? 1 : 0;
        return isNext;
    }

    public void Expect(string keyword)
    {
        if (!Accept(keyword))
        {
            throw Errors.Of($"Expected {keyword}" + (HasMore ? $" instead of `{Errors.Shown(all[_next])}`" : ""));
        }
    }

    public void ExpectEnd()
    {
        if (HasMore)
        {
            throw Unknown();
        }
    }

    public string Next(string option) => HasMore ? all[_next++] : throw Errors.Of($"Bad arguments for {option}: Expected an argument, but none provided");

    public long Integer(string option, long min = 0, long max = int.MaxValue) => ParseInteger(Next(option), option, min, max);

    public double Number(string option, double min = 0, double max = double.MaxValue) => ParseNumber(Next(option), option, min, max);

    /// <summary>Takes a count, and so many arguments.</summary>
    public string[] Counted(string option, int max = Limits.SearchFieldsMax)
    {
        int count = (int)Integer(option, min: 0, max);
        return count <= all.Count - _next
            ? [.. Enumerable.Range(0, count).Select(_ => all[_next++])]
            : throw Errors.Of($"Bad arguments for {option}: Expected an argument, but none provided");
    }

    public QueryException Unknown() => Errors.Of($"Unknown argument `{Errors.Shown(all[_next])}`");
}
