using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>
/// Sees to it that this node keeps the partitions it owns, and no others for long.
/// <code>
/// absent --wanted--> taken over --compared, no hole open--> held --unwanted, all owners hold it--> left over
///    ^                                                                                                 |
///    +------------------------------- all owners have all of it --------------------------------------+
/// </code>
/// What is taken over is wanted of the streams first, and then brought by a comparison with a peer that holds it; what
/// is left over is wanted of no stream, so that it stands still while the owners are asked whether they have it all.
/// </summary>
internal sealed class PartitionKeeper : IPeerProtocol
{
    private readonly IReplica _replica;
    private readonly OwnershipOptions _options;
    private readonly IPartitionHoldings _holdings;
    private readonly PeerDirectory _peers = new();
    private readonly IncomingTransfers _incoming;
    private readonly OutgoingTransfers _outgoing;
    private readonly FreshStarts _freshStarts;
    private readonly OwnHolding _own;
    private readonly RetiredOrigins _retired;
    private readonly DamageRepair _damage;
    private readonly long[] _changedAt = new long[Limits.Partitions];
    private readonly Dictionary<ushort, long> _leftAt = [];
    private ClusterView? _view;
    private Shares? _shares;
    private PartitionSet _wanted = PartitionSet.None;
    private HolderMap _holders = HolderMap.Everything;
    private volatile bool _isPartial;
    private volatile bool _tracksHoldings;
    private bool _hasOtherRegions;
    private bool _wasUnproven;
    private long _movedAt;
    private long? _begunAt;
    private bool _isAnyDown;
    private bool _hasMet;
    private bool _isStale = true;
    private long _lookAt;
    private long _tellAt;
    private long _restAt;

    public PartitionKeeper(IReplica replica, OwnershipOptions options, Queue<Outgoing> outbox)
    {
        (_replica, _options) = (replica, options);
        _holdings = replica.Holdings;
        IsOriginUnconfirmed = replica.Start == ReplicaStart.Clean;
        _incoming = new IncomingTransfers(replica, options);
        _outgoing = new OutgoingTransfers(replica, options);
        _freshStarts = new FreshStarts(replica, options);
        _retired = new RetiredOrigins(replica);
        _damage = new DamageRepair(replica, _outgoing, options);
        FinalRepair = new FinalRepair(outbox);
        _own = new OwnHolding(replica, _outgoing, outbox);
        if (options.Keeps == Keeping.Part ||
            (options.Keeps == Keeping.AllWhileFew && !_holdings.Held.Intersect(_holdings.Attached).Union(_holdings.Discarded).IsAll))
        {
            KeepPart();
        }
        else if (_holdings.Discarded.Count > 0)
        {
            TrackHoldings();
            _own.Update([]);
        }
    }

    /// <summary>Is told when this node has kept everything since its start, and keeps a part from now on.</summary>
    public Action WentOver { get; init; } = static () => { };

    /// <summary>Whether it is known who the members are; until then nothing changes hands, and nothing of the journal is let
    /// go.</summary>
    public bool IsSettled { get; set; }

    /// <summary>Whether a restore may be incomplete. A partition without a replica is then unavailable, even with all members up.</summary>
    public bool AwaitsBackups
    {
        get => _incoming.AwaitsBackups;
        set => _incoming.AwaitsBackups = value;
    }

    /// <summary>Whether this node keeps only what it owns; once true, it stays so. Any thread may ask.</summary>
    public bool IsPartial => _isPartial;

    /// <summary>The same, as the others are told.</summary>
    public Keeping Keeps => IsPartial ? Keeping.Part : _options.Keeps;

    /// <summary>Whether this node or another region is sharded, or this node has started with discarded partitions, so that not all
    /// nodes can be assumed to hold everything. Once true, it stays so. Any thread may ask.</summary>
    public bool TracksHoldings => _tracksHoldings;

    /// <summary>Whether a connected node of this region is sharded.</summary>
    public bool HasShardedPeer => Array.Exists(_peers.Regional, static peer => peer.IsSharded);

    /// <summary>Whether no migration or handoff depends on frequent reports, as of the last tick.</summary>
    public bool IsQuiet { get; private set; }

    /// <summary>Whether this node has never had the cluster's data.</summary>
    public bool IsBootstrapping { get; set; }

    /// <summary>Whether this node has started with an empty disk, and is still joining.</summary>
    public bool IsNewcomer => _replica.Start == ReplicaStart.New && _view?.Self.State == MemberState.Joining;

    /// <summary>Whether some partition of this node has no serving holder in its region to catch up with.</summary>
    public bool NeedsOtherRegions => _hasOtherRegions &&
        !_holdings.Held.Union(_wanted).Intersect(_options.Partitions).IsWithin(_peers.ServedInRegion);

    /// <summary>See <see cref="OwnershipPlan.IsRegionClosing"/>.</summary>
    public bool IsRegionClosing { get; private set; }

    public FinalRepair FinalRepair { get; }

    /// <summary>Whether this node waits to serve until all that it holds was compared.</summary>
    public bool IsCatchingUp
    {
        get;
        set
        {
            foreach (PeerHoldings peer in Peers)
            {
                peer.IsAwaited |= value && !field;
            }

            field = value;
        }
    }

    /// <summary>Partitions that were dropped, and whose keys have not all gone yet.</summary>
    public int Dropping => IsPartial ? _options.Partitions.Except(_holdings.Held).Filter(_holdings.IsDropping).Count : 0;

    /// <summary>Whether what this node lacks comes by a bulk load: meanwhile none of it is held or given up.</summary>
    public bool IsLoading { get; set; }

    /// <summary>Whether a member may have writes of this origin that are missing here. Meanwhile the node neither serves nor replicates.</summary>
    public bool IsOriginUnconfirmed { get; set; }

    /// <summary>What a node that began empty has to bring in; null until that is known.</summary>
    public PartitionSet? Lacking => !IsSettled ? null : !IsPartial ? _options.Partitions : _begunAt is null ? null : _incoming.Partitions;

    /// <summary>See <see cref="RetiredOrigins.IsLevelling"/>.</summary>
    public bool IsLevelling => _retired.IsLevelling;

    /// <summary>Whether members that have not been reached since the start are still waited for.</summary>
    public bool AwaitsUnreached => TracksHoldings && (_begunAt is null || _lookAt - _begunAt < _options.UnreachedMilliseconds);

    /// <summary>Whether something is missing here that no stream will bring. Where nodes keep a part, vectors may differ
    /// for as long as a member is down, with nothing to be had for it.</summary>
    public bool HasHoles => TracksHoldings ? !Holding.Whole.Equals(Holding.Held) : _replica.Partitions.IsUneven;

    /// <summary>What streams shall bring.</summary>
    public WantedPartitions Wants { get; } = new();

    /// <summary>The version of what this node says it holds.</summary>
    public uint Version => _own.Version;

    /// <summary>Who holds what; any thread may read it.</summary>
    public HolderMap Holders => Volatile.Read(ref _holders);

    /// <summary>Why partitions are not here yet, for people.</summary>
    public string Missing => _incoming.Describe(_peers.All);

    /// <summary>What the owners of a partition have of what this node wrote there, for people.</summary>
    public string DescribeDelivery(ushort partition) => _outgoing.Describe(partition, OtherOwners(partition));

    /// <summary>Why partitions are still here that go to others, for people.</summary>
    public string LeftOver => string.Join("; ", _outgoing.Migrating.Members.Take(3).Select(DescribeDelivery));

    /// <summary>What is known of the peers.</summary>
    public IReadOnlyCollection<PeerHoldings> Peers => _peers.All;

    /// <summary>The complete replicas of each reachable member of this region, this node included.</summary>
    public IEnumerable<PartitionSet> HeldInRegion => _peers.Regional.Select(static peer => peer.Held).Append(_holdings.Held);

    /// <summary>See <see cref="IKeyLeases.AppliedElsewhere"/>; a new vector after every change.</summary>
    public VersionVector AppliedElsewhere { get; private set; } = new();

    /// <summary>Partitions this node shall keep.</summary>
    public PartitionSet Wanted => _wanted;

    /// <summary>What this node has.</summary>
    public Holding Holding => _own.Holding;

    /// <summary>Partitions brought in since the start.</summary>
    public long TakenOver { get; private set; }

    /// <summary>Partitions handed over since the start.</summary>
    public long Dropped => _outgoing.Dropped;

    /// <summary>Whether this node has all it shall keep, as far as that can be had. Only a sharded node can serve without a partition.</summary>
    public bool HasAll => !TracksHoldings || (_begunAt is not null && !IsRegionIncomplete &&
        _wanted.Except(_holdings.Held).Members.All(partition => IsPartial && _incoming.AwaitsOwners(partition)));

    /// <summary>See <see cref="OwnershipOptions.AwaitsOwners"/>.</summary>
    public bool AwaitsOwners => _options.AwaitsOwners || AwaitsBackups;

    /// <summary>Partitions whose keys are refused, or may seem not to exist, since who has them is absent.</summary>
    public int OutOfReach => _incoming.BegunAnew.Union(IsAnyDown ? MissingInRegion : PartitionSet.None).Count;

    /// <summary>Partitions that neither this node nor a connected one holds.</summary>
    public PartitionSet WithoutReplica => _options.Partitions.Except(_holdings.Held).Except(_peers.HeldAnywhere);

    /// <summary>Partitions whose last replica may be on a node that is down: no serving node holds them, or they were started empty here.</summary>
    public PartitionSet AtRisk => _options.Partitions.Except(_holdings.Held).Except(_peers.ServedAnywhere).Union(_incoming.BegunAnew);

    /// <summary>Partitions that an owner in this region has not received yet.</summary>
    public PartitionSet Rebalancing => IsPartial && _shares is not null
        ? _options.Partitions.Except(_shares.WithOwners(_peers.ByNode)).Union(_wanted.Except(_holdings.Held))
        : PartitionSet.None;

    /// <summary>Whether all that this node wrote at copies was with the owners when it looked last.</summary>
    public bool HasDelivered => _outgoing.PendingHints == 0;

    /// <summary>Whether everything this node holds is held by all of its owners, and nothing is offered to them, so that it
    /// may go.</summary>
    public bool IsHandedOver => !TracksHoldings || _view is null || _view.Self.State switch
    {
        MemberState.Active => false,
        MemberState.Leaving => _outgoing.OfferedHints.Count == 0 && _holdings.Held.IsWithin(_shares!.WithOwners(_peers.ByNode)),
        _ => true,
    };

    /// <summary>Whether nothing is here that no other node has, but for what streams are about to bring them.</summary>
    public bool IsDispensable => !TracksHoldings || (_outgoing.OfferedHints.Count == 0 && IsAllHeldElsewhere);

    private bool IsAllHeldElsewhere => _holdings.Held.Count == 0 || (_view is not null &&
        _view.Members.Any(m => m is { IsSelf: false, State: MemberState.Active }) &&
        _view.Self.State != MemberState.Active && _holdings.Held.IsWithin(_shares!.WithOwners(_peers.ByNode)));

    /// <summary>Whether a node that leaves has nothing to wait for. When all stop at once, nobody takes anything over.</summary>
    public bool MayStop => IsHandedOver || AreAllLeaving;

    /// <summary>Whether nodes keep a part, and none stays that would take over what another holds.</summary>
    public bool AreAllLeaving => TracksHoldings && _view?.Members.Any(m => m.State is MemberState.Active or MemberState.Joining) == false;

    /// <summary>Whether neither a peer nor a client has been told what is here, or has written to it, since the start.</summary>
    private bool IsUnknown => !_hasMet && _view is null or { Self.State: MemberState.Joining };

    /// <summary>Whether a replica may exist that commands cannot reach.</summary>
    private bool IsAnyDown => _isAnyDown || _hasOtherRegions || AwaitsBackups || Array.Exists(_peers.All, static peer => peer.HasUnmetMembers);

    private PartitionSet MissingInRegion => _options.Partitions.Except(_holdings.Held).Except(_peers.HeldInRegion);

    /// <summary>Whether this node may hold all partitions in name only, as an empty fully replicated one does. It then reports
    /// none, or a sharded region could take its empty partitions for complete.</summary>
    private bool IsUnproven => IsBootstrapping && _hasOtherRegions && _holdings.Held.IsAll &&
        (!AwaitsBackups || _replica.Start == ReplicaStart.New);

    /// <summary>Whether a new node has to wait because its region lacks partitions that exist, or may exist, in another one.</summary>
    private bool IsRegionIncomplete => IsUnproven
        ? AwaitsOwners && !_options.Partitions.IsWithin(_peers.HeldAnywhere) && _incoming.IsAnyAbsent(_peers.All)
        : IsBootstrapping && !_peers.Regional.Any(peer => peer.IsServing) && !MissingInRegion.IsWithin(WithoutReplica);

    /// <summary>Whether a drain must hand this node's data to a peer.</summary>
    public bool IsSuccessor(ushort node) => PeerOf(node) is var peer && (!peer.IsInOtherRegion || (IsRegionClosing && peer.IsServing));

    /// <summary>How many reachable members of this region have a complete copy of a partition, this node included.</summary>
    public int CopiesOf(ushort partition) => (_holdings.IsHeld(partition) ? 1 : 0) + _peers.HoldersInRegion(partition);

    /// <summary>Whether nobody who can be reached has a partition, while somebody is down who may.</summary>
    public bool IsOutOfReach(ushort partition) => IsAnyDown && CopiesOf(partition) == 0;

    /// <summary>Has all partitions compared with every connected peer, whatever was compared before.</summary>
    public void RequestRepair()
    {
        foreach (PeerHoldings peer in _peers.All.Where(peer => peer.IsConnected))
        {
            peer.CompareAnew();
            peer.IsRepairRequested = peer.IsAwaited = true;
        }
    }

    /// <summary>Takes a new incarnation when a hole in what this node wrote has stayed open for long.</summary>
    public void LookForHoles(long now)
    {
        PartitionSet held = _holdings.Held;
        bool lacksOwn = held.Except(Holding.Whole).Members.Any(partition => !_holdings.IsWhole(partition, []));
        _freshStarts.Look(!IsOriginUnconfirmed && (lacksOwn || _peers.Regional.Any(peer => peer.IsHollowBeyond(held))), now);
    }

    /// <summary>Finds out what the owners of the partitions not held here have of what this node wrote there.</summary>
    /// <param name="now">Milliseconds.</param>
    /// <param name="tell">Receives of each partition up to when all owners have everything.</param>
    public void FindSeen(long now, Action<ushort, Stamp> tell)
    {
        PartitionSet held = _holdings.Held;
        if (_shares is null || (held.IsAll && _outgoing.PendingHints == 0))
        {
            return;
        }

        // What this node holds by now may still be on its way to the others who do.
        VersionVector past = _outgoing.OwnPast();
        foreach (ushort partition in (HasDelivered ? _options.Partitions.Except(held) : _options.Partitions).Members)
        {
            bool isAwaited = _outgoing.HasPendingHints(partition);
            CopyWrites written = isAwaited || !held.Contains(partition) ? _replica.Copies.WrittenIn(partition) : default;
            Stamp seen = written.Newest > Stamp.Zero ? _outgoing.AdvanceHints(partition, written, OtherOwners(partition), past, now)
                : isAwaited ? _outgoing.AdvanceHints(partition, written, [], past, now)
                : Stamp.Zero;
            if (!held.Contains(partition))
            {
                tell(partition, seen);
            }
        }

        _isStale |= _outgoing.UpdateOffers();
    }

    /// <summary>Whether a peer in this region has a complete copy of a partition, and no other one has a copy that is fresher.</summary>
    public bool IsHeldBy(ushort node, ushort partition)
    {
        int freshness = _peers.ByNode.GetValueOrDefault(node) is { IsInOtherRegion: false } peer ? peer.FreshnessOf(partition) : 0;
        return freshness > 0 && (freshness == PeerHoldings.FreshnessMax || _options.Fault == OwnershipFault.AskAnyHolder ||
            freshness == BestFreshnessOf(partition));
    }

    /// <summary>Up to when a peer is known to have all that this node wrote in a partition.</summary>
    public Stamp OwnWritesAt(ushort node, ushort partition) => PeerOf(node).AppliedOf(partition, _replica.Origin);

    /// <summary>Whether a peer is known to have all that this node wrote in a partition under earlier incarnations.</summary>
    public bool HasOwnPast(ushort node, ushort partition) => PeerOf(node).Covers(partition, _outgoing.OwnPast());

    /// <summary>Whether a peer has, in the partitions that it owns, all that this node wrote up to a stamp.</summary>
    public bool HasWrites(ushort node, Stamp through)
    {
        (PeerHoldings peer, VersionVector past) = (PeerOf(node), _outgoing.OwnPast());
        return _shares is null || _shares.Of(node).Members.All(partition => _holdings.IsHeld(partition)
            ? OwnWritesAt(node, partition) >= through
            : _outgoing.HasWrites(peer, partition, past, through));
    }

    /// <summary>Whether this node has got, of each partition that both hold, what a peer had.</summary>
    public bool IsComparedWith(ushort node) => _options.Fault == OwnershipFault.JoinByJournal ||
        PeerOf(node).IsCompared(_holdings.Held);

    /// <summary>Whether a partition that a peer holds too lacks something of what the peer has applied everywhere.</summary>
    public bool IsBehind(ushort node, VersionVector applied) => !TracksHoldings || (PeerOf(node).Holding is { } theirs &&
        _holdings.Held.Intersect(theirs.Attached).Members.Any(partition => _replica.Partitions.IsBehind(partition, applied)));

    /// <summary>Whether what is here of a partition are copies of single keys: it is not held, and neither comes nor goes
    /// as a whole.</summary>
    public bool HasCopies(ushort partition) => IsPartial && !_holdings.IsHeld(partition) && !_wanted.Contains(partition) &&
        !_incoming.Contains(partition) && !_outgoing.Migrating.Contains(partition) && !_holdings.IsDropping(partition);

    /// <summary>Whether only stray keys of a partition are here: copies, whose vector speaks of no other node, or what was streamed
    /// to a new node before it knew its part.</summary>
    public bool HasOnlyStrays(ushort partition, VersionVector applied) => !_holdings.IsHeld(partition) &&
        (applied.Entries.All(entry => entry.Key.Node == _replica.Origin.Node) || (IsNewcomer && _outgoing.WasNeverHeld(partition)));

    /// <summary>How often a partition was dropped since the start.</summary>
    public int DropsOf(ushort partition) => _outgoing.DropsOf(partition);

    /// <summary>What a comparison with a peer is about.</summary>
    public PeerPartitions With(ushort node) => new(PeerOf(node), this, _incoming, _outgoing, _holdings);

    /// <summary>What this node and a peer have asked each other to sync.</summary>
    public SyncRequests SyncsWith(ushort node) => PeerOf(node).Syncs;

    public bool Takes(MessageKind kind) => kind is >= MessageKind.Holding and <= MessageKind.RepairDone;

    public void Follow(ClusterView view, long now)
    {
        (_view, _movedAt) = (view, now);
        _peers.Follow(view);
        string region = view.Self.Region;
        (_hasOtherRegions, IsRegionClosing) = (view.Regions.Any(other => other != region), OwnershipPlan.IsRegionClosing(view));
        if (Keeps == Keeping.AllWhileFew && OwnershipPlan.IsLarge(view))
        {
            GoOver();
        }
        else if (!TracksHoldings && view.Members.Any(m => m.Region != region && m.State != MemberState.Left &&
            (m.Keeps == Keeping.Part || PeerOf(m.Origin.Node).IsSharded)))
        {
            TrackHoldings();
            _own.Update(_peers.All);
            TellAll(now);
        }

        if (TracksHoldings)
        {
            FollowOwners(view, now);
        }
    }

    public void Connect(ushort node, long now)
    {
        PeerOf(node).Connect(isTold: TracksHoldings);
        (_hasMet, _movedAt) = (true, now);
        if (TracksHoldings)
        {
            PeerOf(node).Lacks = _replica.Applied;
            _own.Tell(node, IsPartial, IsUnproven);
        }

        _isStale = true;
    }

    public void Disconnect(ushort node)
    {
        PeerOf(node).Disconnect();
        FinalRepair.Disconnect(node);
        _isStale = true;
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        var reader = new RecordReader(message);
        var kind = (MessageKind)reader.ReadByte();
        PeerHoldings peer = PeerOf(node);
        switch (kind)
        {
            case MessageKind.AtRest:
                peer.Hear(AtRestMessage.Read(ref reader));
                break;
            case MessageKind.RepairRequest or MessageKind.RepairDone:
                FinalRepair.Receive(peer, kind, reader.ReadUInt32());
                break;
            default:
                Holding? before = peer.Holding;
                peer.Hear(HoldingMessage.Read(ref reader) with { IsSharded = kind == MessageKind.Holding });
                (_isStale, _movedAt) = (true, peer.Holding == before ? _movedAt : now);
                if (!TracksHoldings && peer is { IsSharded: true, IsInOtherRegion: true })
                {
                    // The mesh was faster than gossip.
                    Follow(_view!, now);
                }

                break;
        }
    }

    /// <summary>A peer has said what it has applied.</summary>
    public void Hear(ushort node, StatusMessage status)
    {
        PeerHoldings peer = PeerOf(node);
        _isStale |= peer.Origin != status.Origin;
        peer.Hear(status);
        peer.Lacks = UnlessApplied(peer.Lacks, status.Applied);
        peer.LacksSinceFull = UnlessApplied(status.IsFull ? _replica.Applied : peer.LacksSinceFull, status.Applied);
        if (status.Applied.Entries.Any(entry => entry.Value > AppliedElsewhere[entry.Key] && !IsWriter(entry.Key)))
        {
            VersionVector applied = status.Applied.Clone();
            applied.Forget(dot => IsWriter(dot.Origin));
            applied.Join(AppliedElsewhere);
            AppliedElsewhere = applied;
        }
    }

    /// <summary>Something happened that may leave holes.</summary>
    public void Doubt() => _isStale = true;

    /// <summary>Whether what a peer says it has applied goes with what it is known to hold.</summary>
    public bool IsUnderstood(ushort node) => PeerOf(node).Applied is not null;

    public void Tick(long now)
    {
        FinalRepair.Answer(_peers.All, _holdings);
        _damage.Tick(_peers.All, now);
        foreach (PeerHoldings peer in _peers.All)
        {
            peer.IsRepairRequested = peer.IsRepairRequested && !(peer.IsConnected && peer.IsCompared(_holdings.Held));
        }

        if (!TracksHoldings || _view is null || !IsSettled || IsOriginUnconfirmed || now < _lookAt)
        {
            return;
        }

        // What is checked of a partition must still hold when it is attached, detached or dropped.
        using var pause = new ApplyPause(_replica);
        if (!pause.IsHeld)
        {
            return;
        }

        _lookAt = now + _options.LookMilliseconds;
        if (_begunAt is null)
        {
            Begin(now);
        }

        ForgetLeft(now);
        _incoming.Look(_peers.All);
        if (!IsPartial)
        {
            _isStale |= HasHoles || _replica.Partitions.IsUneven;
            if (_holdings.Discarded.Count > 0)
            {
                _isStale = true;
                TakeIn(now);
                Attach();
            }
        }
        else if (!IsInOrder())
        {
            _isStale = true;
            PartitionSet withOwners = _shares!.WithOwners(_peers.ByNode);
            _outgoing.AdvanceMigrations(_view, _peers.ByNode, withOwners.Except(_wanted));
            if (!IsLoading)
            {
                GiveUp(withOwners, now);
                TakeIn(now);
            }

            SetWants();
            Attach();
        }

        Refresh();
        _movedAt = IsInPlace() && HasDelivered && !IsLevelling ? _movedAt : now;
        IsQuiet = now - _movedAt >= _options.QuietMilliseconds;
        if ((now >= _tellAt && !IsQuiet) || IsUnproven != _wasUnproven)
        {
            TellAll(now);
        }

        if (now >= _restAt && _options.Fault != OwnershipFault.NeverLevel)
        {
            _restAt = now + _options.RestMilliseconds;
            Level();
        }
    }

    /// <summary>Looks at what this node holds and tells it, if that has changed: what is said next of what it has applied
    /// stands on it.</summary>
    public void Refresh()
    {
        if (!TracksHoldings || _view is null || !_isStale)
        {
            return;
        }

        _isStale = false;
        if (_own.Update(_peers.All))
        {
            TellAll(_lookAt);
        }

        Volatile.Write(ref _holders, HolderMap.Of(Holding, _replica.Origin, _peers.All, _view));
    }

    private void FollowOwners(ClusterView view, long now)
    {
        foreach (ClusterMember member in view.Members.Where(m => !m.IsSelf))
        {
            ushort node = member.Origin.Node;
            if (member.State == MemberState.Left)
            {
                _leftAt.TryAdd(node, now);
            }
            else
            {
                _leftAt.Remove(node);
            }
        }

        foreach (ushort node in view.Removed)
        {
            _leftAt.TryAdd(node, now);
        }

        PartitionSet wanted = IsPartial ? OwnershipPlan.Wanted(view, _options.Partitions) : _holdings.Discarded;
        foreach (ushort partition in wanted.Except(_wanted).Union(_wanted.Except(wanted)).Members)
        {
            _changedAt[partition] = now;
        }

        (_wanted, _shares) = (wanted, new Shares(view, _options.Partitions));
        _isAnyDown = view.Unmet.Count > 0 || view.Members.Any(m => m.State == MemberState.Down);
        _incoming.Follow(view);
        (_lookAt, _isStale) = (now, true);
    }

    private void TrackHoldings()
    {
        Volatile.Write(ref _holders, HolderMap.Unknown);
        _tracksHoldings = true;
    }

    private void KeepPart()
    {
        TrackHoldings();
        if (IsUnknown && _options.Fault != OwnershipFault.ClaimAll)
        {
            DisclaimIfEmpty();
            _own.Update([]);
        }

        SetWants();
        _isPartial = true;
    }

    /// <summary>The connections stay: to peers it is as if this node had come back with another setting.</summary>
    private void GoOver()
    {
        KeepPart();
        _own.Update(_peers.All);
        TellAll(_lookAt);
        WentOver();
    }

    private void Begin(long now)
    {
        if (_options.Fault == OwnershipFault.ClaimAll)
        {
            DisclaimIfEmpty();
        }

        _outgoing.Resume();
        (_begunAt, _tellAt) = (now, now);
    }

    /// <summary>A node without data has complete copies of nothing; so has one whose first start broke off.</summary>
    private void DisclaimIfEmpty()
    {
        if (IsEmpty())
        {
            _holdings.HoldNothing();
        }
    }

    private bool IsEmpty() => _replica.Start == ReplicaStart.New || (_holdings.Held.IsAll &&
        _replica.Applied.Entries.All(entry => entry.Key.Node == _replica.Origin.Node) &&
        PartitionSet.All.Members.All(partition => _holdings.KeysIn(partition) == 0));

    private void Level()
    {
        PeerHoldings[] peers = [.. _view!.Members.Where(m => !m.IsSelf && !IsGone(m)).Select(m => PeerOf(m.Origin.Node))];
        if (_view.Unmet.Count > 0 || !Array.TrueForAll(peers, peer => peer.IsConnected) || !IsInPlace() || !HasDeliveredPast())
        {
            _retired.Stop();
            return;
        }

        Array.ForEach(peers, peer => _own.TellAtRest(peer.Node));
        if (Array.TrueForAll(peers, peer => peer.IsAtRest(_replica.Streams.CursorOf(peer.Node))))
        {
            _retired.Look(_own.Moves, peers);
        }
    }

    /// <summary>Whether a member has left, and not for a restart.</summary>
    private bool IsGone(ClusterMember member) => member.State == MemberState.Left && !_leftAt.ContainsKey(member.Origin.Node) &&
        _options.Fault != OwnershipFault.AwaitLeft;

    private bool HasDeliveredPast()
    {
        VersionVector past = _outgoing.OwnPast();
        return _options.Partitions.Except(_holdings.Held).Members.All(partition =>
            _replica.Copies.WrittenIn(partition) is not { Earlier.Value: > 0 } written ||
            Array.TrueForAll(OtherOwners(partition), owner => OutgoingTransfers.HasPast(owner, partition, written, past)));
    }

    private VersionVector? UnlessApplied(VersionVector? lacks, VersionVector applied) =>
        lacks?.Entries.Any(entry => applied[entry.Key] < entry.Value && IsWriter(entry.Key)) == true ? lacks : null;

    private int BestFreshnessOf(ushort partition) => _peers.Regional.Max(peer => peer.FreshnessOf(partition));

    private bool IsWriter(Origin origin) => origin == _replica.Origin || _peers.ByNode.GetValueOrDefault(origin.Node)?.Origin == origin;

    /// <summary>Whether a member may be one that keeps everything, and so takes it that all others do.</summary>
    private bool MayKeepAll(ClusterMember member) => !member.IsSelf && PeerOf(member.Origin.Node) is var peer && member.State switch
    {
        MemberState.Left => false,
        MemberState.Down => peer.KeepsAll,
        _ => peer.KeepsAll || (peer.Holding is null && member.IsCompatible),
    };

    /// <summary>Whether this node has what it shall have, and nothing else.</summary>
    private bool IsInPlace() => !IsUnproven &&
        (!IsPartial || (_incoming.Partitions.Count == 0 && _outgoing.Migrating.Count == 0 && _wanted.Equals(_holdings.Held)));

    /// <summary>Whether one vector speaks for all of that, too.</summary>
    private bool IsInOrder() => IsInPlace() &&
        _wanted.Equals(_holdings.Attached) && _wanted.Equals(Holding.Whole) && !_replica.Partitions.IsUneven;

    /// <summary>Who restarts leaves as well, and goes on where it was; the stream of who stays away is waited for no longer.
    /// </summary>
    private void ForgetLeft(long now)
    {
        foreach ((ushort node, long at) in _leftAt.ToArray())
        {
            if (now - at >= _options.DropMilliseconds)
            {
                _replica.Streams.Forget(node);
                _leftAt.Remove(node);
            }
        }
    }

    private void TakeIn(long now)
    {
        bool isJoining = _view!.Self.State == MemberState.Joining;
        PartitionSet spared = OwnershipPlan.IsPassing(_view) ? _peers.HeldInRegion : PartitionSet.None;
        long delayOf(ushort partition) =>
            Math.Max(_options.TakeOverMilliseconds, spared.Contains(partition) ? _options.StandInMilliseconds : 0);
        PartitionSet due = _wanted.Except(_holdings.Held).Except(_incoming.Partitions).Filter(partition =>
            (isJoining || now - _changedAt[partition] >= delayOf(partition)) &&
            (_options.Fault == OwnershipFault.RetakeAtOnce ? !_holdings.IsDropping(partition) : _holdings.TryPrepare(partition)));
        _incoming.Add(due, now);
        _outgoing.EndMigration(due);
        foreach (ushort partition in due.Members)
        {
            foreach (PeerHoldings peer in _peers.All)
            {
                peer.SetCompared(partition, false);
            }
        }

        // What came of a partition until the view changed goes as it would if it had all come.
        var abandoned = new List<ushort>();
        List<ushort> complete = _incoming.TakeComplete(_wanted, _peers.All, now, abandoned);
        PartitionSet attached = _holdings.Attached;
        _outgoing.Migrate(abandoned.Where(partition => !attached.Contains(partition)));
        if (complete.Count > 0 && !TryHold(complete))
        {
            _incoming.Add(PartitionSet.Of(complete), now);
            return;
        }

        TakenOver += complete.Count;
    }

    /// <summary>The lock excludes a cached key that is still being trimmed.</summary>
    private bool TryHold(List<ushort> partitions)
    {
        using var all = new PartitionLock(_replica.Copies, partition: null);
        return all.IsHeld && _freshStarts.TryPrepareHolding(partitions) && _holdings.Hold(partitions);
    }

    private void GiveUp(PartitionSet withOwners, long now)
    {
        if (_view!.Self.State is not (MemberState.Active or MemberState.Joining) || IsUnproven ||
            (_holdings.Held.IsAll && _view.RegionMembers.Any(MayKeepAll)))
        {
            return;
        }

        PartitionSet due = _holdings.Held.Except(_wanted).Intersect(withOwners).Filter(partition => MayGo(partition, now));
        PartitionSet neverHeld = _holdings.Attached.Except(_holdings.Held).Except(_wanted).Except(_incoming.Partitions);
        ushort[] unwanted = [.. due.Union(neverHeld).Members];
        if (unwanted.Length > 0 && TryDetach(unwanted))
        {
            _outgoing.Migrate(due.Members);
            _outgoing.Migrate(neverHeld.Members, wereNeverHeld: true);
        }
    }

    private bool TryDetach(ushort[] partitions)
    {
        using var all = new PartitionLock(_replica.Copies, partition: null);
        return all.IsHeld && _holdings.Detach(partitions);
    }

    /// <summary>Whether a partition that is held may be given up: all who shall keep it have it, its time has passed, and
    /// nothing is known here that may still come, unless nobody seems to be able to bring it.</summary>
    private bool MayGo(ushort partition, long now)
    {
        long overdue = now - _changedAt[partition] - _options.StayOf(partition);
        return overdue >= 0 && _view!.Owners.Width > 0 &&
            (overdue >= _options.UntidyMilliseconds || _replica.Partitions.IsTidy(partition));
    }

    private PeerHoldings[] OtherOwners(ushort partition) => [.. _shares?.OwnersOf(partition).Select(PeerOf) ?? []];

    private void Attach()
    {
        foreach (ushort partition in _holdings.Held.Except(_holdings.Attached).Members)
        {
            _holdings.TryAttach(partition);
        }
    }

    private void SetWants() => Wants.Set(_holdings.Attached.Union(_holdings.Held).Union(_incoming.Partitions));

    private void TellAll(long now)
    {
        (_tellAt, _wasUnproven) = (now + _options.TellMilliseconds, IsUnproven);
        foreach (PeerHoldings peer in _peers.All.Where(peer => peer.IsConnected))
        {
            _own.Tell(peer.Node, IsPartial, IsUnproven);
        }
    }

    private PeerHoldings PeerOf(ushort node) => _peers.GetOrAdd(node);
}
