using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a keyspace asks of its cluster. It is there when the keyspace opens, which is before there is a cluster: until
/// that has answered, other nodes may write, and have seen nothing of what is here. So nothing is forgotten that they
/// have yet to hear.
/// </summary>
public sealed class ClusterKnowledge
{
    /// <summary>There are no other nodes, and never will be.</summary>
    public static ClusterKnowledge Alone => new()
    {
        StableThrough = static (_, now) => now,
        AbsentKnowThrough = static () => Stamp.Zero,
        IsActive = static (_, _) => true,
        IsSeenElsewhere = static (_, _) => false,
        IsAlone = true,
        HasAnswered = true,
    };

    /// <summary>What is applied everywhere, in a partition or, for a number beyond the last, in all.</summary>
    public Func<ushort, Stamp, Stamp> StableThrough { get; set; } = static (_, _) => Stamp.Zero;

    /// <inheritdoc cref="ICluster.AbsentKnowThrough"/>
    public Func<Stamp> AbsentKnowThrough { get; set; } = static () => Stamp.Latest;

    /// <summary>Whether an origin writes among the active replicas of a partition or, for a number beyond the last, of
    /// all.
    /// </summary>
    public Func<ushort, Origin, bool> IsActive { get; set; } = static (_, _) => false;

    /// <summary>Whether another node may have seen a write of this node.</summary>
    public Func<ushort, Stamp, bool> IsSeenElsewhere { get; set; } = static (_, _) => true;

    /// <summary>How far the slowest clock of the connected nodes is behind, in milliseconds: what has expired here is
    /// kept for so long, for there it is still alive, and may be told to live on.</summary>
    public Func<long> ClocksBehind { get; set; } = static () => 0;

    /// <summary>Under which origins the connected nodes write, where readers of streams wait for what is on its way.
    /// </summary>
    public Func<IReadOnlyList<Origin>>? AwaitedWriters { get; set; }

    /// <summary>Asks the connected nodes how far they are, because somebody waits for it; null where they say it only
    /// from time to time. It is called while others wait, and returns at once.</summary>
    public Action? AskWriters { get; set; }

    /// <summary>Null where readers of streams hold nothing back for other regions.</summary>
    public IRegionProgress? AwaitedRegions { get; set; }

    /// <summary>What may be answered from of partitions that are not held; null while all are.</summary>
    public IKeyLeases? Leases
    {
        get;
        set => (field, Fences, UsesFences) = (value, value, value is not null);
    }

    /// <summary>Whether calls raise and respect fences: this node keeps a part, or a connected one does.</summary>
    public bool UsesFences { get; internal set; }

    /// <summary>Raises them; it stays when they are used no more, for calls that are under way.</summary>
    internal IKeyLeases? Fences { get; set; }

    /// <summary>Whether a plain command that reads several keys, cached ones among them, sees transactions whole.</summary>
    public bool ReadsWhole { get; set; } = true;

    /// <summary>Whether calls use distributed locks, barriers, write permits and read validation at all. Without them,
    /// blind writes do not fetch remote keys either.</summary>
    public bool UsesLocks { get; set; } = true;

    /// <summary>Whether a read-modify-write that no coordinator serializes takes a distributed lock.</summary>
    public bool LocksWrites { get; set; } = true;

    /// <summary>Whether this node is the soft owner of a partition, and so decides which of its keys are evicted.</summary>
    public Predicate<ushort> Leads { get; set; } = static _ => true;

    /// <summary>Whether clients are served. A node that is catching up may have much that others have deleted.</summary>
    public Func<bool> IsServing { get; set; } = static () => true;

    /// <summary>Whether no other node writes, ever.</summary>
    public bool IsAlone { get; set; }

    /// <summary>False while it is unknown whether the node is alone.</summary>
    internal bool HasAnswered { get; private set; }

    /// <summary>From now on a cluster answers.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="awaitsWriters">Whether readers of streams wait for what is on its way.</param>
    public void Ask(ICluster cluster, bool awaitsWriters)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        bool isDistributed = cluster.IsDistributed;
        if (cluster.Leases is { } leases)
        {
            // Else the cluster says so by itself when it goes over, and may have done that by now.
            Leases = leases;
        }

        AwaitedWriters = awaitsWriters ? () => cluster.ConnectedWriters : null;
        AwaitedRegions = awaitsWriters ? cluster.RegionProgress : null;
        IsSeenElsewhere = (_, _) => isDistributed;
        IsAlone = !isDistributed;
        HasAnswered = true;
        IsActive = cluster.IsActive;
        StableThrough = cluster.StableThrough;
        AbsentKnowThrough = () => cluster.AbsentKnowThrough;
        ClocksBehind = () => cluster.ClocksBehind;
        IsServing = () => cluster.Refusal is null;
        if (cluster is ICommandRouter router)
        {
            ushort self = cluster.View.Self.Origin.Node;
            Leads = partition => router.SoftOwnerOf(partition) == self;
        }
    }
}
