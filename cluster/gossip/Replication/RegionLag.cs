namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>How far another region is behind this node's journal. Its slowest connected member counts; while none is connected,
/// the lag grows with the clock.</summary>
/// <param name="position">The end of the journal when the region became known.</param>
/// <param name="knownAt">That time, in milliseconds.</param>
internal sealed class RegionLag(long position, long knownAt)
{
    /// <summary>With more samples outstanding the newest one is extended, which overestimates the lag.</summary>
    private const int SamplesMax = 4096;

    private readonly List<(long At, long End)> _unacknowledged = [];
    private long _acknowledged = position;
    private long _reachedAt = knownAt;

    /// <summary>The age of the oldest unacknowledged sample.</summary>
    public long Milliseconds { get; private set; }

    public long Bytes { get; private set; }

    /// <param name="end">The end of the journal.</param>
    /// <param name="acknowledged">The position that the region has acknowledged; null while it is unreachable.</param>
    /// <param name="now">Milliseconds.</param>
    public void Sample(long end, long? acknowledged, long now)
    {
        if (acknowledged is { } reached)
        {
            (_acknowledged, _reachedAt) = (reached, now);
        }

        if (_unacknowledged.Count == SamplesMax)
        {
            _unacknowledged[^1] = (_unacknowledged[^1].At, end);
        }
        else if (_unacknowledged.Count == 0 || _unacknowledged[^1].End < end)
        {
            _unacknowledged.Add((now, end));
        }

        _unacknowledged.RemoveAll(sample => sample.End <= _acknowledged);
        Milliseconds = now - Math.Min(_reachedAt, _unacknowledged.Count == 0 ? now : _unacknowledged[0].At);
        Bytes = Math.Max(0, end - _acknowledged);
    }
}
