namespace Marekvs.Abstractions.Hosting;

/// <summary>Recurring work in short steps. The node pauses after each, so that a job runs for at most
/// <see cref="Limits.BackgroundJobPercent"/> of the time.</summary>
public interface IBackgroundJob
{
    /// <summary>The time before the first step, and after one that has found no more work or has thrown. It must be positive.</summary>
    TimeSpan Interval { get; }

    /// <summary>Does a few milliseconds of work. Steps of one job never overlap, and an exception is logged.</summary>
    /// <param name="stopping">Cancelled when the node stops, which waits for the step.</param>
    /// <returns>Whether more work is waiting.</returns>
    ValueTask<bool> RunStepAsync(CancellationToken stopping);
}
