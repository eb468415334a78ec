namespace Marekvs.Storage.Engine;

/// <summary>Keys with dependent records that have changed, and may have garbage. It is bounded and not stored: the scrub finds what it
/// leaves out. Its lock is a leaf.</summary>
internal sealed class GarbageQueue(DeadlineClock times)
{
    private const int BytesMax = 512 * 1024;
    private const int KeyBytes = 96;
    private const int DelayMilliseconds = 1000;

    /// <summary>A large key waits longer, so that rereading it costs as little per second as rereading a small one.</summary>
    private const int MillisecondsPerRecord = 10;

    private readonly Lock _lock = new();
    private readonly PriorityQueue<ColdKey, long> _keys = new();
    private readonly HashSet<ulong> _hashes = [];
    private long _bytes;

    public bool IsEmpty => Volatile.Read(ref _bytes) == 0;

    /// <summary>Adds a key, unless it is queued. An orphaned key is never left out, because it stays in memory until it is collected.</summary>
    public void Add(KeyEntry entry)
    {
        lock (_lock)
        {
            if ((_bytes < BytesMax || entry.IsOrphaned) && _hashes.Add(entry.Hash))
            {
                long delay = DelayMilliseconds + (entry.IsOrphaned ? 0 : entry.Elements!.Counts.Total * MillisecondsPerRecord);
                _keys.Enqueue(new ColdKey(entry.Hash, entry.Partition, entry.Name), times.Read().Now + delay);
                _bytes += KeyBytes + entry.Name.Length;
            }
        }
    }

    /// <summary>Takes a key whose delay has ended by a time, in unix milliseconds.</summary>
    public bool TryTake(long through, out ColdKey key)
    {
        lock (_lock)
        {
            if (!_keys.TryPeek(out key, out long due) || due > through)
            {
                return false;
            }

            _keys.Dequeue();
            _hashes.Remove(key.Hash);
            _bytes -= KeyBytes + key.Name.Length;
            return true;
        }
    }
}
