using System.Globalization;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Expressions;

/// <summary>An expression of APPLY or FILTER.</summary>
/// <param name="Evaluate">Computes it. An operation on a missing property yields null.</param>
/// <param name="Properties">The properties that it reads.</param>
internal sealed record Expression(Func<Row, Value> Evaluate, IReadOnlyList<string> Properties);

/// <summary>Parses expressions by precedence climbing.</summary>
internal sealed class ExpressionParser
{
    /// <summary>From the weakest to the strongest. Within a level, longer operators come first.</summary>
    private static readonly string[][] Levels = [["||"], ["&&"], ["==", "!=", "<=", ">=", "<", ">"], ["+", "-"], ["*", "/", "%"]];

    private readonly string _text;
    private readonly Func<string, string>? _resolve;
    private readonly List<string> _properties = [];
    private int _at;
    private int _depth;
    private int _terms;

    private ExpressionParser(string text, Func<string, string>? resolve) => (_text, _resolve) = (text, resolve);

    private char Current => _at < _text.Length ? _text[_at] : '\0';

    public static Expression Parse(string text, Func<string, string>? resolve = null)
    {
        var parser = new ExpressionParser(text, resolve);
        Func<Row, Value> evaluate = parser.ParseLevel(0);
        parser.SkipSpace();
        return parser._at == text.Length ? new Expression(evaluate, [.. parser._properties.Distinct()]) : throw parser.SyntaxError();
    }

    private Func<Row, Value> ParseLevel(int level)
    {
        if (level == Levels.Length)
        {
            return ParseUnary();
        }

        Func<Row, Value> left = ParseLevel(level + 1);
        while (Array.Find(Levels[level], Accept) is { } symbol)
        {
            left = Operators.Binary(symbol, left, ParseLevel(level + 1));
        }

        return left;
    }

    private Func<Row, Value> ParseUnary()
    {
        if (++_terms > Limits.SearchExpressionTermsMax)
        {
            throw Errors.TooMany("terms in an expression", Limits.SearchExpressionTermsMax);
        }

        if (++_depth > Limits.SearchNestingMax)
        {
            throw Errors.TooMany("levels in an expression", Limits.SearchNestingMax);
        }

        Func<Row, Value> result;
        if (Accept("!"))
        {
            Func<Row, Value> operand = ParseUnary();
            result = row => Value.Of(!operand(row).IsTrue);
        }
        else if ((Accept("-") ? "-" : Accept("+") ? "+" : null) is { } sign)
        {
            result = Operators.Binary(sign, static _ => 0, ParseUnary());
        }
        else
        {
            result = ParseOperand();
            result = Accept("^") ? Operators.Binary("^", result, ParseUnary()) : result;
        }

        _depth--;
        return result;
    }

    private Func<Row, Value> ParseOperand()
    {
        if (Accept("("))
        {
            Func<Row, Value> inner = ParseLevel(0);
            return Accept(")") ? inner : throw SyntaxError();
        }

        if (Accept("@"))
        {
            string property = ReadName(alsoAllowed: ".$[]");
            _properties.Add(property);
            return row => row[property];
        }

        if (Accept("$"))
        {
            string name = ReadName();
            return Constant(_resolve?.Invoke("$" + name) ?? throw Errors.Of($"No such parameter `{Errors.Shown(name)}`"));
        }

        if (Current is '"' or '\'')
        {
            return Constant(ReadQuoted());
        }

        return char.IsAsciiDigit(Current) || Current == '.' ? Constant(ReadNumber()) : ParseCall(ReadName());
    }

    private Func<Row, Value> ParseCall(string name)
    {
        if (!Accept("("))
        {
            return name.Is("null") ? Constant(Value.Null) : name.Is("inf") ? Constant(double.PositiveInfinity) : throw Errors.Of($"Unknown symbol '{Errors.Shown(name)}'");
        }

        List<Func<Row, Value>> arguments = [];
        while (!Accept(")"))
        {
            arguments.Add(arguments.Count == 0 || Accept(",") ? ParseLevel(0) : throw SyntaxError());
        }

        return Functions.Call(name, [.. arguments]);
    }

    private static Func<Row, Value> Constant(Value value) => _ => value;

    private string ReadName(string alsoAllowed = "")
    {
        var name = new StringBuilder();
        for (; char.IsAsciiLetterOrDigit(Current) || Current is '_' or '\\' or > '\x7F' || alsoAllowed.Contains(Current, StringComparison.Ordinal); _at++)
        {
            name.Append(Current == '\\' && _at + 1 < _text.Length ? _text[++_at] : Current);
        }

        return name.Length > 0 ? name.ToString() : throw SyntaxError();
    }

    private string ReadQuoted()
    {
        char quote = _text[_at++];
        var text = new StringBuilder();
        for (; _at < _text.Length && Current != quote; _at++)
        {
            text.Append(Current == '\\' && _at + 1 < _text.Length ? _text[++_at] : Current);
        }

        return _at++ < _text.Length ? text.ToString() : throw SyntaxError();
    }

    private double ReadNumber()
    {
        int start = _at;
        while (char.IsAsciiDigit(Current) || Current is '.' or 'e' or 'E' || (Current is '+' or '-' && _text[_at - 1] is 'e' or 'E'))
        {
            _at++;
        }

        return ByteText.TryParseNumber(_text[start.._at], out double number) ? number : throw SyntaxError();
    }

    private bool Accept(string symbol)
    {
        SkipSpace();
        bool isNext = _text.AsSpan(_at).StartsWith(symbol, StringComparison.Ordinal);
        _at += isNext ? symbol.Length : 0;
        return isNext;
    }

    private void SkipSpace()
    {
        while (Current is ' ' or '\t' or '\r' or '\n')
        {
            _at++;
        }
    }

    private QueryException SyntaxError()
    {
        int at = Math.Min(_at, _text.Length);
        return Errors.Of(string.Create(CultureInfo.InvariantCulture, $"Syntax error at offset {at} near '{Errors.Shown(_text[at..])}'"));
    }
}
