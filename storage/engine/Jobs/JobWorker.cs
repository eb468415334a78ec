using System.Runtime.ExceptionServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Runs some jobs one at a time. A <em>round</em> gives each of them a step, and a <em>run</em> repeats rounds
/// until all are idle. A job that fails does not hold up the others, and is retried in the next round.</summary>
internal sealed class JobWorker(JobScheduler scheduler, JobOptions options)
{
    private const int PauseMilliseconds = 1;

    private readonly List<Job> _jobs = [];
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _stopped = new();
    private volatile TaskCompletionSource<Exception?>? _current;
    private TaskCompletionSource<Exception?>? _next;
    private volatile Exception? _failure;
    private int _isWoken;

    public bool IsPeriodic => options.HasFlag(JobOptions.Periodic);

    /// <summary>Whether it advances by one round per tick; see <see cref="JobOptions.Incremental"/>.</summary>
    public bool IsStepped => options.HasFlag(JobOptions.Incremental) && !scheduler.IsPaced;

    public bool IsRunning => _current is not null;

    public bool IsStopped => _stopped.Task.IsCompleted;

    /// <summary>Whether the last round has failed, so that waiting for this worker may be in vain.</summary>
    public bool HasFailed => _failure is not null;

    /// <summary>Whether it is retried only about once a second, because its steps are costly.</summary>
    public bool BacksOff => HasFailed && options.HasFlag(JobOptions.LongRunning);

    /// <summary>Adds a job. All are added before the scheduler starts.</summary>
    public JobWorker Add(Func<ValueTask<JobStatus>> step, Action? reset = null)
    {
        Invariant.That(!scheduler.IsStarted, "jobs are added before the scheduler starts");
        _jobs.Add(new Job(step, reset));
        return this;
    }

    /// <summary>Adds a job that is idle after each step.</summary>
    public JobWorker Add(Action step) => Add(() =>
    {
        step();
        return ValueTask.FromResult(JobStatus.Idle);
    });

    /// <summary>Adds a job that is written as an iterator, which yields after each step. It is idle when the iterator
    /// ends. After that, or after a failure, the next step begins a new one.</summary>
    public JobWorker Add(Func<IEnumerable<JobStatus>> pass)
    {
        IEnumerator<JobStatus>? steps = null;
        return Add(Step, Reset);

        ValueTask<JobStatus> Step()
        {
            if ((steps ??= pass().GetEnumerator()).MoveNext())
            {
                return ValueTask.FromResult(steps.Current);
            }

            Reset();
            return ValueTask.FromResult(JobStatus.Idle);
        }

        void Reset()
        {
            steps?.Dispose();
            steps = null;
        }
    }

    /// <summary>Asks for a run. It never begins on this thread, so locks may be held.</summary>
    public void Wake()
    {
        if (scheduler.IsStarted && !IsStepped && Interlocked.Exchange(ref _isWoken, 1) == 0)
        {
            _ = scheduler.Post(() => _ = RunAsync());
        }
    }

    /// <summary>Starts a run, after the current one if there is one. In inline mode it begins on this thread.</summary>
    /// <param name="isOneRound">Whether to end it after one round, if the worker was idle.</param>
    /// <returns>The failure of its last round, or null.</returns>
    public Task<Exception?> RunAsync(bool isOneRound = false)
    {
        TaskCompletionSource<Exception?> run;
        lock (_lock)
        {
            run = _next ??= new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
            if (IsRunning)
            {
                return run.Task;
            }

            TakeNext();
        }

        _ = ServeAsync(run, isOneRound);
        return run.Task;
    }

    /// <summary>Waits for a run, and throws its failure.</summary>
    /// <exception cref="StorageException">The store failed, or is closing.</exception>
    public void Run(CancellationToken cancellation = default)
    {
        if (RunAsync().WaitAsync(cancellation).GetAwaiter().GetResult() is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    /// <summary>Waits for the current step. No other begins, because the store is about to be closed.</summary>
    public async Task StopAsync()
    {
        _stopped.TrySetResult();
        await RunAsync().ConfigureAwait(false);
        _jobs.ForEach(static job => job.Reset());
    }

    /// <summary>Whether a failure is one of the environment, and not a bug.</summary>
    public static bool IsExpected(Exception failure) => failure is
        StorageException or RecordFormatException or IOException or OutOfMemoryException or OperationCanceledException;

    private TaskCompletionSource<Exception?>? TakeNext()
    {
        lock (_lock)
        {
            Volatile.Write(ref _isWoken, 0);
            (_current, _next) = (_next, null);
            return _current;
        }
    }

    private async Task ServeAsync(TaskCompletionSource<Exception?>? run, bool isOneRound)
    {
        for (; run is not null; isOneRound = false)
        {
            try
            {
                // Most ticks find nothing to do, which is not worth a thread.
                bool hasMore = await StartAsync(isLong: !IsPeriodic).ConfigureAwait(false);
                while (hasMore && !isOneRound)
                {
                    hasMore = await StartAsync(isLong: true).ConfigureAwait(false);
                }
            }
            catch (Exception e) when (OutOfMemoryGuard.Matches(e))
            {
                // Starting a thread or logging has failed.
                _failure = e;
            }

            // Whoever has waited for the run finds the worker idle, unless another was asked for.
            (TaskCompletionSource<Exception?> ended, Exception? failure) = (run, _failure);
            run = TakeNext();
            ended.SetResult(failure);
        }
    }

    private Task<bool> StartAsync(bool isLong) =>
        isLong && options.HasFlag(JobOptions.LongRunning) && !IsStopped && !scheduler.IsInline
            ? Task.Factory.StartNew(RunToEnd, default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            : scheduler.Start(RunRoundAsync);

    private bool RunToEnd()
    {
        while (RunRoundAsync().GetAwaiter().GetResult())
        {
        }

        return false;
    }

    /// <returns>Whether a job needs another step.</returns>
    private async Task<bool> RunRoundAsync()
    {
        (bool hasMore, Exception? failure) = (false, null);
        foreach (Job job in _jobs)
        {
            if (IsStopped)
            {
                _failure = new StorageException("The store is closing.");
                return false;
            }

            try
            {
                hasMore |= await StepAsync(job).ConfigureAwait(false);
            }
#pragma warning disable CA1031 // A bug is logged too, and reaches whoever waits for the run.
            catch (Exception e)
#pragma warning restore CA1031
            {
                failure = failure is null || !IsExpected(e) ? e : failure;
                job.Reset();
                if (e is not OperationCanceledException)
                {
                    job.Report(e, scheduler.Logger);
                }
            }
        }

        _failure = failure;
        return hasMore;
    }

    private async ValueTask<bool> StepAsync(Job job)
    {
        JobStatus result;
        while ((result = await job.StepAsync().ConfigureAwait(false)) == JobStatus.Checkpoint)
        {
            if (await scheduler.ForcedCheckpoints.RunAsync().ConfigureAwait(false) is { } failure)
            {
                ExceptionDispatchInfo.Throw(failure);
            }

            if (IsStopped)
            {
                return true;
            }
        }

        if (result == JobStatus.Pause && scheduler.IsPaced)
        {
            _stopped.Task.Wait(PauseMilliseconds);
        }

        return result != JobStatus.Idle;
    }
}
