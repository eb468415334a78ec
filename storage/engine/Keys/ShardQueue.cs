namespace Marekvs.Storage.Engine;

/// <summary>
/// Calls that wait for a shard in which a script runs. A script may run for as long as it likes: whoever waited for the lock
/// itself would keep a thread from all others, those that end the script among them.
/// </summary>
internal sealed class ShardQueue
{
    private const int Free = 0;
    private const int Busy = 1;
    private const int Awaited = 2;

    /// <summary>On busy cores, a waiting thread may not run before the scheduler's next tick.</summary>
    private const int GiveWayMilliseconds = 5;

    private const long Never = -1;

    // Most scripts are short and nobody waits for them: those never take the lock.
    private readonly Lock _lock = new();
    private List<IKeyWaiter> _waiting = [];
    private int _state;
    private int _contenders;

    // The acquisitions when parked calls were last resumed.
    private long _resumedAt = Never;

    /// <summary>How often calls have locked the shard; changed under that lock.</summary>
    public long Acquisitions { get; set; }

    /// <summary>Whether a call waits for the lock, or was parked and has yet to come back for it.</summary>
    public bool ExpectsCall => Volatile.Read(ref _contenders) > 0 || Volatile.Read(ref _resumedAt) == Acquisitions;

    /// <summary>Counts calls that begin (1) or cease (-1) to wait for the lock itself.</summary>
    public void CountContender(int change) => Interlocked.Add(ref _contenders, change);

    /// <summary>Lets a waiting call take the lock, which the caller has just released and is about to take again. The lock is not fair: the
    /// caller would have it back before the waiting thread has woken up.</summary>
    public void GiveWay()
    {
        long acquisitions = Acquisitions;
        if (ExpectsCall && !SpinWait.SpinUntil(() => !ExpectsCall || Acquisitions != acquisitions, GiveWayMilliseconds))
        {
            Interlocked.CompareExchange(ref _resumedAt, Never, acquisitions);
        }
    }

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

        Volatile.Write(ref _resumedAt, Acquisitions);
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
