using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Makes the journal safe against power loss on a thread of its own: on every tick of the interval, or when sessions
/// wait for it, many sharing one sync. When the disk refuses, those who wait hear of it, and so do all who come later.
/// </summary>
internal sealed class JournalSyncer : IDisposable
{
    private readonly JournalLog _journal;
    private readonly AutoResetEvent _due = new(initialState: false);
    private readonly Lock _lock = new();
    private readonly Thread _thread;
    private TaskCompletionSource _round = NewRound();
    private bool _hasWaiters;
    private int _hasBegun;
    private volatile int _intervalMilliseconds;
    private volatile bool _isAwaited;
    private volatile bool _closing;

    public JournalSyncer(JournalLog journal, TimeSpan? interval)
    {
        _journal = journal;
        _intervalMilliseconds = MillisecondsOf(interval);
        _thread = new Thread(() => OutOfMemoryGuard.Run(Run)) { IsBackground = true, Name = "journal-sync" };
    }

    /// <summary>Begins to sync, unless somebody waited for it before.</summary>
    public void Begin()
    {
        if (Interlocked.Exchange(ref _hasBegun, 1) == 0)
        {
            _thread.Start();
        }
    }

    /// <summary>Syncs at another interval from now on; null: only when somebody waits.</summary>
    public void ChangeInterval(TimeSpan? interval)
    {
        _intervalMilliseconds = MillisecondsOf(interval);
        Notice();
    }

    /// <summary>Syncs at once.</summary>
    public void Hurry()
    {
        _isAwaited = true;
        Begin();
        _due.Set();
    }

    /// <summary>Completes when everything up to a position is on disk.</summary>
    /// <exception cref="IOException">The disk refused: it never will be.</exception>
    public async ValueTask WhenSynced(long position)
    {
        while (_journal.Synced < position)
        {
            Task round;
            lock (_lock)
            {
                round = _round.Task;
                _hasWaiters = true;
            }

            Hurry();
            if (_journal.Synced >= position)
            {
                return;
            }

            await round.ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _closing = true;
        _due.Set();
        if (Volatile.Read(ref _hasBegun) != 0)
        {
            _thread.Join();
        }

        _due.Dispose();
    }

    private void Notice()
    {
        if (!_closing)
        {
            _due.Set();
        }
    }

    private static int MillisecondsOf(TimeSpan? interval) => (int?)interval?.TotalMilliseconds ?? Timeout.Infinite;

    private static TaskCompletionSource NewRound() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Run()
    {
        if (Volatile.Read(ref _hasWaiters))
        {
            // After a failed allocation, their signal is already consumed.
            _due.Set();
        }

        while (!_closing)
        {
            if (!_due.WaitOne(_journal.HasFailed ? Timeout.Infinite : _intervalMilliseconds) &&
                _journal.TellGrowth(_journal.Synced, Notice))
            {
                // All of it is on disk: the next interval begins with the next write.
                _due.WaitOne();
                if (!_isAwaited && !_closing)
                {
                    continue;
                }
            }

            _isAwaited = false;
            IOException? failure = null;
            try
            {
                _journal.Sync();
            }
            catch (IOException e)
            {
                failure = e;
            }

            TaskCompletionSource finished;
            lock (_lock)
            {
                if (!_hasWaiters)
                {
                    continue;
                }

                finished = _round;
                _round = NewRound();
                _hasWaiters = false;
            }

            if (failure is null)
            {
                finished.SetResult();
            }
            else
            {
                finished.SetException(failure);

                // Seen, though nobody may have waited.
                _ = finished.Task.Exception;
            }
        }
    }
}
