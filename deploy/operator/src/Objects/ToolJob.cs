using System.Text.RegularExpressions;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>The Job that runs <c>marekvs backup</c> or <c>marekvs restore</c>. It has the nodes' image, and reaches them over the network.</summary>
internal static partial class ToolJob
{
    /// <summary>The prefixes of the settings that say which modules a restore has to load.</summary>
    private static readonly string[] PluginSettings = ["MAREKVS_CONFIG", "MAREKVS_MODULE", "MAREKVS_MORE_PLUGINS", "MAREKVS_PLUGINS"];

    /// <summary>Whether a backup is one of that tool. The others consist of node backups.</summary>
    public static bool Handles(string backup) => NamePattern().IsMatch(backup);

    /// <summary>Runs the image of the first node. The spec may name a newer one, whose backup the running version could not restore.</summary>
    public static V1Job Backup(Observation seen, BackupsSpec spec, string backup)
    {
        V1PodSpec pod = Pod(seen.Cluster, "backup", spec.To, backup, "--from");
        V1Container tool = pod.Containers[0];
        tool.Image = seen.Node(seen.First)?.Pod.Spec.Containers.Single(container => container.Name == Names.Container).Image ?? tool.Image;
        tool.Args = [.. tool.Args, "--warning-file=/dev/termination-log", $"--keep={spec.Keep}"];
        return TransferJob.Job(seen.Cluster, pod, spec.TimeoutMinutes * 60);
    }

    /// <summary>The cluster is new and has no Service for clients yet, so its keys can only be those of an earlier attempt.</summary>
    public static V1Job Restore(MarekvsCluster cluster, RestoreSpec spec)
    {
        V1PodSpec pod = Pod(cluster, "restore", spec.From, spec.Backup, "--to");
        V1Container tool = pod.Containers[0];
        tool.Args = [.. tool.Args, "--replace", "--scratch=/tmp", .. spec.Until is null ? [] : new[] { $"--until={spec.Until}" }];
        tool.Env = [.. tool.Env, .. cluster.Spec.Settings.Where(setting => PluginSettings.Any(setting.Key.StartsWith))
            .OrderBy(setting => setting.Key, StringComparer.Ordinal).Select(setting => NodeVariables.Value(setting.Key, setting.Value))];
        return TransferJob.Job(cluster, pod, spec.TimeoutMinutes * 60);
    }

    private static V1PodSpec Pod(MarekvsCluster cluster, string command, StoreSpec store, string backup, string nodeOption)
    {
        ClusterSpec spec = cluster.Spec;
        string node = $"{cluster.Name()}-{RegionSpec.FirstNode(spec.Region)}.{Names.HeadlessService(cluster)}.{cluster.Namespace()}.svc";
        int slash = backup.LastIndexOf('/');
        V1Container tool = TransferJob.Container($"{spec.Image}:{spec.Version}", command, ContainerResources.OfJob(spec));
        tool.Args =
        [
            command, BackupStore.Location(store, backup[..Math.Max(slash, 0)]), $"--name={backup[(slash + 1)..]}",
            $"{nodeOption}={(spec.TlsSecretName is null ? "redis" : "rediss")}://{node}:{NodePod.Resp.ContainerPort}",
        ];
        tool.Env =
        [
            NodeVariables.Secret("MAREKVS_REQUIREPASS", spec, Names.PasswordKey), NodeVariables.Value("TMPDIR", "/tmp"),
            .. BackupStore.Variables(store), .. spec.TlsSecretName is null ? [] : NodeVariables.Certificates(),
        ];
        V1PodSpec pod = NodePod.Confined(spec, tool);
        (pod.RestartPolicy, pod.NodeSelector) = ("Never", spec.NodeSelector);
        BackupStore.Mount(pod, store, isWritten: command == "backup");
        pod.Volumes.Add(new() { Name = "tmp", EmptyDir = new() });
        tool.VolumeMounts.Add(new() { Name = "tmp", MountPath = "/tmp" });
        NodePod.MountCertificates(pod, spec);
        return pod;
    }

    [GeneratedRegex("(^|/)[0-9]{8}T[0-9]{6}(\\.[0-9]{3})?Z$")]
    private static partial Regex NamePattern();
}
