using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.TimeSeries.Queries;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Commands;

/// <summary>TS.MGET, TS.MRANGE, TS.MREVRANGE, TS.QUERYINDEX and TS.QUERYLABELS.</summary>
internal sealed class LabelCommands(SeriesIndexer indexer, IScatterGather cluster)
{
    public CommandHandler HandlerOf(LabelCommand command) => (in call) =>
    {
        QueryMessages.CheckLength(call.Args);
        var query = new LabelQuery(command, call.Args, call.Session.AllowedKeys(call.Database, forWriting: false));
        return call.IsNested ? RunHere(call, query) : Gather(call, query);
    };

    private Reply Gather(in CommandCall call, LabelQuery query)
    {
        (int database, byte[] request) = (call.Database, QueryMessages.Describe(query, call.Args));
        return call.ReplyLater(async (reply, cancellation) =>
        {
            var results = new LabelResults(query);
            foreach (byte[] first in await cluster.QueryAsync(LabelQueryHandler.QueryName, database, QueryMessages.Write(cursor: null, request), cancellation))
            {
                for (byte[] answer = first; QueryMessages.ReadAnswer(answer, results) is { } cursor;)
                {
                    answer = await cluster.QueryNodeAsync(cursor.Node, LabelQueryHandler.QueryName, cursor.Partitions, QueryMessages.Write(cursor, request), cancellation);
                }
            }

            results.Write(reply);
        });
    }

    /// <summary>A transaction cannot wait for the index, so it also checks the keys whose labels the index has not seen yet.</summary>
    private Reply RunHere(in CommandCall call, LabelQuery query)
    {
        INodeIndex index = indexer.Index ?? throw LabelQueryHandler.NotOpen;
        if (!index.Partitions.IsAll)
        {
            throw Errors.Of("in a sharded cluster, label queries cannot run in a transaction or a script");
        }

        if (!call.Keyspace.MayBlock)
        {
            call.Keyspace.RunElsewhere();
            return Reply.None;
        }

        if (index.PendingKeys(call.Keyspace, out int space) is not { } pending)
        {
            return Reply.None;
        }

        var rows = new IndexRows(index, space);
        var results = new LabelResults(query);
        IEnumerable<IndexedSeries> candidates = query.Filter?.Candidates(rows, after: null) ?? rows.Series(after: null);
        foreach (byte[] name in candidates.Select(static series => series.Name).Where(name => !pending.Contains(name)).Concat(pending))
        {
            if (call.Keyspace.TryOpenUnnamed(name, out Key key) && SeriesResult.Of(query, key, resumed: null, int.MaxValue) is { } result)
            {
                results.Add(result);
            }
        }

        results.Write(call.Writer);
        return Reply.Written;
    }
}
