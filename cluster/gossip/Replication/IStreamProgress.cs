using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>How far the streams between this node and its connected peers are, for what has to follow them.</summary>
internal interface IStreamProgress
{
    /// <summary>Waits for the peers' streams.</summary>
    CausalBarrier Barrier { get; }

    /// <summary>The origins of the connected peers in this region whose streams are being applied; a new list after every change.</summary>
    IReadOnlyList<Origin> ConnectedWriters { get; }

    /// <summary>The same for the peers in other regions.</summary>
    IReadOnlyList<Origin> WritersInOtherRegions => [];

    /// <summary>See <see cref="GapWatch.Nodes"/>.</summary>
    IReadOnlyList<ushort> NodesWithGaps => [];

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

    /// <summary>The smoothed round-trip time to a peer in milliseconds; 0 while it is unknown.</summary>
    long RoundTripTo(ushort node) => 0;

    /// <summary>See <see cref="GapWatch.CompleteReplicaOf"/>.</summary>
    ushort CompleteReplicaOf(ushort partition) => 0;

    /// <summary>Tells a peer with the next message how far this node's journal is.</summary>
    void Hurry(ushort node);
}
