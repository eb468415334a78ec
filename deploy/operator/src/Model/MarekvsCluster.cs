using k8s;
using k8s.Models;

namespace Marekvs.Operator.Model;

/// <summary>The custom resource. Its schema, with the meaning of each field, is <c>deploy/operator/crd.yaml</c>.</summary>
internal sealed record MarekvsCluster : IKubernetesObject<V1ObjectMeta>
{
    public const string Group = "marekvs.internal";
    public const string Version = "v1alpha1";
    public const string Plural = "marekvsclusters";

    public string ApiVersion { get; set; } = $"{Group}/{Version}";

    public string Kind { get; set; } = nameof(MarekvsCluster);

    public required V1ObjectMeta Metadata { get; set; }

    public required ClusterSpec Spec { get; init; }

    public ClusterStatus? Status { get; init; }
}
