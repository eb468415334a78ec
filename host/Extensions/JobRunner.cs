using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Extensions;

/// <summary>Runs a module's background job within its share of the time.</summary>
internal static class JobRunner
{
    public static async Task RunAsync(IBackgroundJob job, TimeProvider time, ILogger logger, CancellationToken stopping)
    {
        for (TimeSpan pause = job.Interval; ;)
        {
            // Always yields, so that a job with instant steps neither keeps its caller nor misses the stop.
            await Task.Delay(pause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            if (stopping.IsCancellationRequested)
            {
                return;
            }

            long start = time.GetTimestamp();
            bool hasMore = await RunStepAsync(job, logger, stopping).ConfigureAwait(false);
            TimeSpan rest = time.GetElapsedTime(start) * (100 - Limits.BackgroundJobPercent) / Limits.BackgroundJobPercent;

            // Timers ignore fractions of a millisecond.
            rest = TimeSpan.FromMilliseconds(Math.Ceiling(rest.TotalMilliseconds));
            pause = hasMore || rest > job.Interval ? rest : job.Interval;
        }
    }

    private static async Task<bool> RunStepAsync(IBackgroundJob job, ILogger logger, CancellationToken stopping)
    {
        try
        {
            return await job.RunStepAsync(stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException || !stopping.IsCancellationRequested)
        {
            logger.LogError(e, "The background job {Job} failed, and runs again after its interval", job.GetType().FullName);
            return false;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
