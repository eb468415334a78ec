using k8s;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>The Job that restores a node backup into the next volume. It runs on that node's machine, to mount its volume.</summary>
/// <remarks>All Jobs of a cluster have one name, so there is one at a time; the revision tells them apart.</remarks>
internal static class TransferJob
{
    public static V1Job Restore(Observation seen, RestoreSpec spec, Transfer restore) =>
        Job(seen.Cluster, Pod(seen, restore, spec.From), spec.TimeoutMinutes * 60);

    public static V1Job Job(MarekvsCluster cluster, V1PodSpec pod, int seconds)
    {
        var spec = new V1JobSpec
        {
            BackoffLimit = 2,
            ActiveDeadlineSeconds = seconds,
            PodReplacementPolicy = "Failed",
            Template = new() { Metadata = new() { Labels = Names.TransferLabels(cluster) }, Spec = pod },
        };
        V1ObjectMeta metadata = ClusterObjects.Owned(cluster, Names.Job(cluster), new() { [Names.Revision] = Revision.For(spec) });
        return new V1Job { Metadata = metadata, Spec = spec }.Initialize();
    }

    private static V1PodSpec Pod(Observation seen, Transfer transfer, StoreSpec store)
    {
        int node = seen.NextNode(transfer);
        V1PodSpec pod = NodePod.Confined(seen.Spec, Container(seen.OperatorImage, "restore", ContainerResources.OfJob(seen.Spec)));
        pod.RestartPolicy = "Never";
        pod.Affinity = Beside(seen.Cluster, node);
        Pass(pod, "name", transfer.Name);
        Pass(pod, "node", $"{transfer.Done + 1}");
        Pass(pod, "layout", Layout(seen, transfer));
        Mount(pod, Claim(Names.DataVolume, $"{Names.DataVolume}-{seen.Cluster.Name()}-{node}"), isWritten: true);
        if (store.S3 is { } s3)
        {
            Pass(pod, "store", s3.Url);
            Pass(pod, "region", s3.Region);
            Pass(pod, "virtual-hosted-style", s3.VirtualHostedStyle ? "true" : null);
            Pass(pod, "proxy", s3.Proxy);
            Mount(pod, Secret("s3-secret", s3.SecretName));
        }
        else
        {
            Mount(pod, Claim("store", store.ClaimName));
        }

        return pod;
    }

    /// <summary>The settings that a restored cluster must share with the original. A data directory belongs to one node ID.</summary>
    private static string Layout(Observation seen, Transfer transfer) =>
        (seen.IsPartial ? $"partial: true, size: {transfer.Nodes}, replicas: {seen.Spec.Replicas}" : "partial: false") +
        (seen.Spec.Region is { Index: > 0 } region ? $", region.index: {region.Index}" : "");

    /// <summary>Runs a command of the operator's program.</summary>
    public static V1Container Container(string image, string command, V1ResourceRequirements resources) => new()
    {
        Name = command,
        Image = image,
        Args = [command],
        VolumeMounts = [],
        TerminationMessagePolicy = "FallbackToLogsOnError",
        SecurityContext = NodePod.NoRights,
        Resources = resources,
    };

    private static V1Affinity Beside(MarekvsCluster cluster, int node)
    {
        Dictionary<string, string> labels = new(Names.Labels(cluster)) { ["apps.kubernetes.io/pod-index"] = $"{node}" };
        var term = new V1PodAffinityTerm { TopologyKey = NodePod.Machine, LabelSelector = new() { MatchLabels = labels } };
        return new() { PodAffinity = new() { RequiredDuringSchedulingIgnoredDuringExecution = [term] } };
    }

    /// <summary>The name of the volume is also that of its folder, and of the option that tells of it.</summary>
    private static void Mount(V1PodSpec pod, V1Volume volume, bool isWritten = false)
    {
        pod.Volumes.Add(volume);
        pod.Containers[0].VolumeMounts.Add(new() { Name = volume.Name, MountPath = $"/{volume.Name}", ReadOnlyProperty = !isWritten });
        Pass(pod, volume.Name, $"/{volume.Name}");
    }

    private static void Pass(V1PodSpec pod, string option, string? value)
    {
        if (value is not null)
        {
            pod.Containers[0].Args.Add($"--{option}={value}");
        }
    }

    private static V1Volume Secret(string name, string secret) => new() { Name = name, Secret = new() { SecretName = secret } };

    private static V1Volume Claim(string name, string? claim) => new() { Name = name, PersistentVolumeClaim = new() { ClaimName = claim } };
}
