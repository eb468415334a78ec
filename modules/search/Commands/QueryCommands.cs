using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Distribution;
using Marekvs.Modules.Search.Matching;
using Marekvs.Modules.Search.Planning;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Commands;

/// <summary>FT.SEARCH, FT.AGGREGATE, FT.HYBRID, FT.PROFILE and FT.EXPLAIN. They are parsed and run on the thread pool.</summary>
internal sealed class QueryCommands(IndexCatalog catalog, Coordinator coordinator, Cursors cursors)
{
    /// <returns>The nodes' summaries and the plan, for FT.PROFILE.</returns>
    private delegate Task<(IEnumerable<ShardSummary> Nodes, IEnumerable<Step> Steps)> Query(Call call, RespWriter reply, CancellationToken cancellation);

    public Reply Search(in CommandCall call) => Later(call, SearchAsync);

    public Reply Aggregate(in CommandCall call) => Later(call, AggregateAsync);

    public Reply Hybrid(in CommandCall call) => Later(call, HybridAsync);

    /// <summary>FT.PROFILE index SEARCH|AGGREGATE|HYBRID [LIMITED] QUERY ...</summary>
    public Reply Profile(in CommandCall call)
    {
        string[] all = Arguments.Copy(call.Args);
        var args = new Arguments(all[1..]);
        Query query = args.Accept("SEARCH") ? SearchAsync : args.Accept("AGGREGATE") ? AggregateAsync : args.Accept("HYBRID") ? HybridAsync
            : throw Errors.Of("Expected SEARCH, AGGREGATE or HYBRID");
        bool isLimited = args.Accept("LIMITED");
        args.Expect("QUERY");
        var profiled = new Call([all[0], .. all[(isLimited ? 4 : 3)..]], KeyAccess.Of(call.Session, forWriting: false), IsProfiled: true);
        return call.ReplyLater(async (reply, cancellation) =>
        {
            // A profile counts the documents of all keys.
            profiled.Access.RequireAllOf(catalog.Current.Require(all[0]));
            long startedAt = coordinator.Time.GetTimestamp();
            reply.Map(reply.IsResp3 ? 2 : 1);
            (IEnumerable<ShardSummary> nodes, IEnumerable<Step> steps) = await query(profiled, reply.Named("Results"u8), cancellation);
            double milliseconds = coordinator.Time.GetElapsedTime(startedAt).TotalMilliseconds;
            reply.Named("Profile"u8).Tree(ReplyWriter.Map(
                ("Shards", nodes.Select(node => ProfileOf(node, steps, isLimited)).ToArray()),
                ("Coordinator", ReplyWriter.Map(("Total Coordinator time", milliseconds)))));
        });
    }

    /// <param name="call">FT.EXPLAIN or FT.EXPLAINCLI.</param>
    /// <param name="isInLines">Which of the two.</param>
    public Reply Explain(in CommandCall call, bool isInLines)
    {
        Selection selection = new SearchRequest(catalog.Current, Arguments.Copy(call.Args)).Plan.Selection;
        string[] lines = [.. new QueryExplainer(selection.Expander).Explain(selection.Query), ""];
        call.Writer.Tree(isInLines ? lines : string.Join('\n', lines));
        return Reply.Written;
    }

    private static Reply Later(in CommandCall call, Query query)
    {
        var copied = new Call(Arguments.Copy(call.Args), KeyAccess.Of(call.Session, forWriting: false));
        return call.ReplyLater((reply, cancellation) => query(copied, reply, cancellation));
    }

    private static (string, object?)[] ProfileOf(ShardSummary node, IEnumerable<Step> steps, bool isLimited) => ReplyWriter.Map(
        ("Total profile time", node.Profile.List![0].Number),
        ("Iterators profile", ProfileOf(node.Profile.List[1].List!, isLimited)),
        ("Result processors profile", ((string[])["Index", .. steps.Take(node.StepsDone).Select(static step => step.Name)]).Select(static name => ReplyWriter.Map(("Type", name))).ToArray()));

    /// <param name="matcher">See <see cref="Matcher.Profile"/>.</param>
    /// <param name="isLimited">Whether the parts of a union are only counted.</param>
    private static (string, object?)[] ProfileOf(Value[] matcher, bool isLimited) =>
    [
        ("Type", matcher[0].Text),
        .. matcher[1].Text is { Length: > 0 } label ? ReplyWriter.Map(("Term", label)) : [],
        ("Number of reading operations", (long)matcher[3].Number!.Value),
        ("Estimated number of matches", (long)matcher[2].Number!.Value),
        .. matcher[4].List is not { Length: > 0 } parts ? []
            : ReplyWriter.Map(("Child iterators", isLimited && matcher[0].Text == "UNION" ? parts.Length : parts.Select(part => ProfileOf(part.List!, isLimited)).ToArray())),
    ];

    private async Task<(IEnumerable<ShardSummary>, IEnumerable<Step>)> SearchAsync(Call call, RespWriter reply, CancellationToken cancellation)
    {
        var request = new SearchRequest(catalog.Current, call.Arguments);
        using GatheredRows gathered = await GatherAsync(RequestKind.Search, request.Plan, call, cancellation);
        using QueryBudget budget = coordinator.CreateBudget(request.Plan.Timeout, cancellation);
        List<Row> rows = await Coordinator.CollectAsync(gathered.Finish(request.Plan, budget), budget);
        ShardSummary[] nodes = [.. gathered.Summaries];
        reply.SearchResults(request, Math.Min(nodes.Sum(static node => node.Matches), request.Plan.Selection.Query.Knn?.Count ?? long.MaxValue), rows);
        return (nodes, request.Plan.Steps);
    }

    private async Task<(IEnumerable<ShardSummary>, IEnumerable<Step>)> AggregateAsync(Call call, RespWriter reply, CancellationToken cancellation)
    {
        (QueryPlan plan, CursorOptions? paging) = AggregateRequest.Parse(catalog.Current, call.Arguments, ShardQueries.CreateRandom(coordinator.Time));
        GatheredRows gathered = await GatherAsync(RequestKind.Aggregate, plan, call, cancellation);
        QueryBudget budget = coordinator.CreateBudget(plan.Timeout, cancellation);
        IAsyncEnumerable<Row> rows = gathered.Finish(plan, budget);
        if (paging is not null)
        {
            await cursors.OpenAsync(new Cursor(gathered, rows.GetAsyncEnumerator(CancellationToken.None), budget, paging, call.Access), reply);
        }
        else
        {
            using (gathered)
            using (budget)
            {
                List<Row> all = await Coordinator.CollectAsync(rows, budget);
                reply.AggregateResults(budget.Total ?? all.Count, all);
            }
        }

        return (gathered.Summaries, plan.Steps);
    }

    private async Task<(IEnumerable<ShardSummary>, IEnumerable<Step>)> HybridAsync(Call call, RespWriter reply, CancellationToken cancellation)
    {
        long startedAt = coordinator.Time.GetTimestamp();
        var request = new HybridRequest(catalog.Current, call.Arguments, ShardQueries.CreateRandom(coordinator.Time));
        using QueryBudget ofText = coordinator.CreateBudget(request.Parts[0].Timeout, cancellation);
        using QueryBudget ofVector = coordinator.CreateBudget(request.Parts[1].Timeout, cancellation);
        (IEnumerable<NumberedRow> Rows, ShardSummary[] Nodes)[] parts = await Task.WhenAll(
            RankAsync(RequestKind.HybridText, request.Parts[0], call, ofText), RankAsync(RequestKind.HybridVector, request.Parts[1], call, ofVector));
        ofText.Restart(cancellation);
        ofVector.Restart(cancellation);
        using QueryBudget budget = coordinator.CreateBudget(request.Parts[0].Timeout, cancellation);
        (IEnumerable<Row> fused, long count) = request.Fuse(parts[0].Rows, parts[1].Rows, budget);
        List<Row> rows = await Coordinator.CollectAsync(Step.RunAll(request.Steps, fused.ToAsyncEnumerable(), budget), budget);
        reply.HybridResults(budget.Total ?? count, rows, coordinator.Time.GetElapsedTime(startedAt));
        return (parts.SelectMany(static part => part.Nodes), []);
    }

    private Task<GatheredRows> GatherAsync(RequestKind kind, QueryPlan plan, Call call, CancellationToken cancellation) =>
        coordinator.GatherAsync(plan.Index, ShardRequest.Of(kind, plan.Index, call.Arguments, call.Access) with { IsProfiled = call.IsProfiled }, cancellation);

    /// <summary>The results of a part of FT.HYBRID with their ranks, in the order of their keys.</summary>
    private async Task<(IEnumerable<NumberedRow> Rows, ShardSummary[] Nodes)> RankAsync(RequestKind kind, QueryPlan plan, Call call, QueryBudget budget)
    {
        using GatheredRows gathered = await GatherAsync(kind, plan, call, budget.Cancellation);
        QuerySort<NumberedRow> byKey = budget.CreateSort(HybridRequest.ByKey);
        await foreach ((int rank, Row row) in gathered.Finish(plan, budget.Restart(budget.Cancellation)).Index())
        {
            byKey.Add(new NumberedRow(row, rank));
        }

        return (byKey.Drain(), [.. gathered.Summaries]);
    }

    private sealed record Call(string[] Arguments, KeyAccess Access, bool IsProfiled = false);
}
