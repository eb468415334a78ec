using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Measures whether this node's region has caught up with the others, for load balancers. Every second a node probes its
/// peers, and those in other regions answer with their version vectors. Once it has applied such a vector, by stream or
/// by repair, it has all that the peer had when the probe was sent. Probes also carry the results, so each node answers
/// for the slowest serving node of its region.
/// </summary>
/// <remarks>A region that is behind gives its clients up only if another one can take them. When a network partition ends,
/// all are behind: then the one that lacks the least keeps them. The messages use the bulk lane, so that a stream's
/// backlog in one direction is not measured as lag in the other.</remarks>
internal sealed class RegionCatchUp(IReplica replica, PartitionKeeper keeper, IStreamProgress streams, Queue<Outgoing> outbox)
    : IPeerProtocol
{
    private const long ProbeMilliseconds = 1000;
    private const long UpdateMilliseconds = 250;

    private readonly SortedDictionary<ushort, ProbedPeer> _peers = [];
    private volatile RegionStanding[] _regions = [];
    private ClusterView? _view;
    private (bool IsServing, bool IsReturning, long Backlog, int Regions) _announced;
    private long _updateAt;
    private long _probeAt;

    /// <summary>Whether this node would accept writes now, if it is active.</summary>
    public Func<bool> AcceptsWrites { get; init; } = static () => true;

    /// <summary>The verdict at the default limit, and what it follows from. Any thread may call this.</summary>
    /// <param name="isReady">Whether this node serves clients.</param>
    /// <param name="now">Milliseconds.</param>
    public ClusterFigure[] ReadFigures(bool isReady, long now)
    {
        RegionStanding[] reachable = Array.FindAll(_regions, region => region.ReachableSince is not null);
        bool yields = reachable.Any(region => region.IsBehind) &&
            reachable.Any(region => region.TakeoverLag <= RegionStanding.LagLimitMilliseconds);
        return
        [
            new("caught_up", "1 if this node is ready, and its region has caught up with the reachable ones or is the least behind.",
                isReady && !yields ? 1 : 0),
            .. reachable.SelectMany(
                region => FiguresOf(region, now),
                (region, figure) => figure with { Region = RegionClaim.LabelOf(region.Name) }),
        ];
    }

    public bool Takes(MessageKind kind) => kind is MessageKind.Probe or MessageKind.ProbeAnswer;

    public void Follow(ClusterView view, long now)
    {
        _view = view;
        _regions =
        [
            .. view.Regions.Where(name => name != view.Self.Region)
                .Select(name => Array.Find(_regions, known => known.Name == name) ?? new RegionStanding(name)),
        ];
    }

    public void Connect(ushort node, long now)
    {
        _peers[node] = new ProbedPeer(now, streams.TakenIn(node));
        _probeAt = now;
    }

    public void Disconnect(ushort node) => _peers.Remove(node);

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        var reader = new RecordReader(message);
        if ((MessageKind)reader.ReadByte() == MessageKind.ProbeAnswer)
        {
            _peers[node].Receive(ProbeAnswerMessage.Read(ref reader, message), now);
            return;
        }

        ProbeMessage probe = ProbeMessage.Read(ref reader);
        _peers[node].Receive(probe, now);
        if (_view?.IsInOtherRegion(node) == true && !keeper.IsOriginUnconfirmed)
        {
            outbox.Enqueue(new Outgoing(node, Lane.Bulk, new ProbeAnswerMessage(probe.SentAt, replica.Applied).Write()));

            // An idle stream would reach that vector only with its next heartbeat.
            streams.Hurry(node);
        }
    }

    public void Tick(long now)
    {
        if (_view is not { } view || _regions.Length == 0 || now < _updateAt)
        {
            return;
        }

        _updateAt = now + UpdateMilliseconds;
        foreach (PeerHoldings peer in keeper.Peers)
        {
            _peers.GetValueOrDefault(peer.Node)?.Confirm(vector => IsApplied(peer, vector));
        }

        ProbedRegion[] own = [.. _regions.Select(region => Measure(view, region.Name, now)).OfType<ProbedRegion>()];
        ProbedPeer?[] neighbours =
        [
            .. view.RegionMembers.Where(member => member is { IsSelf: false, State: MemberState.Active or MemberState.Leaving })
                .Select(member => _peers.GetValueOrDefault(member.Origin.Node)),
        ];
        RegionStanding[] regions = Array.ConvertAll(_regions, region => region.Update(
            [Array.Find(own, progress => progress.Name == region.Name), .. neighbours.Select(peer => peer?.ProgressWith(region.Name, now))],
            now));
        RegionStanding[] reachable = Array.FindAll(regions, region => region.ReachableSince is not null);
        bool isReturning = reachable.Any(region => region.IsReturning);
        long lag = reachable.Select(region => region.Lag).DefaultIfEmpty().Max();
        long backlog = reachable.Select(region => region.Backlog).DefaultIfEmpty().Max();
        bool hasGrace = isReturning && lag <= RegionStanding.LagLimitMilliseconds;
        _regions = Array.ConvertAll(regions, region => region with { TakeoverLag = FindTakeoverLag(view, region.Name, backlog, hasGrace) });
        Send(new ProbeMessage(now, view.Self.State == MemberState.Active && AcceptsWrites(), isReturning ? null : lag, backlog, own), now);
    }

    private static IEnumerable<ClusterFigure> FiguresOf(RegionStanding region, long now)
    {
        yield return new("region_returning", "1 until this region has all that another one had when contact began.", region.IsReturning ? 1 : 0);
        yield return new("region_behind_seconds", "How far this region is behind the connected members of another one.", region.Lag / 1000.0);
        if (region.CompleteAt is { } completeAt)
        {
            yield return new("region_staleness_seconds", "This region has all that another one had this long ago.", (now - completeAt) / 1000.0);
        }

        if (region.TakeoverLag is { } lag)
        {
            yield return new("region_takeover_lag_seconds", "The least lag limit at which another region can take this one's clients.", lag / 1000.0);
        }
    }

    private static IEnumerable<ushort> MembersOf(ClusterView view, string region) =>
        view.Members.Where(member => member.Region == region && member.State != MemberState.Left).Select(member => member.Origin.Node);

    /// <summary>The peer's own writes must have arrived in every partition here. For other origins its vector says something
    /// only about the partitions that both hold.</summary>
    private bool IsApplied(PeerHoldings peer, VersionVector vector)
    {
        if (peer is not { Origin: { } writer, Holding: not null } || keeper.OutOfReach > 0)
        {
            return false;
        }

        VersionVector applied = replica.Applied;
        VersionVector missing = vector.Clone();
        missing.Forget(dot => dot.Origin == replica.Origin || applied.Covers(dot));
        if (missing.Count > 0 && keeper.IsBehind(peer.Node, missing))
        {
            return false;
        }

        var written = new VersionVector();
        written.Raise(writer, vector[writer]);
        PartitionSet held = replica.Holdings.Held;
        PartitionSet uncovered = missing[writer] == Stamp.Zero ? held.Except(replica.Holdings.Attached) : held;
        return !keeper.TracksHoldings || !uncovered.Members.Any(partition => replica.Partitions.IsBehind(partition, written));
    }

    private ProbedRegion? Measure(ClusterView view, string region, long now)
    {
        (ProbedPeer Peer, long Backlog)[] answering =
        [
            .. from node in MembersOf(view, region)
               let peer = _peers.GetValueOrDefault(node)
               where peer is { HasAnswered: true } && streams.FirstEndOf(node) >= 0
               select (peer, Math.Max(0, streams.FirstEndOf(node) - peer.CursorAtConnect)),
        ];
        if (answering.Length == 0)
        {
            return null;
        }

        bool isConfirmed = Array.TrueForAll(answering, link => link.Peer.ConfirmedAt is not null);
        bool isComplete = isConfirmed && answering.Length == MembersOf(view, region).Count();
        return new ProbedRegion(
            region, isConfirmed, answering.Max(link => link.Peer.Lag),
            isComplete ? now - answering.Min(link => link.Peer.ConfirmedAt) : null, answering.Max(link => link.Backlog));
    }

    /// <summary>A region with priority can always take over: it stays in service even if it is behind, or yields to a third one.
    /// Another cannot in the first seconds of a return, or the survivor would lose its clients just for finishing second.
    /// A node that has not measured this region yet does not know whether it is behind, and does not count.</summary>
    private long? FindTakeoverLag(ClusterView view, string region, long backlog, bool hasGrace)
    {
        string own = view.Self.Region;
        bool hasPriority(ProbeMessage probe) => probe.Backlog == backlog ? string.CompareOrdinal(region, own) < 0 : probe.Backlog < backlog;
        return MembersOf(view, region).Select(node => _peers.GetValueOrDefault(node)?.Probe).OfType<ProbeMessage>()
            .Where(probe => probe.IsServing && probe.Find(own) is not null)
            .Min(probe => hasPriority(probe) ? 0 : hasGrace ? null : probe.Lag);
    }

    /// <summary>What decides between two regions is sent at once, so that both decide on the same facts.</summary>
    private void Send(ProbeMessage probe, long now)
    {
        (bool, bool, long, int) state = (probe.IsServing, probe.Lag is null, probe.Backlog, probe.Regions.Length);
        if (now < _probeAt && state == _announced)
        {
            return;
        }

        (_probeAt, _announced) = (now + ProbeMilliseconds, state);
        byte[] message = probe.Write();
        foreach (ushort node in _peers.Keys)
        {
            outbox.Enqueue(new Outgoing(node, Lane.Bulk, message));
        }
    }
}
