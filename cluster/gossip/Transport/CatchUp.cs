using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>
/// Tells when a node that joins has what the others had when it met them; only then does it serve. Whoever is heard of is
/// waited for, connected or not: what it has may be newer. Who is down is not, so a sole survivor goes on alone.
/// Other regions are waited for only if this one cannot supply every partition.
/// </summary>
/// <remarks>Where nodes keep different partitions, a place in a journal says nothing of what the stream left out, and
/// vectors need never become comparable. So the journals come first, and then each partition is compared with all who
/// hold it. Those that join count too: when all start at once, any of them may have the newest copy.</remarks>
/// <param name="replica">This node.</param>
/// <param name="keeper">Knows whether its partitions are here.</param>
internal sealed class CatchUp(IReplica replica, PartitionKeeper keeper)
{
    private readonly Dictionary<ushort, StatusMessage> _targets = [];
    private int _isDone;

    public bool IsDone => Volatile.Read(ref _isDone) != 0;

    /// <summary>Whether this node has never had the cluster's data. It then needs a serving member to catch up with.</summary>
    public bool IsBootstrapping
    {
        get => keeper.IsBootstrapping;
        set => keeper.IsBootstrapping = value && !IsDone;
    }

    /// <summary>The members whose writes it was still waiting for at the last check.</summary>
    public IReadOnlyList<ushort> Lagging { get; private set; } = [];

    /// <summary>Whether it needs a serving member and none is up.</summary>
    public bool LacksSource(ClusterView view) => IsBootstrapping && !Sources(view).Any();

    /// <summary>A member was met anew, and is farther by now.</summary>
    public void Forget(ushort node) => _targets.Remove(node);

    /// <summary>Looks again.</summary>
    /// <returns>Whether it is done just now.</returns>
    public bool Look(ClusterView view, IEnumerable<PeerSession> sessions)
    {
        if (IsDone || keeper.IsLoading || keeper.IsOriginUnconfirmed)
        {
            return false;
        }

        VersionVector own = replica.Applied;
        HashSet<ushort> even = [];
        foreach (PeerSession session in sessions.Where(s => s is { IsConnected: true, HasReported: true }))
        {
            _targets.TryAdd(session.Node, session.Status!.Value);
            if (IsReached(session.Node, _targets[session.Node], own))
            {
                even.Add(session.Node);
            }
        }

        ushort[] awaited = [.. Sources(view).Select(m => m.Origin.Node), .. Joiners(view, sessions)];
        awaited = keeper.NeedsOtherRegions ? awaited : Array.FindAll(awaited, node => !view.IsInOtherRegion(node));
        Lagging = [.. awaited.Except(even)];
        if (Lagging.Count > 0)
        {
            return false;
        }

        // Vectors do not suffice even under full replication: a peer may have writes of a crashed node that its vector does not cover.
        keeper.IsCatchingUp = !(keeper.HasAll && awaited.All(keeper.IsComparedWith));
        if (keeper.IsCatchingUp || LacksSource(view))
        {
            return false;
        }

        Volatile.Write(ref _isDone, 1);
        IsBootstrapping = false;
        return true;
    }

    /// <summary>Those it waits for without being connected with them.</summary>
    public static IEnumerable<ClusterMember> Awaited(ClusterView view, IEnumerable<PeerSession> sessions) => Sources(view)
        .ExceptBy(sessions.Where(s => s.IsConnected).Select(s => s.Node), m => m.Origin.Node);

    /// <summary>Who lives and has data that can be had. Nodes with other record kinds exchange nothing.</summary>
    private static IEnumerable<ClusterMember> Sources(ClusterView view) => view.Members.Where(m =>
        !m.IsSelf && m.State is (MemberState.Active or MemberState.Leaving) &&
        m.IsCompatible);

    /// <summary>Others that join. One that takes no part, as for a wrong clock, keeps nobody from serving for long.</summary>
    /// <remarks>Nodes with full disks would wait for each other, and none would take the deletes that make room.</remarks>
    private IEnumerable<ushort> Joiners(ClusterView view, IEnumerable<PeerSession> sessions) => view.Members
        .Where(m => keeper.TracksHoldings && replica.IsWritable && m is { IsSelf: false, State: MemberState.Joining, IsCompatible: true })
        .Select(m => m.Origin.Node)
        .Where(node => keeper.AwaitsUnreached || sessions.Any(s => s.Node == node && s is { HasReported: true, Sender.IsStreaming: true }));

    private bool IsReached(ushort node, StatusMessage target, VersionVector own)
    {
        if (!keeper.TracksHoldings)
        {
            return target.Applied.Entries.All(e => e.Key == replica.Origin || own[e.Key] >= e.Value);
        }

        JournalCursor cursor = replica.Streams.CursorOf(node);
        return cursor.Journal == target.End.Journal && cursor.Position >= target.End.Position;
    }
}
