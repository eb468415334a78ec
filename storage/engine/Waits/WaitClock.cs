namespace Marekvs.Storage.Engine;

/// <summary>Ends the wait of a call when its time is up.</summary>
/// <remarks>Timers follow a coarse clock and can fire a few milliseconds early, and their range is limited. So the elapsed time
/// decides, and the timer is set again for the remainder.</remarks>
internal sealed class WaitClock : IDisposable
{
    private readonly CallTicket _ticket;
    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly long _milliseconds;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();
    private bool _isOver;

    public WaitClock(CallTicket ticket, TimeProvider time, long milliseconds)
    {
        (_ticket, _time, _startedAt, _milliseconds) = (ticket, time, time.GetTimestamp(), milliseconds);

        // The callback must not run before the field is assigned.
        lock (_lock)
        {
            _timer = time.CreateTimer(static clock => ((WaitClock)clock!).Ring(), this, DueIn(milliseconds), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Whether time is up: a call that happened to run then must not wait again.</summary>
    public bool IsTimeUp { get; private set; }

    public void Dispose()
    {
        lock (_lock)
        {
            _isOver = true;
        }

        _timer.Dispose();
    }

    private static TimeSpan DueIn(long milliseconds) => TimeSpan.FromMilliseconds(Math.Min(milliseconds, int.MaxValue));

    private void Ring()
    {
        lock (_lock)
        {
            // A timer that was due rings though it is disposed of, and the ticket may serve the next call by then.
            if (_isOver)
            {
                return;
            }

            long remaining = _milliseconds - (_time.GetElapsedTime(_startedAt).Ticks / TimeSpan.TicksPerMillisecond);
            if (remaining > 0)
            {
                _timer.Change(DueIn(remaining), Timeout.InfiniteTimeSpan);
            }
            else
            {
                IsTimeUp = true;
                _ticket.TimeOutNow();
            }
        }
    }
}
