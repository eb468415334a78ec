using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Membership;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Adapts the sessions with other regions to their round-trip times, and measures each region's lag.</summary>
internal sealed class RegionLinks(IReplica replica, ReplicationOptions options, RoundTripTimes roundTrips)
{
    private Region[] _regions = [];

    public void Follow(ClusterView view, IReadOnlyDictionary<ushort, PeerSession> sessions, long now)
    {
        foreach (PeerSession session in sessions.Values)
        {
            session.IsInOtherRegion = view.IsInOtherRegion(session.Node);
        }

        _regions = view.Regions.All(name => name.Length == 0) ? [] :
        [
            .. view.Regions.Select(name => new Region(
                name,
                IsOwn: name == view.Self.Region,
                [.. view.Members.Where(m => m.Region == name && !m.IsSelf && m.State != MemberState.Left).Select(m => sessions[m.Origin.Node])],
                Array.Find(_regions, known => known.Name == name)?.Lag ?? new RegionLag(replica.Journal.End.Position, now))),
        ];
    }

    public void Update(long now)
    {
        int members = 1 + _regions.Sum(region => region.Peers.Length);
        foreach (Region region in _regions.Where(region => !region.IsOwn))
        {
            foreach (PeerSession peer in region.Peers)
            {
                peer.Sender.RoundTrip = roundTrips.To(peer.Node);
                peer.Sender.WindowScale = peer.Server.WindowScale = peer.Relay.WindowScale =
                    options.WindowScale(peer.Sender.RoundTrip, members - region.Peers.Length);
            }

            long? acknowledged = region.Peers.Where(peer => peer.Sender.IsStreaming).Min(peer => (long?)peer.Sender.Acknowledged);
            region.Lag.Sample(replica.Journal.End.Position, acknowledged, now);
        }
    }

    /// <summary>The metrics of each region; none if no region has a name.</summary>
    public IEnumerable<ClusterFigure> ReadFigures() => _regions.SelectMany(
        FiguresOf, (region, figure) => figure with { Region = RegionClaim.LabelOf(region.Name) });

    private IEnumerable<ClusterFigure> FiguresOf(Region region)
    {
        int self = region.IsOwn ? 1 : 0;
        PeerSession[] connected = Array.FindAll(region.Peers, peer => peer.IsConnected);
        yield return new("region_members", "Members of a region that have not left.", self + region.Peers.Length);
        yield return new("region_members_connected", "Members of a region that this node is connected to, including itself.", self + connected.Length);
        if (!region.IsOwn)
        {
            yield return new("region_lag_seconds", "How far another region is behind this node; grows while it is unreachable.",
                region.Lag.Milliseconds / 1000.0);
            yield return new("region_lag_bytes", "Journal bytes of this node that another region has not acknowledged.", region.Lag.Bytes);
            yield return new("region_round_trip_seconds", "Mean round-trip time to the connected members of another region.",
                connected.Select(peer => roundTrips.To(peer.Node)).DefaultIfEmpty().Average() / 1000);
        }
    }

    private sealed record Region(string Name, bool IsOwn, PeerSession[] Peers, RegionLag Lag);
}
