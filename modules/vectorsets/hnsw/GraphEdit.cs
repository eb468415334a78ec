namespace Marekvs.Hnsw;

/// <summary>One insertion or removal. It collects the changed links, and writes each node's row once at the end.</summary>
internal sealed class GraphEdit(NodeStore nodes, IGraphRows rows)
{
    /// <summary>How many new links a node may get in place of the one to a removed node.</summary>
    private const int ReplacementLinks = 2;

    private readonly Dictionary<ulong, NodeLinks> _changed = [];
    private readonly Dictionary<ulong, Point> _points = [];

    /// <summary>A node with fewer links also takes redundant ones, and loses none to make room for others.</summary>
    private int MinLinks => Math.Max(2, nodes.M / 2);

    public void Insert(ulong id, ReadOnlySpan<byte> vector, ReadOnlySpan<byte> label, int ef)
    {
        Point point = _points[id] = nodes.Space.Prepare(vector);
        (ulong entry, int level) = (nodes.Entry(rows), nodes.LevelOf(id));
        _changed[id] = new NodeLinks(id, level);
        if (entry != 0)
        {
            var search = new GraphSearch(nodes, rows, point);
            Neighbor nearest = search.Descend(entry, level);
            for (int layer = Math.Min(level, nodes.LevelOf(entry)); layer >= 0; layer--)
            {
                List<Neighbor> candidates = search.Run(nearest, layer, ef, ef);
                Connect(id, layer, candidates, nodes.M);
                nearest = candidates[0];
            }

            ulong next = Change(nearest.Id).Next;
            JoinInRing(nearest.Id, id);
            JoinInRing(id, next);
        }

        nodes.PutVector(rows, id, vector, point, label);
        WriteLinks();
        if (entry == 0 || level > nodes.LevelOf(entry))
        {
            nodes.SetEntry(rows, id);
        }
    }

    public void Remove(ulong id)
    {
        var removed = new NodeLinks(nodes.LinksOf(rows, id));
        for (int layer = 0; layer < removed.Layers.Count; layer++)
        {
            List<ulong> neighbors = removed.Layers[layer];
            foreach (ulong neighbor in neighbors)
            {
                Change(neighbor).Layers[layer].Remove(id);
            }

            foreach (ulong neighbor in neighbors)
            {
                List<ulong> linked = Change(neighbor).Layers[layer];
                Connect(neighbor, layer, ByDistance(neighbor, neighbors.Where(other => other != neighbor && !linked.Contains(other))), ReplacementLinks);
            }
        }

        bool isLast = removed.Next == id;
        if (!isLast)
        {
            JoinInRing(removed.Previous, removed.Next);
        }

        WriteLinks();
        nodes.Delete(rows, id);
        if (nodes.Entry(rows) == id)
        {
            nodes.SetEntry(rows, isLast ? 0 : removed.Layers.SelectMany(layer => layer).Append(removed.Next).MaxBy(nodes.LevelOf));
        }
    }

    /// <summary>Links a node to up to <paramref name="wanted"/> of the sorted candidates, preferring different directions.</summary>
    private void Connect(ulong id, int layer, List<Neighbor> candidates, int wanted)
    {
        List<ulong> links = Change(id).Layers[layer];
        List<Neighbor> linked = ByDistance(id, links);
        List<ulong> redundant = [];
        int goal = Math.Min(links.Count + wanted, nodes.MaxLinks(layer));
        for (int i = 0; i < candidates.Count && links.Count < goal; i++)
        {
            if (IsRedundant(candidates[i], linked))
            {
                redundant.Add(candidates[i].Id);
            }
            else if (TryLink(id, candidates[i].Id, layer))
            {
                linked.Add(candidates[i]);
            }
        }

        for (int i = 0; i < redundant.Count && links.Count < MinLinks; i++)
        {
            if (CountLinks(redundant[i], layer) < nodes.MaxLinks(layer))
            {
                TryLink(id, redundant[i], layer);
            }
        }
    }

    /// <summary>Whether a search gets to the candidate by way of a nearer link, or that link has the same vector.</summary>
    private bool IsRedundant(Neighbor candidate, List<Neighbor> links)
    {
        Point point = PointOf(candidate.Id);
        foreach (Neighbor link in links)
        {
            if (link.Distance <= candidate.Distance && link.Id != candidate.Id)
            {
                Point other = PointOf(link.Id);
                if (nodes.Space.Distance(point, other) < candidate.Distance
                    || (link.Distance == candidate.Distance && point.Data.AsSpan().SequenceEqual(other.Data)))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Fails if the other node is full, and this link would be its least useful one.</summary>
    private bool TryLink(ulong id, ulong other, int layer)
    {
        if (CountLinks(other, layer) == nodes.MaxLinks(layer))
        {
            ulong dropped = LeastUseful(other, layer, id);
            if (dropped == id)
            {
                return false;
            }

            Change(other).Layers[layer].Remove(dropped);
            Change(dropped).Layers[layer].Remove(other);
        }

        Change(id).Layers[layer].Add(other);
        Change(other).Layers[layer].Add(id);
        return true;
    }

    /// <summary>The farthest redundant link of a full node, or else the farthest, among those that the other end can spare.</summary>
    private ulong LeastUseful(ulong id, int layer, ulong newcomer)
    {
        List<Neighbor> links = ByDistance(id, Change(id).Layers[layer].Append(newcomer));
        ulong farthest = 0;
        for (int i = links.Count - 1; i >= 0; i--)
        {
            if (CountLinks(links[i].Id, layer) > MinLinks)
            {
                if (IsRedundant(links[i], links))
                {
                    return links[i].Id;
                }

                farthest = farthest == 0 ? links[i].Id : farthest;
            }
        }

        return farthest == 0 ? newcomer : farthest;
    }

    private List<Neighbor> ByDistance(ulong id, IEnumerable<ulong> others)
    {
        Point point = PointOf(id);
        List<Neighbor> sorted = [.. others.Select(other => new Neighbor(other, nodes.Space.Distance(point, PointOf(other))))];
        NearestNodes.Sort(sorted);
        return sorted;
    }

    private void JoinInRing(ulong first, ulong second) => (Change(first).Next, Change(second).Previous) = (second, first);

    private int CountLinks(ulong id, int layer) =>
        _changed.TryGetValue(id, out NodeLinks? links) ? links.Layers[layer].Count : NodeLinks.LayerIn(nodes.LinksOf(rows, id), layer).Length;

    private Point PointOf(ulong id) => _points.TryGetValue(id, out Point point) ? point : _points[id] = nodes.PointOf(rows, id);

    private NodeLinks Change(ulong id) => _changed.TryGetValue(id, out NodeLinks? links) ? links : _changed[id] = new NodeLinks(nodes.LinksOf(rows, id));

    private void WriteLinks()
    {
        foreach ((ulong id, NodeLinks links) in _changed)
        {
            nodes.PutLinks(rows, id, links.ToRow());
        }
    }
}
