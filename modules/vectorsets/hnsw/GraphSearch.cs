namespace Marekvs.Hnsw;

/// <summary>Best-first search for one query. Its queues hold IDs, so it keeps no evicted vector alive.</summary>
internal sealed class GraphSearch(NodeStore nodes, IGraphRows rows, Point query)
{
    private const int StepsBetweenChecks = 16;

    private readonly ulong[] _ids = new ulong[nodes.MaxLinks(0) + 1];
    private readonly Point[] _points = new Point[nodes.MaxLinks(0) + 1];

    /// <summary>Only nodes within this distance are results.</summary>
    public double Radius { get; init; } = double.PositiveInfinity;

    /// <summary>While results are missing, the search expands all nodes within this distance.</summary>
    public double Reach { get; init; } = double.PositiveInfinity;

    public Func<ulong, bool>? Filter { get; init; }

    /// <summary>The search ends when the filter has rejected so many nodes.</summary>
    public long RejectionsMax { get; init; } = long.MaxValue;

    public Action? CheckDeadline { get; init; }

    /// <summary>Walks greedily through the layers above <paramref name="layer"/>, and returns where to start in it.</summary>
    public Neighbor Descend(ulong entry, int layer)
    {
        var best = new Neighbor(entry, nodes.Space.Distance(query, nodes.PointOf(rows, entry)));
        for (int above = nodes.LevelOf(entry); above > layer; above--)
        {
            for (ulong expanded = 0; expanded != best.Id;)
            {
                expanded = best.Id;
                foreach (ulong id in NodeLinks.LayerIn(nodes.LinksOf(rows, expanded), above))
                {
                    double distance = nodes.Space.Distance(query, nodes.PointOf(rows, id));
                    best = distance < best.Distance ? new Neighbor(id, distance) : best;
                }
            }
        }

        return best;
    }

    /// <summary>
    /// Expands the <paramref name="ef"/> nearest nodes, and every node that is nearer than the last of <paramref name="count"/>
    /// results. The filter is asked only about expanded nodes that would become results.
    /// </summary>
    public List<Neighbor> Run(Neighbor start, int layer, int count, int ef)
    {
        using var visited = new VisitedSet();
        PriorityQueue<ulong, double> frontier = new();
        NearestNodes beam = new(ef), results = new(count);
        bool isWorthExpanding(double distance) => distance < beam.Bound || (results.IsFull ? distance < results.Bound : distance <= Reach);

        long rejections = 0;
        visited.Add(start.Id);
        frontier.Enqueue(start.Id, start.Distance);
        beam.Add(start.Id, start.Distance);
        for (int step = 0; frontier.TryDequeue(out ulong id, out double distance) && (distance <= beam.Bound || isWorthExpanding(distance)); step++)
        {
            if (step % StepsBetweenChecks == 0)
            {
                CheckDeadline?.Invoke();
            }

            if (distance <= Radius && distance < results.Bound)
            {
                if (Filter?.Invoke(id) != false)
                {
                    results.Add(id, distance);
                }
                else if (++rejections >= RejectionsMax)
                {
                    break;
                }
            }

            for (int i = 0, found = CollectUnvisited(id, layer, visited); i < found; i++)
            {
                double next = nodes.Space.Distance(query, _points[i]);
                if (isWorthExpanding(next))
                {
                    frontier.Enqueue(_ids[i], next);
                    beam.Add(_ids[i], next);
                }
            }
        }

        return results.ToSortedList();
    }

    /// <summary>Looks all neighbours up before any distance is computed, so that their CPU cache misses overlap.</summary>
    private int CollectUnvisited(ulong id, int layer, VisitedSet visited)
    {
        byte[] links = nodes.LinksOf(rows, id);
        int found = 0;
        foreach (ulong neighbor in NodeLinks.LayerIn(links, layer))
        {
            if (visited.Add(neighbor))
            {
                _ids[found++] = neighbor;
            }
        }

        if (layer == 0 && visited.Add(NodeLinks.NextIn(links)))
        {
            _ids[found++] = NodeLinks.NextIn(links);
        }

        for (int i = 0; i < found; i++)
        {
            _points[i] = nodes.PointOf(rows, _ids[i]);
        }

        return found;
    }
}
