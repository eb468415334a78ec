using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>How far the streams between this node and its connected peers are, for what has to follow them.</summary>
internal interface IStreamProgress
{
    /// <summary>Where this node's journal ends.</summary>
    long OwnEnd { get; }

    /// <summary>What this node has of a peer's journal.</summary>
    long TakenIn(ushort node);

    /// <summary>What a peer has of this node's journal.</summary>
    long AcknowledgedBy(ushort node);

    /// <summary>Where a peer's journal ended soon after the two were connected; -1 while it has not said so.</summary>
    long FirstEndOf(ushort node);

    /// <summary>Whether this node cannot take in what a peer writes, for want of room or because their clocks disagree. It
    /// refuses writes then as well.</summary>
    bool IsHeldUp(ushort node);

    /// <summary>The condition of every wait for a position in a peer's journal: it is not applied here yet, and can be.</summary>
    sealed bool IsPending(ushort node, long position) => TakenIn(node) < position && !IsHeldUp(node);

    /// <summary>Whether a node that is not connected is about to be; see <see cref="ExpectedPeers"/>.</summary>
    bool IsExpected(ushort node);

    /// <summary>The smoothed round-trip time to a peer in milliseconds; 0 while it is unknown.</summary>
    long RoundTripTo(ushort node) => 0;

    /// <summary>Supplies the causal barrier: it says whether all peers' writes up to a timestamp are applied, and requests missing ones.</summary>
    void UseBarrier(Func<Stamp, bool> awaitWriters)
    {
    }

    /// <summary>Tells a peer with the next message how far this node's journal is.</summary>
    void Hurry(ushort node);

    /// <summary>Tells a peer, if it is connected, that somebody waits for a place in its journal. A stream that has nothing for this
    /// node says only now and then how far it is.</summary>
    void AskFor(ushort node, long position);
}
