using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Restores a backup into a new cluster that runs, but has no Service for clients yet.</summary>
internal static class NetworkRestores
{
    /// <summary>Only if the status has said so since before the nodes existed: no other cluster's keys may be replaced.</summary>
    public static bool IsUnderWay(Observation seen) =>
        seen.Spec.Restore is { } spec && ToolJob.Handles(spec.Backup) &&
        (seen.Cluster.Status?.Restore is { } noted ? noted.Done < noted.Nodes : seen.Set is null);

    public static Decision? Begin(Observation seen) =>
        !IsUnderWay(seen) || seen.Cluster.Status?.Restore?.Name == seen.Spec.Restore!.Backup ? null
        : (seen.Set is null ? Restores.RequireNewVolumes(seen) : null) ??
            new(Phase.Restoring, Doing(seen), new Step.NoteRestore(new Transfer(seen.Spec.Restore.Backup, seen.Now, Nodes: 1)));

    public static V1Job? WantedJob(Observation seen) => IsUnderWay(seen) ? ToolJob.Restore(seen.Cluster, seen.Spec.Restore!) : null;

    /// <summary>For a cluster that is healthy.</summary>
    public static Decision? Advance(Observation seen) => !IsUnderWay(seen) ? null : Restores.Follow(seen, seen.Cluster.Status!.Restore!, Doing(seen), WantedJob(seen)!);

    private static string Doing(Observation seen) => $"Restoring {seen.Spec.Restore!.Backup}";
}
