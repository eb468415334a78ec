namespace Marekvs.Hnsw;

/// <summary>The nearest of the nodes that were offered.</summary>
internal sealed class NearestNodes(int capacity)
{
    private readonly PriorityQueue<ulong, double> _farthestFirst = new(Math.Min(capacity, 256));

    public bool IsFull => _farthestFirst.Count == capacity;

    /// <summary>A node must be nearer than this to be kept.</summary>
    public double Bound { get; private set; } = double.PositiveInfinity;

    public void Add(ulong id, double distance)
    {
        if (IsFull)
        {
            _farthestFirst.EnqueueDequeue(id, -distance);
        }
        else
        {
            _farthestFirst.Enqueue(id, -distance);
        }

        if (IsFull && _farthestFirst.TryPeek(out _, out double farthest))
        {
            Bound = -farthest;
        }
    }

    public static void Sort(List<Neighbor> nodes) =>
        nodes.Sort(static (a, b) => a.Distance != b.Distance ? a.Distance.CompareTo(b.Distance) : a.Id.CompareTo(b.Id));

    public List<Neighbor> ToSortedList()
    {
        var sorted = new List<Neighbor>(_farthestFirst.Count);
        foreach ((ulong id, double negated) in _farthestFirst.UnorderedItems)
        {
            sorted.Add(new Neighbor(id, -negated));
        }

        Sort(sorted);
        return sorted;
    }
}
