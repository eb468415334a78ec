using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Planning;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Distribution;

/// <summary>The results of all nodes, as their coordinator reads them: one node after the other, a page at a time.</summary>
internal sealed class GatheredRows : IDisposable
{
    /// <summary>A request that met a moving partition is repeated for so long.</summary>
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(20);

    private readonly IScatterGather _cluster;
    private readonly TimeProvider _time;
    private readonly ShardPage[] _pages;
    private readonly (ushort Node, long Stream)[] _streams;
    private long _keptAliveAt;

    private GatheredRows(IScatterGather cluster, TimeProvider time, IReadOnlyList<byte[]> answers)
    {
        (_cluster, _time, _keptAliveAt) = (cluster, time, time.GetTimestamp());
        _pages = [.. answers.Select(ShardPage.Read).OrderBy(static page => page.Node)];
        _streams = [.. _pages.Where(static page => page.Stream != 0).Select(static page => (page.Node, page.Stream))];
    }

    public IEnumerable<ShardSummary> Summaries => _pages.Select(static page => page.Summary);

    public static async Task<GatheredRows> GatherAsync(IScatterGather cluster, ShardRequest request, TimeProvider time, CancellationToken cancellation)
    {
        byte[] message = request.Encode();
        for (long startedAt = time.GetTimestamp(); ;)
        {
            try
            {
                return new GatheredRows(cluster, time, await cluster.QueryAsync(ShardRequest.Handler, database: 0, message, cancellation));
            }
            catch (QueryException e) when (e.Message.StartsWith("TRYAGAIN", StringComparison.Ordinal) && time.GetElapsedTime(startedAt) < RetryFor)
            {
                await Task.Delay(RetryAfter, time, cancellation);
            }
        }
    }

    /// <summary>The rows after the steps of a plan that the nodes have left.</summary>
    public IAsyncEnumerable<Row> Finish(QueryPlan plan, QueryBudget budget)
    {
        (budget.ScoreMax, budget.Total) = (Summaries.Max(static summary => summary.ScoreMax), _pages[0].Summary.Total);
        return Step.RunAll(plan.Steps.Skip(_pages[0].Summary.StepsDone), ReadAsync(budget), budget);
    }

    public async IAsyncEnumerable<Row> ReadAsync(QueryBudget budget)
    {
        for (int i = 0; i < _pages.Length; i++)
        {
            var begun = new RecordWriter(capacity: 0) { Room = HeapRoom.OfProcess };
            for (uint number = 1; ; number++)
            {
                ShardPage page = _pages[i];
                bool isInParts = page.EndsInRow || begun.Length > 0;
                begun.WriteBytes(isInParts ? page.Rows.Span : []);
                for (ReadOnlyMemory<byte> rest = page.EndsInRow ? default : isInParts ? begun.Detach() : page.Rows; !rest.IsEmpty;)
                {
                    yield return ReadRow(ref rest);
                }

                _pages[i] = page with { Rows = default };
                if (page.Stream == 0)
                {
                    break;
                }

                budget.Check();
                KeepAlive();
                _pages[i] = ShardPage.Read(await AskAsync(page.Node, ShardRequest.ForStream(RequestKind.NextPage, page.Stream, number), budget.Cancellation));
            }
        }
    }

    public void KeepAlive()
    {
        if (_time.GetElapsedTime(_keptAliveAt) >= ShardServer.KeepAliveInterval)
        {
            _keptAliveAt = _time.GetTimestamp();
            TellAll(RequestKind.KeepAlive);
        }
    }

    public void Dispose() => TellAll(RequestKind.Close);

    private static Row ReadRow(ref ReadOnlyMemory<byte> rows)
    {
        var reader = new RecordReader(rows.Span);
        var row = Row.Read(ref reader);
        rows = rows[reader.Position..];
        return row;
    }

    private Task<byte[]> AskAsync(ushort node, byte[] request, CancellationToken cancellation) =>
        _cluster.QueryNodeAsync(node, ShardRequest.Handler, PartitionSet.None, request, cancellation);

    private void TellAll(RequestKind kind) => Array.ForEach(_streams, one => _ = TellAsync(one.Node, ShardRequest.ForStream(kind, one.Stream, page: 0)));

    private async Task TellAsync(ushort node, byte[] request)
    {
        try
        {
            await AskAsync(node, request, CancellationToken.None);
        }
        catch (Exception e) when (e is QueryException or OperationCanceledException)
        {
            // A node that is not reached forgets the result by itself.
        }
    }
}
