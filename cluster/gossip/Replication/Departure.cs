using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>One wait of a node that leaves: until the others have what it holds and what it wrote, and have that on their
/// disks. It may never come back, and they may lose power together.</summary>
internal sealed class Departure(Replicator replicator, PartitionKeeper keeper)
{
    private SyncWait? _disks;
    private bool _hasAskedForRepair;

    /// <summary>Whether the others may be told that this node has left: they wait for nothing of such a one.</summary>
    public bool IsDispensable => replicator.IsDispensable && (!keeper.TracksHoldings || _disks is { IsOver: true });

    /// <summary>Whether the writes from before the wait are on the disk of a node that stays. The wait also ends without that, when no
    /// such node is connected, so that an isolated node can stop.</summary>
    public bool IsHandedOver => replicator.IsDispensable && _disks is { IsOver: true, HasActivePeer: true };

    /// <summary>Goes on waiting.</summary>
    /// <returns>Whether the node may go, as far as what was written before the wait is concerned.</returns>
    public bool Look()
    {
        // When all leave, those that are still here count as the owners of partitions that they will never have.
        if (!keeper.MayStop || !(keeper.AreAllLeaving ? replicator.IsStreamed : replicator.IsTakenIn))
        {
            return false;
        }

        if (keeper.IsRegionClosing && !TryRepairOtherRegions())
        {
            _disks = null;
            return false;
        }

        if (_disks is null or { IsOver: false, IsBroken: true })
        {
            _disks = replicator.AskToSync();
        }

        // A lagging region delays the end of the drain, but not IsDispensable: it can repair against the successors.
        return _disks.IsOver && replicator.IsStreamed;
    }

    private bool TryRepairOtherRegions()
    {
        if (!_hasAskedForRepair)
        {
            _hasAskedForRepair = true;
            keeper.FinalRepair.Reset();
        }

        return keeper.FinalRepair.TryComplete([.. keeper.Peers.Where(peer => peer is { IsConnected: true, IsInOtherRegion: true, IsServing: true })]);
    }
}
