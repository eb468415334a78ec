using System.Buffers;
using System.Globalization;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Filters;

/// <summary>Splits a filter into tokens.</summary>
internal ref struct FilterScanner(ReadOnlySpan<byte> text)
{
    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private const NumberStyles Decimal = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    private static readonly SearchValues<byte> FieldBytes = SearchValues.Create(Encoding.ASCII.GetBytes(Letters + "0123456789_-"));
    private static readonly SearchValues<byte> WordBytes = SearchValues.Create(Encoding.ASCII.GetBytes(Letters + "+-*/%!<>=&|()"));
    private static readonly SearchValues<byte> NumberBytes = SearchValues.Create("0123456789.eE"u8);

    private readonly ReadOnlySpan<byte> _text = text;
    private ReadOnlySpan<byte> _rest = text;

    public static VectorCommandException SyntaxError(ReadOnlySpan<byte> near) => new([.. "ERR syntax error in FILTER expression near: "u8, .. near]);

    public List<FilterToken> ReadAll()
    {
        List<FilterToken> tokens = [];
        for (SkipSpace(); !_rest.IsEmpty; SkipSpace())
        {
            tokens.Add(tokens.Count < Limits.VectorFilterTermsMax
                ? Read(isOperandDue: tokens.Count == 0 || tokens[^1].AwaitsOperand)
                : throw new VectorCommandException($"ERR a FILTER expression may have at most {Limits.VectorFilterTermsMax} terms"));
        }

        return tokens;
    }

    private FilterToken Read(bool isOperandDue) => _rest switch
    {
        [>= (byte)'0' and <= (byte)'9', ..] => new(ReadNumber()),
        [(byte)'-', >= (byte)'0' and <= (byte)'9', ..] when isOperandDue => new(ReadNumber()),
        [(byte)'"' or (byte)'\'', ..] => new(ReadText()),
        [(byte)'[', ..] => new(ReadList()),
        [(byte)'(' or (byte)')', ..] => new(Parenthesis: (char)Take(1)[0]),
        [(byte)'.', ..] when _rest.Length == 1 || FieldBytes.Contains(_rest[1]) => new(Field: Take(RunLength(FieldBytes, from: 1))[1..].ToArray()),
        _ => ReadWord(),
    };

    private FilterToken ReadWord()
    {
        foreach (FilterOperator known in FilterOperator.All)
        {
            if (Ascii.Equals(_rest[..Math.Min(_rest.Length, known.Symbol.Length)], known.Symbol))
            {
                Take(known.Symbol.Length);
                return new FilterToken(Operator: known);
            }
        }

        return Take(RunLength(WordBytes, from: 0)).SequenceEqual("null"u8) ? default : throw Unexpected();
    }

    private FilterValue ReadNumber() =>
        double.TryParse(Take(RunLength(NumberBytes, from: 1)), Decimal, CultureInfo.InvariantCulture, out double number) ? new(number) : throw Unexpected();

    private FilterValue ReadText()
    {
        byte quote = Take(1)[0];
        List<byte> content = [];
        while (!_rest.IsEmpty)
        {
            byte next = Take(1)[0];
            if (next == quote)
            {
                return new FilterValue(Number: null, [.. content]);
            }

            content.Add(next != '\\' || _rest.IsEmpty ? next : Take(1)[0] switch
            {
                (byte)'n' => (byte)'\n',
                (byte)'r' => (byte)'\r',
                (byte)'t' => (byte)'\t',
                byte other => other,
            });
        }

        throw Unexpected();
    }

    private FilterValue ReadList()
    {
        List<FilterValue> items = [];
        Take(1);
        for (SkipSpace(); _rest is not [(byte)']', ..]; SkipSpace())
        {
            items.Add(_rest switch
            {
                [(byte)'-' or (>= (byte)'0' and <= (byte)'9'), ..] => ReadNumber(),
                [(byte)'"' or (byte)'\'', ..] => ReadText(),
                _ => throw Unexpected(),
            });
            SkipSpace();
            Take(_rest switch
            {
                [(byte)',', ..] => 1,
                [(byte)']', ..] => 0,
                _ => throw Unexpected(),
            });
        }

        Take(1);
        return new FilterValue(Number: null, Items: [.. items]);
    }

    private readonly int RunLength(SearchValues<byte> allowed, int from) => _rest[from..].IndexOfAnyExcept(allowed) is >= 0 and int end ? from + end : _rest.Length;

    private ReadOnlySpan<byte> Take(int count)
    {
        ReadOnlySpan<byte> taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }

    private void SkipSpace() => _rest = _rest.TrimStart(" \t\r\n\v\f"u8);

    private readonly VectorCommandException Unexpected() => SyntaxError(_rest.IsEmpty ? _text : _rest);
}
