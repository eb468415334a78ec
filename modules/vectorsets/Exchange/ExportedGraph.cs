using System.Runtime.InteropServices;
using Marekvs.Abstractions.Records;
using Marekvs.Hnsw;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Exchange;

/// <summary>A graph of exactly the exported elements, which Redis loads and does not rebuild. It is this node's graph, corrected in
/// private rows where that is behind or ahead; without one it is built from nothing.</summary>
internal sealed class ExportedGraph : IDisposable
{
    /// <summary>A narrower beam than the indexer's, because a client waits.</summary>
    private const int Ef = 64;

    private readonly VectorShape _shape;
    private readonly StoredGraph? _pinned;
    private readonly OverlayRows _rows;
    private readonly HnswGraph _graph;

    public ExportedGraph(GraphCatalog? catalog, Key key, VectorShape shape)
    {
        long room = key.Call.WorkingBytes / 2;
        NodeCache cache = catalog?.Cache ?? new NodeCache(bytes => room >= bytes && (room -= bytes) >= 0, bytes => room += bytes);
        (_shape, _graph) = (shape, new HnswGraph(shape.Space, shape.GraphM, Ef, cache));
        _pinned = catalog?.Find(key.Call.StoredNameOf(key)) is { } stored && stored.Header.Shape == shape && stored.TryPin() ? stored : null;
        _rows = new OverlayRows(_pinned?.OpenRows(), key.Call);
    }

    /// <summary>Makes the nodes those of the key's elements.</summary>
    public void Adjust(Key key)
    {
        long nodes = _pinned?.Header.Nodes ?? 0;
        for (ElementCursor cursor = key.Scan(VectorRecords.Vector); cursor.MoveNext();)
        {
            ulong id = StoredGraph.IdOf(cursor.Element);
            ReadOnlySpan<byte> vector = new StoredVector(cursor.Value.Payload).In(_shape).Encoded;
            if (!_graph.Contains(_rows, id, vector))
            {
                nodes += _graph.Contains(_rows, id) ? 0 : 1;
                _graph.Add(_rows, id, vector, label: [], Ef);
            }
        }

        if (nodes - key.CountOf(VectorRecords.Vector) is > 0 and long surplus)
        {
            RemoveSurplus(key, surplus);
        }
    }

    /// <summary>A node's neighbours in each layer, from layer 0.</summary>
    public List<List<ulong>> LinksOf(ulong id) => _graph.Contains(_rows, id) ? _graph.LinksOf(_rows, id) : [[]];

    public void Dispose()
    {
        _pinned?.Unpin();
        _graph.ForgetCached();
        _rows.Dispose();
    }

    private void RemoveSurplus(Key key, long count)
    {
        using var ids = new ScratchMap(key.Call.WorkingBytes / 2, key.Call.CreateScratchFile);
        for (ElementCursor cursor = key.Scan(VectorRecords.Vector); cursor.MoveNext();)
        {
            ids.Put(MemoryMarshal.AsBytes([StoredGraph.IdOf(cursor.Element)]), []);
        }

        for (ulong next = _graph.Entry(_rows); count > 0;)
        {
            (ulong id, next) = (next, _graph.Next(_rows, next));
            if (ids.Find(MemoryMarshal.AsBytes([id])) is null)
            {
                _graph.Remove(_rows, id);
                count--;
            }
        }
    }
}
