namespace Marekvs.Storage.Engine.Execution;

/// <summary>Ends the wait of a call when its time is up.</summary>
internal sealed class WaitClock : IDisposable
{
    private readonly CallTicket _ticket;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();
    private bool _isOver;

    public WaitClock(CallTicket ticket, TimeProvider time, long milliseconds)
    {
        _ticket = ticket;
        TimeSpan due = TimeSpan.FromMilliseconds(Math.Min(milliseconds, uint.MaxValue - 2));
        _timer = time.CreateTimer(static clock => ((WaitClock)clock!).Ring(), this, due, Timeout.InfiniteTimeSpan);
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

    private void Ring()
    {
        lock (_lock)
        {
            // A timer that was due rings though it is disposed of, and the ticket may serve the next call by then.
            if (!_isOver)
            {
                IsTimeUp = true;
                _ticket.TimeOutNow();
            }
        }
    }
}
