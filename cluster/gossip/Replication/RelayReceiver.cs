using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Fetches the entries that no stream brings, as those of a crashed or unreachable node, from peers whose statuses cover them.
/// Each origin and each peer has at most one open request.
/// </summary>
/// <remarks>Repair would deliver the same writes key by key. It asks this class whether to wait.</remarks>
/// <param name="replica">This node.</param>
/// <param name="keeper">Knows the peers' partitions.</param>
/// <param name="options">The intervals.</param>
/// <param name="isNeeded">Whether an origin is to be relayed at a time, because its own stream does not deliver it.</param>
/// <param name="outbox">Receives the requests.</param>
internal sealed class RelayReceiver(
    IReplica replica, PartitionKeeper keeper, ReplicationOptions options, Func<Origin, long, bool> isNeeded, Queue<Outgoing> outbox)
{
    /// <summary>A source is dropped after so many of the longest intervals between statuses without an offer.</summary>
    private const int IdleStatuses = 3;

    private readonly List<RelaySource> _sources = [];
    private uint _lastId;

    /// <summary>Whether more than a window of some origin remains to be fetched.</summary>
    public bool IsLagging => _sources.Exists(static source => source is { IsLagging: true, IsRequesting: true });

    /// <summary>Adds a peer as a source of the origins of which it has more, unless a peer that is no farther away delivers them.</summary>
    public void Discover(PeerSession peer, long now)
    {
        if (peer is not { IsConnected: true, HasReported: true, Status: { } status })
        {
            return;
        }

        VersionVector own = replica.Applied;
        foreach ((Origin origin, Stamp stamp) in status.Applied.Entries)
        {
            if (stamp > own[origin] && origin.Node != peer.Node && isNeeded(origin, now) &&
                !_sources.Exists(source => source.Origin == origin &&
                    (source.Peer == peer || (source.Delivers(own) && (peer.IsInOtherRegion || !source.Peer.IsInOtherRegion)))) &&
                CanSupply(peer, replica.Relay.FindMissing(origin).Partitions))
            {
                _sources.Add(new RelaySource(peer, origin, replica, options, now));
            }
        }
    }

    public void Disconnect(PeerSession peer) => _sources.RemoveAll(source => source.Peer == peer);

    /// <inheritdoc cref="RelaySource.Expect"/>
    public void Expect(PeerSession peer, long now) => RequestAt(peer)?.Expect(now);

    public void Take(PeerSession peer, RelayBatchMessage batch, ReadOnlySpan<byte> entries, long now) => RequestAt(peer)?.Take(batch, entries, now);

    /// <summary>Whether a relay is expected to advance this node's vector for an origin.</summary>
    public bool Delivers(Origin origin, VersionVector own) => _sources.Exists(source => source.Origin == origin && source.Delivers(own));

    /// <summary>Whether a relay follows an origin as its stream would, and is expected to deliver what a peer has of it.</summary>
    public bool Follows(Origin origin, StatusMessage? peer) => peer is { HasGap: false } status && _sources.Exists(source =>
        source.Origin == origin && !source.HasFailed && (source.Delivers(replica.Applied) || status.Applied[origin] <= replica.Applied[origin]));

    /// <summary>Whether a relay has yet to deliver writes that a peer has, and that existed when the relay began.</summary>
    public bool IsCatchingUpWith(StatusMessage peer) => _sources.Exists(source =>
        !source.HasFailed && replica.Applied[source.Origin] < Stamp.Min(source.Target, peer.Applied[source.Origin]));

    /// <summary>Asks for an origin's entries without waiting for a status that offers more.</summary>
    public void Hurry(Origin origin) => _sources.ForEach(source => source.MayHaveMore |= source.Origin == origin && !source.HasFailed);

    public void Tick(long now)
    {
        if (_sources.Count > 0)
        {
            Advance(now);
        }
    }

    private void Advance(long now)
    {
        VersionVector own = replica.Applied;
        foreach (RelaySource source in _sources)
        {
            source.CheckTimeout(now);
            source.NeededAt = source.Offered > own[source.Origin] ? now : source.NeededAt;
        }

        _sources.RemoveAll(source => !isNeeded(source.Origin, now) ||
            (!source.IsRequesting && now - source.NeededAt > IdleStatuses * options.IdleStatusMilliseconds));

        // The best source of each origin. Failed ones take turns, and so do the origins of one peer.
        IEnumerable<RelaySource> best = _sources
            .Where(source => source.IsRequesting || source.MayHaveMore || source.NeededAt == now)
            .OrderBy(static source => (!source.IsRequesting, source.Failures, source.HasFailed ? source.DueAt : 0, source.Peer.IsInOtherRegion))
            .DistinctBy(static source => source.Origin)
            .OrderBy(static source => source.DueAt);
        foreach (RelaySource source in best.Where(source => now >= source.DueAt && RequestAt(source.Peer) is null))
        {
            Ask(source, now);
        }
    }

    private void Ask(RelaySource source, long now)
    {
        (Stamp after, PartitionSet partitions) = replica.Relay.FindMissing(source.Origin);
        if (CanSupply(source.Peer, partitions))
        {
            outbox.Enqueue(new Outgoing(source.Peer.Node, Lane.Prompt, source.Ask(++_lastId, after, partitions, now)));
        }
        else
        {
            source.Fail(now, isFinal: true);
        }
    }

    private RelaySource? RequestAt(PeerSession peer) => _sources.Find(source => source.Peer == peer && source.IsRequesting);

    /// <summary>One vector describes all of these partitions, so one peer must have them all. One that is being handed over must stay unchanged.</summary>
    private bool CanSupply(PeerSession peer, PartitionSet partitions) => partitions.Count > 0 && partitions.IsWithin(keeper.Wants.Partitions) &&
        keeper.Peers.Any(other => other.Node == peer.Node && other.Holding is { } holding && partitions.IsWithin(holding.Attached));
}
