using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Queries;

/// <summary>Parses the parts of a query that name a field: tags, ranges, comparisons and vectors.</summary>
internal sealed class FieldClauses(QueryText text, IndexDefinition index, QuerySyntax syntax)
{
    private const int ArgumentsMax = 32;

    private static readonly string[] Comparisons = ["==", "!=", ">=", "<=", ">", "<"];

    public List<VectorQuery> Vectors { get; } = [];

    /// <summary>Parses what follows an <c>@</c>.</summary>
    /// <param name="parseText">Parses an operand within text fields.</param>
    /// <param name="outer">The text fields that an enclosing part has chosen.</param>
    public QueryNode? ParseClause(Func<IReadOnlyList<FieldDefinition>?, QueryNode?> parseText, IReadOnlyList<FieldDefinition>? outer)
    {
        List<string> names = [text.ReadWord()];
        while (text.Take("|"))
        {
            text.CountTerm();
            names.Add(text.ReadWord());
        }

        if (names.Count == 1 && Array.Find(Comparisons, text.Accept) is { } comparison)
        {
            return ParseComparison(Find(names[0], FieldType.Numeric), comparison);
        }

        text.Expect(":");
        if (names.Count == 1 && text.Accept("{"))
        {
            return ParseTags(Find(names[0], FieldType.Tag));
        }

        if (names.Count == 1 && text.Accept("["))
        {
            return ParseRange(names[0], ReadArguments());
        }

        return index.Has(IndexOptions.NoFields)
            ? throw Errors.Of("An index with NOFIELDS cannot search single text fields")
            : parseText([.. names.Select(name => Find(name, FieldType.Text)).OfType<FieldDefinition>().Where(field => outer?.Contains(field) != false)]);
    }

    /// <summary>Parses what follows <c>ismissing(</c>.</summary>
    public QueryNode ParseMissing()
    {
        text.Expect("@");
        FieldDefinition field = Require(text.ReadWord());
        text.Expect(")");
        return field.Has(FieldOptions.IndexMissing)
            ? new TermNode(Term.Missing(field), $"ISMISSING{{{field.Name}}}")
            : throw Errors.Of($"'ismissing' requires field '{Errors.Shown(field.Name)}' to be defined with 'INDEXMISSING'");
    }

    /// <summary>Parses <c>[KNN count @field $vector option value ...]</c> and its attributes.</summary>
    public VectorQuery ParseKnn()
    {
        text.Expect("[");
        if (ReadArguments() is not [var keyword, var count, ['@', .. var name], ['$', ..] vector, .. var options] || !keyword.Is("KNN") || options.Length % 2 != 0)
        {
            throw text.SyntaxError();
        }

        VectorQuery query = Add(VectorQuery.Of(Require(Tokenizer.Unescape(name)), syntax.Resolve(vector)));
        query.Count = (int)Arguments.ParseInteger(syntax.Resolve(count), "KNN", min: 0, int.MaxValue);
        query.DistanceName = $"__{query.Field.Name}_score";
        foreach ((string option, string value) in options.Chunk(2).Select(pair => (pair[0], ValueOf(pair[1]))).Concat(ParseAttributes()))
        {
            query.Set(option, value);
        }

        return query;
    }

    /// <summary>Parses <c>=&gt; { $name: value; ... }</c>, if that follows.</summary>
    public List<(string Name, string Value)> ParseAttributes()
    {
        List<(string, string)> attributes = [];
        int start = text.Position;
        if (!text.Accept("=>") || !text.Accept("{"))
        {
            text.Position = start;
            return attributes;
        }

        while (!text.Accept("}"))
        {
            if (attributes.Count == ArgumentsMax)
            {
                throw Errors.TooMany("attributes", ArgumentsMax);
            }

            text.Expect("$");
            string name = text.ReadWord();
            text.Expect(":");
            attributes.Add((name, ValueOf(ByteText.TrimSpace(text.ReadUntil(";}")))));
            text.Take(";");
        }

        return attributes;
    }

    /// <summary>Parses <c>w'pattern'</c>, if that follows.</summary>
    public string? TryParseWildcard()
    {
        if (text.Current != 'w' || text.Peek(1) != '\'')
        {
            return null;
        }

        text.Position++;
        return syntax.Resolve(text.ReadQuoted());
    }

    /// <returns>Null if it is too short, and so matches nothing.</returns>
    public TermPattern? Affix(string part, bool hasStarBefore, bool hasStarAfter) =>
        part.Length < syntax.PrefixLengthMin ? null : TermPattern.Affix(part, hasStarBefore, hasStarAfter);

    public QueryNode EmptyText(IReadOnlyList<FieldDefinition>? fields)
    {
        QueryNode[] parts =
        [
            .. (fields ?? index.Fields).Where(static field => field.Type == FieldType.Text && field.Has(FieldOptions.IndexEmpty))
                .Select(static field => new TermNode(Term.EmptyText(field), $"@{field.Name}:\"\"")),
        ];
        Array.ForEach(parts, _ => text.CountTerm());
        return parts.Length > 0 ? new OrNode(parts) : throw NoEmptyValues();
    }

    private static QueryException NoEmptyValues() => Errors.Of("Use `INDEXEMPTY` in field creation in order to index and query for empty strings");

    private QueryNode ParseTags(FieldDefinition? field)
    {
        List<QueryNode> parts = [];
        do
        {
            text.CountTerm();
            text.SkipSpace();
            parts.Add(ParseTag(field));
        }
        while (text.Accept("|"));

        text.Expect("}");
        return parts is [var only] ? only : new OrNode(parts);
    }

    private QueryNode ParseTag(FieldDefinition? field)
    {
        if (TryParseWildcard() is { } wildcard)
        {
            return field is null ? new NoneNode() : new TagPatternNode(field, TermPattern.Wildcard(field.NormalizeTag(wildcard)));
        }

        bool hasStarBefore = text.Take("*");
        bool isQuoted = text.Current is '"' or '\'';
        string raw = isQuoted ? text.ReadQuoted() : text.ReadUntil("|}*");
        bool hasStarAfter = text.Take("*");
        string tag = ByteText.TrimSpace(!isQuoted && raw.StartsWith('$') ? syntax.Resolve(ByteText.TrimSpace(raw)) : Tokenizer.Unescape(raw, isTag: true));
        return raw.Length == 0 && !isQuoted ? throw text.SyntaxError()
            : field is null ? new NoneNode()
            : hasStarBefore || hasStarAfter ? Affix(field.NormalizeTag(tag), hasStarBefore, hasStarAfter) is { } pattern ? new TagPatternNode(field, pattern) : new NoneNode()
            : tag.Length == 0 && !field.Has(FieldOptions.IndexEmpty) ? throw NoEmptyValues()
            : new TermNode(new Term(field.Number, field.NormalizeTag(tag)), $"TAG:@{field.Name} {{{field.NormalizeTag(tag)}}}");
    }

    private QueryNode ParseRange(string name, string[] arguments) => arguments switch
    {
        [var keyword, var radius, ['$', ..] vector] when keyword.Is("VECTOR_RANGE") =>
            new VectorRangeNode(Add(VectorQuery.Of(Require(name), syntax.Resolve(vector))), Arguments.ParseNumber(syntax.Resolve(radius), "the radius")),
        [_] or [_, _] => Find(name, FieldType.Numeric) is { } field ? Ranges.Numeric(field, Bound(arguments[0]), Bound(arguments[^1])) : new NoneNode(),
        [var longitude, var latitude, var radius, var unit] =>
            Find(name, FieldType.Geo) is { } field ? Ranges.Geo(field, Bound(longitude), Bound(latitude), Bound(radius), syntax.Resolve(unit)) : new NoneNode(),
        _ => throw text.SyntaxError(),
    };

    private QueryNode ParseComparison(FieldDefinition? field, string comparison)
    {
        text.SkipSpace();
        string number = Bound(text.ReadUntil(" \t\r\n)|="));
        return field is null ? new NoneNode() : comparison switch
        {
            "==" => Ranges.Numeric(field, number, number),
            "!=" => new NotNode(Ranges.Numeric(field, number, number)),
            ">=" => Ranges.Numeric(field, number, "inf"),
            "<=" => Ranges.Numeric(field, "-inf", number),
            ">" => Ranges.Numeric(field, "(" + number, "inf"),
            _ => Ranges.Numeric(field, "-inf", "(" + number),
        };
    }

    /// <summary>Reads up to a closing bracket.</summary>
    private string[] ReadArguments()
    {
        string[] arguments = text.ReadUntil("]").Replace("( ", "(", StringComparison.Ordinal)
            .Split([' ', '\t', '\r', '\n', ','], ArgumentsMax + 1, StringSplitOptions.RemoveEmptyEntries);
        return text.Take("]") && arguments.Length <= ArgumentsMax ? arguments : throw text.SyntaxError();
    }

    /// <summary>Resolves a parameter behind a parenthesis or a sign.</summary>
    private string Bound(string argument)
    {
        int dollar = argument.IndexOf('$', StringComparison.Ordinal);
        return dollar < 0 ? argument : (argument[..dollar].TrimEnd('+') + syntax.Resolve(argument[dollar..])).Replace("--", "", StringComparison.Ordinal);
    }

    private string ValueOf(string argument) => argument.StartsWith('$') ? syntax.Resolve(argument) : Tokenizer.Unescape(argument);

    private VectorQuery Add(VectorQuery query)
    {
        Vectors.Add(query);
        return query;
    }

    private FieldDefinition Require(string name) => index.Find(name) ?? throw text.ErrorAt("Unknown field", name);

    /// <returns>Null if dialect 1 finds no such field; later dialects refuse that.</returns>
    private FieldDefinition? Find(string name, FieldType type) =>
        syntax.Dialect == 1 ? index.Find(name) is { } field && field.Type == type ? field : null
        : Require(name) is var required && required.Type == type ? required
        : throw text.ErrorAt($"Syntax error: Expected a {type.ToString().ToUpperInvariant()} field", name);
}
