using System.Text.Json.Nodes;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>What the cluster gives up by removing some members.</summary>
internal sealed class RemovalLoss(ClusterSnapshot cluster, int[] nodes)
{
    /// <summary>Nodes behind a broken link may answer the tool too, but they know only their own side.</summary>
    private IEnumerable<InfoFields> Reports => cluster.Serving.Where(node => node.State != "down").Select(node => node.Info!);

    private int PartitionsAtRisk => (int)(Reports.Max(info => info.Number("cluster_partitions_at_risk")) ?? 0);

    public IEnumerable<string> Describe()
    {
        yield return $"Removing {Units.Nodes(nodes)} has these effects:";
        foreach (int node in nodes)
        {
            yield return ReplicatedThrough(node) is { } time
                ? $"  Every write that node {node} accepted after {Units.Time(time)} is lost."
                : $"  Every write that only node {node} has is lost.";
        }

        yield return PartitionsAtRisk > 0
            ? $"  {PartitionsAtRisk} partitions are on no serving node. Those whose last replica is removed start empty."
            : "  No partition loses its last replica.";
        yield return "  A removed node that still runs serves its clients until it reaches the cluster, and then refuses them.";
        yield return "  At its next start it moves its data to removed-DATE-TIME, and rejoins empty.";
    }

    public JsonObject ToJson() => new()
    {
        ["writesAfter"] = new JsonArray([.. nodes.Select(node => new JsonObject { ["node"] = node, ["time"] = ReplicatedThrough(node) })]),
        ["partitionsAtRisk"] = PartitionsAtRisk,
    };

    /// <summary>The earliest Unix time that a node reports, because each may hold other partitions.</summary>
    private double? ReplicatedThrough(int node) =>
        Reports.SelectMany(info => info.Lines("absent")).Where(line => line.Number == node)
            .Min(line => line.Fields.Number("replicated_through")) is > 0 and double time ? time : null;
}
