using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Fills the volumes of a new cluster from copies of volumes. Its pods are there meanwhile, so that the volumes are made
/// where the nodes are to run, but are held before their nodes start.</summary>
internal static class Restores
{
    /// <summary>Never for a cluster whose nodes have been let start.</summary>
    public static bool IsUnderWay(Observation seen) =>
        seen.Spec.Restore is { } spec && !ToolJob.Handles(spec.Backup) && !(seen.Cluster.Status?.Restore is { } restore && restore.Done == restore.Nodes) &&
        (seen.Set is null || NodePod.IsHeld(seen.Set.Spec.Template.Spec));

    public static Decision? RefuseVolumes(Observation seen) => IsUnderWay(seen) ? RequireNewVolumes(seen) : null;

    public static Decision? RequireNewVolumes(Observation seen) => seen.Volumes.Values.FirstOrDefault() is { } volume
        ? new(Phase.Paused, $"A restore needs new volumes, and {volume.Name()} exists: delete it, or remove spec.restore")
        : null;

    public static V1Job? WantedJob(Observation seen) =>
        IsUnderWay(seen) ? TransferJob.Restore(seen, seen.Spec.Restore!, Progress(seen)) : null;

    public static Decision? Advance(Observation seen)
    {
        if (!IsUnderWay(seen))
        {
            return Release(seen);
        }

        if (seen.Size != seen.Spec.Size)
        {
            return new(Phase.Restoring, $"Restoring to {seen.Spec.Size} nodes", new Step.Scale(seen.Spec.Size));
        }

        if (seen.Nodes.FirstOrDefault(node => !Revision.IsCurrent(node.Pod, seen.Set!)) is { } outdated)
        {
            return new(Phase.Restoring, $"Replacing the pod of node {outdated.Id}", new Step.Restart(outdated));
        }

        Transfer restore = Progress(seen);
        return Follow(seen, restore, $"Restoring node {seen.NextNode(restore)} from {restore.Name}", WantedJob(seen)!);
    }

    /// <summary>Runs the Job for the next step of a restore, and notes its end.</summary>
    public static Decision Follow(Observation seen, Transfer restore, string doing, V1Job wanted)
    {
        return seen.Job switch
        {
            _ when restore != seen.Cluster.Status?.Restore => new(Phase.Restoring, doing, new Step.NoteRestore(restore)),
            null when Preconditions.OfStore(seen, seen.Spec.Restore!.From) is string why => new(Phase.Paused, why),
            null => new(Phase.Restoring, doing, new Step.Create(wanted)),
            { HasSucceeded: true } => new(Phase.Restoring, doing, new Step.NoteRestore(restore with { Done = restore.Done + 1 })),
            { Failure: string why, Job: var job } =>
                new(Phase.Paused, $"{doing} failed: {why}. Fix the spec, or delete the Job {job.Name()} to try again"),
            { Obstacle: string why } => new(Phase.Restoring, $"{doing} has not begun: {why}"),
            _ => new(Phase.Restoring, doing),
        };
    }

    /// <summary>Nodes that got no data start after the first, or they would serve as an empty cluster.</summary>
    private static Decision? Release(Observation seen) =>
        seen.Nodes.FirstOrDefault(node => NodePod.IsHeld(node.Pod.Spec)) is { } held &&
        (seen.SizeThrough(held.Id) <= seen.NodesWithAllData || Health.OfNode(seen.First, seen.Node(seen.First)) is null)
            ? new(Phase.Restoring, $"Starting node {held.Id}", new Step.Restart(held))
            : null;

    /// <summary>Begins anew when another backup or size is asked for.</summary>
    private static Transfer Progress(Observation seen) =>
        seen.Cluster.Status?.Restore is { } noted && noted.Name == seen.Spec.Restore!.Backup && noted.Nodes == seen.NodesWithAllData
            ? noted
            : new Transfer(seen.Spec.Restore!.Backup, seen.Now, seen.NodesWithAllData);
}
