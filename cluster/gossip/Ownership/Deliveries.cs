using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>
/// What the owners of partitions that this node does not keep have of what it wrote there. Streams bring it to them. Where
/// they do not, because all who owned a partition at the time are gone, or the journal was let go, the copies here are
/// offered: the owners compare theirs with them, as with a partition that is given up.
/// </summary>
/// <remarks>Everybody who owned a partition when something was written at a copy may be gone, or the journal may have
/// been let go. So owners are offered what streams have not brought to all of them, and compare.</remarks>
internal sealed class Deliveries(IReplica replica, OwnershipOptions options)
{
    private readonly Awaited?[] _awaited = new Awaited?[Limits.Partitions];

    /// <summary>For each origin of a peer, up to when it has what this node wrote in each partition.</summary>
    private readonly Dictionary<Origin, Stamp[]> _compared = [];
    private readonly Dictionary<ushort, OnDisk> _onDisk = [];
    private bool _hasChanged;

    /// <summary>Partitions in which some owner seemed to lack something when they were looked at.</summary>
    public int Count { get; private set; }

    /// <summary>The partitions that are offered.</summary>
    public PartitionSet Offered { get; private set; } = PartitionSet.None;

    /// <summary>Whether some owner of a partition seemed to lack something when it was looked at.</summary>
    public bool IsAwaited(ushort partition) => _awaited[partition] is not null;

    /// <summary>Whether the owners of a partition are to compare their copies with what is here.</summary>
    public bool IsOffered(ushort partition) => _awaited[partition] is { IsOffered: true };

    /// <summary>Whether other partitions are offered than when this was asked last.</summary>
    public bool TakeChange()
    {
        bool had = _hasChanged;
        _hasChanged = false;
        Offered = had ? PartitionSet.Where(IsOffered) : Offered;
        return had;
    }

    /// <summary>Whether a peer lacks something of a partition that is offered.</summary>
    public bool IsLacking(PeerHoldings peer, ushort partition) =>
        _awaited[partition] is { IsOffered: true } awaited && ComparedBy(peer, partition) < awaited.Written;

    /// <summary>A peer has all that was here of a partition when this node's writes were complete up to a stamp.</summary>
    public void Confirm(PeerHoldings peer, ushort partition, Stamp written)
    {
        // One that has lost its disk writes under another origin.
        if (peer.Origin is { } origin)
        {
            if (!_compared.TryGetValue(origin, out Stamp[]? compared))
            {
                _compared[origin] = compared = new Stamp[Limits.Partitions];
            }

            compared[partition] = Stamp.Max(compared[partition], written);
        }
    }

    /// <summary>Looks at a partition that is not held here, or was not when this node wrote there.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="written">What this node wrote there.</param>
    /// <param name="owners">Who shall keep it.</param>
    /// <param name="past">What this node wrote under earlier incarnations.</param>
    /// <param name="now">Milliseconds.</param>
    /// <returns>Up to when all owners have synced what this node wrote there, and will say so; zero when one lacks something
    /// of an earlier incarnation.</returns>
    public Stamp Look(ushort partition, CopyWrites written, PeerHoldings[] owners, VersionVector past, long now)
    {
        Stamp seenBy(PeerHoldings owner) => SeenBy(owner, partition, written, past);
        bool isWithAll(Stamp stamp) => Array.TrueForAll(owners, owner => IsWith(owner, partition, written, past, stamp));

        bool wasOffered = IsOffered(partition);
        Count -= _awaited[partition] is null ? 0 : 1;
        if (isWithAll(written.Newest))
        {
            _awaited[partition] = null;
        }
        else if (_awaited[partition] is not { } awaited || isWithAll(awaited.Written))
        {
            _awaited[partition] = new Awaited(written.Newest, now);
        }
        else
        {
            awaited.IsOffered = now - awaited.Since >= options.OfferMilliseconds;
        }

        Count += _awaited[partition] is null ? 0 : 1;
        _hasChanged |= IsOffered(partition) != wasOffered;
        return owners.Length == 0 ? Stamp.Zero : FollowDisks(partition, owners.Min(seenBy), written.Newest, owners);
    }

    /// <summary>Whether an owner has what this node wrote in a partition under earlier incarnations.</summary>
    public bool HasPast(PeerHoldings owner, ushort partition, CopyWrites written, VersionVector past) =>
        ComparedBy(owner, partition) >= written.Earlier || owner.Covers(partition, past);

    /// <summary>Whether an owner has what this node wrote at its copies of a partition up to a stamp.</summary>
    public bool IsWith(PeerHoldings owner, ushort partition, VersionVector past, Stamp through)
    {
        CopyWrites written = replica.Copies.WrittenIn(partition);
        return IsWith(owner, partition, written, past, written.Newest < through ? written.Newest : through);
    }

    /// <summary>What owners have of a partition, for people.</summary>
    public string Describe(ushort partition, PeerHoldings[] owners, VersionVector past)
    {
        CopyWrites written = replica.Copies.WrittenIn(partition);
        IEnumerable<string> has = owners.Select(owner =>
            $"{owner.Node}: applied {owner.AppliedOf(partition, replica.Origin).Value} earlier {owner.Covers(partition, past)} " +
            $"compared {ComparedBy(owner, partition).Value}");
        return $"written {written.Newest.Value} earlier {written.Earlier.Value} as {replica.Origin}; {string.Join(", ", has)}";
    }

    private bool IsWith(PeerHoldings owner, ushort partition, CopyWrites written, VersionVector past, Stamp through) =>
        ComparedBy(owner, partition) >= through || SeenBy(owner, partition, written, past) >= through;

    /// <summary>Up to when streams have brought an owner all that this node wrote in a partition.</summary>
    private Stamp SeenBy(PeerHoldings owner, ushort partition, CopyWrites written, VersionVector past) =>
        HasPast(owner, partition, written, past) ? owner.AppliedOf(partition, replica.Origin) : Stamp.Zero;

    /// <summary>How much of what all owners have applied is on their disks.</summary>
    private Stamp FollowDisks(ushort partition, Stamp seen, Stamp written, PeerHoldings[] owners)
    {
        OnDisk disk = _onDisk.GetValueOrDefault(partition);
        disk = disk.Wait is { IsOver: true } ? new OnDisk(disk.Next) : disk;
        if (disk.Through < written && disk.Through < seen && disk.Wait is null or { IsBroken: true })
        {
            disk = new OnDisk(disk.Through, seen, new SyncWait(owners));
            disk = disk.Wait!.IsOver ? new OnDisk(seen) : disk;
        }

        _onDisk[partition] = disk;
        return disk.Through < written && disk.Through < seen ? disk.Through : seen;
    }

    private Stamp ComparedBy(PeerHoldings peer, ushort partition) =>
        peer.Origin is { } origin && _compared.TryGetValue(origin, out Stamp[]? compared) ? compared[partition] : Stamp.Zero;

    /// <param name="Through">Up to when the owners have synced what this node wrote in a partition.</param>
    /// <param name="Next">Up to when they will have.</param>
    /// <param name="Wait">Tells when that is.</param>
    private readonly record struct OnDisk(Stamp Through, Stamp Next = default, SyncWait? Wait = null);

    /// <summary>Writes that some owner seems to lack.</summary>
    /// <param name="written">Up to when.</param>
    /// <param name="since">Since when they are waited for.</param>
    private sealed class Awaited(Stamp written, long since)
    {
        public Stamp Written => written;

        public long Since => since;

        public bool IsOffered { get; set; }
    }
}
