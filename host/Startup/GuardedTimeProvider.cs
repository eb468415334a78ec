using Marekvs.Abstractions;

namespace Marekvs.Host.Startup;

/// <summary>The system clock, with timers whose callbacks do not end the process when they run out of memory: a periodic timer
/// skips that tick, and any other tries again.</summary>
/// <remarks>A process-wide handler would also hide failures inside the runtime's own timer queue and thread pool, and leave a
/// node that neither works nor exits.</remarks>
internal sealed class GuardedTimeProvider : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Action tick = () =>
        {
            try
            {
                callback(state);
            }
            catch (Exception e) when (period > TimeSpan.Zero && OutOfMemoryGuard.Matches(e))
            {
                // The next tick does the work.
            }
        };
        return base.CreateTimer(static action => OutOfMemoryGuard.Run((Action)action!), tick, dueTime, period);
    }
}
