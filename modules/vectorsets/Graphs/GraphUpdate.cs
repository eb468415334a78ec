using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Graphs;

/// <summary>Brings the graph of one key up to date. Whatever is written meanwhile is pending again, so it need not read one moment's state.</summary>
internal sealed class GraphUpdate(GraphCatalog catalog, WritePacer pacer, IChangeBatch batch, byte[] keyName, CancellationToken stopping)
{
    /// <summary>What is copied out under one hold of the key's lock.</summary>
    private const int PageBytes = 64 * 1024;
    private const int PageElements = 128;

    private readonly byte[] _storedName = StoredName.Of(batch.Space, keyName);

    /// <param name="elements">The names of the changed elements; null if any may have changed.</param>
    public async ValueTask RunAsync(IReadOnlyCollection<byte[]>? elements)
    {
        (VectorShape? shape, long count) = await ReadSetAsync();
        StoredGraph? graph = await KeepIfUsableAsync(shape);
        if (graph is null && count <= Limits.VectorScanElementsMax)
        {
            return;
        }

        graph ??= catalog.Create(_storedName, shape!.Value);
        try
        {
            await (elements is not null && graph.Header.State == GraphState.Complete ? UpdateAsync(graph, elements) : CompareAllAsync(graph));
        }
        catch (InvalidDataException)
        {
            // The key comes again, and gets a new graph.
            await DropAsync(graph);
            throw;
        }
    }

    /// <summary>After a reset of its partition. The key is listed later if it still is a vector set.</summary>
    public async ValueTask InvalidateAsync()
    {
        VectorShape? shape = catalog.Index.Partitions.Contains(batch.Partition) ? (await ReadSetAsync()).Shape : null;
        if (await KeepIfUsableAsync(shape) is { } graph)
        {
            await SetStateAsync(graph, GraphState.Incomplete);
        }
    }

    private ValueTask<(VectorShape? Shape, long Count)> ReadSetAsync() =>
        batch.ReadKeyAsync(keyName, static key => VectorRecords.ShapeOf(key) is { } shape ? ((VectorShape?)shape, key.CountOf(VectorRecords.Vector)) : (null, 0));

    private async ValueTask<StoredGraph?> KeepIfUsableAsync(VectorShape? shape)
    {
        StoredGraph? graph = catalog.Find(_storedName);
        if (graph is null || (graph.Header.Shape == shape && graph.Header.State != GraphState.Dropped))
        {
            return graph;
        }

        await DropAsync(graph);
        return null;
    }

    private async ValueTask DropAsync(StoredGraph graph)
    {
        await SetStateAsync(graph, GraphState.Dropped);
        catalog.Delete(_storedName, graph);
    }

    private async ValueTask UpdateAsync(StoredGraph graph, IEnumerable<byte[]> names)
    {
        foreach (byte[][] page in names.Chunk(Math.Clamp(PageBytes / graph.Header.Shape.Space.Bytes, 1, PageElements)))
        {
            if (await batch.ReadKeyAsync(keyName, key => ReadElements(key, page)) is not { } payloads)
            {
                await DropAsync(graph);
                return;
            }

            for (int i = 0; i < page.Length; i++)
            {
                await ApplyAsync(graph, page[i], payloads[i]);
            }
        }
    }

    /// <summary>Adds what differs, and then looks for nodes without an element if the counts show that there are some.</summary>
    private async ValueTask CompareAllAsync(StoredGraph graph)
    {
        await SetStateAsync(graph, GraphState.Incomplete);
        long seen = 0;
        for (byte[] from = []; ;)
        {
            List<(byte[] Name, byte[] Payload)>? page = await batch.ReadKeyAsync(keyName, key => ReadPage(key, from));
            if (page is null)
            {
                await DropAsync(graph);
                return;
            }

            if (page.Count == 0)
            {
                break;
            }

            foreach ((byte[] name, byte[] payload) in page)
            {
                await ApplyAsync(graph, name, payload);
            }

            (seen, from) = (seen + page.Count, [.. page[^1].Name, 0]);
        }

        if (graph.Header.Nodes > seen)
        {
            await UpdateAsync(graph, LabelsOf(graph));
        }

        if (graph.Header.State == GraphState.Incomplete)
        {
            await SetStateAsync(graph, GraphState.Complete);
        }
    }

    /// <summary>Goes round the ring once. It stays a node ahead, since the caller may remove what it was given.</summary>
    private static IEnumerable<byte[]> LabelsOf(StoredGraph graph)
    {
        GraphRows rows = graph.OpenRows();
        ulong next = graph.Hnsw.Entry(rows);
        for (long left = graph.Header.Nodes; left > 0; left--)
        {
            byte[] label = graph.Hnsw.LabelOf(rows, next);
            next = graph.Hnsw.Next(rows, next);
            yield return label;
        }
    }

    /// <summary>Null if the key shows no vector set. It may be hidden and come back, and no element would be pending then.</summary>
    private static byte[]?[]? ReadElements(Key key, byte[][] names)
    {
        byte[]?[] payloads = new byte[]?[names.Length];
        for (int i = 0; i < names.Length; i++)
        {
            payloads[i] = key.TryGet(VectorRecords.Vector, names[i], out ElementValue value) ? value.Payload.ToArray() : null;
        }

        return VectorRecords.IsVectorSet(key) ? payloads : null;
    }

    private static List<(byte[] Name, byte[] Payload)>? ReadPage(Key key, byte[] from)
    {
        List<(byte[] Name, byte[] Payload)> page = [];
        ElementCursor cursor = key.Scan(VectorRecords.Vector, from);
        for (int bytes = 0; bytes < PageBytes && page.Count < PageElements && cursor.MoveNext(); bytes += page[^1].Name.Length + page[^1].Payload.Length)
        {
            page.Add((cursor.Element.ToArray(), cursor.Value.Payload.ToArray()));
        }

        return VectorRecords.IsVectorSet(key) ? page : null;
    }

    private async ValueTask ApplyAsync(StoredGraph graph, byte[] name, byte[]? payload)
    {
        pacer.Start();
        ulong id = StoredGraph.IdOf(name);
        if (payload is null || !graph.Hnsw.Contains(graph.OpenRows(), id, new StoredVector(payload).In(graph.Header.Shape).Encoded))
        {
            await EditAsync(graph, rows => Replace(graph, rows, id, name, payload));
        }

        pacer.NoteIndexed();
    }

    private static GraphHeader Replace(StoredGraph graph, GraphRows rows, ulong id, byte[] name, byte[]? payload)
    {
        long others = graph.Header.Nodes - (graph.Hnsw.Contains(rows, id) ? 1 : 0);
        if (payload is null)
        {
            graph.Hnsw.Remove(rows, id);
            return graph.Header with { Nodes = others };
        }

        StoredVector vector = new StoredVector(payload).In(graph.Header.Shape);
        graph.Hnsw.Add(rows, id, vector.Encoded, name, Math.Min(vector.Ef, Limits.VectorBuildEfMax));
        return graph.Header with { Nodes = others + 1 };
    }

    private ValueTask SetStateAsync(StoredGraph graph, GraphState state) => EditAsync(graph, _ => graph.Header with { State = state });

    private async ValueTask EditAsync(StoredGraph graph, Func<GraphRows, GraphHeader> edit)
    {
        stopping.ThrowIfCancellationRequested();
        await catalog.Index.WaitForRoomAsync(stopping);
        while (graph.TryEdit(edit) is { } exportsEnd)
        {
            pacer.Stop();
            await exportsEnd.WaitAsync(stopping);
        }
    }
}
