using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Matching;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Planning;

/// <summary>The arguments of FT.AGGREGATE.</summary>
internal sealed record AggregateRequest(QueryPlan Plan, CursorOptions? Cursor)
{
    public const string ScoreProperty = "__score";

    /// <param name="catalog">The definitions.</param>
    /// <param name="arguments">Beginning with the index.</param>
    /// <param name="random">For samples.</param>
    public static AggregateRequest Parse(CatalogSnapshot catalog, string[] arguments, Random random)
    {
        var args = new Arguments(arguments);
        IndexDefinition index = catalog.Require(args.Next("the index"));
        string text = args.Next("the query");
        var options = new QueryOptions(catalog, index);
        var pipeline = new PipelineParser(index, options, catalog.Settings, random);
        bool hasScores = false;
        while (args.HasMore)
        {
            hasScores |= !options.TryParse(args) && !pipeline.TryParse(args) && (args.Accept("ADDSCORES") ? true : throw args.Unknown());
        }

        ParsedQuery query = options.Parse(text);
        pipeline.Projection.Distances.AddRange(query.DistanceNames.Select(static name => (name, name)));
        List<Step> steps = pipeline.Finish(query.DistanceNames.Concat(hasScores ? [ScoreProperty] : []));
        Step[] scores = hasScores ? [RowStep.Score(options.Scoring == Scoring.Bm25StdNorm, ScoreProperty)] : [];
        Selection selection = options.Select(query) with { Scoring = hasScores ? options.Scoring : null };
        return new AggregateRequest(new QueryPlan(index, selection, pipeline.Projection, [.. QueryPlan.CutOf(query), .. scores, .. steps], options.Timeout), pipeline.Cursor);
    }
}
