using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Matching;
using Marekvs.Modules.Search.Planning;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Distribution;

/// <summary>Computes this node's result of each kind of request.</summary>
internal sealed class ShardQueries(IndexCatalog catalog, IndexAccess access, IScratchSpace scratch, TimeProvider time)
{
    /// <summary>The correction in a row of FT.SPELLCHECK.</summary>
    public const string TermProperty = "term";

    public static Random CreateRandom(TimeProvider time) => new((int)time.GetTimestamp());

    public async Task<ShardResult> RunAsync(ShardRequest request, PartitionQuery query, CancellationToken cancellation)
    {
        if (Find(catalog.Current, request) is null)
        {
            await catalog.Refresh().WaitAsync(cancellation);
        }

        CatalogSnapshot definitions = catalog.Current;
        IndexDefinition index = Find(definitions, request) ?? throw Errors.IndexChanged;
        IndexReader reader = await access.OpenAsync(index, query, new QueryBudget(time, scratch, definitions.Settings.Timeout).Restart(cancellation));
        return request.Kind switch
        {
            RequestKind.Search => Run(new SearchRequest(definitions, request.Arguments).Plan, reader, request),
            RequestKind.Aggregate => Run(AggregateRequest.Parse(definitions, request.Arguments, CreateRandom(time)).Plan, reader, request),
            RequestKind.HybridText or RequestKind.HybridVector =>
                Run(new HybridRequest(definitions, request.Arguments, CreateRandom(time)).Parts[request.Kind - RequestKind.HybridText], reader, request),
            RequestKind.Statistics => Listed(reader, [reader.Locked(() => IndexStatistics.Of(reader.Index, reader.Share).ToRow())]),
            RequestKind.TagValues => Listed(reader, reader.Heads(index.Find(request.Arguments[1])!.Number, "", "").Select(static one => new Row { Key = one.Term.Text })),
            RequestKind.SpellCheck => Listed(reader, Corrections(SpellCheckRequest.Parse(definitions, request.Arguments), reader)),
            _ => throw Errors.Unsupported("This kind of search request"),
        };
    }

    private static IndexDefinition? Find(CatalogSnapshot definitions, ShardRequest request) =>
        definitions.Find(request.Arguments[0]) is { } index && index.Id == request.IndexId && index.Encoded.Length >= request.DefinitionBytes ? index : null;

    private static ShardResult Listed(IndexReader reader, IEnumerable<Row> rows) => new(reader, rows.ToAsyncEnumerable(), static () => new ShardSummary());

    /// <summary>A node that has all documents runs the whole plan.</summary>
    private static ShardResult Run(QueryPlan plan, IndexReader reader, ShardRequest request)
    {
        QueryBudget budget = reader.Budget;
        budget.Timeout = plan.Timeout;
        Selector selector;
        try
        {
            selector = reader.Locked(() => new Selector(reader, plan.Selection, request.Access));
        }
        catch
        {
            budget.Dispose();
            throw;
        }

        Value profile = request.IsProfiled ? Value.Of([budget.Elapsed.TotalMilliseconds, selector.Profile]) : Value.Null;
        (long matches, budget.ScoreMax) = (selector.Matches, selector.ScoreMax);
        var loader = new RowLoader(reader, plan.Selection, plan.Projection, selector.Distances);
        int steps = reader.Share.IsAll ? plan.Steps.Count : plan.Steps.TakeWhile(static step => step.IsPerRow).Count();
        IAsyncEnumerable<Row> rows = reader.Share.IsAll && plan.Offset is { } offset
            ? Step.RunAll(plan.Steps.SkipLast(1), loader.LoadAsync(selector.Hits.Skip((int)offset)), budget)
            : Step.RunAll(plan.Steps.Take(steps), loader.LoadAsync(selector.Hits), budget);
        return new ShardResult(reader, rows, () => new ShardSummary(matches - loader.Vanished, budget.ScoreMax, steps, budget.Total, profile));
    }

    /// <summary>For each word, the words of the index near it, with the share of the documents that have them. A word that exists is its own correction.</summary>
    private static IEnumerable<Row> Corrections(SpellCheckRequest request, IndexReader reader)
    {
        reader.Budget.Timeout = request.Timeout;
        Row Correction(string word, string term, PostingHead head) => new() { Key = word, Score = head.Count / (double)Math.Max(1, reader.Index.Documents), [TermProperty] = term };
        ILookup<bool, (string Word, TermPattern Pattern)> byExistence = request.Words.ToLookup(one => reader.Head(new Term(Term.Words, one.Word)).Count > 0);
        return byExistence[true].Select(one => Correction(one.Word, one.Word, default)).Concat(
            from known in byExistence.Contains(false) ? reader.Heads(Term.Words, "", "") : []
            from unknown in byExistence[false]
            where unknown.Pattern.Matches(known.Term.Text)
            select Correction(unknown.Word, known.Term.Text, known.Head));
    }
}
