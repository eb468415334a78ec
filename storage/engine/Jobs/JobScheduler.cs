using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Runs the engine's background work. Jobs are added to <see cref="JobWorker"/>s, which run side by side: a checkpoint
/// takes seconds under load, and keys must expire meanwhile. Lower layers wake a worker without knowing its jobs.
/// </summary>
internal sealed class JobScheduler
{
    private const int TicksPerRetry = 10;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Waking up is most of what an idle node does.</summary>
    private static readonly TimeSpan QuietTickInterval = TimeSpan.FromSeconds(1);

    private readonly List<JobWorker> _workers;
    private volatile bool _isStarted;
    private volatile bool _isQuiet;
    private ITimer? _timer;
    private uint _ticks;

    public JobScheduler(bool isInline, ILogger logger)
    {
        (IsInline, Logger) = (isInline, logger);
        _workers =
        [
            Trims = new JobWorker(this, JobOptions.Periodic | JobOptions.LongRunning | JobOptions.Incremental),
            Flushes = new JobWorker(this, JobOptions.Periodic | JobOptions.LongRunning),
            Eviction = new JobWorker(this, JobOptions.None),
            Maintenance = new JobWorker(this, JobOptions.Periodic),
            Checkpoints = new JobWorker(this, JobOptions.Periodic),
            ForcedCheckpoints = new JobWorker(this, JobOptions.None),
        ];
    }

    /// <summary>Whether work runs on the thread that waits for it, so that a simulation can be repeated.</summary>
    public bool IsInline { get; }

    public bool IsStarted => _isStarted;

    /// <summary>Whether jobs run beside clients without being asked for, and so have to make room for them.</summary>
    public bool IsPaced => _timer is not null && !IsInline;

    /// <summary>Whether ticks are rare, because nothing is written and nothing can expire.</summary>
    public bool IsQuiet
    {
        get => _isQuiet;
        set
        {
            TimeSpan interval = value ? QuietTickInterval : TickInterval;
            _timer?.Change(interval, interval);
            _isQuiet = value;
        }
    }

    public ILogger Logger { get; }

    /// <summary>Hands a wake-up to another thread. A simulation can queue it for its own.</summary>
    public Func<Action, Task> Post { get; set; } = Task.Run;

    /// <summary>Sweeps the ranges of range tombstones, and the hidden elements of expired keys.</summary>
    public JobWorker Trims { get; }

    /// <summary>Sweeps what the flushes of peers could not drop.</summary>
    public JobWorker Flushes { get; }

    public JobWorker Eviction { get; }

    /// <summary>Short periodic jobs, such as expiry and the collection of tombstones.</summary>
    public JobWorker Maintenance { get; }

    /// <summary>Runs a checkpoint if one is due or was asked for.</summary>
    public JobWorker Checkpoints { get; }

    /// <summary>Runs a checkpoint in any case, for those who wait for one. They hold no lock.</summary>
    public JobWorker ForcedCheckpoints { get; }

    /// <summary>Adds a worker for jobs that must not wait for others. It ticks and stops before the earlier ones.
    /// </summary>
    public JobWorker AddWorker(JobOptions options)
    {
        var worker = new JobWorker(this, options);
        _workers.Insert(0, worker);
        return worker;
    }

    /// <summary>Runs work on the thread pool, or on this thread in inline mode.</summary>
    public Task<T> Start<T>(Func<Task<T>> work) => IsInline ? work() : Task.Run(work);

    /// <summary>From now on workers can be woken. Until then they run only for those who wait for them.</summary>
    /// <param name="time">Gives the ticks; null if they come from <see cref="TickAsync"/>.</param>
    public void Begin(TimeProvider? time)
    {
        _timer = time?.CreateTimer(static self => ((JobScheduler)self!).OnTick(), this, TickInterval, TickInterval);
        _isStarted = true;
    }

    /// <summary>A tick in which the workers take turns. It does not wait for a checkpoint that is under way.</summary>
    public async Task TickAsync()
    {
        foreach (JobWorker worker in _workers)
        {
            if (worker.IsPeriodic && !(worker == Checkpoints && worker.IsRunning) &&
                await worker.RunAsync(isOneRound: worker.IsStepped).ConfigureAwait(false) is { } failure &&
                !JobWorker.IsExpected(failure))
            {
                ExceptionDispatchInfo.Throw(failure);
            }
        }
    }

    /// <summary>Stops the workers after their current steps; the checkpoints last, because others may wait for them.
    /// </summary>
    public async Task StopAsync()
    {
        _timer?.Dispose();
        foreach (JobWorker worker in _workers)
        {
            await worker.StopAsync().ConfigureAwait(false);
        }
    }

    private void OnTick()
    {
        bool retries = ++_ticks % TicksPerRetry == 0 || IsQuiet;
        foreach (JobWorker worker in _workers)
        {
            if (worker.IsPeriodic && !worker.IsRunning && (retries || !worker.BacksOff))
            {
                _ = worker.RunAsync(isOneRound: worker.IsStepped);
            }
        }
    }
}
