using Marekvs.Hnsw;
using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Matching;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Planning;

/// <summary>The arguments of FT.HYBRID: a text query and a vector query, whose best results are fused.</summary>
internal sealed class HybridRequest
{
    private const int DefaultNeighbors = 10;

    private readonly IndexDefinition _index;
    private readonly string[] _fusedNames;
    private string? _textScoreName;
    private string? _vectorScoreName;
    private string? _scoreName;
    private string? _filter;
    private double? _radius;
    private int _neighbors = DefaultNeighbors;
    private long _window = 20;
    private double _constant = 60;
    private (double Text, double Vector)? _weights;

    /// <param name="catalog">The definitions.</param>
    /// <param name="arguments">Beginning with the index.</param>
    /// <param name="random">For samples.</param>
    public HybridRequest(CatalogSnapshot catalog, string[] arguments, Random random)
    {
        var args = new Arguments(arguments);
        _index = catalog.Require(args.Next("the index"));
        var options = new QueryOptions(catalog, _index);
        options.Syntax.Dialect = 2;
        args.Expect("SEARCH");
        string text = args.Next("SEARCH");
        while (!args.Accept("VSIM"))
        {
            _textScoreName = args.Accept("YIELD_SCORE_AS") ? args.Next("YIELD_SCORE_AS")
                : args.Peek()?.Is("SCORER") == true && options.TryParse(args) ? _textScoreName
                : throw Errors.Of("Expected VSIM after the options of SEARCH");
        }

        (string fieldName, string blob) = (args.Next("VSIM").TrimStart('@'), args.Next("VSIM"));
        List<(string Option, string Value)> vectorOptions = ParseVectorOptions(args);
        var pipeline = new PipelineParser(_index, options, catalog.Settings, random);
        bool isSorted = true;
        while (args.HasMore)
        {
            isSorted &= TryParseCombine(args) || options.TryParse(args) || pipeline.TryParse(args) || (args.Accept("NOSORT") ? false : throw args.Unknown());
        }

        // A vector that is not a parameter may begin with a dollar sign.
        FieldDefinition field = _index.Find(fieldName) ?? throw Errors.Of($"Unknown field `{Errors.Shown(fieldName)}`");
        var vector = VectorQuery.Of(field, blob.Length == field.Vector?.Space.Bytes && !options.Syntax.Parameters.ContainsKey(blob[1..]) ? blob : options.Syntax.Resolve(blob));
        vectorOptions.ForEach(one => vector.Set(one.Option, options.Syntax.Resolve(one.Value)));
        _ = pipeline.Cursor is null ? 0 : throw Errors.Unsupported("WITHCURSOR in FT.HYBRID");
        string[] scoreNames = [.. new[] { _textScoreName, _vectorScoreName, _scoreName, AggregateRequest.ScoreProperty }.OfType<string>()];
        pipeline.Projection.KeyNames.AddRange(pipeline.HasLoads ? [] : [IndexDefinition.KeyProperty]);
        Steps = [.. pipeline.Finish(scoreNames), .. pipeline.IsBounded ? Array.Empty<Step>() : [new ArrangeStep()]];
        IsSorted = isSorted;

        // As in Redis, LOAD and a name for the fused score both replace the default property.
        bool hasDefaultScore = (!pipeline.HasLoads && _scoreName is null) || pipeline.Mentions(AggregateRequest.ScoreProperty);
        _fusedNames = [.. new[] { hasDefaultScore ? AggregateRequest.ScoreProperty : null, _scoreName }.OfType<string>()];
        Parts = [TextPlan(options, text, pipeline.Projection), VectorPlan(options, vector, pipeline.Projection)];
    }

    /// <summary>The text query, and the vector query.</summary>
    public IReadOnlyList<QueryPlan> Parts { get; }

    /// <summary>Those after the fusion.</summary>
    public IReadOnlyList<Step> Steps { get; }

    private bool IsSorted { get; }

    /// <summary>The order in which <see cref="Fuse"/> takes the results of a part, which are numbered by their rank.</summary>
    public static Comparison<NumberedRow> ByKey { get; } = NumberedRow.Stable(static (left, right) => string.CompareOrdinal(left.Row.Key, right.Row.Key));

    /// <summary>Joins the results of both parts by key, by reciprocal rank or a weighted sum.</summary>
    public (IEnumerable<Row> Rows, long Count) Fuse(IEnumerable<NumberedRow> byText, IEnumerable<NumberedRow> byVector, QueryBudget budget)
    {
        bool isL2 = Parts[1].Selection.Query.Vectors[0].Field.Vector!.Space.Metric == VectorMetric.L2;
        QuerySort<NumberedRow> fused = budget.CreateSort(NumberedRow.Stable((left, right) => IsSorted ? ArrangeStep.ByScore(left.Row, right.Row) : 0));
        using IEnumerator<NumberedRow> texts = byText.GetEnumerator();
        using IEnumerator<NumberedRow> vectors = byVector.GetEnumerator();
        long count = 0;
        for ((bool hasText, bool hasVector) = (texts.MoveNext(), vectors.MoveNext()); hasText || hasVector; count++)
        {
            // Among equals, the results of the text query come first.
            bool isOfText = hasText && (!hasVector || string.CompareOrdinal(texts.Current.Row.Key, vectors.Current.Row.Key) <= 0);
            NumberedRow first = isOfText ? texts.Current with { Arrival = long.MinValue + texts.Current.Arrival } : vectors.Current;
            double sum = 0;
            for (; hasText && texts.Current.Row.Key == first.Row.Key; hasText = texts.MoveNext())
            {
                sum += Weigh(first.Row, texts.Current.Arrival, texts.Current.Row.Score, _weights?.Text, _textScoreName);
            }

            for (; hasVector && vectors.Current.Row.Key == first.Row.Key; hasVector = vectors.MoveNext())
            {
                double distance = vectors.Current.Row.Distance;
                sum += Weigh(first.Row, vectors.Current.Arrival, isL2 ? 1 / (1 + distance) : 1 - (distance / 2), _weights?.Vector, _vectorScoreName);
            }

            first.Row.Score = sum;
            Array.ForEach(_fusedNames, name => first.Row[name] = sum);
            fused.Add(first);
        }

        return (fused.Drain().Select(static one => one.Row), count);
    }

    /// <summary>Gives a row its score in one part, if that has a name.</summary>
    /// <returns>The share of that part in the fused score.</returns>
    private double Weigh(Row row, long rank, double score, double? weight, string? name)
    {
        if (name is not null)
        {
            row[name] = score;
        }

        return weight * score ?? 1 / (_constant + rank + 1);
    }

    private static ParsedQuery Plain(QueryOptions options, string text) =>
        options.Parse(text) is { Vectors: [] } query ? query : throw Errors.Of("In FT.HYBRID, only VSIM can search vectors");

    private QueryPlan TextPlan(QueryOptions options, string text, Projection projection) => new(
        _index, options.Select(Plain(options, text)) with { Scoring = options.Scoring, Top = _window }, projection,
        [RowStep.Score(options.Scoring == Scoring.Bm25StdNorm), new ArrangeStep { Order = ArrangeStep.ByScore, Count = _window }], options.Timeout);

    /// <summary>The best of a range are the nearest neighbours that lie within it.</summary>
    private QueryPlan VectorPlan(QueryOptions options, VectorQuery vector, Projection projection)
    {
        (vector.Count, vector.DistanceName) = ((int)(_radius is null ? Math.Min(_neighbors, _window) : _window), "");
        QueryNode root = _filter is null ? new AllNode() : Plain(options, _filter).Root;
        var query = new ParsedQuery(_radius is { } radius ? new AndNode([root, new VectorRangeNode(vector, radius)]) : root, vector, [vector]);
        return new QueryPlan(_index, options.Select(query), projection, QueryPlan.CutOf(query), options.Timeout);
    }

    private List<(string, string)> ParseVectorOptions(Arguments args)
    {
        List<(string, string)> rest = [];
        bool isRange = args.Accept("RANGE");
        for (var list = new Arguments(isRange || args.Accept("KNN") ? args.Counted("VSIM") : []); list.HasMore;)
        {
            string option = list.Next("").ToUpperInvariant();
            _ = option switch
            {
                "K" when !isRange => (object)(_neighbors = (int)list.Integer(option, min: 1)),
                "RADIUS" when isRange => _radius = list.Number(option),
                "YIELD_SCORE_AS" => _vectorScoreName = list.Next(option),
                _ => Added(rest, (option, list.Next(option))),
            };
        }

        while (args.Peek()?.ToUpperInvariant() is { } option && (option is "YIELD_SCORE_AS" or "POLICY" or "BATCH_SIZE" || (option == "FILTER" && _filter is null)))
        {
            args.Next(option);
            _ = option switch
            {
                "YIELD_SCORE_AS" => (object)(_vectorScoreName = args.Next(option)),
                "FILTER" => _filter = ParseFilter(args, rest),
                _ => Added(rest, (option, args.Next(option))),
            };
        }

        return isRange && _radius is null ? throw Errors.Of("RANGE needs a RADIUS") : rest;
    }

    private static List<(string, string)> Added(List<(string, string)> options, (string, string) option)
    {
        options.Add(option);
        return options;
    }

    /// <summary>The query alone, or a count and then the query with its options.</summary>
    private static string ParseFilter(Arguments args, List<(string, string)> options)
    {
        if (args.Peek() is not { Length: > 0 } next || !next.All(char.IsAsciiDigit))
        {
            return args.Next("FILTER");
        }

        var list = new Arguments(args.Counted("FILTER"));
        string filter = list.Next("FILTER");
        while (list.HasMore)
        {
            options.Add((list.Next("FILTER"), list.Next("FILTER")));
        }

        return filter;
    }

    private bool TryParseCombine(Arguments args)
    {
        if (!args.Accept("COMBINE"))
        {
            return false;
        }

        bool isLinear = args.Accept("LINEAR") || (args.Accept("RRF") ? false : throw Errors.Of("COMBINE needs RRF or LINEAR"));
        (double text, double vector) = (0.3, 0.7);
        for (var list = new Arguments(args.Counted("COMBINE")); list.HasMore;)
        {
            string option = list.Next("").ToUpperInvariant();
            _ = option switch
            {
                "WINDOW" => (object)(_window = list.Integer(option, min: 1)),
                "CONSTANT" when !isLinear => _constant = list.Number(option),
                "ALPHA" when isLinear => text = list.Number(option, min: double.MinValue),
                "BETA" when isLinear => vector = list.Number(option, min: double.MinValue),
                "YIELD_SCORE_AS" => _scoreName = list.Next(option),
                _ => throw Errors.Of($"Unknown argument `{Errors.Shown(option)}` of COMBINE"),
            };
        }

        _weights = isLinear ? (text, vector) : null;
        _scoreName = args.Accept("YIELD_SCORE_AS") ? args.Next("YIELD_SCORE_AS") : _scoreName;
        return true;
    }
}
