using Marekvs.Abstractions;
using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Matching;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Planning;

/// <summary>The arguments of FT.SEARCH.</summary>
internal sealed class SearchRequest
{
    private readonly IndexDefinition _index;
    private readonly Projection _projection = new();
    private readonly List<QueryNode> _filters = [];
    private string[]? _returned;
    private string? _sortBy;
    private bool _isDescending;
    private long _offset;
    private long _count = ArrangeStep.DefaultCount;

    /// <param name="catalog">The definitions.</param>
    /// <param name="arguments">Beginning with the index.</param>
    public SearchRequest(CatalogSnapshot catalog, string[] arguments)
    {
        var args = new Arguments(arguments);
        _index = catalog.Require(args.Next("the index"));
        string text = args.Next("the query");
        var options = new QueryOptions(catalog, _index);
        while (args.HasMore)
        {
            if (!options.TryParse(args))
            {
                ParseOption(args, catalog.Settings);
            }
        }

        ParsedQuery query = options.Parse(text);
        query = _filters.Count == 0 ? query : query with { Root = new AndNode([query.Root, .. _filters]) };
        _projection.ReturnsAllMatches = options.Syntax.Dialect >= 3;
        Project(query);
        Plan = PlanOf(options, query);
    }

    public QueryPlan Plan { get; }

    public bool HasContent { get; private set; } = true;

    public bool HasScores { get; private set; }

    public bool ExplainsScores { get; private set; }

    public bool HasSortKeys { get; private set; }

    public bool HasPayloads => _projection.LoadsPayload;

    private void ParseOption(Arguments args, SearchSettings settings)
    {
        string given = args.Next("");
        string option = given.ToUpperInvariant();
        switch (option)
        {
            case "NOCONTENT":
                HasContent = false;
                break;
            case "WITHSCORES":
                HasScores = true;
                break;
            case "EXPLAINSCORE":
                ExplainsScores = true;
                break;
            case "WITHSORTKEYS":
                HasSortKeys = true;
                break;
            case "WITHPAYLOADS":
                _projection.LoadsPayload = true;
                break;
            case "RETURN":
                _returned = [.. _returned ?? [], .. args.Counted(option)];
                break;
            case "LIMIT":
                (_offset, _count) = QueryOptions.ParseLimit(args, settings.SearchResultsMax);
                break;
            case "SORTBY":
                (_sortBy, _isDescending) = (args.Next(option).TrimStart('@'), !args.Accept("ASC") && args.Accept("DESC"));
                break;
            case "INKEYS":
                _filters.Add(new KeysNode(args.Counted(option, Limits.SearchQueryTermsMax)));
                break;
            case "FILTER":
                _filters.Add(Ranges.Numeric(FieldOf(args.Next(option), FieldType.Numeric), args.Next(option), args.Next(option)));
                break;
            case "GEOFILTER":
                _filters.Add(Ranges.Geo(FieldOf(args.Next(option), FieldType.Geo), args.Next(option), args.Next(option), args.Next(option), args.Next(option)));
                break;
            case "HIGHLIGHT":
                (_projection.Highlighter ??= new Highlighter()).ParseHighlight(args);
                break;
            case "SUMMARIZE":
                (_projection.Highlighter ??= new Highlighter()).ParseSummarize(args);
                break;
            default:
                throw Errors.Of($"Unknown argument `{Errors.Shown(given)}`");
        }
    }

    private FieldDefinition FieldOf(string name, FieldType type) =>
        _index.Find(name) is { } field && field.Type == type ? field : throw Errors.Of($"Unknown {type.ToString().ToUpperInvariant()} field `{Errors.Shown(name)}`");

    private void Project(ParsedQuery query)
    {
        HasContent &= _returned is not [];
        if (_projection.Highlighter is { } highlighter)
        {
            _ = _index.Has(IndexOptions.NoHl | IndexOptions.NoOffsets) ? throw Errors.Of("An index with NOHL or NOOFFSETS cannot highlight or summarize")
                : _index.IsJson && HasContent && (_returned is null || _projection.ReturnsAllMatches) ? throw Errors.Of("To highlight JSON, name its fields with RETURN, in dialect 1 or 2")
                : highlighter.Fields.Select(name => FieldOf(name, FieldType.Text)).ToList();
        }

        if (HasContent && _returned is null)
        {
            _projection.Distances.AddRange(query.DistanceNames.Select(static name => (name, name)));
            _projection.SortKeyName = _index.IsJson ? _sortBy : null;
            _projection.LoadAll(_index);
        }

        for (var args = new Arguments(HasContent ? _returned ?? [] : []); args.HasMore;)
        {
            string property = args.Next("RETURN");
            property = property.StartsWith('@') && _index.Find(property) is null ? property[1..] : property;
            string name = args.Accept("AS") ? args.Next("AS") : property;
            if (query.DistanceNames.Contains(property))
            {
                _projection.Distances.Add((property, name));
            }
            else
            {
                _projection.Load(_index, property, name);
            }
        }
    }

    private QueryPlan PlanOf(QueryOptions options, ParsedQuery query)
    {
        if (_sortBy is not null && !query.DistanceNames.Contains(_sortBy) && _index.Find(_sortBy) is null or { Type: FieldType.Vector })
        {
            throw Errors.UnknownProperty(_sortBy);
        }

        if (ExplainsScores && !HasScores)
        {
            throw Errors.Of("EXPLAINSCORE must be accompanied with WITHSCORES");
        }

        bool isNearestFirst = _sortBy is null || (_sortBy == query.Knn?.DistanceName && !_isDescending);
        Selection selection = options.Select(query) with
        {
            Scoring = HasScores || (_sortBy is null && query.Knn is null && _count > 0) ? options.Scoring : null,
            SortBy = _sortBy,
            IsDescending = _isDescending,
            Top = _count == 0 ? 0 : query.Knn is not null && !isNearestFirst ? null : _offset + _count,
        };
        var page = new ArrangeStep
        {
            Order = _sortBy is not null ? (left, right) => Value.CompareForSort(left.SortKey, right.SortKey, _isDescending)
                : query.Knn is not null ? ArrangeStep.ByDistance
                : ArrangeStep.ByScore,
            Offset = _offset,
            Count = _count,
        };
        Step[] scores = options.Scoring == Scoring.Bm25StdNorm ? [RowStep.Score(isNormalized: true)] : [];
        return new QueryPlan(_index, selection, _projection, [.. QueryPlan.CutOf(query), .. scores, page], options.Timeout) { Offset = query.Knn is null ? _offset : null };
    }
}
