namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>The round-trip time to each connected peer: the median of three samples, so that one pause or clock step has no effect.
/// </summary>
internal sealed class RoundTripTimes
{
    private readonly Dictionary<ushort, (long Oldest, long Previous, long Newest)> _samples = [];

    /// <summary>Milliseconds; 0 before the first sample.</summary>
    public long To(ushort node)
    {
        (long a, long b, long c) = _samples.GetValueOrDefault(node);
        return Math.Clamp(c, Math.Min(a, b), Math.Max(a, b));
    }

    public void Add(ushort node, long sample) =>
        _samples[node] = _samples.TryGetValue(node, out (long Oldest, long Previous, long Newest) last)
            ? (last.Previous, last.Newest, sample)
            : (sample, sample, sample);

    public void Forget(ushort node) => _samples.Remove(node);
}
