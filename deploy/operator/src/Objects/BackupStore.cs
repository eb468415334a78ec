using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>How a node or a tool reaches the backups.</summary>
internal static class BackupStore
{
    private const string Volume = "store";

    public static string Location(StoreSpec store, string series) => $"{store.S3?.Url.TrimEnd('/') ?? $"/{Volume}"}/{series}";

    public static V1EnvVar[] Variables(StoreSpec store) => store.S3 is not { } s3 ? [] :
    [
        new() { Name = "MAREKVS_S3_SECRETS", Value = $"/{Volume}" },
        new() { Name = "MAREKVS_S3_REGION", Value = s3.Region },
        new() { Name = "MAREKVS_S3_VIRTUAL_HOSTED_STYLE", Value = s3.VirtualHostedStyle ? "true" : "false" },
        .. s3.Proxy is null ? [] : new V1EnvVar[] { new() { Name = "MAREKVS_S3_PROXY", Value = s3.Proxy } },
    ];

    /// <summary>Mounts the volume with the backups, or the credentials of their bucket.</summary>
    public static void Mount(V1PodSpec pod, StoreSpec store, bool isWritten)
    {
        pod.Volumes.Add(store.S3 is { } s3
            ? new() { Name = Volume, Secret = new() { SecretName = s3.SecretName } }
            : new() { Name = Volume, PersistentVolumeClaim = new() { ClaimName = store.ClaimName } });
        pod.Containers[0].VolumeMounts.Add(new() { Name = Volume, MountPath = $"/{Volume}", ReadOnlyProperty = !isWritten || store.S3 is not null });
    }
}
