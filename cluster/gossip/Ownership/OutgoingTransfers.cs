using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>
/// Transfers what this node has of a partition to the owners, so that it can be dropped here.
/// <code>
/// streaming --overdue--> offered --every owner has it--> syncing --every owner has synced--> released
///     +------------------every owner has it--------------^
/// </code>
/// Own writes to cached keys (hinted handoff) start at streaming; a replica that was given up (migration) starts at offered. Owners
/// repair against what is offered. An owner has the data once its version vector covers it, or it has repaired.
/// </summary>
/// <remarks>Checking a waiting migration reads no record and locks no shard: there may be thousands, for minutes.</remarks>
internal sealed class OutgoingTransfers(IReplica replica, OwnershipOptions options)
{
    private readonly IPartitionHoldings _holdings = replica.Holdings;
    private readonly Transfer?[] _transfers = new Transfer?[Limits.Partitions];
    private bool _haveOffersChanged;

    /// <summary>Replicas dropped since the start.</summary>
    public long Dropped { get; private set; }

    /// <summary>Partitions whose replica is offered or syncing.</summary>
    public PartitionSet Migrating { get; private set; } = PartitionSet.None;

    /// <summary>Partitions whose hinted writes are offered, as of <see cref="UpdateOffers"/>.</summary>
    public PartitionSet OfferedHints { get; private set; } = PartitionSet.None;

    /// <summary>The number of partitions in which an owner seemed to lack a hinted write.</summary>
    public int PendingHints { get; private set; }

    /// <summary>What this node wrote under earlier incarnations, of which cached keys may hold something.</summary>
    public VersionVector OwnPast()
    {
        VersionVector past = replica.Applied;
        past.Forget(dot => dot.Origin.Node != replica.Origin.Node || dot.Origin == replica.Origin);
        return past;
    }

    public bool HasPendingHints(ushort partition) => _transfers[partition]?.Hints is not null;

    /// <summary>Whether a migrating partition has never been complete here.</summary>
    public bool WasNeverHeld(ushort partition) => _transfers[partition]?.Migration is { WasNeverHeld: true };

    /// <summary>How often a partition was dropped since the start.</summary>
    public int DropsOf(ushort partition) => _transfers[partition]?.Drops ?? 0;

    /// <summary>Continues the migrations that a restart has interrupted.</summary>
    public void Resume() => Migrate(options.Partitions.Except(_holdings.Attached).Except(_holdings.Held).Members.Where(partition =>
        !_holdings.IsDropping(partition) && (replica.Partitions.AppliedIn(partition).Count > 0 || _holdings.KeysIn(partition) > 0)));

    public void Migrate(IEnumerable<ushort> partitions, bool wereNeverHeld = false)
    {
        PartitionSet added = PartitionSet.Of(partitions).Intersect(options.Partitions);
        VersionVector? past = null;
        foreach (ushort partition in added.Members)
        {
            (_transfers[partition] ??= new()).Migration = new Migration(wereNeverHeld) { Required = Capture(partition, past ??= OwnPast()) };
        }

        Migrating = Migrating.Union(added);
    }

    /// <summary>Partitions are taken over again, or dropped.</summary>
    public void EndMigration(PartitionSet partitions)
    {
        foreach (ushort partition in partitions.Members)
        {
            _transfers[partition]?.Migration = null;
        }

        Migrating = Migrating.Except(partitions);
    }

    /// <summary>A peer has repaired against a partition.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="version">The version of its digest then, or an earlier one.</param>
    /// <param name="written">Up to when it had this node's writes.</param>
    public void Confirm(PeerHoldings peer, ushort partition, long version, Stamp written)
    {
        _transfers[partition]?.Migration?.Receipts[peer.Node] = (peer.Connection, version);
        peer.ConfirmWrites(partition, written);
    }

    /// <summary>Whether a peer has yet to repair against something that is offered.</summary>
    public bool IsOwed(PeerHoldings peer, ushort partition, long version) => _transfers[partition] is { } transfer &&
        ((transfer.Hints is { IsOffered: true } hints && peer.ConfirmedWritesIn(partition) < hints.Through) ||
            transfer.Migration?.IsConfirmed(peer, version) == false);

    /// <returns>Whether <see cref="OfferedHints"/> has changed.</returns>
    public bool UpdateOffers()
    {
        (bool haveChanged, _haveOffersChanged) = (_haveOffersChanged, false);
        OfferedHints = haveChanged ? PartitionSet.Where(partition => _transfers[partition]?.Hints is { IsOffered: true }) : OfferedHints;
        return haveChanged;
    }

    /// <summary>Drops the replicas that all owners have on disk.</summary>
    /// <param name="view">The members.</param>
    /// <param name="peers">What they have.</param>
    /// <param name="withOwners">The partitions that all their owners hold.</param>
    public void AdvanceMigrations(ClusterView view, IReadOnlyDictionary<ushort, PeerHoldings> peers, PartitionSet withOwners)
    {
        if (Migrating.Count == 0 || view.Self.State is not (MemberState.Active or MemberState.Joining))
        {
            return;
        }

        // Read before the versions: what is stamped up to here is in the digests.
        Stamp now = replica.Applied[replica.Origin];
        VersionVector past = OwnPast();
        EndMigration(Migrating.Intersect(withOwners).Filter(partition => TryDrop(partition, view.Owners.Of(partition), peers, past, now)));
    }

    /// <summary>Follows this node's writes in a partition that it does not hold, or did not when it wrote.</summary>
    /// <returns>Up to when they are released; zero if an owner lacks a write of an earlier incarnation.</returns>
    public Stamp AdvanceHints(ushort partition, CopyWrites written, PeerHoldings[] owners, VersionVector past, long now)
    {
        bool haveAll(Stamp through) => Array.TrueForAll(owners, owner => HasWrites(owner, partition, written, past, through));

        Transfer transfer = _transfers[partition] ??= new();
        Hints? before = transfer.Hints;
        transfer.Hints = haveAll(written.Newest) ? null
            : before is not { } pending || haveAll(pending.Through) ? new Hints(written.Newest, now, IsOffered: false)
            : pending with { IsOffered = now - pending.Since >= options.OfferMilliseconds };
        PendingHints += (transfer.Hints is null ? 0 : 1) - (before is null ? 0 : 1);
        _haveOffersChanged |= transfer.Hints is { IsOffered: true } != before is { IsOffered: true };
        return owners.Length == 0
            ? Stamp.Zero
            : transfer.ReleaseHints(owners.Min(owner => StreamedTo(owner, partition, written, past)), written.Newest, owners);
    }

    /// <summary>Whether an owner has what this node wrote in a partition under earlier incarnations.</summary>
    public static bool HasPast(PeerHoldings owner, ushort partition, CopyWrites written, VersionVector past) =>
        owner.ConfirmedWritesIn(partition) >= written.Earlier || owner.Covers(partition, past);

    /// <summary>Whether an owner has this node's hinted writes up to a timestamp.</summary>
    public bool HasWrites(PeerHoldings owner, ushort partition, VersionVector past, Stamp through)
    {
        CopyWrites written = replica.Copies.WrittenIn(partition);
        return HasWrites(owner, partition, written, past, Stamp.Min(written.Newest, through));
    }

    /// <summary>What the owners have of a partition, for diagnostics.</summary>
    public string Describe(ushort partition, PeerHoldings[] owners)
    {
        (Migration? migration, long version) = (_transfers[partition]?.Migration, replica.Partitions.VersionOf(partition));
        CopyWrites written = replica.Copies.WrittenIn(partition);
        IEnumerable<string> states = owners.Select(owner =>
            $"{owner.Node}: holds {owner.Holds(partition)} streamed {StreamedTo(owner, partition, written, OwnPast()).Value} " +
            $"repaired {owner.ConfirmedWritesIn(partition).Value} owed {IsOwed(owner, partition, version)} " +
            $"covers {migration?.Required is { } required && owner.Covers(partition, required)}");
        return $"{partition} written {written.Newest.Value} earlier {written.Earlier.Value} as {replica.Origin}; {string.Join(", ", states)}";
    }

    private bool HasWrites(PeerHoldings owner, ushort partition, CopyWrites written, VersionVector past, Stamp through) =>
        owner.ConfirmedWritesIn(partition) >= through || StreamedTo(owner, partition, written, past) >= through;

    private Stamp StreamedTo(PeerHoldings owner, ushort partition, CopyWrites written, VersionVector past) =>
        HasPast(owner, partition, written, past) ? owner.AppliedOf(partition, replica.Origin) : Stamp.Zero;

    /// <summary>The vector that covers a whole replica; null while that has records beyond its applied vector.</summary>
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

    private bool TryDrop(ushort partition, ReadOnlySpan<ushort> owners, IReadOnlyDictionary<ushort, PeerHoldings> peers, VersionVector past, Stamp now)
    {
        if (owners.IsEmpty || owners.Contains(replica.Origin.Node))
        {
            return false;
        }

        Migration migration = _transfers[partition]!.Migration!;
        VersionVector? required = migration.Required ??= Capture(partition, past);
        long version = replica.Partitions.VersionOf(partition);
        (bool haveAllRepaired, bool doAllCover) = (true, true);
        foreach (ushort owner in owners)
        {
            bool hasRepaired = migration.IsConfirmed(peers[owner], version);
            bool covers = required is not null && peers[owner].Covers(partition, required);
            if (!hasRepaired && !covers)
            {
                return false;
            }

            (haveAllRepaired, doAllCover) = (haveAllRepaired && hasRepaired, doAllCover && covers);
        }

        if (migration.Sync is not { Wait.IsBroken: false } sync || (sync.Version ?? version) != version)
        {
            migration.Sync = sync = new Sync(
                new SyncWait([.. owners.ToArray().Select(owner => peers[owner])]), haveAllRepaired ? now : NewestOwn(required!), doAllCover ? null : version);
        }

        using PartitionLock locked = sync.Wait.IsOver ? new PartitionLock(replica.Copies, partition) : default;
        if (!locked.IsHeld || !_holdings.Drop([partition], sync.Through))
        {
            return false;
        }

        _transfers[partition]!.Drops++;
        Dropped++;
        return true;
    }

    /// <summary>Up to when a vector has what this node wrote, whatever its incarnation was.</summary>
    private Stamp NewestOwn(VersionVector applied) =>
        applied.Entries.Where(entry => entry.Key.Node == replica.Origin.Node).Select(entry => entry.Value).DefaultIfEmpty().Max();

    /// <summary>Own writes that some owner has seemed to lack since a time.</summary>
    private readonly record struct Hints(Stamp Through, long Since, bool IsOffered);

    /// <param name="Wait">Ends when the owners have synced.</param>
    /// <param name="Through">Up to when this node's writes are released then.</param>
    /// <param name="Version">The digest version that they repaired against; null if their vectors sufficed.</param>
    private sealed record Sync(SyncWait Wait, Stamp Through, long? Version = null);

    /// <summary>One partition. Clients go on writing during a migration, so it can have both payloads.</summary>
    private sealed class Transfer
    {
        private Sync? _sync;
        private Stamp _synced;

        public Migration? Migration { get; set; }

        public Hints? Hints { get; set; }

        public int Drops { get; set; }

        /// <returns>How much of what all owners have applied is on their disks.</returns>
        public Stamp ReleaseHints(Stamp applied, Stamp written, PeerHoldings[] owners)
        {
            bool isUnsynced()
            {
                (_synced, _sync) = _sync is { Wait.IsOver: true } ? (_sync.Through, null) : (_synced, _sync);
                return _synced < Stamp.Min(written, applied);
            }

            if (isUnsynced() && _sync is not { Wait.IsBroken: false })
            {
                _sync = new Sync(new SyncWait(owners), applied);
            }

            return isUnsynced() ? _synced : applied;
        }
    }

    private sealed class Migration(bool wasNeverHeld)
    {
        public bool WasNeverHeld => wasNeverHeld;

        /// <summary>See <see cref="Capture"/>.</summary>
        public VersionVector? Required { get; set; }

        public Sync? Sync { get; set; }

        /// <summary>Per owner, the digest version that it has repaired against. After a reconnect it may have lost that.</summary>
        public Dictionary<ushort, (uint Connection, long Version)> Receipts { get; } = [];

        public bool IsConfirmed(PeerHoldings owner, long version) =>
            Receipts.TryGetValue(owner.Node, out (uint, long) receipt) && receipt == (owner.Connection, version);
    }
}
