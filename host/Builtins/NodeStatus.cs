using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Builtins;

/// <summary>How this node and its cluster are at one moment: what INFO, CLUSTER, the metrics and <c>/status</c> show.
/// </summary>
/// <param name="Cluster">The cluster.</param>
/// <param name="Values">Each of <see cref="StatusFacts.All"/> with its value, in that order.</param>
internal sealed record NodeStatus(ClusterStatus Cluster, IReadOnlyList<(StatusFact Fact, double Value)> Values)
{
    /// <summary>Looks at a node.</summary>
    public static NodeStatus Read(ServerContext server)
    {
        ClusterStatus cluster = ClusterStatus.Of(server.Cluster);
        var source = new StatusSource(server, server.Figures, cluster);
        return new NodeStatus(cluster, [.. StatusFacts.All.Select(fact => (fact, fact.Read(source)))]);
    }
}
