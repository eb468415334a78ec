using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Hears what happens to keys held elsewhere, while clients of this node want to know. It listens to one holder
/// of each partition, and stays with it as long as it can: a change of holders may lose an event, or repeat one.</summary>
internal sealed class EventListener(IReplica replica, PartitionKeeper partitions, Queue<Outgoing> outbox)
{
    private readonly SortedDictionary<ushort, EventInterest> _told = [];
    private KeyEventKinds _kinds;
    private HolderMap? _holders;

    /// <summary>A peer is connected that tells of events.</summary>
    public void Connect(ushort node) => (_told[node], _holders) = (EventInterest.None, null);

    public void Disconnect(ushort node)
    {
        _told.Remove(node);
        _holders = null;
    }

    public void Take(ushort node, ref RecordReader reader)
    {
        EventInterest interest = _told.GetValueOrDefault(node, EventInterest.None);
        while (reader.Remaining > 0)
        {
            if (EventsMessage.ReadNext(ref reader) is var happened && interest.Covers(happened))
            {
                replica.Copies.Notify(happened);
            }
        }
    }

    public void Tick()
    {
        KeyEventKinds kinds = partitions.IsPartial ? replica.Copies.WantedEvents : KeyEventKinds.None;
        if (kinds != _kinds || (kinds != KeyEventKinds.None && !ReferenceEquals(_holders, partitions.Holders)))
        {
            (_kinds, _holders) = (kinds, partitions.Holders);
            Divide(kinds == KeyEventKinds.None ? PartitionSet.None : PartitionSet.All.Except(replica.Holdings.Held));
        }
    }

    private void Divide(PartitionSet wanted)
    {
        (ushort Node, PartitionSet Kept)[] peers =
        [
            .. partitions.Peers.Where(peer => _told.ContainsKey(peer.Node))
                .Select(peer => (peer.Node, _told[peer.Node].Partitions.Intersect(wanted).Intersect(peer.Held))),
        ];
        PartitionSet rest = peers.Aggregate(wanted, (left, peer) => left.Except(peer.Kept));
        foreach ((ushort node, PartitionSet kept) in peers)
        {
            PartitionSet share = kept.Union(rest.Filter(partition => partitions.IsHeldBy(node, partition)));
            EventInterest interest = share.Count == 0 ? EventInterest.None : new EventInterest(_kinds, share);
            rest = rest.Except(share);
            if (interest != _told[node])
            {
                _told[node] = interest;
                outbox.Enqueue(new Outgoing(node, Lane.Prompt, interest.Write()));
            }
        }
    }
}
