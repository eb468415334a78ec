using Marekvs.Abstractions.Services;

namespace Marekvs.Host.State;

/// <summary>Work on the data that a command has begun and that may outlive its connection. The data is not closed before
/// all of it has ended.</summary>
/// <param name="stop">Tells the work to give up.</param>
internal sealed class BackgroundJobs(CancellationToken stop) : IBackgroundTasks
{
    private readonly List<Task> _jobs = [];

    /// <summary>Begins a job on another thread.</summary>
    public Task<T> Run<T>(Func<CancellationToken, Task<T>> work)
    {
        lock (_jobs)
        {
            Task<T> job = Task.Run(() => work(stop), CancellationToken.None);
            _jobs.RemoveAll(static earlier => earlier.IsCompleted);
            _jobs.Add(job);
            return job;
        }
    }

    /// <summary>Waits for all, however they end, and for those that they begin; no command runs any more.</summary>
    public async Task EndAsync()
    {
        while (FindRunning() is { } job)
        {
            await job.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task? FindRunning()
    {
        lock (_jobs)
        {
            return _jobs.Find(static job => !job.IsCompleted);
        }
    }
}
