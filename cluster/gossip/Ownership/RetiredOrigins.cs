using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>
/// Levels what the vectors of all partitions say of origins that write no more. When a node crashes, each peer has its
/// stream up to another stamp, and comparisons carry the highest only to the partitions of the peer that has it. Left so,
/// nodes would never agree on that origin, and never again forget a tombstone that waits for all.
/// <para>
/// While every member is connected and at rest, all that such an origin wrote is with the holders, or lost. A node that
/// compares its partitions with all their holders in that time has all of it, and may claim the highest stamp.
/// </para>
/// </summary>
internal sealed class RetiredOrigins(IReplica replica)
{
    private (Origin Origin, uint Moves)[] _members = [];
    private VersionVector? _level;

    /// <summary>Whether it waits for the comparisons.</summary>
    public bool IsLevelling => _level is not null;

    /// <summary>Somebody is not at rest: what was compared so far does not count.</summary>
    public void Stop() => _level = null;

    /// <summary>All members are at rest.</summary>
    /// <param name="moves">How often partitions have come or gone here.</param>
    /// <param name="peers">All the others.</param>
    public void Look(uint moves, PeerHoldings[] peers)
    {
        PartitionSet held = replica.Holdings.Held;
        (Origin, uint)[] members = [(replica.Origin, moves), .. peers.Select(peer => (peer.Origin!.Value, peer.Moves))];
        if (_level is null || !members.SequenceEqual(_members))
        {
            _members = members;
            _level = FindLevel(held, peers);
            Array.ForEach(_level is null ? [] : peers, peer => peer.CompareAnew());
        }
        else if (Array.TrueForAll(peers, peer => peer.IsCompared(held)))
        {
            using var all = new PartitionLock(replica.Copies, partition: null);
            _level = all.IsHeld && replica.Partitions.Adopt([.. held.Members], _level) ? null : _level;
        }
    }

    /// <summary>The highest stamps of retired origins; null when all partitions have them.</summary>
    private VersionVector? FindLevel(PartitionSet held, PeerHoldings[] peers)
    {
        VersionVector level = replica.Applied;
        Array.ForEach(peers, peer => level.Join(peer.Applied!));
        foreach (ushort partition in held.Members.Where(replica.Partitions.HasOwnVector))
        {
            level.Join(replica.Partitions.AppliedIn(partition));
        }

        // A later incarnation than a member is known by may be its newest.
        level.Forget(dot => Array.Exists(_members, member => member.Origin.Node == dot.Origin.Node && member.Origin <= dot.Origin));
        return level.Count > 0 && held.Members.Any(partition => replica.Partitions.IsBehind(partition, level)) ? level : null;
    }
}
