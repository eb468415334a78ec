using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Distribution;

/// <summary>Sends a client's request to the nodes that hold the documents.</summary>
internal sealed class Coordinator(IndexCatalog catalog, IScatterGather cluster, IScratchSpace scratch, TimeProvider time)
{
    public TimeProvider Time => time;

    public Task<GatheredRows> GatherAsync(IndexDefinition index, ShardRequest request, CancellationToken cancellation)
    {
        catalog.NoteUse(index);
        return GatheredRows.GatherAsync(cluster, request, time, cancellation);
    }

    /// <summary>The rows of all nodes as they are, without the steps of a plan.</summary>
    public async Task<List<Row>> ListAsync(RequestKind kind, IndexDefinition index, string[] arguments, CancellationToken cancellation)
    {
        using GatheredRows gathered = await GatheredRows.GatherAsync(cluster, ShardRequest.Of(kind, index, arguments, KeyAccess.All), time, cancellation);
        using QueryBudget budget = CreateBudget(catalog.Current.Settings.Timeout, cancellation);
        return await CollectAsync(gathered.ReadAsync(budget), budget);
    }

    public QueryBudget CreateBudget(TimeSpan timeout, CancellationToken cancellation) => new QueryBudget(time, scratch, timeout).Restart(cancellation);

    public static async Task<List<Row>> CollectAsync(IAsyncEnumerable<Row> rows, QueryBudget budget)
    {
        List<Row> all = [];
        await foreach (Row row in rows)
        {
            budget.Hold(row.Bytes);
            all.Add(row);
        }

        return all;
    }
}
