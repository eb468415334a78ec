using System.Runtime;

namespace Marekvs.Storage.Engine;

/// <summary>Keeps the runtime from compacting the heap on its own during and after a mass delete. The delete fragments the old
/// generation, so the next full collection would stop all clients. <see cref="QuietCollection"/> returns the memory later.</summary>
/// <param name="time">The clock.</param>
/// <param name="duration">How long the deferral outlasts the delete.</param>
/// <param name="setDeferred">Tells the runtime.</param>
internal sealed class CompactionDeferral(TimeProvider time, TimeSpan duration, Action<bool> setDeferred)
{
    private static readonly GCLatencyMode UsualLatency = GCSettings.LatencyMode;

    private readonly Lock _lock = new();
    private long? _deletingAt;

    public CompactionDeferral(TimeProvider time, TimeSpan duration)
        : this(time, duration, static isDeferred =>
            GCSettings.LatencyMode = isDeferred && UsualLatency == GCLatencyMode.Interactive ? GCLatencyMode.SustainedLowLatency : UsualLatency)
    {
    }

    /// <summary>Called at each tick.</summary>
    public void Look(bool isDeleting)
    {
        lock (_lock)
        {
            if (isDeleting)
            {
                setDeferred(true);
                _deletingAt = time.GetTimestamp();
            }
            else if (_deletingAt is { } at && time.GetElapsedTime(at) >= duration)
            {
                End();
            }
        }
    }

    /// <summary>Allows compaction again.</summary>
    public void End()
    {
        lock (_lock)
        {
            if (_deletingAt is not null)
            {
                setDeferred(false);
                _deletingAt = null;
            }
        }
    }
}
