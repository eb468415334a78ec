using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>The partitions this node is bringing in.</summary>
internal sealed class TakeOver(IReplica replica, OwnershipOptions options)
{
    private readonly Entering?[] _entering = new Entering?[Limits.Partitions];
    private readonly HashSet<ushort> _begunAnew = [];
    private ClusterView? _view;
    private HashSet<ushort> _serving = [];

    public PartitionSet Partitions { get; private set; } = PartitionSet.None;

    public bool Contains(ushort partition) => _entering[partition] is not null;

    /// <summary>Whether a partition cannot come before an absent member does.</summary>
    public bool AwaitsOwners(ushort partition) => _entering[partition] is { AwaitsOwners: true };

    /// <summary>Whether a partition was taken for empty though a member that is still absent may have it.</summary>
    public bool WasBegunAnew(ushort partition) => _begunAnew.Contains(partition);

    /// <summary>Notes whether the absent members are back.</summary>
    public void Look(IReadOnlyCollection<PeerHoldings> peers)
    {
        if (_begunAnew.Count > 0 && !IsAnyAbsent(peers))
        {
            _begunAnew.Clear();
        }
    }

    public void Follow(ClusterView view)
    {
        _view = view;
        _serving = [.. view.Members.Where(m => m.State is MemberState.Active or MemberState.Leaving).Select(m => m.Origin.Node)];
    }

    public void Add(PartitionSet partitions, long now)
    {
        foreach (ushort partition in partitions.Members)
        {
            _entering[partition] = new Entering(now);
        }

        Partitions = Partitions.Union(partitions);
    }

    /// <summary>A partition was found to be like a holder's, or was made so.</summary>
    public void Compared(ushort partition)
    {
        if (_entering[partition] is { } entering)
        {
            entering.IsCompared = true;
        }
    }

    /// <summary>The peer to bring a partition from: each of those that hold it gets its share, and another is asked when one
    /// takes too long.</summary>
    /// <returns>Its number; 0 when there is none.</returns>
    public ushort DonorOf(ushort partition) => _entering[partition]?.Donor ?? 0;

    /// <summary>Whether everything counts that the streams of connected peers bring of a partition.</summary>
    public bool IsWhole(ushort partition, IEnumerable<PeerHoldings> peers)
    {
        PeerHoldings[] connected = [.. peers.Where(peer => peer.IsConnected)];
        return connected.All(peer => peer.Origin is not null) &&
            replica.Holdings.IsWhole(partition, connected.Select(peer => peer.Origin!.Value));
    }

    /// <summary>Takes out what is complete, and what is no longer wanted.</summary>
    /// <param name="wanted">What is.</param>
    /// <param name="peers">Who may have it.</param>
    /// <param name="now">Milliseconds.</param>
    /// <param name="abandoned">Receives what is not, as far as it has come.</param>
    /// <returns>What is complete.</returns>
    public List<ushort> TakeComplete(
        PartitionSet wanted, IReadOnlyCollection<PeerHoldings> peers, long now, List<ushort> abandoned)
    {
        var complete = new List<ushort>();
        bool isAnyAbsent = IsAnyAbsent(peers);
        foreach (ushort partition in Partitions.Members)
        {
            Entering entering = _entering[partition]!;
            ushort[] donors = DonorsOf(partition, peers);
            long attempts = (now - entering.Since) / options.DonorMilliseconds;
            entering.Donor = donors.Length == 0 ? (ushort)0 : donors[(partition + attempts) % donors.Length];
            bool isComplete = donors.Length > 0
                ? IsComplete(partition, entering, peers, now)
                : IsNobodys(entering, peers, now);
            bool isOutOfReach = isComplete && donors.Length == 0 && isAnyAbsent;
            entering.AwaitsOwners = isOutOfReach && options.AwaitsOwners;
            isComplete &= !entering.AwaitsOwners;
            if (isOutOfReach && isComplete)
            {
                _begunAnew.Add(partition);
            }

            if (isComplete || !wanted.Contains(partition))
            {
                _entering[partition] = null;
                (isComplete ? complete : abandoned).Add(partition);
            }
        }

        Partitions = Partitions.Filter(Contains);
        return complete;
    }

    private bool IsComplete(ushort partition, Entering entering, IReadOnlyCollection<PeerHoldings> peers, long now)
    {
        if (!entering.IsCompared)
        {
            return false;
        }

        entering.ComparedAt = entering.ComparedAt < 0 ? now : entering.ComparedAt;
        return IsWhole(partition, peers) || now - entering.ComparedAt >= options.HoleMilliseconds;
    }

    /// <summary>Why partitions are not here yet, for people.</summary>
    public string Describe(IReadOnlyCollection<PeerHoldings> peers) => string.Join("; ",
        Partitions.Members.Take(3).Select(partition =>
        {
            IEnumerable<string> holes = peers.Where(peer => peer.IsConnected).Select(peer =>
                $"{peer.Node}: holds {peer.Holds(partition)} " +
                $"whole {peer.Origin is { } origin && replica.Holdings.IsWhole(partition, [origin])}");
            return $"{partition} from {DonorOf(partition)}, compared {_entering[partition]!.IsCompared}: {string.Join(", ", holes)}";
        }));

    /// <summary>Nobody who can be asked has it. Whoever may have it and cannot be asked is waited for, but not for ever.
    /// </summary>
    private bool IsNobodys(Entering entering, IReadOnlyCollection<PeerHoldings> peers, long now) =>
        now - entering.Since >= options.UnreachedMilliseconds ||
        _view!.Members
            .Where(m => !m.IsSelf && (m.State is MemberState.Active or MemberState.Leaving or MemberState.Joining))
            .All(m => HasTold(m, peers));

    /// <summary>Whether it is not known of some member what it has. Who left has handed everything over.</summary>
    private bool IsAnyAbsent(IReadOnlyCollection<PeerHoldings> peers) =>
        _view!.Unmet.Count > 0 || _view.Members.Any(m => !m.IsSelf && m.State != MemberState.Left && !HasTold(m, peers));

    private static bool HasTold(ClusterMember member, IReadOnlyCollection<PeerHoldings> peers) =>
        peers.Any(peer => peer.Node == member.Origin.Node && peer is { IsConnected: true, Holding: not null });

    /// <summary>Who serves is up to date; of those who do not, all that hold a partition are as good.</summary>
    private ushort[] DonorsOf(ushort partition, IEnumerable<PeerHoldings> peers)
    {
        ushort[] holders = [.. peers.Where(peer => peer.Holds(partition)).Select(peer => peer.Node)];
        ushort[] serving = [.. holders.Where(_serving.Contains)];
        return serving.Length > 0 ? serving : holders;
    }

    private sealed class Entering(long since)
    {
        public long Since => since;

        public ushort Donor { get; set; }

        public bool AwaitsOwners { get; set; }

        public bool IsCompared { get; set; }

        public long ComparedAt { get; set; } = -1;
    }
}
