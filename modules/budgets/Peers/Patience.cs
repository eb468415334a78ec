using Marekvs.Abstractions;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Peers;

/// <summary>Bounds the time for which a command tries again.</summary>
internal sealed class Patience(TimeProvider time, CancellationToken cancellation)
{
    private const int PauseMillisecondsMax = 100;

    private readonly long _began = time.GetTimestamp();
    private int _pauses;

    /// <exception cref="BudgetException">The time is up, or nobody waits any more.</exception>
    public void Check()
    {
        if (cancellation.IsCancellationRequested || time.GetElapsedTime(_began).TotalMilliseconds >= Limits.BudgetWaitMillisecondsMax)
        {
            throw new BudgetException(BudgetErrors.Contended);
        }
    }

    /// <summary>Backs off before another attempt. Nodes pause for different times, so that two which take from each other fall out of step.</summary>
    public async Task PauseAsync(ushort node)
    {
        Check();
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(++_pauses * (2 + (node % 7 * 3)), PauseMillisecondsMax + (node % 7 * 20))), time, CancellationToken.None);
    }
}
