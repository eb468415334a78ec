using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Those who give leases, and which of them to ask for a partition.</summary>
internal sealed class LeaseSources(IReplica replica, ReadOptions options, ReplicaChoice replicas, PartitionKeeper partitions)
{
    private ClusterView? _view;

    public IEnumerable<LeaseSource> All => replicas.All;

    public ReplicaChoice Replicas => replicas;

    public void Follow(ClusterView view) => _view = view;

    public LeaseSource Of(ushort node) => replicas.Of(node);

    /// <summary>Who can be asked for a partition: owners that hold it, then others that do, such as those that owned it
    /// until just now. Who holds what may not be known yet; then the owners must know.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="current">The key's present replica. It stays first unless it is slow, because another one may lag behind it.</param>
    public Queue<ushort> ToAsk(ushort partition, LeaseSource? current = null)
    {
        List<ushort> nodes = CandidatesFor(partition);
        var ordered = new Queue<ushort>(nodes.Count);
        while (nodes.Count > 0)
        {
            LeaseSource best = current is not null && nodes.Contains(current.Node) ? current : Of(nodes[0]);
            foreach (ushort node in nodes)
            {
                best = (best == current ? replicas.IsFaster(Of(node), best) : replicas.IsBetter(Of(node), best)) ? Of(node) : best;
            }

            nodes.Remove(best.Node);
            ordered.Enqueue(best.Node);
        }

        return ordered;
    }

    private List<ushort> CandidatesFor(ushort partition)
    {
        var asked = new List<ushort>(4);
        if (_view is null)
        {
            return asked;
        }

        AddOwners(mustHold: true);
        foreach (PeerHoldings peer in partitions.Peers)
        {
            Add(peer.Node, mustHold: true);
        }

        if (asked.Count == 0)
        {
            AddOwners(mustHold: false);
        }

        return asked;

        void AddOwners(bool mustHold)
        {
            foreach (ushort node in _view.Owners.Of(partition))
            {
                Add(node, mustHold);
            }

            foreach (ushort node in _view.Sources.Of(partition))
            {
                Add(node, mustHold);
            }
        }

        void Add(ushort node, bool mustHold)
        {
            if (node != replica.Origin.Node && !asked.Contains(node) && Of(node).IsConnected &&
                (!mustHold || partitions.IsHeldBy(node, partition)))
            {
                asked.Add(node);
            }
        }
    }

    /// <summary>Whether an owner may answer that what is here of a key is the same as its own. That answer has no vector, so its
    /// reports must say that it has all that was let go of here: both may lack this node's share of a counter.</summary>
    public bool MayConfirm(LeaseSource owner, ushort partition) =>
        partitions.OwnWritesAt(owner.Node, partition) >= replica.Copies.DroppedThrough(partition);

    /// <summary>Up to when it makes sense to look for owners of a partition: not where all are long gone.</summary>
    public long PatienceFor(ushort partition, long now)
    {
        bool isHopeless = _view is { } view && view.Owners.Of(partition).ToArray()
            .Where(node => node != replica.Origin.Node)
            .All(node => Of(node) is { IsConnected: false } source && now - source.GoneAt >= options.PatienceMilliseconds);
        return isHopeless ? now : now + options.PatienceMilliseconds;
    }
}
