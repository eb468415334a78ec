using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Queries;

/// <summary>What the options of a command say about its query.</summary>
internal sealed class QuerySyntax(SearchSettings settings)
{
    private long _resolvedBytes;

    public int Dialect { get; set; } = settings.Dialect;

    public int PrefixLengthMin { get; } = settings.PrefixLengthMin;

    public Dictionary<string, string> Parameters { get; } = new(StringComparer.Ordinal);

    public bool IsVerbatim { get; set; }

    public bool KeepsStopwords { get; set; }

    public int? Slop { get; set; }

    public bool IsInOrder { get; set; }

    /// <summary>From INFIELDS.</summary>
    public IReadOnlyList<FieldDefinition>? Fields { get; set; }

    /// <summary>The value of <c>$name</c>; anything else stands for itself. A parameter is always a value, never syntax.</summary>
    /// <remarks>Each use counts against the size of a request, because it costs as much as the value written in its place.</remarks>
    public string Resolve(string text)
    {
        if (!text.StartsWith('$'))
        {
            return text;
        }

        string value = Parameters.GetValueOrDefault(text[1..]) ?? throw Errors.Of($"No such parameter `{Errors.Shown(text[1..])}`");
        _resolvedBytes += value.Length;
        return _resolvedBytes <= Limits.QueryRequestBytesMax ? value : throw Errors.TooMany("bytes in the uses of parameters", Limits.QueryRequestBytesMax);
    }
}

/// <summary>The position of a parser in a query.</summary>
internal sealed class QueryText(string text)
{
    private int _at;
    private int _terms;

    public bool IsAtEnd => _at >= text.Length;

    public char Current => Peek(0);

    public int Position
    {
        get => _at;
        set => _at = value;
    }

    public bool IsAtWord => Tokenizer.IsWordCharacter(Current) || (Current == '\\' && _at + 1 < text.Length);

    public char Peek(int offset) => (uint)(_at + offset) < text.Length ? text[_at + offset] : '\0';

    public void SkipSpace()
    {
        while (!IsAtEnd && Current <= ' ')
        {
            _at++;
        }
    }

    public bool IsAt(string symbol) => text.AsSpan(_at).StartsWith(symbol, StringComparison.OrdinalIgnoreCase);

    /// <summary>Takes a symbol at this very position.</summary>
    public bool Take(string symbol)
    {
        bool isNext = IsAt(symbol);
        _at += isNext ? symbol.Length : 0;
        return isNext;
    }

    /// <summary>Takes a symbol after any spaces.</summary>
    public bool Accept(string symbol)
    {
        SkipSpace();
        return Take(symbol);
    }

    public void Expect(string symbol)
    {
        if (!Accept(symbol))
        {
            throw SyntaxError();
        }
    }

    public string ReadWord() => Tokenizer.ReadWord(text, ref _at) is { Length: > 0 } word ? word : throw SyntaxError();

    /// <summary>Reads up to the first of some characters that is not escaped. The result keeps its backslashes.</summary>
    public string ReadUntil(string ends)
    {
        int start = _at;
        while (!IsAtEnd && !ends.Contains(Current, StringComparison.Ordinal))
        {
            _at += Current == '\\' && _at + 1 < text.Length ? 2 : 1;
        }

        return text[start.._at];
    }

    /// <summary>Reads what stands between two quotes, with its backslashes.</summary>
    public string ReadQuoted()
    {
        string quote = text[_at++].ToString();
        string quoted = ReadUntil(quote);
        return Take(quote) ? quoted : throw SyntaxError();
    }

    public void CountTerm()
    {
        if (++_terms > Limits.SearchQueryTermsMax)
        {
            throw Errors.TooMany("terms in a query", Limits.SearchQueryTermsMax);
        }
    }

    public QueryException SyntaxError() => ErrorAt("Syntax error", text[_at..]);

    public QueryException ErrorAt(string problem, string near) =>
        Errors.Of(string.Create(CultureInfo.InvariantCulture, $"{problem} at offset {_at} near {Errors.Shown(near)}"));
}
