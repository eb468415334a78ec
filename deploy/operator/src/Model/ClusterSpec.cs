using k8s.Models;

namespace Marekvs.Operator.Model;

/// <summary>What the user asks for.</summary>
internal sealed record ClusterSpec
{
    public int Size { get; init; } = 3;

    public int Replicas { get; init; } = 3;

    /// <summary>Null: nodes keep a part once there are more of them than copies.</summary>
    public bool? Partial { get; init; }

    public string Image { get; init; } = "marekvs";

    public required string Version { get; init; }

    public required StorageSpec Storage { get; init; }

    public required string SecretName { get; init; }

    public ClusterSecretSpec ClusterSecret { get; init; } = new();

    public string? TlsSecretName { get; init; }

    public RegionSpec? Region { get; init; }

    public AutoscalingSpec? Autoscaling { get; init; }

    public BackupsSpec? Backups { get; init; }

    public RestoreSpec? Restore { get; init; }

    public bool Paused { get; init; }

    public Dictionary<string, string> Settings { get; init; } = [];

    public V1ResourceRequirements? Resources { get; init; }

    public V1ResourceRequirements? JobResources { get; init; }

    public SecuritySpec Security { get; init; } = new();

    public Dictionary<string, string> PodAnnotations { get; init; } = [];

    public Dictionary<string, string>? NodeSelector { get; init; }

    public List<V1Toleration>? Tolerations { get; init; }

    public List<V1LocalObjectReference>? ImagePullSecrets { get; init; }
}

/// <summary>Which keys of the Secret hold the cluster secrets.</summary>
/// <param name="Key">Nodes sign with this one.</param>
/// <param name="AcceptedKey">They also accept this one.</param>
internal sealed record ClusterSecretSpec(string Key = "cluster-secret", string? AcceptedKey = null)
{
    public string[] Keys() => AcceptedKey is null ? [Key] : [Key, AcceptedKey];

    public bool CanTalkTo(ClusterSecretSpec other) => Keys().Contains(other.Key) && other.Keys().Contains(Key);
}

/// <summary>The volume of each node.</summary>
internal sealed record StorageSpec(ResourceQuantity Size, string? ClassName = null);

/// <summary>Makes the resource one region of a cluster that spans several Kubernetes clusters.</summary>
/// <param name="Index">Selects the region's block of node IDs. Only region 0 has node 1, so no other can found a cluster.</param>
/// <param name="Name">Null for the default region.</param>
/// <param name="Seeds">Nodes of other regions.</param>
/// <param name="Domain">Nodes advertise <c>POD.DOMAIN</c>; without it, their pod's IP address.</param>
/// <param name="ClusterName">The same in all regions; by default the name of the resource.</param>
internal sealed record RegionSpec(int Index, string? Name = null, List<string>? Seeds = null, string? Domain = null, string? ClusterName = null)
{
    /// <summary>Node IDs per region, and the largest size that the resource definition allows.</summary>
    public const int NodesMax = 1000;

    public static int FirstNode(RegionSpec? region) => ((region?.Index ?? 0) * NodesMax) + 1;
}

/// <summary>The identity that nodes and Jobs run with.</summary>
/// <param name="User">The ID of user and group.</param>
/// <param name="SeLinuxLevel">Without one each pod gets a random level, and a Job would relabel the volume of its running node.</param>
/// <param name="AssignedByPlatform">Sets neither, for platforms such as OpenShift that assign both per namespace.</param>
internal sealed record SecuritySpec(int User = 65532, string SeLinuxLevel = "s0:c532,c655", bool AssignedByPlatform = false);

/// <summary>How far the cluster may grow by itself, and what the average node should bear at most.</summary>
internal sealed record AutoscalingSpec(
    int MaxSize, int? MemoryPercent = null, int? DiskPercent = null, int? CommandsPerSecond = null, int PeriodSeconds = 300);

/// <summary>When backups are made, and where they go.</summary>
internal sealed record BackupsSpec(
    StoreSpec To, int? EveryHours = null, string? Request = null, bool BeforeDeletion = false, int Keep = 7,
    int TimeoutMinutes = 360, bool Archive = false);

/// <summary>The backup that a new cluster begins with.</summary>
internal sealed record RestoreSpec(StoreSpec From, string Backup, int TimeoutMinutes = 1440, string? Until = null);

/// <summary>Where backups lie: on a volume or in a bucket.</summary>
internal sealed record StoreSpec(string? ClaimName = null, S3Spec? S3 = null);

internal sealed record S3Spec(
    string Url, string SecretName, string Region = "us-east-1", bool VirtualHostedStyle = false, string? Proxy = null);
