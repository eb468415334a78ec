using k8s.Models;

namespace Marekvs.Operator.Model;

/// <summary>What the operator tells of a cluster.</summary>
internal sealed record ClusterStatus(
    long? ObservedGeneration, string Phase, string Message, int Size, int ReadyNodes, List<V1Condition> Conditions,
    AutoscalingStatus? Autoscaling);

/// <summary>All that autoscaling remembers.</summary>
/// <param name="Size">The size it has chosen.</param>
/// <param name="Sample">The beginning of the period that is being measured, if one is.</param>
internal sealed record AutoscalingStatus(int Size, LoadSample? Sample = null);

/// <summary>How many commands all nodes had run at a moment.</summary>
internal sealed record LoadSample(DateTime At, long Commands);
