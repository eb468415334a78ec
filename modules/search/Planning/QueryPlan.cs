using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Matching;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Planning;

/// <summary>A query as both its coordinator and the nodes with the documents parse it. Each node selects, loads, and runs the first steps.</summary>
internal sealed record QueryPlan(IndexDefinition Index, Selection Selection, Projection Projection, IReadOnlyList<Step> Steps, TimeSpan Timeout)
{
    /// <summary>Set where the last step only skips so many of the selected documents, if one node has them all. That node need not load those.</summary>
    public long? Offset { get; init; }

    /// <summary>The first step of a KNN query: every node has sent its own nearest.</summary>
    public static Step[] CutOf(ParsedQuery query) => query.Knn is { } knn ? [new ArrangeStep { Order = ArrangeStep.ByDistance, Count = knn.Count }] : [];
}

/// <summary>The options that all query commands have.</summary>
/// <param name="catalog">The definitions.</param>
/// <param name="index">The queried index.</param>
internal sealed class QueryOptions(CatalogSnapshot catalog, IndexDefinition index)
{
    public QuerySyntax Syntax { get; } = new(catalog.Settings);

    public TimeSpan Timeout { get; private set; } = catalog.Settings.Timeout;

    public Scoring Scoring { get; private set; }

    public WordExpander Expander => new(index, Language, catalog.SynonymsOf(index));

    private string Language { get; set; } = index.Language;

    public static (long Offset, long Count) ParseLimit(Arguments args, int max)
    {
        (long offset, long count) = (args.Integer("LIMIT"), args.Integer("LIMIT", max: long.MaxValue));
        return offset <= max && count <= max ? (offset, count) : throw Errors.Of(string.Create(CultureInfo.InvariantCulture, $"LIMIT exceeds maximum of {max}"));
    }

    public Selection Select(ParsedQuery query) => new(query, Expander, catalog.Settings.ScoredTermsMax);

    public ParsedQuery Parse(string query) => QueryParser.Parse(query, index, Syntax);

    /// <returns>Whether the next argument was one of them.</returns>
    public bool TryParse(Arguments args)
    {
        string option = args.Peek()!.ToUpperInvariant();
        Action? parse = option switch
        {
            "PARAMS" => () => ParseParameters(args),
            "DIALECT" => () => Syntax.Dialect = (int)args.Integer(option, min: 1, SearchSettings.DialectMax),
            "TIMEOUT" => () => Timeout = TimeSpan.FromMilliseconds(args.Integer(option)),
            "VERBATIM" => () => Syntax.IsVerbatim = true,
            "NOSTOPWORDS" => () => Syntax.KeepsStopwords = true,
            "INORDER" => () => Syntax.IsInOrder = true,
            "SLOP" => () => Syntax.Slop = args.Integer(option, min: -1) is >= 0 and long slop ? (int)slop : null,
            "INFIELDS" => () => Syntax.Fields = args.Counted(option) is { Length: > 0 } names ? [.. names.Select(index.Find).OfType<FieldDefinition>()] : null,
            "LANGUAGE" => () => Language = DefinitionParser.ParseLanguage(args.Next(option)),
            "SCORER" => () => Scoring = Scorer.Parse(args.Next(option)),
            "EXPANDER" => () => throw Errors.Unsupported("EXPANDER"),
            "FORMAT" => () => _ = args.Accept("STRING") ? 0 : throw Errors.Unsupported("A FORMAT other than STRING"),
            _ => null,
        };
        if (parse is not null)
        {
            args.Next(option);
            parse();
        }

        // The one asks for an exact count and the other allows an estimate. Counts are always exact.
        return parse is not null || args.Accept("WITHCOUNT") || args.Accept("WITHOUTCOUNT");
    }

    private void ParseParameters(Arguments args)
    {
        foreach (string[] pair in args.Counted("PARAMS", 2 * Limits.SearchQueryTermsMax).Chunk(2))
        {
            if (pair.Length < 2 || !Syntax.Parameters.TryAdd(pair[0], pair[1]))
            {
                throw Errors.Of(pair.Length < 2 ? "Parameters must be specified in PARAM VALUE pairs" : $"Duplicate parameter `{Errors.Shown(pair[0])}`");
            }
        }
    }
}
