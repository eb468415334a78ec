using k8s;
using k8s.Models;
using Marekvs.Operator.Decisions;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Control;

/// <summary>Writes the status when it has changed, and an event for each new message.</summary>
internal sealed class StatusWriter(IKubernetes api, TextWriter log)
{
    public async Task WriteAsync(Observation seen, Decision decision, CancellationToken cancellation)
    {
        MarekvsCluster cluster = seen.Cluster;
        MarekvsCluster updated = cluster with { Status = StatusSummary.Of(seen, decision) };

        // That step has outdated the resource, or ended it.
        if (decision.Step is not Step.SetFinalizer && KubernetesJson.Serialize(updated) != KubernetesJson.Serialize(cluster))
        {
            await api.CustomObjects.ReplaceNamespacedCustomObjectStatusAsync(
                updated, MarekvsCluster.Group, MarekvsCluster.Version, cluster.Namespace(), MarekvsCluster.Plural, cluster.Name(),
                cancellationToken: cancellation);
        }

        if (decision.Message != cluster.Status?.Message)
        {
            log.WriteLine($"{cluster.Name()}: {decision.Message}");
            await api.CoreV1.CreateNamespacedEventAsync(Event(cluster, decision, seen.Now), cluster.Namespace(), cancellationToken: cancellation);
        }
    }

    private static Corev1Event Event(MarekvsCluster cluster, Decision decision, DateTime now) => new()
    {
        Metadata = new() { GenerateName = cluster.Name() + "-" },
        InvolvedObject = new()
        {
            ApiVersion = cluster.ApiVersion,
            Kind = cluster.Kind,
            Name = cluster.Name(),
            NamespaceProperty = cluster.Namespace(),
            Uid = cluster.Uid(),
        },
        Type = decision.IsWarning ||
            (decision.Phase, cluster.Status?.Phase) is (Phase.Paused or Phase.BackupFailed, _) or (Phase.Waiting, nameof(Phase.Ready))
            ? "Warning"
            : "Normal",
        Reason = decision.Phase.ToString(),
        Message = decision.Message,
        Source = new() { Component = Names.Operator },
        FirstTimestamp = now,
        LastTimestamp = now,
        Count = 1,
    };
}
