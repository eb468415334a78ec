using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Gives this node a new incarnation when a peer may have writes under the current one that are missing here. The node's version vector
/// would otherwise cover those writes, and repair would delete them everywhere.
/// </summary>
/// <remarks>A copy of a cleanly stopped directory looks like the original. So after a clean start the origin is <i>unconfirmed</i> until
/// every member has reported that it has nothing later. It is not simply replaced, because each origin stays in the vectors for good.</remarks>
internal sealed class IncarnationGuard(IReplica replica, PartitionKeeper keeper, Random random)
{
    /// <summary>No node gets here by restarting; a peer that says so would make it run out of incarnations.</summary>
    private const int IncarnationMax = 60_000;

    /// <summary>A node without data starts below this. Peers that know a later incarnation will say so.</summary>
    private const int NewIncarnationMax = 30_000;

    // The steps are random, or two starts from one copy would take the same number.
    private const int UncleanStepMax = 16;
    private const int LostStepMax = 1024;

    private const long ConfirmMilliseconds = 2000;

    private readonly HashSet<ushort> _reported = [];
    private ClusterView? _view;
    private long? _confirmUntil;

    // An origin that this run has taken and not yet sent: a peer that knows it has it from another run.
    private Origin _untold = replica.Start == ReplicaStart.Clean ? default : replica.Origin;

    /// <inheritdoc cref="PartitionKeeper.IsOriginUnconfirmed"/>
    public bool IsUnconfirmed => keeper.IsOriginUnconfirmed;

    /// <summary>Takes a new incarnation unless the node was stopped cleanly.</summary>
    public static void Start(IReplica replica, Random random)
    {
        if (replica.Start != ReplicaStart.Clean)
        {
            ushort incarnation = replica.Start == ReplicaStart.New ? (ushort)random.Next(2, NewIncarnationMax) : NextIncarnation(replica, random);
            replica.TakeIncarnation(incarnation, isComplete: false);
        }
    }

    /// <summary>The origin has been sent to a peer.</summary>
    public void NoteTold() => _untold = default;

    public void Follow(ClusterView view) => _view = view;

    /// <summary>Confirms the origin, or replaces it if a member is absent or stays silent.</summary>
    public void Tick(long now)
    {
        if (!IsUnconfirmed || _view is null || (!keeper.IsSettled && _reported.Count == 0))
        {
            return;
        }

        _confirmUntil ??= now + ConfirmMilliseconds;
        ClusterMember[] silent = [.. _view.Members.Where(m => !m.IsSelf && m.State != MemberState.Left && !_reported.Contains(m.Origin.Node))];
        bool isAnyAbsent = !_view.Unmet.All(_reported.Contains) || Array.Exists(silent, static m => m.State == MemberState.Down);
        if (now >= _confirmUntil || (keeper.IsSettled && isAnyAbsent))
        {
            GiveUp();
        }
        else if (keeper.IsSettled && silent.Length == 0)
        {
            keeper.IsOriginUnconfirmed = false;
        }
    }

    /// <summary>Checks a peer's version vector for writes of this node that are missing here.</summary>
    /// <returns>False if the new incarnation has to wait. The message is then treated as lost.</returns>
    public bool TryCheck(ushort peer, VersionVector applied)
    {
        Origin self = replica.Origin;
        int newest = 0;
        bool isComplete = !IsUnconfirmed;
        foreach ((Origin origin, Stamp stamp) in applied.Entries)
        {
            if (origin.Node == self.Node && (origin.Incarnation > self.Incarnation || (origin == self && IsOfAnotherRun(stamp))))
            {
                newest = Math.Max(newest, origin.Incarnation);
                isComplete &= origin != self;
            }
        }

        if (newest > IncarnationMax)
        {
            throw new RecordFormatException($"this node was never in incarnation {newest}");
        }

        if (newest == 0 && IsUnconfirmed)
        {
            _reported.Add(peer);
        }

        return newest == 0 || TryReplace((ushort)(newest + random.Next(1, LostStepMax)), isComplete);
    }

    private static ushort NextIncarnation(IReplica replica, Random random) => checked((ushort)(replica.Origin.Incarnation + random.Next(1, UncleanStepMax)));

    private void GiveUp()
    {
        if (replica.Journal.OwnBytes == 0)
        {
            _ = TryReplace(NextIncarnation(replica, random), isComplete: false);
        }
        else
        {
            // After a write of this run, as of a resumed command, the journal already tells peers that the origin is complete.
            keeper.IsOriginUnconfirmed = false;
        }
    }

    private bool IsOfAnotherRun(Stamp stamp) => replica.Origin == _untold || stamp > (IsUnconfirmed ? replica.ClosedAtStart : replica.Applied[replica.Origin]);

    private bool TryReplace(ushort incarnation, bool isComplete)
    {
        if (!replica.TryStartIncarnation(incarnation, isComplete))
        {
            return false;
        }

        (_untold, keeper.IsOriginUnconfirmed) = (replica.Origin, false);
        return true;
    }
}
