using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>
/// Partitions that were given up and are still here. One goes when every owner has it all on disk: the owner has applied what is
/// applied here, or it compared and found the same, or joined what was not the same.
/// </summary>
/// <remarks>A look at those that wait reads no record and enters no shard: there may be thousands, for minutes.</remarks>
internal sealed class HandOver(IReplica replica, OwnershipOptions options)
{
    private readonly IPartitionHoldings _holdings = replica.Holdings;
    private readonly LeftOver?[] _leftOver = new LeftOver?[Limits.Partitions];
    private readonly int[] _drops = new int[Limits.Partitions];

    /// <summary>Partitions dropped since the start.</summary>
    public long Dropped { get; private set; }

    /// <summary>Partitions that wait for their owners.</summary>
    public PartitionSet Kept { get; private set; } = PartitionSet.None;

    /// <summary>Whether this node has a copy of a partition that waits for its owners.</summary>
    public bool Keeps(ushort partition) => _leftOver[partition] is not null;

    /// <summary>Whether a partition that waits has never been complete here.</summary>
    public bool WasNeverHeld(ushort partition) => _leftOver[partition] is { WasNeverHeld: true };

    /// <summary>How often a partition was dropped since the start.</summary>
    public int DropsOf(ushort partition) => _drops[partition];

    /// <summary>The node starts: what it was handing over it goes on with.</summary>
    public void Begin()
    {
        Add(options.Partitions.Except(_holdings.Attached).Except(_holdings.Held).Members.Where(partition =>
            !_holdings.IsDropping(partition) &&
            (replica.Partitions.AppliedIn(partition).Count > 0 || _holdings.KeysIn(partition) > 0)));
    }

    public void Add(IEnumerable<ushort> partitions, bool wereNeverHeld = false)
    {
        PartitionSet added = PartitionSet.Of(partitions).Intersect(options.Partitions);
        VersionVector? past = null;
        foreach (ushort partition in added.Members)
        {
            _leftOver[partition] = new LeftOver { Applied = Capture(partition, past ??= OwnPast(replica)), WasNeverHeld = wereNeverHeld };
        }

        Kept = Kept.Union(added);
    }

    /// <summary>Partitions are taken over again, or gone.</summary>
    public void Forget(PartitionSet partitions)
    {
        foreach (ushort partition in partitions.Members)
        {
            _leftOver[partition] = null;
        }

        Kept = Kept.Except(partitions);
    }

    /// <summary>An owner has all there was of a partition when its digest had a version.</summary>
    public void Confirm(ushort node, ushort partition, long version)
    {
        if (_leftOver[partition] is { } leftOver)
        {
            leftOver.With[node] = version;
        }
    }

    /// <summary>An owner is met anew, and may have lost what it had confirmed.</summary>
    public void Doubt(ushort node)
    {
        foreach (ushort partition in Kept.Members)
        {
            _leftOver[partition]!.With.Remove(node);
        }
    }

    /// <summary>Whether an owner is known to have all there was of a partition when its digest had a version.</summary>
    public bool IsConfirmed(ushort node, ushort partition, long version) =>
        _leftOver[partition] is { } leftOver && leftOver.With.TryGetValue(node, out long with) && with == version;

    /// <summary>Drops what all owners have.</summary>
    /// <param name="view">The members.</param>
    /// <param name="peers">What they have.</param>
    /// <param name="withOwners">The partitions that all their owners hold.</param>
    public void Look(ClusterView view, IReadOnlyDictionary<ushort, PeerHoldings> peers, PartitionSet withOwners)
    {
        if (Kept.Count == 0 || view.Self.State is not (MemberState.Active or MemberState.Joining))
        {
            return;
        }

        // Read before the versions: what is stamped up to here is in the digests.
        Stamp now = replica.Applied[replica.Origin];
        VersionVector past = OwnPast(replica);
        Forget(Kept.Intersect(withOwners).Filter(partition => TryDrop(partition, view.Owners.Of(partition), peers, past, now)));
    }

    /// <summary>Why partitions are still here, for people.</summary>
    public string Describe(ClusterView view, IReadOnlyDictionary<ushort, PeerHoldings> peers) => string.Join("; ",
        Kept.Members.Take(3).Select(partition =>
        {
            LeftOver leftOver = _leftOver[partition]!;
            IEnumerable<string> owners = OwnersOf(view, peers, partition).Select(owner => owner is null ? "?" :
                $"{owner.Node}: holds {owner.Holds(partition)} covers {leftOver.Applied is { } a && owner.Covers(partition, a)} " +
                $"with {leftOver.With.GetValueOrDefault(owner.Node, -1)}");
            return $"{partition} at {replica.Partitions.VersionOf(partition)}, tidy {leftOver.Applied is not null}: {string.Join(", ", owners)}";
        }));

    /// <summary>What this node wrote under earlier incarnations, of which copies of single keys may hold something.
    /// </summary>
    public static VersionVector OwnPast(IReplica replica)
    {
        VersionVector past = replica.Applied;
        past.Forget(dot => dot.Origin.Node != replica.Origin.Node || dot.Origin == replica.Origin);
        return past;
    }

    /// <summary>What an owner must have: all that is applied and was written here, when nothing is here beyond it.</summary>
    private VersionVector? Capture(ushort partition, VersionVector past)
    {
        bool isTidy = options.Fault == OwnershipFault.ReadRemovals
            ? replica.Partitions.Read(partition, new ulong[Limits.DigestBuckets]).IsTidy
            : replica.Partitions.IsTidy(partition);
        if (!isTidy)
        {
            return null;
        }

        VersionVector applied = replica.Partitions.AppliedIn(partition);
        applied.Join(past);

        // A partition with a vector of its own may lack, after a restart, what this node wrote there.
        applied.Raise(replica.Origin, replica.Copies.WrittenIn(partition).Newest);
        return applied;
    }

    private bool TryDrop(
        ushort partition, ReadOnlySpan<ushort> owners, IReadOnlyDictionary<ushort, PeerHoldings> peers, VersionVector past,
        Stamp now)
    {
        if (owners.IsEmpty || owners.Contains(replica.Origin.Node))
        {
            return false;
        }

        LeftOver leftOver = _leftOver[partition]!;
        VersionVector? applied = leftOver.Applied ??= Capture(partition, past);
        long version = replica.Partitions.VersionOf(partition);
        (bool isAllWith, bool isAllCovered) = (true, true);
        foreach (ushort owner in owners)
        {
            bool isWith = IsConfirmed(owner, partition, version);
            bool covers = applied is not null && peers[owner].Covers(partition, applied);
            if (!isWith && !covers)
            {
                return false;
            }

            (isAllWith, isAllCovered) = (isAllWith && isWith, isAllCovered && covers);
        }

        if (leftOver.Parting is not { Wait.IsBroken: false } parting || (parting.Version ?? version) != version)
        {
            leftOver.Parting = parting = new Parting(
                new SyncWait([.. owners.ToArray().Select(owner => peers[owner])]),
                isAllWith ? now : WrittenIn(applied!), isAllCovered ? null : version);
        }

        using PartitionLock locked = parting.Wait.IsOver ? new PartitionLock(replica.Copies, partition) : default;
        if (!locked.IsHeld || !_holdings.Drop([partition], parting.Written))
        {
            return false;
        }

        _drops[partition]++;
        Dropped++;
        return true;
    }

    /// <summary>Up to when a vector has what this node wrote, whatever its incarnation was.</summary>
    private Stamp WrittenIn(VersionVector applied) =>
        applied.Entries.Where(entry => entry.Key.Node == replica.Origin.Node).Select(entry => entry.Value).DefaultIfEmpty().Max();

    private static PeerHoldings?[] OwnersOf(ClusterView view, IReadOnlyDictionary<ushort, PeerHoldings> peers, ushort partition) =>
        [.. OwnershipPlan.OtherOwners(view, partition).Select(node => peers.GetValueOrDefault(node))];

    /// <param name="Wait">Until the owners have synced.</param>
    /// <param name="Written">Up to when they have what this node wrote.</param>
    /// <param name="Version">Of the digest that they compared; null when their vectors said enough.</param>
    private sealed record Parting(SyncWait Wait, Stamp Written, long? Version);

    private sealed class LeftOver
    {
        public bool WasNeverHeld { get; init; }

        /// <summary>Null until all owners had it all.</summary>
        public Parting? Parting { get; set; }

        /// <summary>What is applied here, as far as streams brought it; null until nothing is here beyond it.</summary>
        public VersionVector? Applied { get; set; }

        /// <summary>The owners that have what was here when the digest had a version.</summary>
        public Dictionary<ushort, long> With { get; } = [];
    }
}
