using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Hnsw;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Commands;

/// <summary>A command's hold on a graph that is right for all elements but the <see cref="Pending"/> ones.</summary>
internal sealed class GraphLease(StoredGraph graph, GraphRows rows, HashSet<byte[]> pending) : IDisposable
{
    /// <summary>With more than this share of the elements pending, a scan is faster than looking each of them up.</summary>
    private const int PendingOneIn = 3;

    public GraphHeader Header => graph.Header;

    public HnswGraph Hnsw => graph.Hnsw;

    public GraphRows Rows => rows;

    /// <summary>The names of the elements that were written or removed since, also by the running transaction.</summary>
    public HashSet<byte[]> Pending => pending;

    /// <summary>Null if the set is small or held by other nodes, or its graph is not ready.</summary>
    public static GraphLease? TryTake(GraphCatalog? catalog, Key key, VectorShape shape, QueryBudget budget)
    {
        long count = key.CountOf(VectorRecords.Vector);
        if (count <= Limits.VectorScanElementsMax || catalog?.Index.PendingElements(key) is not { } pending || pending.Count > count / PendingOneIn ||
            catalog.Find(key.Call.StoredNameOf(key), budget.RequireBlocking) is not { } graph)
        {
            return null;
        }

        var lease = new GraphLease(graph, graph.OpenRows(budget.RequireBlocking), pending);
        while (!graph.Lock.TryEnter(budget.MayBlock))
        {
            budget.RequireBlocking();
        }

        if (graph.Header.State == GraphState.Complete && graph.Header.Shape == shape)
        {
            return lease;
        }

        lease.Dispose();
        return null;
    }

    public byte[] NameOf(ulong id) => Hnsw.LabelOf(rows, id);

    public void Dispose() => graph.Lock.Exit();
}
