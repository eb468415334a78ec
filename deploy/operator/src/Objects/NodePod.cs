using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>The pod of a node: the same as that of <c>deploy/chart</c>, where the reasons stand.</summary>
/// <remarks>Nothing in it depends on the size of the cluster, so scaling restarts nobody.</remarks>
internal static class NodePod
{
    public const string Machine = "kubernetes.io/hostname";

    private const string Hold = "hold";

    public static V1ContainerPort Resp => new() { Name = "resp", ContainerPort = 6379 };

    public static V1ContainerPort Standalone => new() { Name = "standalone", ContainerPort = 6380 };

    public static V1ContainerPort[] Ports =>
    [
        Resp,
        Standalone,
        new() { Name = Names.HttpPort, ContainerPort = 9121 },
        new() { Name = "mesh", ContainerPort = 7373 },
        new() { Name = "gossip", ContainerPort = 7946, Protocol = "UDP" },
    ];

    public static V1SecurityContext NoRights =>
        new() { ReadOnlyRootFilesystem = true, AllowPrivilegeEscalation = false, Capabilities = new() { Drop = ["ALL"] } };

    /// <param name="cluster">The resource.</param>
    /// <param name="heldBy">The operator's image, if the node is not to start yet.</param>
    public static V1PodTemplateSpec Template(MarekvsCluster cluster, string? heldBy = null)
    {
        var template = new V1PodTemplateSpec
        {
            Metadata = new() { Labels = Names.Labels(cluster), Annotations = cluster.Spec.PodAnnotations.ToDictionary() },
            Spec = Pod(cluster),
        };
        template.Spec.InitContainers = heldBy is null ? null : [TransferJob.Container(heldBy, Hold, ContainerResources.OfNode(cluster.Spec))];
        template.Metadata.Annotations[Names.Revision] = Revision.For(template);
        return template;
    }

    public static bool IsHeld(V1PodSpec pod) => pod.InitContainers?.Any(container => container.Name == Hold) == true;

    /// <summary>What all pods that mount a node's volume have in common.</summary>
    public static V1PodSpec Confined(ClusterSpec spec, V1Container container) => new()
    {
        EnableServiceLinks = false,
        AutomountServiceAccountToken = false,
        SecurityContext = Security(spec.Security.AssignedByPlatform ? null : spec.Security),
        ImagePullSecrets = spec.ImagePullSecrets,
        Tolerations = spec.Tolerations,
        Containers = [container],
        Volumes = [],
    };

    public static void MountCertificates(V1PodSpec pod, ClusterSpec spec)
    {
        if (spec.TlsSecretName is string secret)
        {
            pod.Volumes.Add(new() { Name = "tls", Secret = new() { SecretName = secret } });
            pod.Containers[0].VolumeMounts.Add(new() { Name = "tls", MountPath = "/tls", ReadOnlyProperty = true });
        }
    }

    private static V1PodSecurityContext Security(SecuritySpec? own) => new()
    {
        RunAsNonRoot = true,
        RunAsUser = own?.User,
        RunAsGroup = own?.User,
        FsGroup = own?.User,
        SeLinuxOptions = own is null ? null : new() { Level = own.SeLinuxLevel },
        FsGroupChangePolicy = "OnRootMismatch",
        SeccompProfile = new() { Type = "RuntimeDefault" },
    };

    private static V1PodSpec Pod(MarekvsCluster cluster)
    {
        var peers = new V1LabelSelector { MatchLabels = Names.Labels(cluster) };
        V1PodSpec pod = Confined(cluster.Spec, Container(cluster));
        pod.TerminationGracePeriodSeconds = 60;
        pod.NodeSelector = cluster.Spec.NodeSelector;
        pod.TopologySpreadConstraints = [Spread(peers, "topology.kubernetes.io/zone"), Spread(peers, Machine)];
        pod.Affinity = new() { PodAntiAffinity = Apart(peers) };
        pod.Volumes.Add(new() { Name = "tmp", EmptyDir = new() });
        MountCertificates(pod, cluster.Spec);
        if (cluster.Spec.Backups is { Archive: true, To: var store })
        {
            BackupStore.Mount(pod, store, isWritten: true);
        }

        return pod;
    }

    private static V1Container Container(MarekvsCluster cluster) => new()
    {
        Name = Names.Container,
        Image = $"{cluster.Spec.Image}:{cluster.Spec.Version}",
        EnvFrom = [new() { ConfigMapRef = new() { Name = Names.Bootstrap(cluster) } }],
        Env = NodeVariables.All(cluster),
        Ports = Ports,
        StartupProbe = Probe(cluster.Spec, "/alive", everySeconds: 1, failures: 120),
        LivenessProbe = Probe(cluster.Spec, "/alive", everySeconds: 10, failures: 6),
        ReadinessProbe = Probe(cluster.Spec, "/ready", everySeconds: 2, failures: 2),
        Lifecycle = new() { PreStop = new() { Sleep = new() { Seconds = 5 } } },
        Resources = ContainerResources.OfNode(cluster.Spec),
        SecurityContext = NoRights,
        VolumeMounts = [new() { Name = Names.DataVolume, MountPath = "/data" }, new() { Name = "tmp", MountPath = "/tmp" }],
    };

    private static V1Probe Probe(ClusterSpec spec, string path, int everySeconds, int failures) => new()
    {
        HttpGet = new() { Path = path, Port = Names.HttpPort, Scheme = spec.TlsSecretName is null ? "HTTP" : "HTTPS" },
        PeriodSeconds = everySeconds,
        TimeoutSeconds = 5,
        FailureThreshold = failures,
    };

    private static V1TopologySpreadConstraint Spread(V1LabelSelector peers, string over) =>
        new() { TopologyKey = over, MaxSkew = 1, WhenUnsatisfiable = "ScheduleAnyway", LabelSelector = peers };

    private static V1PodAntiAffinity Apart(V1LabelSelector peers) => new()
    {
        PreferredDuringSchedulingIgnoredDuringExecution =
            [new() { Weight = 100, PodAffinityTerm = new() { TopologyKey = Machine, LabelSelector = peers } }],
    };
}
