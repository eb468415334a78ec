using Marekvs.Operator.Model;

namespace Marekvs.Operator.Decisions;

/// <summary>Whether every partition has its copies, by the word of every node.</summary>
/// <remarks>A node's count of partitions that lack copies is not enough. Where all nodes keep everything it only counts
/// members, connected or not; elsewhere it includes the copies of a node that is leaving.</remarks>
internal static class Health
{
    /// <summary>Under load something is always on its way; this much is taken in well within a node's time to stop.</summary>
    public const long LagBytesMax = 16 << 20;

    /// <summary>The first thing that is wrong with the nodes of this region up to an ID, or null.</summary>
    public static string? Trouble(Observation seen, int through)
    {
        IEnumerable<int> ids = seen.IdsThrough(through);
        return ids.Select(id => OfNode(id, seen.Node(id)))
            .Concat(ids.Select(id => OfProtocols(seen.Node(seen.First)!.Report!, seen.Node(id)!.Report!)))
            .Concat(ids.Select(id => OfLinks(seen.Node(id)!.Report!, ids)))
            .Concat(ids.Select(id => OfCopies(seen.Node(id)!.Report!, seen)))
            .FirstOrDefault(trouble => trouble is not null);
    }

    /// <summary>Whether all nodes but the last serve together, and none of them is connected to that.</summary>
    public static bool IsApartFromTheLast(Observation seen) => seen.IdsThrough(seen.Last - 1).All(id =>
        OfNode(id, seen.Node(id)) is null && seen.Node(id)!.Report is { } report && OfLinks(report, seen.IdsThrough(seen.Last - 1)) is null &&
        !report.Cluster.Members.Any(member => member.Node == seen.Last && member.Connected == 1));

    /// <summary>What keeps a node from passing its writes to these peers, or null.</summary>
    public static string? OfLinks(NodeReport report, IEnumerable<int> peers)
    {
        int self = report.Node.Id;
        return peers.Where(peer => peer != self)
            .Select(peer => report.Cluster.Members.FirstOrDefault(member => member.Node == peer) switch
            {
                null or { Connected: 0 } => $"node {self} is not connected to node {peer}",
                { State: not "active" } member => $"node {self} sees node {peer} as {member.State}",
                { LagBytes: > LagBytesMax } => $"node {peer} is far behind node {self}",
                _ => null,
            })
            .FirstOrDefault(trouble => trouble is not null);
    }

    public static string? OfNode(int id, ObservedNode? node) => node switch
    {
        null => $"node {id} has no pod",
        { IsTerminating: true } => $"node {id} is stopping",
        { Report: null } => $"node {id} does not answer ({node.Silence})",
        { Report.Node.Refusal: string why } => $"node {id} refuses clients ({why})",
        { Report.Node.WriteRefusal: string why } => $"node {id} refuses writes ({why})",
        { Report.Node.State: not "serving" } => $"node {id} is {node.Report.Node.State}",
        { Report.Journal.Writable: 0 } => $"node {id} cannot write its journal",
        { IsReady: false } => $"the pod of node {id} is not ready",
        _ => null,
    };

    private static string? OfProtocols(NodeReport one, NodeReport other) => one.Protocol == other.Protocol
        ? null
        : $"node {one.Node.Id} has cluster protocol {one.Protocol} and node {other.Node.Id} has {other.Protocol}: " +
            "spec.version must name a version with the newer one";

    private static string? OfCopies(NodeReport report, Observation seen)
    {
        // Not the name in the spec, which takes effect only when all nodes have restarted with it.
        string? own = report.Cluster.Members.FirstOrDefault(member => member.Node == report.Node.Id)?.Region;
        IEnumerable<MemberFacts> region = report.Cluster.Members.Where(member => member.Region == own);
        if (region.FirstOrDefault(member => (member.Node < seen.First || member.Node > seen.Last) && member.Connected == 1) is { } removed)
        {
            return $"node {report.Node.Id} still counts node {removed.Node} as a member";
        }

        return report.Cluster.UnderreplicatedPartitions > 0 ? $"node {report.Node.Id} reports under-replicated partitions" : null;
    }
}
