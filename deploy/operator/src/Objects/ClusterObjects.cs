using k8s;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>The objects that a resource owns. Volumes are not among them, so they outlive it.</summary>
internal static class ClusterObjects
{
    public static IKubernetesObject<V1ObjectMeta>[] Companions(MarekvsCluster cluster) =>
    [
        new V1Service
        {
            Metadata = Owned(cluster, cluster.Name()),
            Spec = new() { Selector = Names.Labels(cluster), Ports = [ServicePort(NodePod.Resp), ServicePort(NodePod.Standalone)] },
        }.Initialize(),
        new V1Service
        {
            Metadata = Owned(cluster, Names.HeadlessService(cluster)),
            Spec = new()
            {
                ClusterIP = "None",
                PublishNotReadyAddresses = true,
                Selector = Names.Labels(cluster),
                Ports = [.. NodePod.Ports.Select(ServicePort)],
            },
        }.Initialize(),
        new V1PodDisruptionBudget
        {
            Metadata = Owned(cluster, cluster.Name()),
            Spec = new()
            {
                MaxUnavailable = 1,
                UnhealthyPodEvictionPolicy = "AlwaysAllow",
                Selector = new() { MatchLabels = Names.Labels(cluster) },
            },
        }.Initialize(),
    ];

    public static V1StatefulSet StatefulSet(MarekvsCluster cluster, int size, V1PodTemplateSpec template) => new V1StatefulSet
    {
        Metadata = Owned(cluster, cluster.Name(), new() { [Names.Size] = $"{size}" }),
        Spec = new()
        {
            Replicas = size,
            ServiceName = Names.HeadlessService(cluster),
            Ordinals = new() { Start = RegionSpec.FirstNode(cluster.Spec.Region) },
            PodManagementPolicy = "Parallel",
            UpdateStrategy = new() { Type = "OnDelete" },
            Selector = new() { MatchLabels = Names.Labels(cluster) },
            Template = template,
            VolumeClaimTemplates = [Volume(cluster.Spec.Storage)],
        },
    }.Initialize();

    private static V1PersistentVolumeClaim Volume(StorageSpec storage) => new()
    {
        Metadata = new() { Name = Names.DataVolume },
        Spec = new()
        {
            AccessModes = ["ReadWriteOnce"],
            StorageClassName = storage.ClassName,
            Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["storage"] = storage.Size } },
        },
    };

    private static V1ServicePort ServicePort(V1ContainerPort port) =>
        new() { Name = port.Name, Port = port.ContainerPort, Protocol = port.Protocol };

    public static V1ObjectMeta Owned(MarekvsCluster cluster, string name, Dictionary<string, string>? annotations = null) => new()
    {
        Name = name,
        Annotations = annotations,
        Labels = Names.Labels(cluster),
        OwnerReferences = [Owner(cluster)],
    };

    public static V1OwnerReference Owner(MarekvsCluster cluster) =>
        new() { ApiVersion = cluster.ApiVersion, Kind = cluster.Kind, Name = cluster.Name(), Uid = cluster.Uid(), Controller = true };
}
