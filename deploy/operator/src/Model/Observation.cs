using k8s.Models;

namespace Marekvs.Operator.Model;

/// <summary>All that a decision depends on.</summary>
/// <param name="Cluster">The resource.</param>
/// <param name="Now">The time.</param>
/// <param name="OperatorImage">The image that restores node backups.</param>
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

    /// <summary>The number of nodes that the StatefulSet runs, with the IDs <see cref="First"/> to <see cref="Last"/>.</summary>
    public int Size => Set?.Spec.Replicas ?? 0;

    public int First => RegionSpec.FirstNode(Spec.Region);

    public int Last => First + Size - 1;

    /// <summary>Whether a node may lack some of the data.</summary>
    public bool IsPartial => Spec.Partial ?? Size > Spec.Replicas;

    /// <summary>This many nodes, counted from the first, have all data between them.</summary>
    public int NodesWithAllData => IsPartial ? Size : 1;

    public bool OwnsSet => Set?.GetController()?.Uid == Cluster.Uid();

    /// <summary>The size at which a node is the last.</summary>
    public int SizeThrough(int id) => id - First + 1;

    public IEnumerable<int> IdsThrough(int id) => Enumerable.Range(First, SizeThrough(id));

    /// <summary>The node that a restore handles next.</summary>
    public int NextNode(Transfer transfer) => First + transfer.Done;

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
