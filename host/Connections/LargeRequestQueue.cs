namespace Marekvs.Host.Connections;

/// <summary>Backpressure for large requests. While the input of other clients fills its part of the budget, only the first client of
/// this queue receives the rest of its request; the others leave theirs in the socket. The lock is a leaf lock.</summary>
internal sealed class LargeRequestQueue
{
    /// <summary>A request that has a smaller buffer so far never waits.</summary>
    public const int BytesMin = 32 * 1024;

    private const int StallsMax = 3;

    private readonly Lock _lock = new();
    private readonly List<(BufferAccount Account, TaskCompletionSource Turn)> _clients = [];
    private TaskCompletionSource? _firstAtSweep;
    private int _stalls;

    /// <summary>The clients in the queue, including the one that has the turn.</summary>
    public int Count => _clients.Count;

    /// <summary>Completes when a client may continue. It has the turn until it calls <see cref="Leave"/>.</summary>
    public Task Enter(BufferAccount account)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _clients.Add((account, turn));
            _clients[0].Turn.TrySetResult();
        }

        return turn.Task;
    }

    /// <summary>Ends a client's turn or its wait, from any thread.</summary>
    public void Leave(BufferAccount account)
    {
        lock (_lock)
        {
            if (_clients.FindIndex(client => client.Account == account) is >= 0 and int index)
            {
                Remove(index, 1);
            }
        }
    }

    /// <summary>Passes the turn on if one client has had it since the last sweep, unless the node itself throttles that client. If several
    /// in a row have not finished sending, all continue: otherwise every stalled client would add to the delay.</summary>
    public void Sweep()
    {
        lock (_lock)
        {
            bool isSlow = _clients is [{ Account.IsThrottled: false } first, ..] && first.Turn == _firstAtSweep;
            _stalls = isSlow && !_clients[0].Account.IsParked ? _stalls + 1 : 0;
            Remove(0, _stalls >= StallsMax ? _clients.Count : isSlow ? 1 : 0);
            _firstAtSweep = _clients.FirstOrDefault().Turn;
        }
    }

    private void Remove(int index, int count)
    {
        _clients.GetRange(index, count).ForEach(static client => client.Turn.TrySetResult());
        _clients.RemoveRange(index, count);
        _clients.FirstOrDefault().Turn?.TrySetResult();
    }
}
