using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>Opens an index for a query, once it reflects every write that this node has acknowledged.</summary>
internal sealed class IndexAccess(LocalIndexes indexes, Indexer indexer, InitialScan scan, TimeProvider time)
{
    /// <summary>Queries wait this long for the scan of a new index, so that on little data they never see it in part.</summary>
    private static readonly TimeSpan ScanGrace = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(Limits.SearchCatchUpSeconds);

    /// <exception cref="QueryException">The index cannot answer for the share.</exception>
    public async ValueTask<IndexReader> OpenAsync(IndexDefinition definition, PartitionQuery query, QueryBudget budget)
    {
        CancellationToken cancellation = budget.Cancellation;
        LocalIndex index = Array.Find(await indexer.ReconcileAsync(cancellation), one => one.Definition.Id == definition.Id && one.Space == query.Space) ?? throw Errors.IndexChanged;
        var reader = new IndexReader(index, indexes, query.Share, budget);
        reader.Verify();
        try
        {
            await WaitForScanAsync(index, cancellation);
            await indexes.Store.CatchUpAsync(cancellation).AsTask().WaitAsync(CatchUpMax, time, cancellation);
        }
        catch (TimeoutException)
        {
            throw new QueryException("TRYAGAIN the index is still catching up with the writes before this query");
        }

        await indexer.ExpireAsync(index, cancellation);
        budget.Restart(cancellation);
        return reader;
    }

    /// <summary>Gives the scan of a new index a head start. On little data it then ends before the client's next writes, so that those
    /// documents get their IDs, which order equal scores, in the order of the writes.</summary>
    /// <returns>It does not fail.</returns>
    public async Task WaitBrieflyAsync(string name)
    {
        async Task ScanAsync() => await (Array.Find(await indexer.ReconcileAsync(CancellationToken.None), index => index.Definition.Name == name)?.WhenBuilt ?? Task.CompletedTask);
        await Task.Run(ScanAsync).WaitAsync(HeadStart, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async ValueTask WaitForScanAsync(LocalIndex index, CancellationToken cancellation)
    {
        if (index.WhenBuilt.IsCompleted)
        {
            return;
        }

        scan.Wake();
        if (index.IsRecovering)
        {
            await index.WhenBuilt.WaitAsync(CatchUpMax, time, cancellation);
        }
        else if (ScanGrace - time.GetElapsedTime(index.ScanStartedAt) is var left && left > TimeSpan.Zero)
        {
            await index.WhenBuilt.WaitAsync(left, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
