using Marekvs.Hnsw;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

/// <summary>Which documents a command wants of each node.</summary>
/// <param name="Query">What they match.</param>
/// <param name="Expander">For its words.</param>
/// <param name="ScoredTermsMax">See <see cref="MatcherBuilder"/>.</param>
internal sealed record Selection(ParsedQuery Query, WordExpander Expander, int ScoredTermsMax)
{
    /// <summary>Null if nothing needs scores.</summary>
    public Scoring? Scoring { get; init; }

    /// <summary>A field, or the name of a distance. Without it, matches are ordered by their distance or their score.</summary>
    public string? SortBy { get; init; }

    public bool IsDescending { get; init; }

    /// <summary>So many of the first; null for all, in the order of the index.</summary>
    public long? Top { get; init; }
}

/// <summary>Evaluates a selection on one node. The caller holds the read lock.</summary>
internal sealed class Selector
{
    private readonly IndexReader _reader;
    private readonly Selection _selection;
    private readonly KeyAccess? _access;
    private readonly Scorer _scorer;
    private readonly Matcher _root;
    private readonly bool _hasText;
    private readonly ColumnReader? _sortColumn;

    public Selector(IndexReader reader, Selection selection, KeyAccess access)
    {
        (_reader, _selection, _access) = (reader, selection, access.AllowsAllOf(reader.Index.Definition) ? null : access);
        _scorer = new Scorer(selection.Scoring ?? Scoring.Bm25Std, reader.Index);
        var builder = new MatcherBuilder(reader, selection.Expander, _scorer, selection.ScoredTermsMax);
        (_root, Distances, _hasText) = (builder.Build(selection.Query.Root), builder.Distances, selection.Query.Root.Texts.Any());
        _sortColumn = selection.SortBy is { } name && !selection.Query.DistanceNames.Contains(name) && reader.Index.Definition.Find(name) is { } field
            ? new ColumnReader(reader, field)
            : null;
        Hits = selection.Query.Knn is { } knn ? SelectNearest(knn) : selection.Top is { } top ? SelectTop(top) : SelectAll();
    }

    /// <summary>To be read once, with or without the lock.</summary>
    public IEnumerable<Hit> Hits { get; }

    /// <summary>The number of all matches.</summary>
    public long Matches { get; private set; }

    public double ScoreMax { get; private set; }

    /// <summary>By the name that the query gives them.</summary>
    public Dictionary<string, DistanceOf> Distances { get; }

    public Value Profile => _root.Profile();

    private bool HasEqualScores => _selection.Scoring is null || (!_hasText && _reader.Index.Definition.ScoreField is null);

    private IEnumerable<Hit> Walk()
    {
        for (ulong document = _root.Advance(1); document != Matcher.End; document = _root.Advance(document + 1))
        {
            _reader.Budget.Step();
            if (_reader.Share.Contains(IndexKeys.PartitionOf(document)) && _access?.Allows(_reader.Document(document)!.Name) != false)
            {
                double score = HasEqualScores ? _scorer.Finish(sum: null, document: null)
                    : _scorer.Finish(_hasText ? _root.Score(document) : null, _scorer.NeedsDocument ? _reader.Document(document) : null);
                (Matches, ScoreMax) = (Matches + 1, Math.Max(ScoreMax, score));
                yield return new Hit(document, score);
            }
        }
    }

    private IEnumerable<Hit> SelectAll()
    {
        QuerySort<Hit> hits = _reader.Budget.CreateSort<Hit>(static (left, right) => left.Document.CompareTo(right.Document));
        foreach (Hit hit in Walk())
        {
            hits.Add(hit);
        }

        return hits.Drain();
    }

    private IEnumerable<Hit> SelectTop(long count)
    {
        QuerySort<Hit> top = _reader.Budget.CreateSort<Hit>(Compare, count);
        bool isFirstBest = count == 0 || (_selection.SortBy is null && HasEqualScores);
        bool isCountKnown = isFirstBest && _root.IsEstimateExact && _reader.Share.IsAll && _access is null;
        foreach (Hit hit in Walk())
        {
            if (!isFirstBest || Matches <= count)
            {
                top.Add(WithSortKey(hit));
            }
            else if (isCountKnown)
            {
                Matches = _root.Estimate;
                break;
            }
        }

        return top.Drain();
    }

    private List<Hit> SelectNearest(VectorQuery knn)
    {
        var search = new VectorSearch(_reader, knn);
        List<Hit> hits;
        if (_selection.Query.Root is AllNode && _access is null && HasEqualScores)
        {
            ScoreMax = _scorer.Finish(sum: null, document: null);
            hits = search.Nearest().ConvertAll(near => new Hit(near.Id, ScoreMax, near.Distance));
        }
        else
        {
            hits = search.Nearest(Walk());
        }

        Matches = hits.Count;
        Distances[knn.DistanceName!] = VectorSearch.Remember(hits.Select(static hit => new Neighbor(hit.Document, hit.Distance)));
        return [.. hits.Take((int)Math.Min(_selection.Top ?? int.MaxValue, int.MaxValue)).Select(WithSortKey)];
    }

    private Hit WithSortKey(Hit hit) => _selection.SortBy is not { } name ? hit : hit with
    {
        SortKey = _sortColumn?.First(hit.Document) ?? (Distances.GetValueOrDefault(name)?.Invoke(hit.Document) is double distance ? distance : Value.Null),
    };

    private int Compare(Hit left, Hit right) =>
        (_selection.SortBy is null ? right.Score.CompareTo(left.Score) : Value.CompareForSort(left.SortKey, right.SortKey, _selection.IsDescending)) is not 0 and int order
            ? order
            : left.Document.CompareTo(right.Document);
}
