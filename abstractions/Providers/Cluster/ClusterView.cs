using System.Collections.ObjectModel;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>The members as one node sees them, and who keeps which partition; a value that never changes.</summary>
/// <param name="Number">Grows with every view of this node.</param>
/// <param name="Members">All known nodes, in the order of their numbers.</param>
/// <param name="Replicas">Replicas of every partition in each region.</param>
/// <param name="Owners">The members of this node's region that shall keep each partition: active ones only.</param>
/// <param name="Sources">The members that may still have it as well: leaving ones are asked too.</param>
public sealed record ClusterView(
    long Number, IReadOnlyList<ClusterMember> Members, int Replicas, OwnerTable Owners, OwnerTable Sources)
{
    /// <summary>Numbers of nodes that were members when this node last ran, and of which nothing was heard since it
    /// started. They may come back with data, so what waits for all waits for them.</summary>
    public IReadOnlyList<ushort> Unmet { get; init; } = [];

    /// <summary>The IDs of members that had left before this node started, and whose record no running node has. Like
    /// all that have left, they may return with data until an operator removes them.</summary>
    public IReadOnlyList<ushort> Departed { get; init; } = [];

    /// <summary>The IDs of nodes that an operator has removed, unless a member uses them again. Nothing waits for them.</summary>
    public IReadOnlyList<ushort> Removed { get; init; } = [];

    /// <summary>This node.</summary>
    public ClusterMember Self => Members.First(m => m.IsSelf);

    /// <summary>The owners in each region other than this node's.</summary>
    public IReadOnlyDictionary<string, OwnerTable> OwnersElsewhere { get; init; } = ReadOnlyDictionary<string, OwnerTable>.Empty;

    /// <summary>The regions of the members that have not left, in ordinal order.</summary>
    public IEnumerable<string> Regions =>
        Members.Where(m => m.State != MemberState.Left).Select(m => m.Region).Distinct().Order(StringComparer.Ordinal);

    /// <summary>The members of this node's region, including itself.</summary>
    public IEnumerable<ClusterMember> RegionMembers
    {
        get
        {
            string region = Self.Region;
            return Members.Where(m => m.Region == region);
        }
    }

    /// <summary>The owners in a region; empty if none of its nodes serves.</summary>
    /// <param name="region">Its name.</param>
    public OwnerTable OwnersIn(string region) => region == Self.Region ? Owners : OwnersElsewhere.GetValueOrDefault(region, OwnerTable.Empty);

    /// <summary>The member with a number, or null.</summary>
    /// <param name="node">Its number.</param>
    public ClusterMember? Find(ushort node) => Members.FirstOrDefault(m => m.Origin.Node == node);

    /// <summary>Whether a node is known to run in another region than this one. Commands do not wait for such nodes.</summary>
    /// <param name="node">Its number.</param>
    public bool IsInOtherRegion(ushort node) => Find(node) is { } member && member.Region != Self.Region;
}

/// <summary>One member.</summary>
/// <param name="Origin">Its number and incarnation.</param>
/// <param name="IsSelf">Whether it is this node.</param>
/// <param name="State">Joining, active, leaving, left or down.</param>
public sealed record ClusterMember(Origin Origin, bool IsSelf, MemberState State)
{
    /// <summary>Forty hexadecimal digits, the same on every node and after every restart.</summary>
    public string Id { get; init; } = "";

    /// <summary>The address or name under which clients and peers reach it.</summary>
    public string Host { get; init; } = "";

    /// <summary>Where clients connect; 0 while it is unknown.</summary>
    public int RespPort { get; init; }

    /// <summary>Where HTTP is served; 0 while it is unknown.</summary>
    public int HttpPort { get; init; }

    /// <summary>Where peers connect to exchange data.</summary>
    public int MeshPort { get; init; }

    /// <summary>Where peers send datagrams.</summary>
    public int GossipPort { get; init; }

    /// <summary>What fails together, such as a rack; empty when nothing is said.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The region it runs in; empty for the default region.</summary>
    public string Region { get; init; } = "";

    /// <summary>Its journal.</summary>
    public Guid JournalIdentity { get; init; }

    /// <summary>A hash of the record kinds it uses.</summary>
    public ulong RecordFingerprint { get; init; }

    /// <summary>Whether this node and it know the record kinds that the other one uses, and so may exchange data.</summary>
    public bool IsCompatible { get; init; } = true;

    /// <summary>How much of the data it keeps.</summary>
    public Keeping Keeps { get; init; }

    /// <summary>Milliseconds since 1970 when it was last heard of, by this node's clock.</summary>
    public long HeardAt { get; init; }
}

/// <summary>How much of the data a member keeps. The numbers reach the wire; they are append-only.</summary>
public enum Keeping : byte
{
    /// <summary>Everything.</summary>
    All = 0,

    /// <summary>Everything, until the cluster has more nodes than copies.</summary>
    AllWhileFew = 1,

    /// <summary>The partitions that it owns.</summary>
    Part = 2,
}

/// <summary>The life of a member. The numbers reach the wire; they are append-only.</summary>
public enum MemberState : byte
{
    /// <summary>Bringing its data up to date; owns nothing.</summary>
    Joining = 0,

    /// <summary>Serves and owns.</summary>
    Active = 1,

    /// <summary>Hands over; a source, not a target.</summary>
    Leaving = 2,

    /// <summary>Gone on purpose.</summary>
    Left = 3,

    /// <summary>Not heard of.</summary>
    Down = 4,
}
