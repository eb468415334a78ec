using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>One kind of background work. A step holds no lock when it returns, and may be repeated after a failure.
/// </summary>
/// <param name="step">Does a bounded amount of work.</param>
/// <param name="reset">Discards what the job keeps between steps, after a failure and at shutdown.</param>
internal sealed class Job(Func<ValueTask<JobStatus>> step, Action? reset = null)
{
    /// <summary>An idle step succeeds, so a failure is over only after many steps without one.</summary>
    private const int StepsToRecover = 100;

    private string? _failure;
    private long _stepsSinceFailure;

    public ValueTask<JobStatus> StepAsync()
    {
        _stepsSinceFailure++;
        return step();
    }

    public void Reset() => reset?.Invoke();

    /// <summary>Logs a failure, once for as long as it keeps recurring.</summary>
    public void Report(Exception failure, ILogger logger)
    {
        // Each attempt names another file.
        string kind = string.Concat(failure.Message.Where(static letter => !char.IsAsciiDigit(letter)));
        if (kind != _failure || _stepsSinceFailure > StepsToRecover)
        {
            logger.LogError(failure, "Background work failed and will be retried.");
        }

        (_failure, _stepsSinceFailure) = (kind, 0);
    }
}
