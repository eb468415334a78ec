using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;

namespace Marekvs.Operator.Objects;

/// <summary>A hash of what an object was made from. The API server adds defaults, so objects cannot be compared.</summary>
internal static class Revision
{
    public static string For(object source) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(KubernetesJson.Serialize(source))), 0, 8);

    public static bool IsSame(V1ObjectMeta one, V1ObjectMeta other) => Of(one) == Of(other);

    /// <summary>Whether a pod was made from the present template. Kubernetes's own hash also covers edits by others.</summary>
    public static bool IsCurrent(V1Pod pod, V1StatefulSet set) =>
        IsSame(pod.Metadata, set.Spec.Template.Metadata) && pod.GetLabel("controller-revision-hash") == set.Status.UpdateRevision;

    private static string? Of(V1ObjectMeta metadata) =>
        metadata.Annotations?.TryGetValue(Names.Revision, out string? revision) == true ? revision : null;
}
