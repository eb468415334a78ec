namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Calls that wait for a shard in which a script runs. A script may run for as long as it likes: whoever waited for the lock
/// itself would keep a thread from all others, those that end the script among them.
/// </summary>
internal sealed class ShardQueue
{
    private const int Free = 0;
    private const int Busy = 1;
    private const int Awaited = 2;

    // Most scripts are short and nobody waits for them: those never take the lock.
    private readonly Lock _lock = new();
    private List<IKeyWaiter> _waiting = [];
    private int _state;

    /// <summary>How often calls have locked the shard; changed under that lock.</summary>
    public long Acquisitions { get; set; }

    /// <summary>A script begins; the shard is entered.</summary>
    public void Begin() => Volatile.Write(ref _state, Busy);

    /// <summary>It has ended; the shard is still entered.</summary>
    /// <returns>Whom to resume once it is left.</returns>
    public List<IKeyWaiter>? End()
    {
        if (Interlocked.Exchange(ref _state, Free) != Awaited)
        {
            return null;
        }

        lock (_lock)
        {
            List<IKeyWaiter> waiting = _waiting;
            _waiting = [];
            return waiting;
        }
    }

    /// <summary>Lets go of those who wait, while the script goes on: they look whether they want to wait.</summary>
    public void Stir()
    {
        List<IKeyWaiter> waiting;
        lock (_lock)
        {
            (waiting, _waiting) = (_waiting, []);
        }

        waiting.ForEach(static call => call.Resume());
    }

    /// <summary>Puts a call aside until the script has ended.</summary>
    /// <returns>False when none runs.</returns>
    public bool TryWait(IKeyWaiter call)
    {
        lock (_lock)
        {
            bool isBusy = Interlocked.CompareExchange(ref _state, Awaited, Busy) != Free;
            if (isBusy)
            {
                call.Park();
                _waiting.Add(call);
            }

            return isBusy;
        }
    }
}
