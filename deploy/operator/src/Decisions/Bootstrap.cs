using k8s;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Keeps the ConfigMap from which a starting node learns whether its cluster is new, restored or established.</summary>
/// <remarks>In the pod template, the same variables would restart every node right after the cluster has formed.</remarks>
internal static class Bootstrap
{
    private const string FirstNode = "1";
    private const string Nobody = "none";

    public static V1ConfigMap? Find(Observation seen) =>
        seen.Companions.OfType<V1ConfigMap>().FirstOrDefault(map => map.Name() == Names.Bootstrap(seen.Cluster));

    /// <summary>Whether a node has ever been seen ready. A bound volume proves nothing: its node may never have started.</summary>
    public static bool HasFormed(Observation seen) =>
        Find(seen)?.Data?.Contains(new(NodeVariables.Founder, Nobody)) == true ||
        (seen.OwnsSet && seen.Nodes.Any(node => node.IsReady && !node.IsTerminating));

    public static Decision? Update(Observation seen)
    {
        V1ConfigMap? map = Find(seen);
        Dictionary<string, string> current = map?.Data?.ToDictionary() ?? [];
        bool hasFormed = HasFormed(seen);
        Dictionary<string, string> wanted = new() { [NodeVariables.Founder] = hasFormed ? Nobody : FirstNode };
        string? label = RestoreLabel(seen, current.GetValueOrDefault(NodeVariables.RestoreLabel));
        if (label is not null)
        {
            wanted[NodeVariables.RestoreLabel] = label;
        }

        string message = $"Marking the cluster as {(label is not null ? "restored" : hasFormed ? "established" : "new")}";
        if (map is null)
        {
            var created = new V1ConfigMap { Metadata = ClusterObjects.Owned(seen.Cluster, Names.Bootstrap(seen.Cluster)), Data = wanted };
            return new(Phase.Creating, message, new Step.Create(created.Initialize()));
        }

        return wanted.ToHashSet().SetEquals(current) ? null : new(Phase.Creating, message, new Step.SetData(map, wanted));
    }

    /// <summary>Restored nodes derive a new cluster ID from the label. It is removed once all have joined.</summary>
    private static string? RestoreLabel(Observation seen, string? current) =>
        Restores.IsUnderWay(seen) ? seen.Cluster.Uid()
        : seen.Cluster.Status?.Restore is { Done: > 0 } && (seen.Set is null || Health.Trouble(seen, seen.Last) is not null) ? current
        : null;
}
