using System.Collections;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>What one peer has of the partitions, as it says; where nodes keep everything, nothing is said.</summary>
internal sealed class PeerHoldings(ushort node)
{
    /// <summary>The most that <see cref="FreshnessOf"/> answers.</summary>
    public const int FreshnessMax = 4;

    private readonly BitArray _compared = new(Limits.Partitions);
    private uint _version;
    private JournalCursor? _restsSince;
    private StatusMessage? _status;
    private (PartitionSet Held, SyncWait Wait)? _syncing;
    private (Origin Origin, Stamp[] Through)? _confirmed;

    public ushort Node => node;

    public bool IsConnected { get; private set; }

    /// <summary>The number of its latest connection.</summary>
    public uint Connection { get; private set; }

    /// <summary>What it has; null until it has said so on this connection.</summary>
    public Holding? Holding { get; private set; }

    /// <summary>Whether it serves clients.</summary>
    public bool IsServing { get; set; }

    /// <summary>Whether it serves clients and is not draining.</summary>
    public bool IsActive { get; set; }

    public bool IsInOtherRegion { get; set; }

    /// <summary>Whether it has reported on this connection that it is sharded.</summary>
    public bool IsSharded => IsConnected && Holding is not null && !KeepsAll;

    /// <summary>Its <see cref="FinalRepair"/> request that this node has yet to answer.</summary>
    public uint? RepairOwed { get; set; }

    /// <summary>Whether an operator waits for a comparison of all shared partitions. It outlasts the connection.</summary>
    public bool IsRepairRequested { get; set; }

    /// <summary>Whether it keeps everything, whatever it owns.</summary>
    public bool KeepsAll { get; private set; }

    /// <summary>What this node had applied when the two were connected; null once the peer has that too.</summary>
    public VersionVector? Lacks { get; set; }

    /// <summary>What this node had applied when the peer last reported a full disk; null once the peer has that too.</summary>
    public VersionVector? LacksSinceFull { get; set; }

    /// <summary>When it last brought something of a partition that this node waits for.</summary>
    public long BroughtAt { get; set; }

    /// <summary>Whether this node has begun to wait for a comparison with it since the last one began.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>Grows when partitions may have come or gone there.</summary>
    public uint Moves { get; private set; }

    /// <summary>Grows when comparisons with it that have begun count no longer.</summary>
    public uint Epoch { get; private set; }

    /// <summary>The complete copies that it can be asked for.</summary>
    public PartitionSet Held => IsConnected && Holding is { } holding ? holding.Held : PartitionSet.None;

    /// <summary>Those of them that it would still have after a loss of power.</summary>
    public PartitionSet HeldOnDisk { get; private set; } = PartitionSet.None;

    /// <summary>Those of this connection.</summary>
    public SyncRequests Syncs { get; private set; } = new();

    /// <summary>Its last reported <see cref="StatusMessage.HasUnmetMembers"/>.</summary>
    public bool HasUnmetMembers => _status?.HasUnmetMembers == true;

    /// <summary>Its last reported <see cref="StatusMessage.Damaged"/>.</summary>
    public PartitionSet Damaged => _status?.Damaged ?? PartitionSet.None;

    /// <summary>The origin it writes under; null until it is known.</summary>
    public Origin? Origin => _status?.Origin;

    /// <summary>What it has applied in its attached partitions, as long as that is said of what it holds now.</summary>
    public VersionVector? Applied => _status is { } status && status.Holding == _version && Holding is not null
        ? status.Applied
        : null;

    /// <param name="isTold">Whether it is waited for to say what it has; else it has everything until it says otherwise.</param>
    public void Connect(bool isTold)
    {
        IsConnected = true;
        Connection++;
        ForgetSyncs();
        CompareAnew();
        NoteMove();
        (Holding, _version, KeepsAll) = isTold ? (null, 0u, KeepsAll) : (Ownership.Holding.Everything, 1u, true);
        _status = null;
    }

    public void Disconnect()
    {
        // What it had is what it has, as far as what may be forgotten depends on it.
        (IsConnected, RepairOwed) = (false, null);
        ForgetSyncs();
        _status = null;
    }

    public void Hear(HoldingMessage message)
    {
        if (message.Version >= _version)
        {
            if (!message.Holding.HasSameCopies(Holding))
            {
                NoteMove();
            }

            (_version, Holding, KeepsAll) = (message.Version, message.Holding, !message.IsSharded);
            FollowDisk();
        }
    }

    public void Hear(StatusMessage status)
    {
        _status = status;
        if (Holding is null && status.Holding == 1)
        {
            (_version, Holding, KeepsAll) = (1, Ownership.Holding.Everything, true);
        }

        Syncs.Hear(status);
        FollowDisk();
    }

    public void Hear(AtRestMessage message)
    {
        if (message.Holding == _version && _restsSince?.Incarnation != message.End.Incarnation)
        {
            _restsSince = message.End;
        }
    }

    /// <summary>Whether it is at rest, and this node has its journal up to when it said so.</summary>
    public bool IsAtRest(JournalCursor takenIn) =>
        Applied is not null && _restsSince is { } since && since.Incarnation == Origin!.Value.Incarnation &&
        takenIn with { Position = since.Position } == since && takenIn.Position >= since.Position;

    public void CompareAnew()
    {
        _compared.SetAll(false);
        Epoch++;
    }

    /// <summary>Whether all were compared that it holds of some partitions.</summary>
    public bool IsCompared(PartitionSet partitions) => Holding is not null && !Uncompared(partitions).Any();

    /// <summary>How many of this node's partitions a requested repair has yet to compare; all, while the peer's are unknown.</summary>
    public int CountRepairPending(PartitionSet held) =>
        !IsRepairRequested ? 0 : IsConnected && Holding is not null ? Uncompared(held).Count() : held.Count;

    /// <summary>Those that it holds of some partitions, and that were not compared yet.</summary>
    public IEnumerable<ushort> Uncompared(PartitionSet partitions) =>
        partitions.Intersect(Held).Members.Where(partition => !IsCompared(partition));

    /// <summary>Whether this node has all that the peer had of a partition at some moment of this connection.</summary>
    public bool IsCompared(ushort partition) => _compared[partition];

    public void SetCompared(ushort partition, bool isCompared) => _compared[partition] = isCompared;

    /// <summary>How likely its copy of a partition is up to date; 0 when it has none. Who serves has caught up once, and
    /// may have been cut off since.</summary>
    public int FreshnessOf(ushort partition) =>
        !Holds(partition) ? 0 : 1 + (IsServing ? 2 : 0) + (Lacks is null && LacksSinceFull is null && Holding!.Whole.Contains(partition) ? 1 : 0);

    /// <summary>Whether it has a complete copy of a partition and can be asked for it.</summary>
    public bool Holds(ushort partition) => Held.Contains(partition);

    /// <summary>Whether it lacks a part of what some member wrote in a partition that it holds.</summary>
    /// <param name="except">Partitions that do not matter.</param>
    public bool IsHollowBeyond(PartitionSet except) => Holding is { } holding && !Held.Except(holding.Whole).IsWithin(except);

    /// <summary>Whether it has a copy of a partition, complete or left over.</summary>
    public bool Keeps(ushort partition) => IsConnected && Holding is { } holding && holding.Kept.Contains(partition);

    /// <summary>Whether it has applied in a partition all that a vector covers.</summary>
    public bool Covers(ushort partition, VersionVector vector) =>
        Applied is { } applied && Holding!.Attached.Contains(partition) &&
        vector.Entries.All(entry => applied[entry.Key] >= entry.Value);

    /// <summary>Up to when it has applied in a partition what an origin writes; zero when that is not known.</summary>
    public Stamp AppliedOf(ushort partition, Origin origin) =>
        Applied is { } applied && Holding!.Whole.Contains(partition) ? applied[origin] : Stamp.Zero;

    /// <summary>Repair has brought it this node's writes up to a timestamp. If it loses them, it takes another origin.</summary>
    public void ConfirmWrites(ushort partition, Stamp through)
    {
        if (Origin is { } origin)
        {
            Stamp[] confirmed = _confirmed?.Origin == origin ? _confirmed.Value.Through : new Stamp[Limits.Partitions];
            confirmed[partition] = Stamp.Max(confirmed[partition], through);
            _confirmed = (origin, confirmed);
        }
    }

    public Stamp ConfirmedWritesIn(ushort partition) => _confirmed is { } confirmed && confirmed.Origin == Origin ? confirmed.Through[partition] : Stamp.Zero;

    private void ForgetSyncs() => (Syncs, HeldOnDisk, _syncing) = (new SyncRequests(), PartitionSet.None, null);

    private void FollowDisk()
    {
        HeldOnDisk = HeldOnDisk.Intersect(Held);
        while (!HeldOnDisk.Equals(Held))
        {
            (PartitionSet held, SyncWait wait) = _syncing ?? (Held, new SyncWait(this));
            if (!wait.IsOver)
            {
                _syncing = (held.Intersect(Held), wait);
                return;
            }

            (HeldOnDisk, _syncing) = (held.Intersect(Held), null);
        }

        _syncing = null;
    }

    private void NoteMove() => (Moves, _restsSince) = (Moves + 1, null);
}
