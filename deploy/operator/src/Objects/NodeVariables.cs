using System.Globalization;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>The environment of a node.</summary>
internal static class NodeVariables
{
    public const string ClusterSecret = "MAREKVS_CLUSTER_SECRET";
    public const string AcceptedSecret = "MAREKVS_CLUSTER_ACCEPTED_SECRET";
    public const string Founder = Fallback + "MAREKVS_CLUSTER_FOUNDER";
    public const string RestoreLabel = Fallback + "MAREKVS_CLUSTER_RESTORE";

    /// <summary>A variable with this prefix applies unless <c>spec.settings</c> has the one without it.</summary>
    private const string Fallback = "FALLBACK_";

    public static List<V1EnvVar> All(MarekvsCluster cluster) =>
    [
        .. Reserved(cluster),
        .. cluster.Spec.Settings.OrderBy(setting => setting.Key, StringComparer.Ordinal)
            .Select(setting => Value(setting.Key, setting.Value)),
    ];

    /// <summary>Those that make a pod a member, and that the user therefore may not set.</summary>
    public static List<V1EnvVar> Reserved(MarekvsCluster cluster)
    {
        ClusterSpec spec = cluster.Spec;
        string domain = $"{Names.HeadlessService(cluster)}.$(POD_NAMESPACE).svc";
        return
        [
            Field("POD_NAME", "metadata.name"),
            Field("POD_NAMESPACE", "metadata.namespace"),
            Field("MAREKVS_NODE_ID", "metadata.labels['apps.kubernetes.io/pod-index']"),
            Field("MAREKVS_ZONE", "metadata.labels['topology.kubernetes.io/zone']"),
            new() { Name = "DOTNET_PROCESSOR_COUNT", ValueFrom = new() { ResourceFieldRef = new() { Resource = "requests.cpu" } } },
            Secret("MAREKVS_REQUIREPASS", spec, Names.PasswordKey),
            Secret(ClusterSecret, spec, spec.ClusterSecret.Key),
            .. spec.ClusterSecret.AcceptedKey is string accepted ? new[] { Secret(AcceptedSecret, spec, accepted) } : [],
            Secret("MAREKVS_USERS", spec, "users", isOptional: true),
            Value("MAREKVS_CLUSTER", "gossip"),
            Value("MAREKVS_CLUSTER_NAME", spec.Region?.ClusterName ?? cluster.Name()),
            Value("MAREKVS_REPLICAS", spec.Replicas.ToString(CultureInfo.InvariantCulture)),
            Value("MAREKVS_PARTIAL", spec.Partial switch { true => "true", false => "false", null => "auto" }),
            Value("MAREKVS_SEEDS", string.Join(',', (spec.Region?.Seeds ?? []).Prepend(domain))),
            spec.Region is { Domain: null }
                ? Field("MAREKVS_ADVERTISE", "status.podIP")
                : Value("MAREKVS_ADVERTISE", $"$(POD_NAME).{spec.Region?.Domain ?? domain}"),
            .. spec.Region?.Name is string region ? new[] { Value("MAREKVS_REGION", region) } : [],
            Value(Fallback + "MAREKVS_CLUSTER_ALONE_MS", "35000"),
            Value("MAREKVS_DATA_DIR", "/data"),
            .. NodePod.Ports.Where(port => port.Name != NodePod.Standalone.Name)
                .Select(port => Value($"MAREKVS_{port.Name.ToUpperInvariant()}_ADDR", $"*:{port.ContainerPort}")),
            Value(Fallback + "MAREKVS_PORT_STANDALONE", $"{NodePod.Standalone.ContainerPort}"),
            .. spec.TlsSecretName is null ? [] : Tls(),
            .. spec.Backups is { Archive: true, To: var store }
                ? BackupStore.Variables(store).Prepend(Value("MAREKVS_ARCHIVE_TO", BackupStore.Location(store, Names.Series(cluster))))
                : [],
        ];
    }

    private static V1EnvVar[] Tls() =>
    [
        Value("MAREKVS_PLAIN", "false"),
        Value("MAREKVS_PORT_TLS", $"{NodePod.Resp.ContainerPort}"),
        Value("MAREKVS_TLS_CLUSTER", "yes"),
        Value("MAREKVS_TLS_HTTP", "true"),
        .. Certificates(),
    ];

    public static V1EnvVar[] Certificates() =>
    [
        Value("MAREKVS_TLS_CERT_FILE", "/tls/tls.crt"),
        Value("MAREKVS_TLS_KEY_FILE", "/tls/tls.key"),
        Value("MAREKVS_TLS_CA_CERT_FILE", $"/tls/{Names.AuthoritiesKey}"),
    ];

    public static V1EnvVar Value(string name, string value) => new() { Name = name, Value = value };

    private static V1EnvVar Field(string name, string path) =>
        new() { Name = name, ValueFrom = new() { FieldRef = new() { FieldPath = path } } };

    public static V1EnvVar Secret(string name, ClusterSpec spec, string key, bool? isOptional = null) =>
        new() { Name = name, ValueFrom = new() { SecretKeyRef = new() { Name = spec.SecretName, Key = key, Optional = isOptional } } };
}
