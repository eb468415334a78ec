using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>The probes and answers of one connection. All times are this node's, so no clock skew affects them.</summary>
/// <param name="connectedAt">Milliseconds.</param>
/// <param name="cursor">This node's position in the peer's journal at that time.</param>
internal sealed class ProbedPeer(long connectedAt, long cursor)
{
    /// <summary>With more answers outstanding the newest one is replaced, which overestimates the lag.</summary>
    private const int PendingMax = 600;

    private readonly List<ProbeAnswerMessage> _pending = [];
    private long? _answeredThrough;
    private long _probeReceivedAt;

    public long CursorAtConnect => cursor;

    public bool HasAnswered => _answeredThrough is not null;

    /// <summary>This node has all that the peer had at this time; null until it has applied the first answer.</summary>
    public long? ConfirmedAt { get; private set; }

    /// <summary>The time from the last applied answer to the latest one. It does not grow while the peer is silent.</summary>
    public long Lag => (_answeredThrough ?? connectedAt) - (ConfirmedAt ?? connectedAt);

    /// <summary>The peer's latest probe.</summary>
    public ProbeMessage? Probe { get; private set; }

    public void Receive(ProbeMessage probe, long now) => (Probe, _probeReceivedAt) = (probe, now);

    public void Receive(ProbeAnswerMessage answer, long now)
    {
        if (answer.ProbedAt < (_answeredThrough ?? connectedAt) || answer.ProbedAt > now)
        {
            return;
        }

        if (_pending.Count == PendingMax)
        {
            _pending.RemoveAt(PendingMax - 1);
        }

        _pending.Add(answer);
        _answeredThrough = answer.ProbedAt;
    }

    /// <summary>Confirms the answers whose vectors this node has applied.</summary>
    public void Confirm(Func<VersionVector, bool> isApplied)
    {
        while (_pending.Count > 0 && isApplied(_pending[0].Applied))
        {
            ConfirmedAt = _pending[0].ProbedAt;
            _pending.RemoveAt(0);
        }
    }

    /// <summary>The progress that the peer has reported, with the time since then added to its staleness.</summary>
    public ProbedRegion? ProgressWith(string region, long now) =>
        Probe?.Find(region) is { } progress ? progress with { Staleness = progress.Staleness + (now - _probeReceivedAt) } : null;
}
