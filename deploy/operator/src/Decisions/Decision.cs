using k8s;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Decisions;

/// <summary>What is to be said of a cluster, and the one thing to do now, if any.</summary>
internal sealed record Decision(Phase Phase, string Message, Step? Step = null)
{
    /// <summary>Makes the event a warning in any phase.</summary>
    public bool IsWarning { get; init; }
}

internal enum Phase
{
    Ready,
    Creating,
    ScalingUp,
    ScalingDown,
    Rolling,
    Resizing,
    BackingUp,
    BackupFailed,
    Restoring,
    Deleting,

    /// <summary>For the nodes to be healthy.</summary>
    Waiting,

    /// <summary>Until a person does something.</summary>
    Paused,
}

/// <summary>One request that changes something. There is none that deletes a volume.</summary>
internal abstract record Step
{
    public sealed record Create(IKubernetesObject<V1ObjectMeta> Object) : Step;

    public sealed record Scale(int Size) : Step;

    public sealed record SetTemplate(V1PodTemplateSpec Template, string? StoredHash = null) : Step;

    public sealed record SetData(V1ConfigMap Map, Dictionary<string, string> Data) : Step;

    public sealed record Adopt(IKubernetesObject<V1ObjectMeta> Orphan) : Step;

    public sealed record Drain(ObservedNode Node) : Step;

    /// <summary>Has a node remove a member from the cluster.</summary>
    public sealed record Remove(ObservedNode Node, int Member) : Step;

    public sealed record Restart(ObservedNode Node) : Step;

    /// <summary>One request for each pod; the next round repeats those that fail.</summary>
    public sealed record RestartAll(IReadOnlyList<ObservedNode> Nodes) : Step;

    public sealed record Expand(V1PersistentVolumeClaim Volume, ResourceQuantity Size) : Step;

    public sealed record Mark(V1PersistentVolumeClaim Volume, DateTime? RetiredAt) : Step;

    public sealed record DeleteJob(V1Job Job) : Step;

    public sealed record SetFinalizer(bool IsSet) : Step;

    /// <summary>Is written with the status.</summary>
    public sealed record NoteBackups(BackupsStatus Backups) : Step;

    /// <summary>Is written with the status.</summary>
    public sealed record NoteRestore(Transfer Restore) : Step;
}
