using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>One wait of a node that leaves: until the others have what it holds and what it wrote, and have that on their
/// disks. It may never come back, and they may lose power together.</summary>
internal sealed class Departure(Replicator replicator, PartitionKeeper keeper)
{
    private SyncWait? _disks;

    /// <summary>Whether the others may be told that this node has left: they wait for nothing of such a one.</summary>
    public bool IsDispensable => replicator.IsDispensable && (!keeper.IsPartial || _disks is { IsOver: true });

    /// <summary>Goes on waiting.</summary>
    /// <returns>Whether the node may go, as far as what was written before the wait is concerned.</returns>
    public bool Look()
    {
        // When all leave, those that are still here count as the owners of partitions that they will never have.
        if (!keeper.MayStop || !(keeper.AreAllLeaving ? replicator.IsStreamed : replicator.IsTakenIn))
        {
            return false;
        }

        if (_disks is null or { IsOver: false, IsBroken: true })
        {
            _disks = replicator.AskToSync();
        }

        return _disks.IsOver;
    }
}
