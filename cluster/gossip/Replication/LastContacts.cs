using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// For each member, the latest hybrid clock that any node had while it was connected to that member. A write reaches an
/// absent member only over such a connection, and its sender's clock has observed it. So the latest contact with any
/// absent member bounds what all of them can know, even if they pass writes on to each other.
/// </summary>
/// <remarks>Statuses report the timestamps, which merge by maximum. Not thread-safe.</remarks>
internal sealed class LastContacts(IReplica replica)
{
    private readonly Dictionary<ushort, Stamp> _stamps = [];

    // An earlier run may have been connected until now. A crash may also have lost timestamps of faster clocks.
    private readonly Stamp _unknown = Stamp.Max(
        replica.History.Clock.Last,
        replica.Start == ReplicaStart.Unclean
            ? replica.LatestAcceptable
            : Stamp.Min(replica.ExpiredThrough, replica.LatestAcceptable));

    public Stamp Of(ushort node) => _stamps.GetValueOrDefault(node, _unknown);

    /// <summary>Sets a contact that an earlier run has stored.</summary>
    public void Restore(ushort node, Stamp stamp) => _stamps[node] = stamp;

    /// <summary>Notes that this node is connected to a member, or was until now.</summary>
    public void Note(ushort node) => Raise(node, replica.History.Clock.Last);

    public void Raise(ushort node, Stamp stamp) => _stamps[node] = Stamp.Max(Of(node), stamp);

    /// <summary>Merges a peer's report. A wrong clock counts only as far as this node accepts writes.</summary>
    /// <param name="report">The report.</param>
    /// <param name="members">The members that this node knows.</param>
    public void Merge(ContactReport report, IEnumerable<ushort> members)
    {
        Stamp latest = replica.LatestAcceptable;
        foreach (ushort node in members.Concat(report.Disconnected))
        {
            Raise(node, Stamp.Min(report.Of(node), latest));
        }
    }

    public ContactReport Report(IEnumerable<ushort> disconnected) =>
        new(replica.History.Clock.Last, disconnected.ToDictionary(static node => node, Of));
}
