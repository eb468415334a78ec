using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Completes an upgrade to a version with a newer cluster protocol, whose nodes cannot form a cluster with the old ones.</summary>
/// <remarks>The upgrade begins like any other, with one node. That node must open its data before the others follow, so an image
/// that does not start, or cannot migrate the store, costs one node.</remarks>
internal static class ProtocolChange
{
    /// <summary>Restarts all old nodes at once. It waits for no health, because a mixed cluster never gets healthy.</summary>
    public static Decision? Complete(Observation seen)
    {
        // Until Kubernetes has seen the template, it is not known which pods are outdated.
        if (seen.Set!.Status?.ObservedGeneration != seen.Set.Generation())
        {
            return null;
        }

        int? newest = seen.Nodes.Where(node => node.Report is { Node.Open: true }).Max(node => node.Report?.Protocol);
        ObservedNode[] old = [.. seen.Nodes.Where(node =>
            !node.IsTerminating && !Revision.IsCurrent(node.Pod, seen.Set) && (node.Report is null || node.Report.Protocol < newest))];

        // A node that does not answer may still serve clients, but does not show that the protocol has changed.
        return old.Any(node => node.Report is not null)
            ? new(Phase.Rolling, $"Restarting all remaining nodes at once for cluster protocol {newest}", new Step.RestartAll(old))
            : null;
    }
}
