namespace Marekvs.Hnsw;

/// <summary>
/// The decoded nodes of any number of graphs, with second-chance eviction. It grows while <paramref name="tryReserve"/>
/// grants the bytes. Thread-safe; neither callback runs under its lock.
/// </summary>
public sealed class NodeCache(Func<long, bool> tryReserve, Action<long> release)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<CachedNode> _queue = new();

    /// <summary>Evicts nodes until that many bytes are released, or none is left.</summary>
    public void Shrink(long bytes) => Release(Evict(bytes));

    internal void TryAdd(CachedNode node)
    {
        long held = tryReserve(node.Bytes) ? node.Bytes : Evict(node.Bytes);
        lock (_lock)
        {
            if (held >= node.Bytes && node.Table.TryAdd(node.Id, node))
            {
                node.Place = _queue.AddLast(node);
                held -= node.Bytes;
            }
        }

        Release(held);
    }

    internal void Remove(CachedNode node)
    {
        long freed;
        lock (_lock)
        {
            freed = Unlink(node);
        }

        Release(freed);
    }

    private long Evict(long bytes)
    {
        long freed = 0;
        lock (_lock)
        {
            for (int chances = _queue.Count; freed < bytes && _queue.First is { } first;)
            {
                if (first.Value.WasUsed && chances-- > 0)
                {
                    first.Value.WasUsed = false;
                    _queue.RemoveFirst();
                    _queue.AddLast(first);
                }
                else
                {
                    freed += Unlink(first.Value);
                }
            }
        }

        return freed;
    }

    private int Unlink(CachedNode node)
    {
        if (node.Place is null)
        {
            return 0;
        }

        _queue.Remove(node.Place);
        node.Place = null;
        node.Table.TryRemove(node.Id, out _);
        return node.Bytes;
    }

    private void Release(long bytes)
    {
        if (bytes > 0)
        {
            release(bytes);
        }
    }
}
