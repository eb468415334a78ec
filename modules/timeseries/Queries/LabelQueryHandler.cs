using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.TimeSeries.Ranges;

namespace Marekvs.Modules.TimeSeries.Queries;

/// <summary>Answers a node's share of a label query, one page at a time.</summary>
public sealed class LabelQueryHandler(SeriesIndexer indexer) : IQueryHandler
{
    internal const string QueryName = "timeseries-1";

    private const int PageBytes = 64 * 1024;

    /// <inheritdoc/>
    public string Name => QueryName;

    internal static QueryException NotOpen => new("LOADING the label index is not open");

    /// <inheritdoc/>
    public async Task<byte[]> AnswerAsync(PartitionQuery query, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(query);
        (LabelQuery labels, QueryCursor? cursor) = QueryMessages.ReadRequest(query.Request.Span);
        INodeIndex index = indexer.Index ?? throw NotOpen;
        if (cursor is null)
        {
            await index.CatchUpAsync(cancellation);
        }

        int space = cursor?.Space ?? query.Space;
        var rows = new IndexRows(index, space);
        IEnumerable<IndexedSeries> candidates = labels.Filter?.Candidates(rows, cursor?.Name) ?? rows.Series(cursor?.Name);
        HashSet<byte[]>? listed = labels.Command == LabelCommand.QueryLabels ? new(BytesComparer.Instance) : null;
        (var page, RangePosition? resumed) = (new RecordWriter(), cursor?.Rest);
        candidates = resumed is null ? candidates : candidates.Prepend(new IndexedSeries(cursor!.Name));
        foreach ((byte[] name, byte[]? indexed) in candidates.Where(series => query.Share.Contains(KeyAddress.PartitionOf(series.Name))))
        {
            cancellation.ThrowIfCancellationRequested();
            if (listed?.IsSupersetOf(labels.WordsIn(indexed ?? rows.LabelsOf(name))) == true)
            {
                // It adds nothing, so its key need not be read.
                continue;
            }

            SeriesResult? result = await index.ReadKeyAsync(space, name, key => SeriesResult.Of(labels, key, resumed, PageBytes), cancellation);
            result?.Write(page);
            listed?.UnionWith(labels.WordsIn(result?.Labels));
            if (page.Length >= PageBytes)
            {
                return QueryMessages.Write(new QueryCursor(query.Node, query.Share, space, name, result!.Rest), page.Written);
            }

            resumed = null;
        }

        return QueryMessages.Write(cursor: null, page.Written);
    }
}
