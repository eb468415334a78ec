namespace Marekvs.Storage.Engine;

/// <summary>A thread for sequential work that blocks between its calls, such as a handler that builds a large result.</summary>
/// <remarks>A simulation must be repeatable. There the thread is a coroutine: it runs only within <see cref="TryAdvance"/>,
/// while the caller waits.</remarks>
internal sealed class Worker(bool isCoroutine, TimeProvider time, CancellationToken closing)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    private readonly object _turn = new();
    private bool _hasTurn;
    private bool _hasAdvanced;
    private bool _hasEnded;

    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Whether the work has returned.</summary>
    public bool HasEnded => isCoroutine ? _hasEnded : Completion.IsCompleted;

    public CancellationToken Closing => closing;

    public void Start(Action<Worker> work) => Completion = Task.Factory.StartNew(
        () => Run(work), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs a coroutine up to its next pause.</summary>
    /// <returns>False if it is still waiting for something.</returns>
    public bool TryAdvance()
    {
        if (!isCoroutine || _hasEnded)
        {
            return false;
        }

        PassTurn(toWorker: true);
        AwaitTurn(ofWorker: false);
        return _hasAdvanced;
    }

    /// <summary>A write is done, and others may run.</summary>
    /// <exception cref="OperationCanceledException">The keyspace closes.</exception>
    public void Pause() => Yield(hasAdvanced: true);

    /// <summary>Waits before something is tried again.</summary>
    /// <exception cref="OperationCanceledException">The keyspace closes.</exception>
    public void Delay()
    {
        if (!isCoroutine)
        {
            Task.Delay(RetryInterval, time, closing).Wait(closing);
        }

        Yield(hasAdvanced: false);
    }

    /// <summary>Waits until a parked call may run again.</summary>
    /// <exception cref="OperationCanceledException">The keyspace closes.</exception>
    public void WaitFor(CallTicket ticket)
    {
        if (!isCoroutine)
        {
            ticket.WhenReady().AsTask().Wait(closing);
            return;
        }

        while (!ticket.TryEndWait())
        {
            Yield(hasAdvanced: false);
        }
    }

    private void Run(Action<Worker> work)
    {
        try
        {
            AwaitTurn(ofWorker: true);
            work(this);
        }
        catch (OperationCanceledException) when (closing.IsCancellationRequested)
        {
            // The next start deletes or completes what is left.
        }
        finally
        {
            _hasEnded = _hasAdvanced = true;
            PassTurn(toWorker: false);
        }
    }

    private void Yield(bool hasAdvanced)
    {
        if (isCoroutine && !closing.IsCancellationRequested)
        {
            _hasAdvanced = hasAdvanced;
            PassTurn(toWorker: false);
            AwaitTurn(ofWorker: true);
        }

        closing.ThrowIfCancellationRequested();
    }

    private void PassTurn(bool toWorker)
    {
        lock (_turn)
        {
            _hasTurn = toWorker;
            Monitor.Pulse(_turn);
        }
    }

    private void AwaitTurn(bool ofWorker)
    {
        lock (_turn)
        {
            while (isCoroutine && _hasTurn != ofWorker)
            {
                Monitor.Wait(_turn);
            }
        }
    }
}
