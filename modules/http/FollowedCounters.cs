using Prometheus;

namespace Marekvs.Modules.Http;

/// <summary>Counters that follow figures counted elsewhere.</summary>
internal sealed class FollowedCounters
{
    private readonly Dictionary<(Counter Counter, string Label), double> _seen = [];

    /// <summary>Follows a figure that CONFIG RESETSTAT may set back to zero; a counter only rises.</summary>
    /// <param name="counter">The counter.</param>
    /// <param name="label">The value of its label; empty when it has none.</param>
    /// <param name="now">The figure.</param>
    public void Raise(Counter counter, string label, double now)
    {
        double before = _seen.GetValueOrDefault((counter, label));
        double rise = now >= before ? now - before : now;
        _seen[(counter, label)] = now;
        if (rise > 0)
        {
            (label.Length == 0 ? (ICounter)counter : counter.WithLabels(label)).Inc(rise);
        }
    }

    /// <summary>Shows a label no more.</summary>
    /// <param name="counter">The counter.</param>
    /// <param name="label">The value of its label.</param>
    public void Remove(Counter counter, string label)
    {
        counter.RemoveLabelled(label);
        _seen.Remove((counter, label));
    }
}
