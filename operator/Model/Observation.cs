using k8s.Models;

namespace Marekvs.Operator.Model;

/// <summary>All that a decision depends on.</summary>
/// <param name="Cluster">The resource.</param>
/// <param name="Now">The time.</param>
/// <param name="OperatorImage">What Jobs run.</param>
/// <param name="Secrets">Those that the resource names and that exist, by name.</param>
/// <param name="Set">The StatefulSet, if it exists.</param>
/// <param name="Companions">The Services, the ConfigMap and the disruption budget that exist.</param>
/// <param name="Nodes">Those that have a pod, by number.</param>
/// <param name="Volumes">By the number of their node.</param>
/// <param name="Job">That of a backup or a restore, if there is one.</param>
internal sealed record Observation(
    MarekvsCluster Cluster, DateTime Now, string OperatorImage, IReadOnlyDictionary<string, V1Secret> Secrets, V1StatefulSet? Set,
    IReadOnlyList<k8s.IKubernetesObject<V1ObjectMeta>> Companions, IReadOnlyList<ObservedNode> Nodes,
    IReadOnlyDictionary<int, V1PersistentVolumeClaim> Volumes, ObservedJob? Job)
{
    public ClusterSpec Spec => Cluster.Spec;

    /// <summary>The StatefulSet runs the nodes from 1 to this.</summary>
    public int Size => Set?.Spec.Replicas ?? 0;

    /// <summary>Whether a node may lack some of the data.</summary>
    public bool IsPartial => Spec.Partial ?? Size > Spec.Replicas;

    /// <summary>The nodes from 1 to this have all data between them.</summary>
    public int NodesWithAllData => IsPartial ? Size : 1;

    public bool OwnsSet => Set?.GetController()?.Uid == Cluster.Uid();

    public ObservedNode? Node(int id) => Nodes.FirstOrDefault(node => node.Id == id);
}

/// <summary>A pod, with what its node reports or else why there is no report.</summary>
internal sealed record ObservedNode(int Id, V1Pod Pod, NodeReport? Report, string? Silence = null)
{
    public bool IsTerminating => Pod.Metadata.DeletionTimestamp is not null;

    public bool IsReady => Pod.Status?.Conditions?.Any(condition => condition is { Type: "Ready", Status: "True" }) == true;

    /// <summary>It has not come to serve, by the word of Kubernetes and, if it answers, by its own.</summary>
    public bool IsIdle => !IsReady && !IsDraining && Report?.Node is not { State: "serving", Refusal: null };

    public bool IsDraining => Report?.Node.State == "draining";
}
