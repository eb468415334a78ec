using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>Describes how far a joining node is. The percentage never falls, and stays below 100, which
/// is reported only once the node serves. Any thread may read the properties.</summary>
internal sealed class JoinProgress(IReplica replica, PartitionKeeper keeper, Replicator replicator, CatchUp catchUp)
{
    /// <summary>The first replica of a partition brings nearly all of its data; the comparisons with the others are quick.</summary>
    private const int TransferPercent = 90;
    private const int ComparisonPercent = 9;

    private const string MemberList = "the list of members";
    private const string Reports = "the first reports of the other members";

    private volatile int _percent;
    private volatile string _awaited = MemberList;
    private long _mostStreamBytes;

    public int Percent => _percent;

    public override string ToString() => $"{_percent} % done, waiting for {_awaited}";

    public void Update(ClusterView view)
    {
        if (catchUp.IsDone)
        {
            (_percent, _awaited) = (TransferPercent + ComparisonPercent, "cluster-wide users and settings");
        }
        else if (keeper.IsSettled)
        {
            PeerHoldings[] peers = [.. keeper.Peers.Where(peer => peer.IsConnected && (!peer.IsInOtherRegion || keeper.NeedsOtherRegions))];
            (_percent, _awaited) = (Math.Max(_percent, Estimate(peers)), FindAwaited(view, peers));
        }
        else
        {
            _awaited = MemberList;
        }
    }

    private static string Nodes(IEnumerable<ushort> nodes) => nodes.ToArray() is [ushort node] ? $"node {node}" : $"nodes {string.Join(", ", nodes)}";

    /// <summary>Only serving peers count: two empty nodes agree on everything at once.</summary>
    private int Estimate(PeerHoldings[] peers)
    {
        PartitionSet wanted = keeper.IsPartial ? keeper.Wanted : keeper.Lacking!;
        PeerHoldings[] serving = Array.FindAll(peers, peer => peer.IsServing);
        PartitionSet received = wanted.Filter(partition => Array.Exists(serving, peer => peer.IsCompared(partition)));
        int compared = received.Members.Count(partition => Array.TrueForAll(peers, peer => !peer.Holds(partition) || peer.IsCompared(partition)));
        int streamed = (int)(wanted.Count * MeasureStreams(serving, wanted));
        int transferred = Math.Clamp(Math.Max(replicator.Load.Loaded, streamed), received.Count, wanted.Count);
        return ((TransferPercent * transferred) + (ComparisonPercent * compared)) / Math.Max(1, wanted.Count);
    }

    /// <summary>The share of the peers' journals that has arrived; 0 if a gap leaves the data to repair.</summary>
    private double MeasureStreams(PeerHoldings[] serving, PartitionSet wanted)
    {
        IStreamProgress streams = replicator;
        long remaining = serving.Sum(peer => Math.Max(0, streams.FirstEndOf(peer.Node) - streams.TakenIn(peer.Node)));
        _mostStreamBytes = Math.Max(_mostStreamBytes, remaining);
        Origin[] writers = [.. serving.Select(peer => peer.Origin).OfType<Origin>()];
        bool isGapless = remaining > 0 && writers.Length == serving.Length && !replicator.Load.PausesStreams &&
            wanted.Members.All(partition => replica.Holdings.IsHeld(partition) && replica.Holdings.IsWhole(partition, writers));
        return isGapless ? 1 - ((double)remaining / _mostStreamBytes) : 0;
    }

    private string FindAwaited(ClusterView view, PeerHoldings[] peers)
    {
        ushort[] unconnected = [.. catchUp.Lagging.Except(peers.Select(peer => peer.Node))];
        ushort[] uncompared = [.. peers.Where(peer => peer.Uncompared(keeper.Holding.Held).Any()).Select(peer => peer.Node)];
        int missing = keeper.Wanted.Except(keeper.Holding.Held).Count;
        return catchUp.LacksSource(view) ? "a serving member that has the cluster's data"
            : keeper.IsOriginUnconfirmed ? Reports
            : keeper.IsLoading ? $"the bulk load, which has brought {replicator.Load.Loaded} partitions"
            : unconnected.Length > 0 ? $"a connection to {Nodes(unconnected)}"
            : catchUp.Lagging.Count > 0 ? $"the writes of {Nodes(catchUp.Lagging)}"
            : !keeper.IsCatchingUp ? Reports
            : missing > 0 ? $"{missing} of its {keeper.Wanted.Count} partitions"
            : uncompared.Length > 0 ? $"anti-entropy repair with {Nodes(uncompared)}"
            : "the other nodes of its region to receive their partitions";
    }
}
