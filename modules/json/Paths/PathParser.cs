using System.Buffers;
using System.Buffers.Text;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Paths;

/// <summary>A recursive descent parser for JSONPath.</summary>
/// <param name="text">A path that <see cref="IsJsonPath"/>.</param>
internal sealed class PathParser(byte[] text)
{
    private const int ComparisonLevel = 2;
    private const int SumLevel = 3;

    private static readonly SearchValues<byte> NameEnds = SearchValues.Create(" \t\r\n.[]()*"u8);
    private static readonly SearchValues<byte> FilterNameEnds = SearchValues.Create(" \t\r\n.[]()*,=!<>&|+/%"u8);

    /// <summary>Binary operators by ascending precedence.</summary>
    private static readonly string[][] Operators =
    [
        ["||"],
        ["&&"],
        ["==", "!=", "<=", ">=", "=~", "<", ">", "in", "nin", "subsetof", "anyof", "noneof", "sizeof", "size", "empty"],
        ["+", "-"],
        ["*", "/", "%"],
    ];

    private static readonly string[] Functions =
    [
        "length", "count", "value", "abs", "ceiling", "floor", "sum", "min", "max", "avg", "stddev", "first", "last", "keys",
        "match", "search", "index", "concat", "append",
    ];

    private int _at = 1;
    private int _terms;
    private int _nesting;

    private ReadOnlySpan<byte> Rest => text.AsSpan(_at);

    private char Next => _at < text.Length ? (char)text[_at] : '\0';

    public static void CheckLength(ReadOnlySpan<byte> path) => Limit(path.Length, Limits.JsonPathBytesMax, "bytes");

    /// <summary>Whether a text is no legacy path: it begins with the root, a parenthesis or a function, possibly negated.</summary>
    public static bool IsJsonPath(ReadOnlySpan<byte> path) =>
        path.TrimStart("- "u8) is [(byte)'$'] or [(byte)'$', (byte)'.' or (byte)'[' or (byte)'~', ..] ||
        (path.IndexOf((byte)'(') is >= 0 and int open && !path[..open].Trim("- "u8).ContainsAnyExceptInRange((byte)'a', (byte)'z'));

    /// <returns>A <see cref="PathExpression"/>, unless the path computes values.</returns>
    public Expression Parse()
    {
        if (text[0] == '$' && ParseSegments() is var segments && Rest.IsEmpty)
        {
            return new PathExpression(IsRelative: false, segments);
        }

        (_at, _terms) = (0, 0);
        Expression computed = ParseBinary(SumLevel);
        return Rest.IsEmpty ? computed : throw Expected("'.' or '['");
    }

    private static void Limit(int count, int max, string unit)
    {
        if (count > max)
        {
            throw new JsonCommandException($"ERR the JSON path has more than {max} {unit}");
        }
    }

    private JsonCommandException Expected(string what) => new($"ERR invalid JSON path: expected {what} at offset {_at}");

    private void CountTerm() => Limit(++_terms, Limits.JsonPathTermsMax, "selectors and operands");

    private void SkipSpace() => _at = text.Length - Rest.TrimStart(" \t\r\n"u8).Length;

    private bool Take(string token)
    {
        int end = _at + token.Length;
        bool isNext = end <= text.Length && Ascii.Equals(Rest[..token.Length], token) &&
            !(char.IsAsciiLetter(token[0]) && end < text.Length && char.IsAsciiLetter((char)text[end]));
        _at = isNext ? end : _at;
        return isNext;
    }

    private bool TakeSpaced(string token)
    {
        SkipSpace();
        return Take(token);
    }

    private void Require(string token)
    {
        if (!TakeSpaced(token))
        {
            throw Expected($"'{token}'");
        }
    }

    private Segment[] ParseSegments()
    {
        List<Segment> segments = [];
        while (Next == '[' || (Next == '.' && !IsMethodNext()))
        {
            bool isDescendant = Take("..");
            _ = isDescendant || Take(".");
            segments.Add(new Segment(isDescendant, Take("[") ? ParseBrackets() : [ParseShorthand()]));
        }

        return [.. segments];
    }

    private bool IsMethodNext() => Rest[1..].IndexOfAnyExceptInRange((byte)'a', (byte)'z') is > 0 and int length && Rest[length + 1] == '(';

    private Selector ParseShorthand()
    {
        CountTerm();
        if (Take("*"))
        {
            return new FilterSelector(Filter: null);
        }

        int length = Rest.IndexOfAny(_nesting > 0 ? FilterNameEnds : NameEnds) is >= 0 and int end ? end : Rest.TrimEnd((byte)'~').Length;
        _at += length > 0 ? length : throw Expected("a member name");
        return Named(text.AsSpan(_at - length, length));
    }

    private NameSelector Named(ReadOnlySpan<byte> name) => System.Text.Unicode.Utf8.IsValid(name) ? new(name.ToArray()) : throw Expected("UTF-8");

    private Selector[] ParseBrackets()
    {
        List<Selector> selectors = [];
        do
        {
            CountTerm();
            SkipSpace();
            selectors.Add(
                Take("*") ? new FilterSelector(Filter: null)
                : Take("?") ? new FilterSelector(ParseNested())
                : Next is '"' or '\'' ? Named(ParseQuoted())
                : ParseIndexOrSlice());
        }
        while (TakeSpaced(","));

        Require("]");
        return [.. selectors];
    }

    private Selector ParseIndexOrSlice()
    {
        long? start = ParseInteger();
        if (!TakeSpaced(":"))
        {
            return new IndexSelector(start ?? throw Expected("a name, an index, a slice or a filter"));
        }

        long end = ParseInteger() ?? long.MaxValue;
        long step = (TakeSpaced(":") ? ParseInteger() : null) ?? 1;
        return step > 0 ? new SliceSelector(start ?? 0, end, step) : throw Expected("a positive step");
    }

    private long? ParseInteger()
    {
        SkipSpace();
        bool isInteger = Utf8Parser.TryParse(Rest, out long value, out int length);
        _at += length;
        return isInteger ? value : null;
    }

    /// <summary>Reads a string in either kind of quotes. An escape that JSON does not know stays as it is, for regular expressions.</summary>
    private byte[] ParseQuoted()
    {
        char quote = (char)text[_at++];
        List<byte> json = [(byte)'"'];
        for (; Next != quote; _at++)
        {
            bool isEscape = Next == '\\' && "\"\\/bfnrtu'"u8.Contains(Rest is [_, byte second, ..] ? second : default);
            _at += isEscape ? 1 : 0;
            if (Rest.IsEmpty)
            {
                throw Expected("a closing quote");
            }

            if (Next is '"' or '\\' || (isEscape && Next != '\''))
            {
                json.Add((byte)'\\');
            }

            json.AddRange(Next < ' ' ? Encoding.ASCII.GetBytes($"\\u{(int)Next:x4}") : Rest[..1]);
        }

        _at++;
        return Packed.TextOf(JsonParser.Parse([.. json, (byte)'"']).Span).ToArray();
    }

    private Expression ParseNested()
    {
        Limit(++_nesting, Limits.JsonPathNestingMax, "levels of filters and parentheses");
        Expression expression = ParseBinary(level: 0);
        _nesting--;
        return expression;
    }

    private Expression ParseBinary(int level)
    {
        if (level == Operators.Length)
        {
            return ParseOperand();
        }

        if (level == ComparisonLevel && TakeSpaced("!"))
        {
            CountTerm();
            return new Operation("!", ParseBinary(level));
        }

        Expression left = ParseBinary(level + 1);
        while (Array.Find(Operators[level], TakeSpaced) is { } name)
        {
            left = new Operation(name, left, ParseBinary(level + 1));
        }

        return left;
    }

    /// <summary>A term and the functions that are called on it: <c>x.f(y)</c> is <c>f(x, y)</c>, and <c>x~</c> is <c>keys(x)</c>.</summary>
    private Expression ParseOperand()
    {
        Expression operand = ParseTerm();
        if (Take("~"))
        {
            return new Operation("keys", operand);
        }

        while (Next == '.' && IsMethodNext())
        {
            _at++;
            operand = ParseCall(Array.Find(Functions, Take) ?? throw Expected("a function"), operand);
        }

        return operand;
    }

    private Expression ParseTerm()
    {
        CountTerm();
        if (TakeSpaced("("))
        {
            Expression inner = ParseNested();
            Require(")");
            return inner;
        }

        if (Next is '@' or '$')
        {
            return new PathExpression(text[_at++] == '@', ParseSegments());
        }

        if (Rest is [(byte)'-', < (byte)'0' or > (byte)'9', ..])
        {
            _at++;
            return new Operation("negate", ParseOperand());
        }

        return Array.Find(Functions, Take) is { } function ? ParseCall(function, receiver: null) : new LiteralExpression(JsonNode.Literal(ParseLiteral()));
    }

    private Operation ParseCall(string function, Expression? receiver)
    {
        CountTerm();
        Require("(");
        var call = new Operation(function, receiver ?? ParseNested());
        if (function is "match" or "search" or "index" or "concat" or "append")
        {
            if (receiver is null)
            {
                Require(",");
            }

            call = call with { Right = ParseNested() };
        }

        while (function == "concat" && TakeSpaced(","))
        {
            call = new Operation(function, call, ParseNested());
        }

        Require(")");
        return call;
    }

    private ReadOnlyMemory<byte> ParseLiteral()
    {
        SkipSpace();
        if (Next is '"' or '\'')
        {
            return Packed.String(ParseQuoted());
        }

        if (Take("["))
        {
            return ParseList();
        }

        // The JSON parser does not accept ')' or an operator after a number.
        int length = Next == '{' ? Rest.Length : 0;
        while (length < Rest.Length && (char.IsAsciiLetterOrDigit((char)Rest[length]) || Rest[length] == '.' ||
            (Rest[length] is (byte)'-' or (byte)'+' && (length == 0 || (Rest[length - 1] | 0x20) == 'e'))))
        {
            length++;
        }

        try
        {
            ReadOnlyMemory<byte> value = JsonParser.ParseFirst(Rest[..length], out int consumed);
            _at += consumed;
            return value;
        }
        catch (JsonCommandException)
        {
            throw Expected("a path or a value");
        }
    }

    private ReadOnlyMemory<byte> ParseList()
    {
        Limit(++_nesting, Limits.JsonPathNestingMax, "levels of filters and parentheses");
        var list = new RecordWriter();
        int start = Packed.BeginContainer(list, JsonType.Array);
        while (!TakeSpaced("]"))
        {
            if (list.Length > start)
            {
                Require(",");
            }

            list.WriteBytes(ParseLiteral().Span);
        }

        Packed.EndContainer(list, start);
        _nesting--;
        return list.WrittenMemory;
    }
}
