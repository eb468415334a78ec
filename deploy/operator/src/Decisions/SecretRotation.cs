using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Leads from the cluster secrets of the pod template to those of the spec: accept the new one, switch, drop the old one.</summary>
internal static class SecretRotation
{
    /// <summary>The secrets that the template should have now. A step begins only when every pod could talk to a pod that has it.</summary>
    public static ClusterSecretSpec Current(Observation seen)
    {
        ClusterSecretSpec next = Next(seen);
        return seen.Nodes.All(node => In(node.Pod.Spec)?.CanTalkTo(next) != false) ? next : Stored(seen);
    }

    /// <summary>An operator cannot see how far other regions have come, so it takes only the step that the spec names.</summary>
    public static string? RefuseSkippedStep(Observation seen) => seen.Spec.Region is not null && Next(seen) is var next && next != seen.Spec.ClusterSecret
        ? $"With spec.region, rotate the secret step by step in all regions: set spec.clusterSecret to key {next.Key} and acceptedKey {next.AcceptedKey} first"
        : null;

    private static ClusterSecretSpec Next(Observation seen)
    {
        (ClusterSecretSpec stored, ClusterSecretSpec wanted) = (Stored(seen), seen.Spec.ClusterSecret);
        return stored.Key == wanted.Key ? wanted
            : stored.AcceptedKey == wanted.Key ? new(wanted.Key, stored.Key)
            : new(stored.Key, wanted.Key);
    }

    private static ClusterSecretSpec Stored(Observation seen) => In(seen.Set?.Spec.Template.Spec) ?? seen.Spec.ClusterSecret;

    private static ClusterSecretSpec? In(V1PodSpec? pod) =>
        KeyOf(pod, NodeVariables.ClusterSecret) is string key ? new(key, KeyOf(pod, NodeVariables.AcceptedSecret)) : null;

    private static string? KeyOf(V1PodSpec? pod, string variable) => pod?.Containers.FirstOrDefault(container => container.Name == Names.Container)
        ?.Env?.FirstOrDefault(one => one.Name == variable)?.ValueFrom?.SecretKeyRef?.Key;
}
