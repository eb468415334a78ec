using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>The partitions this node is bringing in. One is complete when it was compared with all who hold it, one after
/// the other: the first brings nearly everything, but may be the one that was cut off.</summary>
internal sealed class IncomingTransfers(IReplica replica, OwnershipOptions options)
{
    private readonly Entering?[] _entering = new Entering?[Limits.Partitions];
    private readonly HashSet<ushort> _begunAnew = [];
    private ClusterView? _view;
    private Origin[]? _writers;

    public PartitionSet Partitions { get; private set; } = PartitionSet.None;

    /// <summary>Partitions that were taken for empty though a member that is still absent may have them.</summary>
    public PartitionSet BegunAnew => PartitionSet.Of(_begunAnew);

    /// <summary>See <see cref="PartitionKeeper.AwaitsBackups"/>.</summary>
    public bool AwaitsBackups { get; set; }

    public bool Contains(ushort partition) => _entering[partition] is not null;

    /// <summary>Whether a partition cannot come before an absent member does.</summary>
    public bool AwaitsOwners(ushort partition) => _entering[partition] is { AwaitsOwners: true };

    /// <summary>Notes who writes, and whether the absent members are back.</summary>
    public void Look(IReadOnlyCollection<PeerHoldings> peers)
    {
        Origin?[] writers = [.. peers.Where(peer => peer.IsConnected).Select(peer => peer.Origin)];
        _writers = writers.Contains(null) ? null : [.. writers.OfType<Origin>()];
        if (_begunAnew.Count > 0 && !IsAnyAbsent(peers))
        {
            _begunAnew.Clear();
        }
    }

    public void Follow(ClusterView view) => _view = view;

    public void Add(PartitionSet partitions, long now)
    {
        foreach (ushort partition in partitions.Members)
        {
            _entering[partition] = new Entering(now) { Patience = options.DonorMilliseconds };
        }

        Partitions = Partitions.Union(partitions);
    }

    /// <summary>The peer to bring a partition from: each of those that hold it gets its share, and another is asked when one
    /// takes too long.</summary>
    /// <returns>Its number; 0 when there is none.</returns>
    public ushort DonorOf(ushort partition) => _entering[partition]?.Donor?.Node ?? 0;

    /// <summary>Whether everything counts that the streams of connected peers bring of a partition.</summary>
    public bool IsWhole(ushort partition) => _writers is not null && replica.Holdings.IsWhole(partition, _writers);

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
        bool haveAllTold = HaveAllTold(peers);

        // The donor of a discarded partition may be restarting: a fully replicated node leaves without a handoff.
        bool hasAnyLeft = _view!.Departed.Count > 0 || _view.Members.Any(static m => m.State == MemberState.Left);
        PartitionSet awaited = isAnyAbsent || hasAnyLeft ? replica.Holdings.Discarded : PartitionSet.None;
        PeerHoldings[] all = [.. peers];
        var donors = new List<PeerHoldings>();
        foreach (ushort partition in Partitions.Members)
        {
            Entering entering = _entering[partition]!;
            FindDonors(partition, all, donors);
            ChooseDonor(partition, entering, donors, now);

            // Whoever may have it and cannot be asked is waited for, but not for ever.
            bool isComplete = donors.Count > 0
                ? IsComplete(partition, entering, now)
                : haveAllTold || now - entering.Since >= options.UnreachedMilliseconds;
            bool isOutOfReach = isComplete && donors.Count == 0 && (isAnyAbsent || awaited.Contains(partition));
            entering.AwaitsOwners = isOutOfReach && (options.AwaitsOwners || AwaitsBackups || awaited.Contains(partition)) && options.Fault != OwnershipFault.BeginAnew;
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

    /// <summary>Stays with a donor that has more to bring and does so, else takes the next one that has.</summary>
    private void ChooseDonor(ushort partition, Entering entering, List<PeerHoldings> donors, long now)
    {
        int at = entering.Donor is { } last ? donors.IndexOf(last) : -1;
        if (at >= 0 && options.Fault == OwnershipFault.TrustOneDonor)
        {
            return;
        }

        bool isStalled = at >= 0 && now - Math.Max(entering.AskedAt, donors[at].BroughtAt) >= entering.Patience;
        int first = at < 0 ? partition : isStalled ? at + 1 : at;
        int passed = 0;
        while (passed < donors.Count && donors[(first + passed) % donors.Count].IsCompared(partition))
        {
            passed++;
        }

        PeerHoldings? next = donors.Count == 0 ? null : donors[(first + passed) % donors.Count];
        if (next != entering.Donor)
        {
            (entering.Donor, entering.AskedAt) = (next, now);
            entering.Patience *= isStalled ? 2 : 1;
            next?.IsAwaited = true;
        }
    }

    private bool IsComplete(ushort partition, Entering entering, long now)
    {
        if (!entering.Donor!.IsCompared(partition))
        {
            return false;
        }

        entering.ComparedAt ??= now;
        return IsWhole(partition) || now - entering.ComparedAt >= options.HoleMilliseconds;
    }

    /// <summary>Why partitions are not here yet, for people.</summary>
    public string Describe(IReadOnlyCollection<PeerHoldings> peers) => string.Join("; ",
        Partitions.Members.Take(3).Select(partition =>
        {
            IEnumerable<string> holes = peers.Where(peer => peer.IsConnected).Select(peer =>
                $"{peer.Node}: holds {peer.Holds(partition)} compared {peer.IsCompared(partition)} " +
                $"whole {peer.Origin is { } origin && replica.Holdings.IsWhole(partition, [origin])}");
            return $"{partition} from {DonorOf(partition)}: {string.Join(", ", holes)}";
        }));

    /// <summary>Whether all members that live have said what they have.</summary>
    private bool HaveAllTold(IReadOnlyCollection<PeerHoldings> peers) => _view!.Members
        .Where(m => !m.IsSelf && (m.State is MemberState.Active or MemberState.Leaving or MemberState.Joining))
        .All(m => HasTold(m, peers));

    /// <summary>Whether it is not known of some member what it has. Who left has handed everything over.</summary>
    public bool IsAnyAbsent(IReadOnlyCollection<PeerHoldings> peers) =>
        AwaitsBackups || _view!.Unmet.Count > 0 || peers.Any(peer => peer.HasUnmetMembers) ||
        _view.Members.Any(m => !m.IsSelf && m.State != MemberState.Left && !HasTold(m, peers));

    private static bool HasTold(ClusterMember member, IReadOnlyCollection<PeerHoldings> peers) =>
        peers.Any(peer => peer.Node == member.Origin.Node && peer is { IsConnected: true, Holding: not null, Origin: not null });

    /// <summary>All holders, but those of other regions only if none in this region is serving.</summary>
    private static void FindDonors(ushort partition, PeerHoldings[] peers, List<PeerHoldings> donors)
    {
        donors.Clear();
        foreach (PeerHoldings peer in peers)
        {
            if (peer.Holds(partition))
            {
                donors.Add(peer);
            }
        }

        if (donors.Exists(static donor => donor is { IsServing: true, IsInOtherRegion: false }))
        {
            donors.RemoveAll(static donor => donor.IsInOtherRegion);
        }
    }

    private sealed class Entering(long since)
    {
        public long Since => since;

        public PeerHoldings? Donor { get; set; }

        public long AskedAt { get; set; }

        /// <summary>How long a donor may bring nothing. It grows, for all may be slow.</summary>
        public long Patience { get; set; }

        public bool AwaitsOwners { get; set; }

        public long? ComparedAt { get; set; }
    }
}
