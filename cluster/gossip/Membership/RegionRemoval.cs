using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>Guards the members of a silent region against removal. All of them falling silent is what a broken link looks like,
/// and behind it they would still accept writes.</summary>
internal static class RegionRemoval
{
    /// <summary>Milliseconds since 1970 up to which a vector covers a node's writes; 0 if it covers none.</summary>
    public static long ReplicatedThrough(VersionVector applied, ushort node) =>
        applied.Entries.Where(entry => entry.Key.Node == node).Select(entry => entry.Value.UnixMilliseconds).DefaultIfEmpty().Max();

    /// <summary>Why removing a member must be forced: an error with its code, or null.</summary>
    /// <param name="view">The members.</param>
    /// <param name="name">The member's node ID or its forty digits.</param>
    /// <param name="applied">This node's version vector.</param>
    /// <param name="partitionsAtRisk">Partitions whose last replica may be on a node that is down.</param>
    public static string? FindObstacle(ClusterView view, string name, VersionVector applied, int partitionsAtRisk)
    {
        ClusterMember? member = view.Members.FirstOrDefault(m => name == m.Id || name == m.Origin.Node.ToString(CultureInfo.InvariantCulture));
        if (member is not { State: MemberState.Down } ||
            view.Members.Any(m => m.Region == member.Region && m.State is not (MemberState.Down or MemberState.Left)))
        {
            return null;
        }

        string writes = ReplicatedThrough(applied, member.Origin.Node) is > 0 and long time
            ? $"every write that it accepted after {DateTimeOffset.FromUnixTimeMilliseconds(time):u}"
            : "every write that only it has";
        string replicas = partitionsAtRisk > 0 ? $", and may lose the last replica of {partitionsAtRisk} partitions" : "";
        return $"UNREACHABLE region {RegionClaim.LabelOf(member.Region)} may still be serving. Removing node {member.Origin.Node} " +
            $"loses {writes}{replicas}. Force the removal only if the region has stopped for good";
    }
}
