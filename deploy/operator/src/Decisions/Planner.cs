using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>The next step for a cluster, as a function of what was observed. The first rule that applies decides.</summary>
internal static class Planner
{
    private static readonly TimeSpan StuckAfterGracePeriod = TimeSpan.FromMinutes(2);

    public static Decision Decide(Observation seen) =>
        Backups.GuardDeletion(seen) ??
        Pause(seen) ??
        OwnedObjects.Adopt(seen) ??
        NetworkRestores.Begin(seen) ??
        OwnedObjects.CreateCompanion(seen) ??
        Bootstrap.Update(seen) ??
        OwnedObjects.CreateSet(seen) ??
        Volumes.Reinstate(seen) ??
        Volumes.Expand(seen) ??
        OwnedObjects.UpdateTemplate(seen) ??
        ProtocolChange.Complete(seen) ??
        ReportStuckPod(seen) ??
        AwaitKubernetes(seen) ??
        UndoForeignScaling(seen) ??
        Recall(seen) ??
        DeleteJob(seen) ??
        Restores.Advance(seen) ??
        Backups.Conclude(seen) ??
        RestartIdle(seen) ??
        RestartIsolated(seen) ??
        FinishRemoval(seen) ??
        Await(Health.Trouble(seen, seen.Last)) ??
        NetworkRestores.Advance(seen) ??
        Volumes.Retire(seen) ??
        Backups.Advance(seen) ??
        Roll(seen) ??
        Scale(seen) ??
        Backups.BeginScheduled(seen) ??
        Volumes.AwaitExpansion(seen) ??
        Volumes.GiveUp(seen) ??
        new Decision(Phase.Ready, "Every partition has all its replicas" + Backups.Remark(seen));

    private static Decision? Pause(Observation seen) =>
        Preconditions.Unmet(seen) is string why ? new(Phase.Paused, why) : null;

    /// <summary>Only a person can know that a machine is off; a pod forced away from one that runs would exist twice.</summary>
    private static Decision? ReportStuckPod(Observation seen) => seen.Nodes.Select(node => node.Pod).Concat(seen.Job?.Pods ?? [])
        .Where(pod => seen.Now - pod.DeletionTimestamp() >= StuckAfterGracePeriod)
        .Select(pod => new Decision(
            Phase.Paused,
            $"The pod {pod.Name()} is stuck terminating. If its machine is powered off, give that the taint " +
            $"node.kubernetes.io/out-of-service, or run: kubectl delete pod {pod.Name()} --force"))
        .FirstOrDefault();

    private static Decision? AwaitKubernetes(Observation seen) => Await(
        seen.Set!.Status?.ObservedGeneration != seen.Set.Generation() ? "Kubernetes has not yet acted on the StatefulSet"
        : seen.Nodes.FirstOrDefault(node => node.IsTerminating || node.Id > seen.Last) is { } node ? $"node {node.Id} is stopping"
        : null);

    /// <summary>Brings back nodes that somebody removed without a drain; their partitions could not heal without them.</summary>
    private static Decision? UndoForeignScaling(Observation seen) =>
        int.TryParse(seen.Set!.GetAnnotation(Names.Size), out int own) && own > seen.Size
            ? new(Phase.ScalingUp, $"The StatefulSet was scaled down externally: back to {own} nodes", new Step.Scale(own))
            : null;

    /// <summary>Brings back the node that was just removed if some partition has no copy without it: its drain may have been
    /// confirmed during a cut that no round saw, or those who took over may be lost.</summary>
    private static Decision? Recall(Observation seen) =>
        Volumes.LastInUse(seen) is int last && last > seen.Last && seen.Nodes.Any(node => node.Report?.Cluster.EffectiveReplicasMin == 0)
            ? new(Phase.ScalingUp, $"Bringing node {last} back: it may have the only replica of a partition", new Step.Scale(seen.SizeThrough(last)))
            : null;

    /// <summary>Clears away a Job that has done its part or is no longer wanted, so later rules see the wanted one or none.</summary>
    private static Decision? DeleteJob(Observation seen)
    {
        V1Job? wanted = Restores.WantedJob(seen) ?? NetworkRestores.WantedJob(seen) ?? Backups.WantedJob(seen);
        Phase phase = NetworkRestores.IsUnderWay(seen) || seen.Nodes.Any(node => NodePod.IsHeld(node.Pod.Spec)) ? Phase.Restoring : Phase.BackingUp;
        return seen.Job?.Job switch
        {
            null => null,
            { Metadata.DeletionTimestamp: not null } job => new(phase, $"Deleting the Job {job.Name()}"),
            var job when wanted is not null && Revision.IsSame(job.Metadata, wanted.Metadata) &&
                job.GetController()?.Uid == seen.Cluster.Uid() => null,
            var job => new(phase, $"Deleting the Job {job.Name()}", new Step.DeleteJob(job)),
        };
    }

    /// <summary>Restarts a node that takes no clients and would not get better by waiting: one that was drained and is to stay,
    /// or one that does not serve with an outdated template, as long as the current template has failed nowhere.</summary>
    private static Decision? RestartIdle(Observation seen)
    {
        if (seen.Nodes.FirstOrDefault(node => node.IsDraining && !IsToGo(seen, node.Id)) is { } drained)
        {
            return new(Phase.Rolling,
                $"Restarting node {drained.Id}, which was drained but is still needed", new Step.Restart(drained));
        }

        ObservedNode[] idle = [.. seen.Nodes.Where(node => node.IsIdle && !NodePod.IsHeld(node.Pod.Spec))];
        ObservedNode[] outdated = [.. idle.Where(node => !Revision.IsCurrent(node.Pod, seen.Set!))];

        // In a new cluster a node with a good template is idle too: it waits for the others.
        bool hasTemplateFailed = outdated.Length < idle.Length && Bootstrap.HasFormed(seen);
        return outdated is [.., var broken] && seen.Nodes.Count == seen.Size && !hasTemplateFailed
            ? new(Phase.Rolling, $"Replacing node {broken.Id}, which is outdated and does not serve", new Step.Restart(broken))
            : null;
    }

    /// <summary>Takes back a change, such as another secret, that has cut off the node it reached first: the
    /// cluster cannot get healthy before that node is replaced.</summary>
    private static Decision? RestartIsolated(Observation seen) =>
        seen.Size > 1 && seen.Nodes.Where(node => !Revision.IsCurrent(node.Pod, seen.Set!)).ToArray() is [var outdated] &&
        outdated.Id == seen.Last && Health.IsApartFromTheLast(seen)
            ? new(Phase.Rolling, $"Replacing node {outdated.Id}, which is outdated and disconnected", new Step.Restart(outdated))
            : null;

    private static Decision? FinishRemoval(Observation seen)
    {
        int last = seen.Last;
        if (!IsToGo(seen, last))
        {
            return null;
        }

        ObservedNode? node = seen.Node(last);
        if (node?.Report is null && !Volumes.WasBound(seen.Volumes.GetValueOrDefault(last)))
        {
            return new(Phase.ScalingDown, $"Removing node {last}, which has no volume", new Step.Scale(seen.Size - 1));
        }

        if (node is not { IsDraining: true, Report: { } report })
        {
            return null;
        }

        // A drain is confirmed by the peers that are connected, so all must be.
        return Await(Health.Trouble(seen, last - 1) ?? Health.OfLinks(report, seen.IdsThrough(last - 1))) ?? report.Drain switch
        {
            { Checkpoint: "done", Confirmed: true } =>
                new(Phase.ScalingDown, $"Removing node {last}: the others have taken over", new Step.Scale(seen.Size - 1)),
            { Checkpoint: "running" } => Drain(node) with { Step = null },
            _ => Drain(node),
        };
    }

    private static Decision? Roll(Observation seen) =>
        seen.Nodes.LastOrDefault(node => !Revision.IsCurrent(node.Pod, seen.Set!)) is { } outdated
            ? new(Phase.Rolling, $"Restarting node {outdated.Id} with the new template", new Step.Restart(outdated))
            : null;

    private static Decision? Scale(Observation seen)
    {
        int next = seen.Last + 1;
        return (Autoscaler.WantedSize(seen.Cluster) - seen.Size) switch
        {
            > 0 => Volumes.RefuseStale(seen, next) ?? new(Phase.ScalingUp, $"Adding node {next}", new Step.Scale(seen.Size + 1)),
            < 0 => Drain(seen.Node(seen.Last)!),
            _ => null,
        };
    }

    private static Decision Drain(ObservedNode node) => new(Phase.ScalingDown, $"Draining node {node.Id}", new Step.Drain(node));

    private static Decision? Await(string? trouble) => trouble is null ? null : new(Phase.Waiting, $"Waiting because {trouble}");

    private static bool IsToGo(Observation seen, int id) => id == seen.Last && seen.Size > Autoscaler.WantedSize(seen.Cluster);
}
