using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Tracks which nodes have a gap in a replication stream, and which replicas can answer this node's reads while it has one.</summary>
/// <remarks>A gap counts only while a connected peer has its writes. Otherwise no replica is more complete, and it may never close.</remarks>
internal sealed class GapWatch(IReplica replica, PartitionKeeper keeper, ReplicationOptions options)
{
    private volatile (ushort Node, PartitionSet Partitions)[] _replicas = [];

    /// <summary>The nodes with a gap, among this one and its connected peers; a new list after every change.</summary>
    public IReadOnlyList<ushort> Nodes { get; private set; } = [];

    /// <summary>Whether this node has a gap.</summary>
    public bool IsOpen { get; private set; }

    public IEnumerable<ClusterFigure> Figures =>
    [
        new("gap_open", "1 while this node lacks writes that a peer has and only repair can bring.", IsOpen ? 1 : 0),
        new("gap_read_replicas", "Complete replicas to which this node can forward its reads while it has a gap.", _replicas.Length),
    ];

    /// <summary>See <see cref="ICommandRouter.CompleteReplicaOf"/>. Any thread may ask.</summary>
    public ushort CompleteReplicaOf(ushort partition)
    {
        foreach ((ushort node, PartitionSet partitions) in _replicas)
        {
            if (partitions.Contains(partition))
            {
                return node;
            }
        }

        return 0;
    }

    public void Tick(PeerSession[] sessions, long now)
    {
        VersionVector? gaps = replica.Partitions.Gaps is { } all ? Closable(all, sessions) : null;
        if (IsOpen != (gaps is not null))
        {
            IsOpen = !IsOpen;
            Array.ForEach(sessions, static session => session.IsStatusDue = true);
        }

        _replicas = gaps is null ? [] : FindReplicas(gaps, sessions, now);
        Update(replica.Origin.Node, IsOpen);
        foreach (PeerSession session in sessions)
        {
            Update(session.Node, HasGap(session));
        }
    }

    private static VersionVector? Closable(VersionVector gaps, PeerSession[] sessions)
    {
        gaps.Forget(end => !sessions.Any(session => session is { IsConnected: true, HasReported: true } && session.Status!.Value.Applied.Covers(end)));
        return gaps.Count > 0 ? gaps : null;
    }

    private void Update(ushort node, bool hasGap)
    {
        if (Nodes.Contains(node) != hasGap)
        {
            Nodes = hasGap ? [.. Nodes, node] : [.. Nodes.Except([node])];
        }
    }

    /// <summary>The sender knows of a gap in its own stream a round trip before the peer reports it.</summary>
    private bool HasGap(PeerSession session) => session is { IsConnected: true, HasReported: true, Status: { } status } &&
        (status.HasGap || status.Applied[replica.Origin] < session.Sender.GapEnd);

    /// <summary>The order is fixed, so reads stay with one replica. It begins after this node, so several nodes choose different ones.</summary>
    private (ushort, PartitionSet)[] FindReplicas(VersionVector gaps, PeerSession[] sessions, long now) =>
    [
        .. from session in sessions
           join peer in keeper.Peers on session.Node equals peer.Node
           where peer is { IsServing: true, IsInOtherRegion: false, Holding: not null } && IsComplete(session, gaps, now)
           orderby session.Node < replica.Origin.Node
           select (session.Node, peer.Holding!.Whole.Intersect(replica.Holdings.Held)),
    ];

    /// <summary>Whether a peer has the writes that this node lacks, and also those that its clients may have read here.</summary>
    private bool IsComplete(PeerSession session, VersionVector gaps, long now) =>
        session is { IsConnected: true, HasReported: true, Sender.IsStreaming: true, Status: { IsFull: false } status } &&
        !HasGap(session) && now - session.HeardAt < options.SilentMilliseconds &&
        gaps.Entries.Concat(session.AppliedAtConnect.Entries).All(write => write.Key == replica.Origin || status.Applied[write.Key] >= write.Value);
}
