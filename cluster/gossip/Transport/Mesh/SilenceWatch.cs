namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>
/// Detects a silent peer sooner than its keep-alives allow, whatever the peer's own settings are: the connection sends a ping after
/// each check that finds silence. A late check counts as one interval, so a node that was starved of CPU time does not blame its peers.
/// </summary>
internal sealed class SilenceWatch
{
    /// <summary>The longest time between two checks. An idle connection carries a keep-alive at least at every second check.</summary>
    public static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(1);

    /// <summary>The shortest timeout that works without pings.</summary>
    public static readonly TimeSpan KeepAliveTimeout = 3 * IntervalMax;

    private const int ChecksPerTimeout = 5;

    private TimeSpan _silence;

    /// <summary>The time between checks for a timeout.</summary>
    public static TimeSpan IntervalFor(TimeSpan timeout) => timeout < KeepAliveTimeout ? timeout / ChecksPerTimeout : IntervalMax;

    /// <summary>Records a check.</summary>
    /// <param name="hasHeard">Whether anything has arrived since the last one.</param>
    /// <param name="elapsed">The time since the last one.</param>
    /// <param name="timeout">The permitted silence.</param>
    /// <returns>Whether it is exceeded.</returns>
    public bool HasTimedOut(bool hasHeard, TimeSpan elapsed, TimeSpan timeout)
    {
        TimeSpan interval = IntervalFor(timeout);
        _silence = hasHeard ? TimeSpan.Zero : _silence + (elapsed < interval ? elapsed : interval);

        // On average, the silence began half an interval before the last check that heard something.
        return _silence + (interval / 2) >= timeout;
    }
}
