using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Work that a timer asks for again and again: one round at a time, and none once it has ended.</summary>
/// <param name="logger">Hears of a failure, once for as long as it stays the same.</param>
/// <param name="steps">A round. One that fails does not hold up the others, and is tried again in the next round.</param>
internal sealed class BackgroundRounds(ILogger logger, params Func<Task>[] steps)
{
    private readonly string?[] _failures = new string?[steps.Length];
    private TaskCompletionSource? _underWay;

    /// <summary>Runs a round, unless one is under way.</summary>
    /// <returns>Whether it ran: then whatever was asked for meanwhile is the caller's to see to.</returns>
    public async Task<bool> RunAsync()
    {
        var round = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _underWay, round, null) is not null)
        {
            return false;
        }

        try
        {
            for (int step = 0; step < steps.Length; step++)
            {
                await TryAsync(step).ConfigureAwait(false);
            }
        }
        finally
        {
            Interlocked.Exchange(ref _underWay, null);
            round.SetResult();
        }

        return true;
    }

    /// <summary>Waits for the round under way. No other begins: it would go on in files that are closed.</summary>
    public async Task EndAsync()
    {
        var never = new TaskCompletionSource();
        while (Interlocked.CompareExchange(ref _underWay, never, null) is { } round)
        {
            await round.Task.ConfigureAwait(false);
        }
    }

    private async Task TryAsync(int step)
    {
        try
        {
            await steps[step]().ConfigureAwait(false);
            _failures[step] = null;
        }
        catch (Exception e) when (e is StorageException or RecordFormatException or IOException or OutOfMemoryException)
        {
            if (e.Message != _failures[step])
            {
                _failures[step] = e.Message;
                logger.LogError(e, "Background work failed and will be retried.");
            }
        }
    }
}
