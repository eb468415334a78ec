using System.Collections.Concurrent;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Notifications on their way from any thread to the protocol thread. A producer never waits: beyond the limit its item is
/// dropped. An empty queue takes an item of any size.</summary>
internal sealed class BestEffortQueue<T>(Func<long> bytesMax)
{
    private readonly ConcurrentQueue<(T Item, int Bytes)> _items = new();
    private long _bytes;
    private long _dropped;

    public int Count => _items.Count;

    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Asked before an item is built. A refusal counts as a dropped item.</summary>
    public bool Admit(long bytes)
    {
        bool isFull = Interlocked.Read(ref _bytes) is > 0 and long waiting && waiting + bytes > bytesMax();
        if (isFull)
        {
            Interlocked.Increment(ref _dropped);
        }

        return !isFull;
    }

    public void Add(T item, int bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        _items.Enqueue((item, bytes));
    }

    public bool TryTake(out T item)
    {
        bool isTaken = _items.TryDequeue(out (T Item, int Bytes) next);
        Interlocked.Add(ref _bytes, -next.Bytes);
        item = next.Item;
        return isTaken;
    }
}
