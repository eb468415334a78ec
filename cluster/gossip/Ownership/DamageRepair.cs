using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>Has a damaged partition discarded once a peer holds it intact, and has on its disk all writes that this node has seen there.
/// After the restart it is an incoming partition.</summary>
/// <remarks>The status that asks a peer to sync also names this node's damage, and the answer names the peer's. So two damaged replicas
/// never rely on each other.</remarks>
internal sealed class DamageRepair(IReplica replica, OutgoingTransfers outgoing, OwnershipOptions options)
{
    /// <summary>A peer has to reach a vector within this time. Later writes count on their writers' journals, which are not kept for ever.</summary>
    private const long VectorMilliseconds = 10_000;

    private Dictionary<ushort, Search> _searches = [];
    private long _lookAt;

    public void Tick(PeerHoldings[] peers, long now)
    {
        PartitionSet damaged = replica.Holdings.Damaged;
        if (now < _lookAt || damaged.Count + _searches.Count == 0)
        {
            return;
        }

        _lookAt = now + options.LookMilliseconds;
        _searches = damaged.Members.ToDictionary(static partition => partition, partition => Advance(partition, peers, now));
        replica.Holdings.DiscardAtRestart(damaged.Filter(partition => _searches[partition].Found is { Sync.IsOver: true }));
    }

    private static bool IsIntact(PeerHoldings peer, ushort partition) => peer.Holds(partition) && !peer.Damaged.Contains(partition);

    private Search Advance(ushort partition, PeerHoldings[] peers, long now)
    {
        if (!_searches.TryGetValue(partition, out Search? search) ||
            (search.Found is var (donor, sync) ? sync.IsBroken || !IsIntact(donor, partition) : now - search.Since >= VectorMilliseconds))
        {
            search = new Search(replica.Partitions.SeenIn(partition), now);
            search.Required.Join(outgoing.OwnPast());
        }

        return search.Found is null && Array.Find(peers, peer => IsIntact(peer, partition) && peer.Covers(partition, search.Required)) is { } found
            ? search with { Found = (found, new SyncWait(found)) }
            : search;
    }

    /// <summary>The search for a peer that has applied a vector.</summary>
    private sealed record Search(VersionVector Required, long Since, (PeerHoldings Donor, SyncWait Sync)? Found = null);
}
