using Marekvs.Abstractions;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Queries;

/// <summary>Parses the operators and the text of a query by recursive descent. A null node is one that had only stopwords.</summary>
/// <remarks>From dialect 2 on, a blank binds more tightly than <c>|</c>. In dialect 1 it binds less tightly, except between plain words: those
/// form one operand, also of a field name or a minus.</remarks>
internal sealed class QueryParser
{
    private const string MeaningfulPunctuation = "()|-~@\"%*${}[]:;";

    private readonly QueryText _text;
    private readonly IndexDefinition _index;
    private readonly QuerySyntax _syntax;
    private readonly FieldClauses _clauses;
    private (VectorQuery Query, QueryNode Filter)? _knn;
    private int _depth;

    private QueryParser(string text, IndexDefinition index, QuerySyntax syntax)
    {
        (_text, _index, _syntax) = (new QueryText(text), index, syntax);
        _clauses = new FieldClauses(_text, index, syntax);
    }

    public static ParsedQuery Parse(string text, IndexDefinition index, QuerySyntax syntax)
    {
        var parser = new QueryParser(text, index, syntax);
        QueryNode root = (parser.HasOperand() ? parser.ParseExpression(syntax.Fields) : null) ?? new NoneNode();
        return parser.HasOperand() || !parser._text.IsAtEnd ? throw parser._text.SyntaxError()
            : parser._knn is { } knn && !ReferenceEquals(knn.Filter, root) ? throw Errors.Of("KNN must apply to the whole query")
            : new ParsedQuery(root, parser._knn?.Query, parser._clauses.Vectors);
    }

    private static QueryNode? Union(List<QueryNode?> parts) => parts.OfType<QueryNode>().ToList() switch
    {
        [] => null,
        [var only] => only,
        var several => new OrNode(several),
    };

    private QueryNode? Sequence(IEnumerable<QueryNode?> parts) => parts.OfType<QueryNode>().ToList() switch
    {
        [] => null,
        [var only] => only,
        var several => new AndNode(several, _syntax.Slop, _syntax.IsInOrder),
    };

    private QueryNode? ParseExpression(IReadOnlyList<FieldDefinition>? fields)
    {
        QueryNode? node = _syntax.Dialect == 1
            ? ParseSequence(() => ParseUnion(() => ParseUnary(fields)))
            : ParseUnion(() => ParseSequence(() => ParseUnary(fields)));
        if (_knn is null && _text.Accept("=>"))
        {
            _knn = (_clauses.ParseKnn(), node ??= new NoneNode());
        }

        return node;
    }

    private QueryNode? ParseUnion(Func<QueryNode?> parsePart)
    {
        List<QueryNode?> parts = [parsePart()];
        while (!HasOperand() && _text.Take("|"))
        {
            parts.Add(parsePart());
        }

        return Union(parts);
    }

    private QueryNode? ParseSequence(Func<QueryNode?> parsePart)
    {
        List<QueryNode?> parts = [parsePart()];
        while (HasOperand())
        {
            parts.Add(parsePart());
        }

        return Sequence(parts);
    }

    /// <summary>Skips spaces and the punctuation that means nothing, as the tokenizer does in documents.</summary>
    private bool HasOperand()
    {
        while (!_text.IsAtEnd && !_text.IsAtWord && !MeaningfulPunctuation.Contains(_text.Current, StringComparison.Ordinal) && !_text.IsAt("=>") && !IsAtSingleQuotes())
        {
            _text.Position++;
        }

        return !_text.IsAtEnd && _text.Current is not (')' or '|' or '=');
    }

    /// <summary>Not an apostrophe within a word, nor one without a partner.</summary>
    private bool IsAtSingleQuotes()
    {
        if (_text.Current != '\'' || _syntax.Dialect == 1 || Tokenizer.IsWordCharacter(_text.Peek(-1)))
        {
            return false;
        }

        int start = _text.Position++;
        _text.ReadUntil("'");
        (bool isClosed, _text.Position) = (!_text.IsAtEnd, start);
        return isClosed;
    }

    private QueryNode? ParseUnary(IReadOnlyList<FieldDefinition>? fields)
    {
        _text.CountTerm();
        if (++_depth > Limits.SearchNestingMax)
        {
            throw Errors.TooMany("levels in a query", Limits.SearchNestingMax);
        }

        QueryNode? node = !HasOperand() ? throw _text.SyntaxError()
            : _text.Take("-") ? ParseUnary(fields) is { } excluded ? new NotNode(excluded) : null
            : _text.Take("~") ? ParseUnary(fields) is { } optional ? new OptionalNode(optional) : null
            : ParseOperand(fields);
        foreach ((string name, string value) in _clauses.ParseAttributes())
        {
            node = node is null ? null : WithAttribute(node, name, value);
        }

        _depth--;
        return node;
    }

    private QueryNode? ParseOperand(IReadOnlyList<FieldDefinition>? fields)
    {
        if (_text.Take("("))
        {
            QueryNode? inner = ParseExpression(fields);
            return !HasOperand() && _text.Take(")") ? inner : throw _text.SyntaxError();
        }

        if (_text.Take("@"))
        {
            return _clauses.ParseClause(ParseUnary, fields);
        }

        if (_text.Take("ismissing("))
        {
            return _clauses.ParseMissing();
        }

        return _text.Current is '"' or '\'' ? Phrase(_text.ReadQuoted(), fields)
            : _text.Current == '%' ? ParseFuzzy(fields)
            : _clauses.TryParseWildcard() is { } wildcard ? new WordPatternNode(TermPattern.Wildcard(ByteText.ToLower(wildcard)), fields)
            : ParseWords(fields);
    }

    private QueryNode? ParseWords(IReadOnlyList<FieldDefinition>? fields)
    {
        bool hasStarBefore = _text.Take("*");
        if (hasStarBefore && !_text.IsAtWord && _text.Current != '$')
        {
            return new AllNode();
        }

        string first = ReadWordOrParameter();
        bool hasStarAfter = _text.Take("*");
        if (hasStarBefore || hasStarAfter)
        {
            return _clauses.Affix(first, hasStarBefore, hasStarAfter) is { } pattern ? new WordPatternNode(pattern, fields) : new NoneNode();
        }

        List<string> words = [first];
        while (_syntax.Dialect == 1 && HasOperand() && _text.IsAtWord)
        {
            int start = _text.Position;
            string word = ReadWordOrParameter();
            if (_text.Current == '*' || (word == "w" && _text.Current == '\'') || (word == "ismissing" && _text.Current == '('))
            {
                _text.Position = start;
                break;
            }

            _text.CountTerm();
            words.Add(word);
        }

        return Sequence(words.Where(IsSearched).Select(word => new WordNode(word, fields, _syntax.IsVerbatim)));
    }

    private WordPatternNode ParseFuzzy(IReadOnlyList<FieldDefinition>? fields)
    {
        int distance = _text.Take("%%%") ? 3 : _text.Take("%%") ? 2 : _text.Take("%") ? 1 : 0;
        string word = ReadWordOrParameter();
        _text.Expect(new string('%', distance));
        return new WordPatternNode(TermPattern.Fuzzy(word, distance), fields);
    }

    private QueryNode? Phrase(string quoted, IReadOnlyList<FieldDefinition>? fields)
    {
        if (quoted.Length == 0)
        {
            return _clauses.EmptyText(fields);
        }

        List<QueryNode> words = [];
        foreach (Token token in Tokenizer.Split(quoted).Where(token => IsSearched(token.Word)))
        {
            _text.CountTerm();
            words.Add(new WordNode(token.Word, fields, IsVerbatim: true));
        }

        return words.Count > 1 ? new AndNode(words, Slop: 0, IsInOrder: true) : words.FirstOrDefault();
    }

    private string ReadWordOrParameter() => ByteText.ToLower(_text.Take("$") ? _syntax.Resolve("$" + _text.ReadWord()) : _text.ReadWord());

    private bool IsSearched(string word) => _syntax.KeepsStopwords || !_index.Stopwords.Contains(word);

    private static QueryNode WithAttribute(QueryNode node, string name, string value)
    {
        bool Flag() => value.Is("true") || value == "1" || (value.Is("false") || value == "0" ? false : throw Errors.Of($"Invalid value for ${Errors.Shown(name)}"));
        switch (name.ToUpperInvariant())
        {
            case "WEIGHT":
                return node with { Weight = Arguments.ParseNumber(value, "$weight") };
            case "SLOP":
                int slop = (int)Arguments.ParseInteger(value, "$slop", min: -1, int.MaxValue);
                return node is AndNode near ? near with { Slop = slop < 0 ? null : slop } : node;
            case "INORDER":
                bool isInOrder = Flag();
                return node is AndNode ordered ? ordered with { IsInOrder = isInOrder } : node;
            case "PHONETIC":
                return WithPhonetic(node, Flag());
            case var _ when node is VectorRangeNode range:
                range.Query.Set(name, value);
                return node;
            default:
                throw Errors.Of($"Invalid attribute {Errors.Shown(name)}");
        }
    }

    private static QueryNode WithPhonetic(QueryNode node, bool isPhonetic) => node switch
    {
        WordNode word => word with { IsPhonetic = isPhonetic },
        AndNode and => and with { Parts = [.. and.Parts.Select(part => WithPhonetic(part, isPhonetic))] },
        OrNode or => or with { Parts = [.. or.Parts.Select(part => WithPhonetic(part, isPhonetic))] },
        _ => node,
    };
}
