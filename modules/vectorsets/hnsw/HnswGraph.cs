namespace Marekvs.Hnsw;

/// <summary>A hierarchical navigable small world graph (Malkov and Yashunin, 2016) in the rows of an ordered store.</summary>
/// <remarks>
/// Every link is stored at both ends, so a removal finds all nodes to repair. A ring through all nodes, which searches of layer 0
/// also follow, keeps each node reachable whichever links are dropped. The same calls always produce the same rows.
/// Searches may run in parallel; any other call needs exclusive access. IDs are not zero.
/// </remarks>
public sealed class HnswGraph(VectorSpace space, int m, int efConstruction, NodeCache cache)
{
    /// <summary>The beam that leads a range search to the query's surroundings.</summary>
    private const int RangeEf = 32;

    private readonly NodeStore _nodes = new(space, Math.Max(2, m), cache);

    /// <summary>Adds a node, or replaces its vector.</summary>
    public void Add(IGraphRows rows, ulong id, ReadOnlySpan<byte> vector) => Add(rows, id, vector, label: [], efConstruction);

    /// <summary>The same with a label that is stored and cached with the node, and with a beam width of its own.</summary>
    public void Add(IGraphRows rows, ulong id, ReadOnlySpan<byte> vector, ReadOnlySpan<byte> label, int ef)
    {
        ArgumentOutOfRangeException.ThrowIfZero(id);
        ArgumentOutOfRangeException.ThrowIfNotEqual(vector.Length, space.Bytes);
        Remove(rows, id);
        new GraphEdit(_nodes, rows).Insert(id, vector, label, Math.Max(ef, _nodes.M));
    }

    /// <summary>Removes a node if it exists, and links its neighbours to each other.</summary>
    public void Remove(IGraphRows rows, ulong id)
    {
        if (_nodes.Contains(rows, id))
        {
            new GraphEdit(_nodes, rows).Remove(id);
        }
    }

    /// <summary>The nearest nodes that pass the filter, nearest first. There are fewer than asked for only if no more pass.</summary>
    public List<Neighbor> Search(IGraphRows rows, ReadOnlySpan<byte> query, int count, int ef, Func<ulong, bool>? filter, Action checkDeadline) =>
        Search(rows, query, count, ef, filter, rejectionsMax: long.MaxValue, checkDeadline);

    /// <summary>The same, but it gives up when the filter has rejected too many nodes.</summary>
    public List<Neighbor> Search(IGraphRows rows, ReadOnlySpan<byte> query, int count, int ef, Func<ulong, bool>? filter, long rejectionsMax, Action checkDeadline) =>
        Run(rows, new GraphSearch(_nodes, rows, space.Prepare(query)) { Filter = filter, RejectionsMax = rejectionsMax, CheckDeadline = checkDeadline }, count, ef);

    /// <summary>The nodes within the radius, nearest first. The search also passes through nodes up to a factor of 1 + epsilon away.</summary>
    public List<Neighbor> SearchRange(
        IGraphRows rows, ReadOnlySpan<byte> query, double radius, double epsilon, Func<ulong, bool>? filter, Action checkDeadline, int countMax = int.MaxValue)
    {
        var search = new GraphSearch(_nodes, rows, space.Prepare(query))
        {
            Radius = radius,
            Reach = double.IsFinite(radius) ? radius + (Math.Abs(radius) * epsilon) : radius,
            Filter = filter,
            CheckDeadline = checkDeadline,
        };
        return Run(rows, search, countMax, RangeEf);
    }

    public bool Contains(IGraphRows rows, ulong id) => _nodes.Contains(rows, id);

    /// <summary>Whether a node exists and has this vector.</summary>
    public bool Contains(IGraphRows rows, ulong id, ReadOnlySpan<byte> vector) => _nodes.HasVector(rows, id, vector);

    /// <summary>The label of an existing node, which must not be modified.</summary>
    public byte[] LabelOf(IGraphRows rows, ulong id) => _nodes.LabelOf(rows, id);

    /// <summary>The neighbours of an existing node in each of its layers, from layer 0.</summary>
    public List<List<ulong>> LinksOf(IGraphRows rows, ulong id) => new NodeLinks(_nodes.LinksOf(rows, id)).Layers;

    /// <summary>The distance between two existing nodes.</summary>
    public double Distance(IGraphRows rows, ulong a, ulong b) => space.Distance(_nodes.PointOf(rows, a), _nodes.PointOf(rows, b));

    /// <summary>The node where searches begin, or zero if there is none.</summary>
    public ulong Entry(IGraphRows rows) => _nodes.Entry(rows);

    /// <summary>The successor of an existing node in the ring of all nodes. Removing other nodes does not change their order.</summary>
    public ulong Next(IGraphRows rows, ulong id) => NodeLinks.NextIn(_nodes.LinksOf(rows, id));

    /// <summary>Empties this graph's part of the cache, after its rows were dropped or writes to them were discarded.</summary>
    public void ForgetCached() => _nodes.ForgetCached();

    private List<Neighbor> Run(IGraphRows rows, GraphSearch search, int count, int ef) =>
        count > 0 && _nodes.Entry(rows) is not 0 and ulong entry ? search.Run(search.Descend(entry, 0), 0, count, Math.Max(1, ef)) : [];
}
