namespace Marekvs.Storage.Engine;

/// <summary>The expiry times of packed keys, until a checkpoint has written them to the store's deadline index.</summary>
/// <remarks>Items are hints: the key may have changed or gone since.</remarks>
internal sealed class UnsavedDeadlines
{
    private const int ItemBytes = 2 * sizeof(long);

    private PriorityQueue<ulong, long> _new = new();

    /// <summary>Those that the running checkpoint writes, or that a failed one should have.</summary>
    private PriorityQueue<ulong, long>? _flushing;

    /// <summary>The memory of those that no checkpoint has begun to write; may be read without the lock.</summary>
    public long Bytes => (long)_new.Count * ItemBytes;

    public void Add(ulong hash, long deadline) => _new.Enqueue(hash, deadline);

    /// <returns>How many hashes it has written.</returns>
    public int TakeDue(long now, Span<ulong> hashes)
    {
        int count = 0;
        while (count < hashes.Length && ((_flushing is not null && TryTakeDue(_flushing, now, out hashes[count])) || TryTakeDue(_new, now, out hashes[count])))
        {
            count++;
        }

        return count;
    }

    public void BeginCheckpoint()
    {
        if (_flushing is null)
        {
            (_flushing, _new) = (_new, new());
        }
    }

    public void EndCheckpoint() => _flushing = null;

    private static bool TryTakeDue(PriorityQueue<ulong, long> queue, long now, out ulong hash) =>
        queue.TryPeek(out hash, out long deadline) && deadline <= now && queue.TryDequeue(out _, out _);
}
