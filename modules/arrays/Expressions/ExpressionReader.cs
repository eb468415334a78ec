using System.Globalization;

namespace Marekvs.Modules.Arrays.Expressions;

/// <summary>Reads the parts of a regular expression that have no expressions in them.</summary>
/// <param name="text">The expression, a character for each byte.</param>
internal sealed class ExpressionReader(string text)
{
    private const int RepetitionsMax = 255;

    private int _at;

    internal ReadOnlySpan<char> Rest => text.AsSpan(_at);

    internal static FormatException Invalid(string reason) => new($"invalid regular expression: {reason}");

    /// <param name="missing">What is wrong if the expression ends here.</param>
    internal char Take(string missing = "Invalid regexp") => Rest.IsEmpty ? throw Invalid(missing) : text[_at++];

    internal bool TryTake(string expected)
    {
        bool isThere = Rest.StartsWith(expected, StringComparison.Ordinal);
        _at += isThere ? expected.Length : 0;
        return isThere;
    }

    /// <summary>Reads what follows an opening brace.</summary>
    internal (int Least, int? Most) ReadBounds()
    {
        const string Malformed = "Invalid contents of {}";
        int start = _at;
        int? least = ReadNumber(radix: 10);
        int? most = TryTake(",") ? ReadNumber(radix: 10) : least;
        if (least > most)
        {
            throw Invalid(Malformed);
        }

        if (least > RepetitionsMax || most > RepetitionsMax)
        {
            throw Invalid($"Maximum repetition in {{}} larger than {RepetitionsMax}");
        }

        bool isEmpty = _at == start;
        return Take("Missing '}'") != '}' || isEmpty ? throw Invalid(Malformed) : (least ?? 0, most);
    }

    /// <summary>Reads what follows <c>\x</c>: up to two digits, or any number of them in braces.</summary>
    internal int ReadHexadecimal()
    {
        if (!TryTake("{"))
        {
            return ReadNumber(radix: 16, digitsMax: 2) ?? 0;
        }

        int value = ReadNumber(radix: 16) ?? 0;
        return TryTake("}") ? value : throw Invalid("Missing '}'");
    }

    /// <summary>Reads what follows an opening bracket.</summary>
    internal ByteSet ReadBrackets(bool ignoresCase)
    {
        bool isNegated = TryTake("^");
        ByteSet set = ReadBracketItem();
        while (!TryTake("]"))
        {
            if (Rest is ['-', not ']', ..] and not [_, '-', not ']', ..])
            {
                // A minus stands for itself only at an end.
                throw Invalid("Invalid character range");
            }

            set = set.Union(ReadBracketItem());
        }

        set = ignoresCase ? set.InBothCases() : set;
        return isNegated ? set.Complement() : set;
    }

    private ByteSet ReadBracketItem()
    {
        switch (Rest)
        {
            case [char first, '-', not ']' and char last, ..]:
                _at += 3;
                return first <= last ? ByteSet.Range(first, last) : throw Invalid("Invalid character range");
            case ['[', '.' or '=', ..]:
                throw Invalid("Unknown collating element");
            case ['[', ':', .. var named]:
                int length = Math.Max(0, named.IndexOf(":]", StringComparison.Ordinal));
                _at += length + 4;
                return ByteSet.Named(named[..length].ToString()) ?? throw Invalid("Unknown character class name");
            default:
                return ByteSet.Of(Take("Missing ']'"));
        }
    }

    /// <returns>Null without a digit. A number too large to mean anything is cut down to one that is still so.</returns>
    private int? ReadNumber(int radix, int digitsMax = int.MaxValue)
    {
        int? number = null;
        for (; digitsMax > 0 && Rest is [char next, ..] && char.IsAsciiHexDigit(next); digitsMax--, _at++)
        {
            int digit = int.Parse([next], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
            if (digit >= radix)
            {
                break;
            }

            number = Math.Min(ushort.MaxValue, ((number ?? 0) * radix) + digit);
        }

        return number;
    }
}
