using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Finds the peers that may write to some keys, as far as this node knows: replicas, and holders of its write permits.</summary>
internal sealed class LockParticipants(IReplica replica, ReadOptions options, RegionPeers peers, WritePermits permits)
{
    private readonly Dictionary<ushort, PartitionSet> _held = [];

    /// <summary>Partitions that have just lost a replica, and with it the record of its permits.</summary>
    private readonly Queue<(PartitionSet Partitions, long Until)> _unsettled = new();

    public void Tick(long now)
    {
        Follow(replica.Origin.Node, replica.Holdings.Held, now);
        foreach (PeerHoldings peer in peers.All)
        {
            Follow(peer.Node, peer.Held, now);
        }

        while (_unsettled.TryPeek(out (PartitionSet Partitions, long Until) oldest) && now >= oldest.Until)
        {
            _unsettled.Dequeue();
        }
    }

    public void Disconnect(ushort node, long now) => Follow(node, PartitionSet.None, now);

    public IEnumerable<ushort> Of(LockRequest request)
    {
        bool involvesAll = Array.Exists(request.Partitions, HasUnknownWriters);
        return peers.All.Where(peer => involvesAll || IsReplica(peer, request) || HasPermit(peer, request)).Select(static peer => peer.Node);
    }

    private void Follow(ushort node, PartitionSet held, long now)
    {
        PartitionSet before = _held.GetValueOrDefault(node, PartitionSet.None);
        if (!ReferenceEquals(before, held))
        {
            _held[node] = held;
            if (!before.IsWithin(held))
            {
                _unsettled.Enqueue((before.Except(held), now + options.SilenceMilliseconds));
            }
        }
    }

    private bool HasUnknownWriters(ushort partition) => _unsettled.Any(lost => lost.Partitions.Contains(partition)) ||
        !(replica.Holdings.IsHeld(partition) || Array.Exists(peers.All, peer => peer.Holds(partition)));

    /// <summary>An owner counts before it reports the partition, and a former one until it has handed everything over.</summary>
    private bool IsReplica(PeerHoldings peer, LockRequest request) => peer.Holding is null ||
        Array.Exists(request.Partitions, partition => peer.Keeps(partition) || peers.View?.Owners.Owns(partition, peer.Node) == true);

    private bool HasPermit(PeerHoldings peer, LockRequest request) => options.Fault != ReadFault.IgnorePermits && (request.Keys is null
        ? Array.Exists(request.Partitions, partition => HasPermit(peer, partition, key: null))
        : Array.Exists(request.Keys, key => HasPermit(peer, WritePermits.PartitionOf(key), key)));

    /// <summary>A permit counts until every replica has applied all that can have been written under it.</summary>
    private bool HasPermit(PeerHoldings peer, ushort partition, ulong? key)
    {
        Stamp end = permits.EndOf(peer.Node, partition, key);
        return end > Stamp.Zero && (peer.Origin is not { } writer || replica.History.AppliedOf(writer) < end ||
            Array.Exists(peers.All, other => other.Holds(partition) && other.AppliedOf(partition, writer) < end));
    }
}
