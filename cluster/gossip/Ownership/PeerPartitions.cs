using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>What comparisons with one peer are about: only who has a copy of a partition can tell what was deleted there.
/// </summary>
internal sealed class PeerPartitions(
    PeerHoldings peer, PartitionKeeper keeper, IncomingTransfers incoming, OutgoingTransfers outgoing,
    IPartitionHoldings holdings)
{
    private uint _epoch;

    /// <summary>The partitions that may be shared.</summary>
    public PartitionSet Here => holdings.Held.Union(incoming.Partitions);

    /// <summary>See <see cref="PartitionKeeper.HasHoles"/>.</summary>
    public bool HasHoles => keeper.HasHoles;

    /// <summary>See <see cref="PartitionKeeper.IsNewcomer"/>.</summary>
    public bool IsNewcomer => keeper.IsNewcomer;

    /// <summary>Whether the peer may have written at copies.</summary>
    public bool MayOffer => keeper.TracksHoldings;

    /// <summary>See <see cref="PeerHoldings.IsAwaited"/>.</summary>
    public bool IsAwaited => peer.IsAwaited;

    /// <summary>The partitions that both nodes hold. Null while any may need a comparison although it has not changed: it is incoming,
    /// given up, urgent, requested or hollow.</summary>
    public PartitionSet? Settled => incoming.Partitions.Count == 0 && !keeper.IsCatchingUp && !NeedsVectors && !peer.IsRepairRequested &&
        peer.Holding?.Kept.Equals(peer.Held) == true && holdings.Held.IsWithin(keeper.Holding.Whole)
            ? holdings.Held.Intersect(peer.Held)
            : null;

    private bool NeedsVectors => keeper.IsLevelling || peer.RepairOwed is not null;

    /// <summary>The peer is about to be asked.</summary>
    public void BeginRound() => (_epoch, peer.IsAwaited) = (peer.Epoch, false);

    /// <summary>Whether the peer's copy of a partition is compared with this node's.</summary>
    public bool IsShared(ushort partition) => holdings.IsHeld(partition)
        ? peer.Keeps(partition)
        : incoming.DonorOf(partition) == peer.Node;

    /// <summary>Whether this node answers the peer's questions about a partition.</summary>
    public bool Serves(ushort partition) => keeper.Holding.Kept.Contains(partition);

    /// <summary>What the peer is told to be applied in a partition. For any vector it has to look at each key that is missing here,
    /// which may have been deleted. Stray keys need none: they keep their removals.</summary>
    public VersionVector VectorToTell(ushort partition, VersionVector applied) =>
        keeper.HasOnlyStrays(partition, applied) ? new VersionVector() : applied;

    /// <summary>Whether this node gives a partition up, or offers it, and the peer, which keeps it, has not got all of it.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="version">The version this node's has.</param>
    public bool Owes(ushort partition, long version) => peer.Holds(partition) && outgoing.IsOwed(peer, partition, version);

    /// <summary>Whether the peer gives a partition up: nobody will hear later what it knows of it now.</summary>
    public bool IsGivenUp(ushort partition) => peer.Keeps(partition) && !peer.Holds(partition);

    /// <summary>Whether a partition is not complete without the peer.</summary>
    public bool IsUrgent(ushort partition) => incoming.Contains(partition) ||
        ((keeper.IsCatchingUp || NeedsVectors) && !peer.IsCompared(partition) &&
            peer.Holds(partition) && holdings.IsHeld(partition));

    /// <summary>Whether an operator waits for a partition to be compared. Unlike an urgent one, it does not overtake the streams.</summary>
    public bool IsRequested(ushort partition) => peer.IsRepairRequested && peer.Holds(partition) && !peer.IsCompared(partition);

    /// <summary>Whether the peer's applied vector of a partition covers all that streams have brought it.</summary>
    public bool IsWholeThere(ushort partition) => peer.Holding?.Whole.Contains(partition) == true;

    /// <summary>Whether a hole is open that the peer's applied vector may close.</summary>
    /// <remarks>An incoming partition takes its first donor's vector even without one. Streams that replay old writes out of order
    /// would bring back what a blind write or expiry had removed.</remarks>
    public bool IsHollow(ushort partition) => incoming.Contains(partition)
        ? !incoming.IsWhole(partition) || !keeper.Peers.Any(donor => donor.IsCompared(partition))
        : !keeper.Holding.Whole.Contains(partition) || (NeedsVectors && IsUrgent(partition));

    /// <summary>How often this node has dropped a partition.</summary>
    public int DropsOf(ushort partition) => outgoing.DropsOf(partition);

    /// <summary>A partition was found to be like the peer's, or was made so.</summary>
    public void Agree(ushort partition, long now)
    {
        if (_epoch == peer.Epoch && peer.Holds(partition) && !peer.IsCompared(partition))
        {
            peer.SetCompared(partition, true);
            NoteBrought(now);
        }
    }

    /// <summary>The peer has brought something that this node lacked.</summary>
    public void NoteBrought(long now) => peer.BroughtAt = now;

    /// <summary>The peer compared a partition with this node's and found it the same, or joined all of it.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="version">The version this node's had, or an earlier one.</param>
    /// <param name="written">Up to when it had all that this node wrote.</param>
    public void Confirm(ushort partition, long version, Stamp written)
    {
        if (peer.Holds(partition))
        {
            outgoing.Confirm(peer, partition, version, written);
        }
    }
}
