using Marekvs.Abstractions;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>
/// Flow control for the large replies to one peer's commands. A reply counts from before its allocation until the peer acknowledges it,
/// so the window also bounds the copies on both nodes. Any thread may call it; the lock is a leaf lock.
/// </summary>
internal sealed class ReplyWindow(RoutingOptions options)
{
    /// <summary>Replies up to this size are neither counted nor acknowledged. Both nodes must agree on it.</summary>
    public const int SmallBytesMax = Limits.ReplyPartBytes;

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, long> _replies = [];
    private readonly OrderedDictionary<ulong, (long Bytes, TaskCompletionSource Turn)> _waiting = [];
    private long _bytes;
    private bool _isClosed;

    private bool HasRoom => _isClosed || _bytes < options.ReplyWindowBytes;

    /// <summary>See <see cref="Abstractions.Cluster.IExecutionListener.Reserve"/>. A refused reply gives up its earlier reservation,
    /// so that of two growing replies one completes.</summary>
    public Task? Reserve(ulong id, long bytes)
    {
        lock (_lock)
        {
            if (bytes <= _replies.GetValueOrDefault(id))
            {
                return null;
            }

            Remove(id);
            if (HasRoom)
            {
                _bytes += _replies[id] = bytes;
                return null;
            }

            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Add(id, (bytes, turn));
            return turn.Task;
        }
    }

    /// <summary>Counts a finished reply in place of its reservation, whether or not it fits.</summary>
    public void Hold(ulong id, long bytes)
    {
        lock (_lock)
        {
            Remove(id);
            if (bytes > SmallBytesMax)
            {
                _bytes += _replies[id] = bytes;
            }

            AdmitWaiting();
        }
    }

    /// <summary>Ends a reservation, or the wait for one.</summary>
    public void Release(ulong id) => Hold(id, 0);

    /// <summary>The peer is gone, and nothing waits any more.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            AdmitWaiting();
        }
    }

    private void Remove(ulong id)
    {
        _bytes -= _replies.Remove(id, out long bytes) ? bytes : 0;
        if (_waiting.Remove(id, out var waiter))
        {
            waiter.Turn.SetResult();
        }
    }

    private void AdmitWaiting()
    {
        while (_waiting.Count > 0 && HasRoom)
        {
            (ulong id, (long bytes, _)) = _waiting.GetAt(0);
            Remove(id);
            _bytes += _replies[id] = bytes;
        }
    }
}
