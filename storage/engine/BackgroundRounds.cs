using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Work that a timer asks for again and again: one round at a time, and none once it has ended.</summary>
/// <param name="logger">Hears of a failure, once for as long as it keeps recurring.</param>
/// <param name="steps">A round. One that fails does not hold up the others, and is tried again in the next round.</param>
internal sealed class BackgroundRounds(ILogger logger, params Func<Task>[] steps)
{
    /// <summary>A step that has nothing to do succeeds, so a failure is over only after many rounds without one.</summary>
    private const int RoundsToRecover = 100;

    private readonly (string? Kind, int RoundsSince)[] _failures = new (string?, int)[steps.Length];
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
            _failures[step] = _failures[step] is ({ } kind, < RoundsToRecover and int rounds) ? (kind, rounds + 1) : default;
        }
        catch (Exception e) when (e is StorageException or RecordFormatException or IOException or OutOfMemoryException)
        {
            // Each attempt names another file.
            string kind = string.Concat(e.Message.Where(static letter => !char.IsAsciiDigit(letter)));
            bool isNew = kind != _failures[step].Kind;
            _failures[step] = (kind, 0);
            if (isNew)
            {
                logger.LogError(e, "Background work failed and will be retried.");
            }
        }
    }
}
