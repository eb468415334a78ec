namespace Marekvs.Host.Connections;

/// <summary>Backpressure for large requests. While the input of other clients fills its part of the budget, only the first client of
/// this queue receives the rest of its request; the others leave theirs in the socket. The lock is a leaf lock.</summary>
/// <param name="windowBytes">The size of the received requests that may wait for the disk or for other nodes.</param>
internal sealed class LargeRequestQueue(Func<long> windowBytes)
{
    /// <summary>A request that has a smaller buffer so far never waits.</summary>
    public const int BytesMin = 32 * 1024;

    private readonly Lock _lock = new();
    private readonly List<(BufferAccount Account, TaskCompletionSource Turn)> _clients = [];
    private readonly Dictionary<BufferAccount, long> _running = [];
    private long _runningBytes;
    private TaskCompletionSource? _firstAtSweep;
    private int _skipped;

    /// <summary>The clients in the queue, including the one that has the turn.</summary>
    public int Count => _clients.Count;

    /// <summary>Completes when a client may continue. It has the turn until <see cref="NoteReceived"/> or <see cref="Leave"/>.</summary>
    public Task Enter(BufferAccount account)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _clients.Add((account, turn));
            AdmitFirst();
        }

        return turn.Task;
    }

    /// <summary>A request has been received whole, and holds its buffer until <see cref="Leave"/>.</summary>
    public void NoteReceived(BufferAccount account, long bytes)
    {
        lock (_lock)
        {
            if (_running.TryAdd(account, bytes))
            {
                (_runningBytes, _skipped) = (_runningBytes + bytes, 0);
                Dequeue(account);
            }
        }
    }

    /// <summary>Ends a client's request, turn or wait, from any thread.</summary>
    public void Leave(BufferAccount account)
    {
        lock (_lock)
        {
            _runningBytes -= _running.Remove(account, out long bytes) ? bytes : 0;
            Dequeue(account);
        }
    }

    /// <summary>Lets one more client continue if the queue has not moved since the last sweep, unless the node itself throttles writes.
    /// The number doubles while no request arrives whole: otherwise every stalled sender would add to the delay.</summary>
    public void Sweep()
    {
        lock (_lock)
        {
            TaskCompletionSource? unmoved = _clients is [var first, ..] && first.Turn == _firstAtSweep ? first.Turn : null;
            _skipped = unmoved is { Task.IsCompleted: true } ? Math.Clamp(2 * _skipped, 1, _clients.Count) : 0;
            if (_skipped > 0)
            {
                Remove(0, _skipped);
                AdmitFirst();
            }
            else if (!_running.Keys.Any(static account => account.IsThrottled))
            {
                unmoved?.SetResult();
            }

            _firstAtSweep = _clients.FirstOrDefault().Turn;
        }
    }

    private void Dequeue(BufferAccount account)
    {
        int index = _clients.FindIndex(client => client.Account == account);
        if (index >= 0)
        {
            Remove(index, 1);
        }

        AdmitFirst();
    }

    private void Remove(int index, int count)
    {
        _clients.GetRange(index, count).ForEach(static client => client.Turn.TrySetResult());
        _clients.RemoveRange(index, count);
    }

    private void AdmitFirst()
    {
        if (_runningBytes <= windowBytes())
        {
            _clients.FirstOrDefault().Turn?.TrySetResult();
        }
    }
}
