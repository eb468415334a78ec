using System.Globalization;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Search.Matching;
using Marekvs.Modules.Search.Planning;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Commands;

/// <summary>Writes the replies of queries. RESP2 has flat arrays where RESP3 has maps.</summary>
internal static class ReplyWriter
{
    /// <summary>Writes a tree of byte strings, numbers, arrays, and arrays of pairs as maps.</summary>
    public static void Tree(this RespWriter reply, object? tree)
    {
        switch (tree)
        {
            case string text:
                reply.Bulk(text.ToBytes());
                break;
            case int or long:
                reply.Integer(Convert.ToInt64(tree, CultureInfo.InvariantCulture));
                break;
            case double number:
                reply.Double(number);
                break;
            case IReadOnlyCollection<(string Name, object? Content)> map:
                reply.Map(map.Count);
                foreach ((string name, object? content) in map)
                {
                    reply.Bulk(name.ToBytes());
                    reply.Tree(content);
                }

                break;
            case IReadOnlyCollection<object?> items:
                reply.Array(items.Count);
                foreach (object? item in items)
                {
                    reply.Tree(item);
                }

                break;
            default:
                reply.Nil();
                break;
        }
    }

    public static (string, object?)[] Map(params (string, object?)[] pairs) => pairs;

    public static object?[] List(params object?[] items) => items;

    public static void Fields(this RespWriter reply, Row row)
    {
        reply.Map(row.Fields.Count);
        foreach ((string name, Value value) in row.Fields)
        {
            reply.Bulk(name.ToBytes());
            value.Write(reply);
        }
    }

    /// <summary>Writes the frame that FT.SEARCH and FT.AGGREGATE share.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="total">The number of results before LIMIT.</param>
    /// <param name="rows">The results.</param>
    /// <param name="itemsPerRow">In RESP2.</param>
    /// <param name="write">Writes those items, or in RESP3 so many pairs.</param>
    public static void Results(this RespWriter reply, long total, List<Row> rows, int itemsPerRow, Action<Row> write)
    {
        if (!reply.IsResp3)
        {
            reply.Array(1 + ((long)rows.Count * itemsPerRow));
            reply.Integer(total);
            rows.ForEach(write);
            return;
        }

        reply.Map(5);
        reply.Simple("attributes"u8);
        reply.Array(0);
        reply.Simple("format"u8);
        reply.Simple("STRING"u8);
        reply.Simple("results"u8);
        reply.Array(rows.Count);
        foreach (Row row in rows)
        {
            reply.Map(itemsPerRow + 1);
            write(row);
            reply.Simple("values"u8);
            reply.Array(0);
        }

        reply.Simple("total_results"u8);
        reply.Integer(total);
        reply.Simple("warning"u8);
        reply.Array(0);
    }

    /// <summary>Writes the name of the next item, which only RESP3 has.</summary>
    public static RespWriter Named(this RespWriter reply, ReadOnlySpan<byte> name)
    {
        if (reply.IsResp3)
        {
            reply.Simple(name);
        }

        return reply;
    }

    public static void SearchResults(this RespWriter reply, SearchRequest request, long total, List<Row> rows)
    {
        int items = 1 + new[] { request.HasScores, request.HasPayloads, request.HasSortKeys, request.HasContent }.Count(static has => has);
        reply.Results(total, rows, items, row =>
        {
            reply.Named("id"u8).Bulk(row.Key.ToBytes());
            if (request.HasScores)
            {
                string scorer = Scorer.NameOf(request.Plan.Selection.Scoring!.Value);
                reply.Named("score"u8).Tree(request.ExplainsScores ? List(row.Score, List($"Final {scorer}: {Value.Format(row.Score)}")) : row.Score);
            }

            if (request.HasPayloads)
            {
                row.Payload.Write(reply.Named("payload"u8));
            }

            if (request.HasSortKeys)
            {
                reply.Named("sortkey"u8).Tree(row.SortKey.Number is { } number ? "#" + RedisNumber.Format(number) : row.SortKey.Text is { } text ? "$" + text : null);
            }

            if (request.HasContent)
            {
                reply.Named("extra_attributes"u8).Fields(row);
            }
        });
    }

    public static void AggregateResults(this RespWriter reply, long total, List<Row> rows) =>
        reply.Results(total, rows, itemsPerRow: 1, row => reply.Named("extra_attributes"u8).Fields(row));

    public static void HybridResults(this RespWriter reply, long total, List<Row> rows, TimeSpan elapsed)
    {
        reply.Map(4);
        reply.Simple("total_results"u8);
        reply.Integer(total);
        reply.Simple("results"u8);
        reply.Array(rows.Count);
        rows.ForEach(reply.Fields);
        reply.Simple("warnings"u8);
        reply.Array(0);
        reply.Simple("execution_time"u8);
        reply.Double(elapsed.TotalMilliseconds);
    }
}
