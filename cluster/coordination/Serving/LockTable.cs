using Marekvs.Abstractions;

namespace Marekvs.Cluster.Coordination;

/// <summary>The locks that this node grants as a coordinator, so that a call can run on its client's node instead.
/// A shared lock keeps coordinated calls from some keys. An exclusive one stops all of them, and all other locks.
/// </summary>
/// <remarks>A lock is queued, then keeps new calls out until the running ones have ended, and is then granted. Woken
/// blocking commands pass until an exclusive lock has drained the other calls, which may be queued behind them in
/// the engine.</remarks>
internal sealed class LockTable : IDisposable
{
    /// <summary>A lock lets waiting calls go first for this long, or for as long as they had waited. The limit breaks
    /// cycles between clients that hold locks of several coordinators.</summary>
    private const int YieldMilliseconds = 10;

    /// <summary>A woken call that has not come back by then has gone elsewhere.</summary>
    private const int ReturnMilliseconds = 100;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(2);

    private readonly TimeProvider _time;
    private readonly Func<ushort, bool> _isConnected;
    private readonly Func<Func<bool>> _drain;
    private readonly KeyStripes _stripes;
    private readonly List<Entry> _entries = [];
    private readonly Dictionary<CallGuard, Waiter> _waiters = [];
    private readonly Lock _lock = new();
    private readonly ITimer _timer;
    private readonly long _started;
    private volatile Entry? _exclusive;
    private volatile bool _excludesBlockedCalls;
    private bool _isTimerSet;
    private bool _isDisposed;

    /// <param name="time">The clock.</param>
    /// <param name="isConnected">Whether a node can still hold locks.</param>
    /// <param name="drain">Returns a test for whether all coordinated calls that are now running have ended.</param>
    public LockTable(TimeProvider time, Func<ushort, bool> isConnected, Func<Func<bool>> drain)
    {
        (_time, _isConnected, _drain, _started) = (time, isConnected, drain, time.GetTimestamp());
        _stripes = new KeyStripes(() => Run(static _ => { }));
        _timer = time.CreateTimer(_ => Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Admits a call that has entered its guard, unless a lock keeps it from the guard's stripes.</summary>
    /// <returns>Null if it may run. Otherwise it has left the guard, and tries again after the task.</returns>
    public Task? Admit(CallGuard guard)
    {
        if (guard.IsBlocked ? !_excludesBlockedCalls : _exclusive is null && guard.TryEnter(_stripes))
        {
            if (guard.HasMetLock)
            {
                guard.HasMetLock = false;
                StopWaiting(guard);
            }

            return null;
        }

        guard.Leave();
        guard.HasMetLock = true;
        return Wait(guard);
    }

    /// <param name="id">The new lock.</param>
    /// <param name="stripes">Those of a shared lock; null for an exclusive one.</param>
    public Task<HandoffResult> Acquire(LockId id, HashSet<ushort>? stripes)
    {
        var entry = new Entry(id, stripes);
        Run(now =>
        {
            entry.Since = now;
            _entries.Add(entry);
        });
        return entry.Result.Task;
    }

    public void Release(LockId id) => Run(_ => Remove(entry => entry.Id == id));

    /// <summary>Returns a test for the end of the current exclusive lock, if any; from any thread.</summary>
    public Func<bool> WatchExclusive()
    {
        Entry? current = _exclusive;
        return () => current is null || _exclusive != current;
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _timer.Dispose();
        }
    }

    private Task Wait(CallGuard guard)
    {
        var free = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Run(now => _waiters[guard] =
            new Waiter([.. guard.Stripes], free, _waiters.GetValueOrDefault(guard)?.Since ?? now));
        return free.Task;
    }

    private void StopWaiting(CallGuard guard) => Run(_ => _waiters.Remove(guard));

    private void Run(Action<long> step)
    {
        lock (_lock)
        {
            long now = (long)_time.GetElapsedTime(_started).TotalMilliseconds;
            step(now);
            WakeCalls(now);
            AdvanceLocks(now);
            if (!_isTimerSet && !_isDisposed && _entries.Count + _waiters.Count > 0)
            {
                _isTimerSet = _timer.Change(TickInterval, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Tick(long now)
    {
        _isTimerSet = false;
        Remove(entry => now - entry.Since >= Limits.CoordinatorLockMillisecondsMax || !_isConnected(entry.Id.Node));
    }

    private void Remove(Predicate<Entry> hasEnded)
    {
        foreach (Entry entry in _entries.FindAll(hasEnded))
        {
            _entries.Remove(entry);
            entry.Result.TrySetResult(HandoffResult.TimedOut);
            if (entry == _exclusive)
            {
                (_excludesBlockedCalls, _exclusive) = (false, null);
            }
            else if (entry.IsDrained is not null)
            {
                foreach (ushort stripe in entry.Stripes!)
                {
                    _stripes.Unlock(stripe);
                }
            }
        }
    }

    private void WakeCalls(long now)
    {
        foreach ((CallGuard guard, Waiter waiter) in _waiters)
        {
            if (now - waiter.WokenAt >= ReturnMilliseconds)
            {
                _waiters.Remove(guard);
            }
            else if (waiter.WokenAt is null && _exclusive is null && !waiter.Stripes.Any(_stripes.IsLocked))
            {
                waiter.WokenAt = now;
                waiter.Free.SetResult();
            }
        }
    }

    private void AdvanceLocks(long now)
    {
        long? exclusiveSince = null;
        foreach (Entry entry in _entries)
        {
            if (entry.IsDrained is null && MayStart(entry, exclusiveSince, now))
            {
                Start(entry);
            }

            exclusiveSince ??= entry.Stripes is null ? entry.Since : null;
            if (!entry.Result.Task.IsCompleted && entry.IsDrained?.Invoke() == true && CloseIfExclusive(entry))
            {
                entry.Since = now;
                entry.Result.SetResult(HandoffResult.Done);
            }
        }
    }

    /// <param name="entry">A queued lock.</param>
    /// <param name="oldest">Since when an earlier exclusive lock has been queued, if one is.</param>
    /// <param name="now">The time.</param>
    private bool MayStart(Entry entry, long? oldest, long now)
    {
        if (_exclusive is not null ||
            (entry.Stripes is null && _entries.Exists(static other => other.IsDrained is not null)))
        {
            return false;
        }

        foreach (Waiter waiter in _waiters.Values)
        {
            oldest = entry.Stripes?.Overlaps(waiter.Stripes) == false ? oldest : Math.Min(waiter.Since, oldest ?? now);
        }

        return oldest is not { } since || now - entry.Since >= Math.Max(YieldMilliseconds, entry.Since - since);
    }

    private void Start(Entry entry)
    {
        if (entry.Stripes is not { } stripes)
        {
            _exclusive = entry;
            entry.IsDrained = _drain();
            return;
        }

        foreach (ushort stripe in stripes)
        {
            _stripes.Lock(stripe);
        }

        entry.IsDrained = () => !stripes.Any(_stripes.HasCalls);
    }

    /// <summary>An exclusive lock drains a second time, for the woken blocking commands.</summary>
    /// <returns>Whether the lock can be granted.</returns>
    private bool CloseIfExclusive(Entry entry)
    {
        if (entry != _exclusive || _excludesBlockedCalls)
        {
            return true;
        }

        _excludesBlockedCalls = true;
        entry.IsDrained = _drain();
        return entry.IsDrained();
    }

    private sealed class Entry(LockId id, HashSet<ushort>? stripes)
    {
        public LockId Id => id;

        public HashSet<ushort>? Stripes => stripes;

        /// <summary>When it was requested or, later, granted.</summary>
        public long Since { get; set; }

        /// <summary>Null while it is queued.</summary>
        public Func<bool>? IsDrained { get; set; }

        public TaskCompletionSource<HandoffResult> Result { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>A call that a lock has kept out.</summary>
    private sealed record Waiter(ushort[] Stripes, TaskCompletionSource Free, long Since)
    {
        public long? WokenAt { get; set; }
    }
}
