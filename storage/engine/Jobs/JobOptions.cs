namespace Marekvs.Storage.Engine;

/// <summary>When and where a <see cref="JobWorker"/> runs its jobs.</summary>
[Flags]
internal enum JobOptions
{
    /// <summary>On request, on the thread pool.</summary>
    None = 0,

    /// <summary>Also at each tick of the scheduler.</summary>
    Periodic = 1,

    /// <summary>On a thread of its own, which lives for one run.</summary>
    LongRunning = 2,

    /// <summary>Unless the scheduler is paced, a tick runs only one round, and a wake-up none. Tests and simulations
    /// then meet the work half done.</summary>
    Incremental = 4,
}
