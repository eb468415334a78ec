using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Ranks the replicas for remote reads: responsive before slow, near before far, then this zone first. Ties keep the order of
/// the placement. Any thread may choose.</summary>
internal sealed class ReplicaChoice(ReadOptions options, LeaseTable table)
{
    /// <summary>Smaller differences between round trips are noise.</summary>
    private const long JitterMilliseconds = 10;

    private volatile Dictionary<ushort, LeaseSource> _sources = [];
    private volatile OwnerTable _owners = OwnerTable.Empty;
    private ClusterView? _view;

    public IEnumerable<LeaseSource> All => _sources.Values;

    /// <summary>Finds or adds a peer; on the protocol's thread.</summary>
    public LeaseSource Of(ushort node)
    {
        if (!_sources.TryGetValue(node, out LeaseSource? source))
        {
            source = new LeaseSource(node, table.Now) { IsInOtherZone = IsInOtherZone(node) };
            _sources = new Dictionary<ushort, LeaseSource>(_sources) { [node] = source };
        }

        return source;
    }

    public void Follow(ClusterView view)
    {
        (_view, _owners) = (view, view.Owners);
        foreach (LeaseSource source in All)
        {
            source.IsInOtherZone = IsInOtherZone(source.Node);
        }
    }

    public void Tick(RegionPeers peers, IStreamProgress streams)
    {
        foreach (PeerHoldings peer in peers.All)
        {
            LeaseSource source = Of(peer.Node);
            source.RoundTrip = streams.RoundTripTo(peer.Node);
            source.Holding = peer is { IsServing: true, Lacks: null } ? peer.Holding : null;
            source.SetStalled(peer.LacksSinceFull is not null);
        }
    }

    /// <summary>How long to wait for a replica before also asking the next.</summary>
    public long HedgeAfter(LeaseSource source) =>
        Math.Min(options.NextOwnerMilliseconds, Math.Max(options.HedgeMilliseconds, 3 * source.RoundTrip));

    /// <summary>Avoids a replica for a while because it has missed that deadline.</summary>
    public void Demote(LeaseSource source) => source.SlowUntil = table.Now + options.SilenceMilliseconds;

    /// <summary>Whether one replica answers clearly faster than another.</summary>
    public bool IsFaster(LeaseSource one, LeaseSource other) =>
        IsSlow(one) == IsSlow(other) ? (2 * one.RoundTrip) + JitterMilliseconds < other.RoundTrip : IsSlow(other);

    public bool IsBetter(LeaseSource one, LeaseSource other) =>
        IsFaster(one, other) || (other.IsInOtherZone && !one.IsInOtherZone && !IsFaster(other, one));

    /// <summary>The best owner that serves a partition and has caught up; null for none.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="prefersCoordinator">Whether the first owner is passed over only for being slow.</param>
    /// <param name="asked">Replicas that win a tie, because a message costs more than its keys.</param>
    public LeaseSource? Nearest(ushort partition, bool prefersCoordinator = false, List<LeaseSource>? asked = null)
    {
        LeaseSource? best = null;
        foreach (ushort node in _owners.Of(partition))
        {
            if (_sources.GetValueOrDefault(node) is { IsConnected: true, Holding: { } holding } source &&
                holding.Held.Contains(partition) && holding.Whole.Contains(partition) &&
                (best is null || (prefersCoordinator ? IsFaster(source, best) : IsBetter(source, best) || WinsTie(source, best, asked))))
            {
                best = source;
            }
        }

        return best;
    }

    private bool WinsTie(LeaseSource one, LeaseSource other, List<LeaseSource>? asked) =>
        asked is not null && !asked.Contains(other) && asked.Contains(one) && !IsBetter(other, one);

    private bool IsSlow(LeaseSource source) => source.IsStalled || source.SlowUntil > table.Now;

    private bool IsInOtherZone(ushort node) => _view?.Find(node)?.Zone != _view?.Self.Zone;
}
