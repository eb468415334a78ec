using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>This node's claim to one role. It holds a partition once every peer has granted it since placement assigned it here.
/// </summary>
/// <param name="role">The role.</param>
/// <param name="home">Its <see cref="Destination.Home"/>.</param>
/// <param name="node">The node.</param>
/// <param name="advance">Advances the whole protocol after a reply.</param>
/// <param name="logger">Receives warnings.</param>
internal sealed class RoleClaim(Role role, string? home, IHandoffNode node, Action<long> advance, ILogger logger)
{
    private Dictionary<ushort, Peer> _peers = [];
    private volatile PartitionSet _held = PartitionSet.None;
    private long _since;

    public Role Role => role;

    public string? Home => home;

    /// <summary>The partitions that placement assigns to this node.</summary>
    public PartitionSet Assigned { get; private set; } = PartitionSet.None;

    /// <summary>The subset whose handoff is complete. Any thread may read it.</summary>
    public PartitionSet Held => _held;

    public bool IsPending => _held.Count < Assigned.Count;

    public void Assign(PartitionSet assigned, long now)
    {
        // A new peer may be from the other side of a network partition, which had its own holder of the role.
        bool isRenewed = UpdatePeers() && role != Role.PartitionCoordinator;
        _since = isRenewed || !assigned.IsWithin(Assigned) ? now : _since;
        Assigned = assigned;
        _held = isRenewed ? PartitionSet.None : _held.Intersect(assigned);
        foreach (Peer peer in _peers.Values)
        {
            (peer.Granted, peer.Requested) = (peer.Granted.Intersect(assigned), peer.Requested?.Intersect(assigned));
        }
    }

    public void Tick(long now)
    {
        if (!IsPending)
        {
            return;
        }

        UpdatePeers();
        PartitionSet pending = Assigned.Except(_held);
        PartitionSet granted = pending;
        foreach ((ushort number, Peer peer) in _peers)
        {
            PartitionSet missing = pending.Except(peer.Granted);
            if (missing.Count > 0 && now - _since >= Limits.CoordinatorDisagreementMillisecondsMax && CanBypass(peer))
            {
                logger.LogWarning("Assuming a network partition: node {Node} did not complete the coordinator handoff in time", number);
                peer.Granted = Assigned;
            }
            else if (missing.Count > 0 && peer.Requested is null && now >= peer.RetryAt)
            {
                peer.Requested = missing;
                node.Send(number, new ClaimRequest(role, node.Self, missing) { Home = home }, (reply, at) => Receive(peer, reply, at));
            }

            granted = granted.Intersect(peer.Granted);
        }

        _held = _held.Union(granted);
    }

    /// <summary>The global coordinator never takes silence for consent, nor overrules a rival that it can reach.</summary>
    private bool CanBypass(Peer peer) => role != Role.GlobalCoordinator || peer.LastReply.Answer == HandoffAnswer.Unsupported ||
        (peer.LastReply.Coordinator is { } rival && !_peers.ContainsKey(rival));

    private void Receive(Peer peer, HandoffReply reply, long now)
    {
        if (reply.Answer == HandoffAnswer.Yes || (reply.Answer == HandoffAnswer.Unsupported && role != Role.GlobalCoordinator))
        {
            peer.Granted = peer.Granted.Union(peer.Requested!);
        }
        else
        {
            peer.RetryAt = now + Limits.HandoffRetryMilliseconds;
        }

        (peer.Requested, peer.LastReply) = (null, reply);
        advance(now);
    }

    /// <returns>Whether there is a new one.</returns>
    private bool UpdatePeers()
    {
        Dictionary<ushort, Peer> known = _peers;
        _peers = node.PeersOf(role).ToDictionary(static number => number, number => known.GetValueOrDefault(number) ?? new Peer());
        return !_peers.Keys.All(known.ContainsKey);
    }

    private sealed class Peer
    {
        public PartitionSet Granted { get; set; } = PartitionSet.None;

        /// <summary>The partitions of the request in flight that have stayed assigned; null if there is no such request.</summary>
        public PartitionSet? Requested { get; set; }

        public HandoffReply LastReply { get; set; }

        public long RetryAt { get; set; }
    }
}
