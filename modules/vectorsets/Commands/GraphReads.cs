using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.VectorSets.Records;
using static Marekvs.Modules.VectorSets.Commands.VectorArguments;

namespace Marekvs.Modules.VectorSets.Commands;

/// <summary>VSIM, VLINKS and VINFO.</summary>
internal sealed class GraphReads(VectorIndexer indexer, TimeProvider time)
{
    public Reply Similar(in CommandCall call)
    {
        Key key = Open(call);
        if (VectorRecords.ShapeOf(key) is not { } shape)
        {
            return Reply.EmptyArray;
        }

        var query = SimilarityQuery.Read(call.Args, key, shape);
        var budget = new QueryBudget(call.Keyspace, time);
        Match[] matches;
        using (GraphLease? graph = query.IsExact ? null : GraphLease.TryTake(indexer.Catalog, key, shape, budget))
        {
            matches = new SimilaritySearch(shape, query, budget).Run(key, graph);
        }

        WriteMatches(call.Writer, key, matches, query.WithScores, query.WithAttributes);
        return Reply.Written;
    }

    public Reply Links(in CommandCall call)
    {
        bool withScores = call.Args.Count == 4 && Is(call.Args[3], "WITHSCORES");
        if (call.Args.Count > 3 && !withScores)
        {
            return Reply.WrongArity(call.Command);
        }

        Key key = Open(call);
        byte[] name = call.Args[2].ToArray();
        if (VectorRecords.ShapeOf(key) is not { } shape || !VectorRecords.TryGetVector(key, name, shape, out StoredVector vector))
        {
            return Reply.Nil;
        }

        var budget = new QueryBudget(call.Keyspace, time);
        using GraphLease? graph = GraphLease.TryTake(indexer.Catalog, key, shape, budget);

        // An element that is not in a graph shows the candidates for its links: its nearest neighbours.
        Match[][] layers = graph is not null && !graph.Pending.Contains(name) ? LayersOf(graph, StoredGraph.IdOf(name)) :
        [
            [
                .. new SimilaritySearch(shape, new SimilarityQuery(vector.Encoded.ToArray()) { Count = shape.M + 1 }, budget).Run(key, graph)
                    .Where(match => !match.Name.AsSpan().SequenceEqual(name)).Take(shape.M),
            ],
        ];
        call.Writer.Array(layers.Length);
        for (int layer = layers.Length - 1; layer >= 0; layer--)
        {
            WriteMatches(call.Writer, key, layers[layer], withScores, withAttributes: false);
        }

        return Reply.Written;
    }

    public Reply Info(in CommandCall call)
    {
        Key key = Open(call);
        if (VectorRecords.ShapeOf(key) is not { } shape)
        {
            return Reply.NilArray;
        }

        using GraphLease? graph = GraphLease.TryTake(indexer.Catalog, key, shape, new QueryBudget(call.Keyspace, time));
        (string Name, long Value)[] numbers =
        [
            ("hnsw-m", shape.M),
            ("vector-dim", shape.Dimensions),
            ("projection-input-dim", shape.InputDimensions),
            ("size", key.CountOf(VectorRecords.Vector)),
            ("max-level", graph is { Header.Nodes: > 0 } ? graph.Hnsw.LinksOf(graph.Rows, graph.Hnsw.Entry(graph.Rows)).Count - 1 : 0),
            ("attributes-count", key.CountOf(VectorRecords.Attributes)),
            ("vset-uid", (long)(graph?.Header.Number ?? 0)),
            ("hnsw-max-node-uid", graph?.Header.Nodes ?? 0),
        ];
        call.Writer.Map(1 + numbers.Length);
        call.Writer.Simple("quant-type"u8);
        call.Writer.Simple(shape.QuantizationName);
        foreach ((string field, long value) in numbers)
        {
            call.Writer.Simple(Encoding.ASCII.GetBytes(field));
            call.Writer.Integer(value);
        }

        return Reply.Written;
    }

    private static Match[][] LayersOf(GraphLease graph, ulong id) =>
    [
        .. graph.Hnsw.LinksOf(graph.Rows, id).Select(layer => layer
            .Select(other => Match.Of(graph.NameOf(other), graph.Hnsw.Distance(graph.Rows, id, other)))
            .Where(match => !graph.Pending.Contains(match.Name)).ToArray()),
    ];

    private static void WriteMatches(RespWriter writer, Key key, Match[] matches, bool withScores, bool withAttributes)
    {
        int details = (withScores ? 1 : 0) + (withAttributes ? 1 : 0);
        if (writer.IsResp3 && details > 0)
        {
            writer.Map(matches.Length);
        }
        else
        {
            writer.Array((1L + details) * matches.Length);
        }

        foreach (Match match in matches)
        {
            writer.Bulk(match.Name);
            if (writer.IsResp3 && details == 2)
            {
                writer.Array(details);
            }

            if (withScores)
            {
                writer.Double(match.Score);
            }

            if (withAttributes)
            {
                writer.Write(VectorRecords.TryGetAttributes(key, match.Name, out ReadOnlySpan<byte> json) ? Reply.Bulk(json) : Reply.Nil);
            }
        }
    }
}
