using System.Text;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>What must be so before the operator touches a cluster at all.</summary>
internal static class Preconditions
{
    /// <summary>The first that is not met, or null.</summary>
    public static string? Unmet(Observation seen) =>
        OfSpec(seen.Cluster) ??
        OfRegion(seen) ??
        SecretRotation.RefuseSkippedStep(seen) ??
        (seen.Spec.Backups is { Archive: true, To: var archive } ? OfStore(seen, archive) : null) ??
        OfSecret(seen, seen.Spec.SecretName, [Names.PasswordKey, .. seen.Spec.ClusterSecret.Keys(), .. SecretRotation.Current(seen).Keys()]) ??
        OfSecret(seen, seen.Spec.TlsSecretName, "tls.crt", "tls.key", Names.AuthoritiesKey) ??
        OfAuthorities(seen, seen.Spec.TlsSecretName);

    /// <summary>What only a backup or a restore needs.</summary>
    public static string? OfStore(Observation seen, StoreSpec store) =>
        OfSecret(seen, store.S3?.SecretName, Names.AccessKey, Names.SecretAccessKey) ?? OfAuthorities(seen, store.S3?.SecretName);

    private static string? OfSpec(MarekvsCluster cluster) => cluster.Spec switch
    {
        { Paused: true } => "spec.paused is set",
        var spec when spec.Size < spec.Replicas => "spec.size is less than spec.replicas: each replica needs a node",
        var spec when spec.Autoscaling?.MaxSize < spec.Size => "spec.autoscaling.maxSize is less than spec.size",
        { Autoscaling: { MemoryPercent: null, DiskPercent: null, CommandsPerSecond: null } } =>
            "spec.autoscaling needs memoryPercent, diskPercent or commandsPerSecond",
        { Partial: false, Autoscaling: { MemoryPercent: not null } or { DiskPercent: not null } } =>
            "Autoscaling by memory or disk needs sharding, but spec.partial is false",
        var spec when NodeVariables.Reserved(cluster).Find(own => spec.Settings.ContainsKey(own.Name)) is { } variable =>
            $"spec.settings may not have {variable.Name}: the operator sets it",
        { Restore: { Until: not null } restore } when !ToolJob.Handles(restore.Backup) => "spec.restore.until needs a backup whose name ends in Z",
        var spec when spec.Settings.ContainsKey("MAREKVS_REGION") => "spec.settings may not have MAREKVS_REGION: use spec.region",
        var spec when spec.Settings.ContainsKey(NodeVariables.AcceptedSecret) =>
            $"spec.settings may not have {NodeVariables.AcceptedSecret}: use spec.clusterSecret",
        { Backups: not null } spec when spec.Settings.ContainsKey("MAREKVS_BACKUP_DIR") =>
            "spec.settings may not have MAREKVS_BACKUP_DIR together with spec.backups",
        _ => null,
    };

    /// <summary>The index is immutable, but a recreated resource can meet the volumes of one that had another.</summary>
    private static string? OfRegion(Observation seen) =>
        seen.Volumes.FirstOrDefault(volume => seen.SizeThrough(volume.Key) is < 1 or > RegionSpec.NodesMax).Value is { } foreign
            ? $"{foreign.Name()} belongs to another spec.region.index"
        : (Restores.IsUnderWay(seen) || NetworkRestores.IsUnderWay(seen)) && seen.Spec.Region?.Seeds is [_, ..]
            ? "A restore founds a new cluster, which cannot join running regions: remove spec.restore or spec.region.seeds"
        : null;

    private static string? OfSecret(Observation seen, string? name, params string[] keys) =>
        name is null ? null
        : !seen.Secrets.TryGetValue(name, out V1Secret? secret) ? $"The Secret {name} does not exist"
        : keys.Where(key => secret.Data?.Any(entry => entry.Key == key && entry.Value is { Length: > 0 }) != true)
            .Select(key => $"The Secret {name} has no {key}").FirstOrDefault();

    private static string? OfAuthorities(Observation seen, string? name) =>
        name is not null && seen.Secrets[name].Data.TryGetValue(Names.AuthoritiesKey, out byte[]? pem) &&
        !Trust.HasRoot(Encoding.UTF8.GetString(pem ?? []))
            ? $"{Names.AuthoritiesKey} of the Secret {name} has no self-signed root certificate; an intermediate CA is not enough"
            : null;
}
