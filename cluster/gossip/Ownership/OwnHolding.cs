using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>What this node tells its peers it has of the partitions.</summary>
internal sealed class OwnHolding(
    IReplica replica, OutgoingTransfers outgoing, Queue<Outgoing> outbox)
{
    private readonly RecordWriter _message = new();

    /// <summary>As of the last look.</summary>
    public Holding Holding { get; private set; } = Holding.Everything;

    /// <summary>Grows with every change.</summary>
    public uint Version { get; private set; } = 1;

    /// <summary>Grows when partitions come or go.</summary>
    public uint Moves { get; private set; }

    /// <summary>Looks at what is here.</summary>
    /// <returns>Whether it is something else than before.</returns>
    public bool Update(IEnumerable<PeerHoldings> peers)
    {
        Holding now = Look(peers);
        if (now == Holding)
        {
            return false;
        }

        Moves += now.HasSameCopies(Holding) ? 0u : 1;
        Holding = now;
        Version++;
        return true;
    }

    public void Tell(ushort node, bool isSharded, bool claimsNothing)
    {
        _message.Clear();
        new HoldingMessage(Version, claimsNothing ? Holding.Nothing : Holding) { IsSharded = isSharded }.Write(_message);
        outbox.Enqueue(new Outgoing(node, Lane.Prompt, _message.ToArray()));
    }

    public void TellAtRest(ushort node)
    {
        _message.Clear();
        new AtRestMessage(Version, replica.Journal.End).Write(_message);
        outbox.Enqueue(new Outgoing(node, Lane.Prompt, _message.ToArray()));
    }

    private Holding Look(IEnumerable<PeerHoldings> peers)
    {
        PartitionSet held = replica.Holdings.Held;
        PartitionSet attached = replica.Holdings.Attached.Intersect(held);
        Origin[] writers = [.. peers.Where(peer => peer is { IsConnected: true, Origin: not null }).Select(peer => peer.Origin!.Value)];
        PartitionSet even = replica.Partitions.IsUneven ? PartitionSet.None : attached;
        return new Holding(
            held,
            held.Union(outgoing.Migrating).Union(outgoing.OfferedHints),
            even.Union(held.Except(even).Filter(partition => replica.Holdings.IsWhole(partition, writers))),
            attached);
    }
}
