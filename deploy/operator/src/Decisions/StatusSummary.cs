using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Decisions;

/// <summary>The status that goes with a decision.</summary>
internal static class StatusSummary
{
    public static ClusterStatus Of(Observation seen, Decision decision)
    {
        string isReady = decision.Phase switch
        {
            Phase.Ready => "True",

            // A backup does not change whether the cluster is as its spec says.
            Phase.BackingUp or Phase.BackupFailed when seen.Cluster.Status is { Conditions: [var former] } status &&
                status.ObservedGeneration == seen.Cluster.Generation() => former.Status,
            _ => "False",
        };
        var ready = new V1Condition
        {
            Type = "Ready",
            Status = isReady,
            Reason = decision.Phase.ToString(),
            Message = decision.Message,
            ObservedGeneration = seen.Cluster.Generation(),
            LastTransitionTime = seen.Cluster.Status?.Conditions is [var was] && was.Status == isReady ? was.LastTransitionTime : seen.Now,
        };
        return new ClusterStatus(
            ready.ObservedGeneration, ready.Reason, ready.Message, seen.Size,
            seen.Nodes.Count(node => Health.OfNode(node.Id, node) is null), [ready], Autoscaler.Advance(seen, decision.Phase),
            (decision.Step as Step.NoteBackups)?.Backups ?? seen.Cluster.Status?.Backups,
            (decision.Step as Step.NoteRestore)?.Restore ?? seen.Cluster.Status?.Restore);
    }
}
