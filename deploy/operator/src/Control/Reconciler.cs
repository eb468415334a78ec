using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Marekvs.Operator.Decisions;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Control;

/// <summary>One pass over one cluster: observes, decides, takes the step and tells of it. It remembers nothing.</summary>
/// <param name="api">The API server.</param>
/// <param name="connect">Makes the way to nodes, given their Secret for TLS.</param>
/// <param name="image">The operator's own.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Gets a line for each event.</param>
internal sealed class Reconciler(
    IKubernetes api, Func<V1Secret?, HttpMessageHandler> connect, string image, TimeProvider time, TextWriter log)
{
    /// <returns>Whether the cluster is at rest.</returns>
    public async Task<bool> ReconcileAsync(MarekvsCluster cluster, CancellationToken cancellation)
    {
        if (cluster.Metadata.DeletionTimestamp is not null && !cluster.HasFinalizer(Names.Finalizer))
        {
            return true;
        }

        Dictionary<string, V1Secret> secrets = await ReadSecretsAsync(cluster, cancellation);
        using var nodes = new NodeClient(connect(secrets.GetValueOrDefault(cluster.Spec.TlsSecretName ?? "")), time);
        Observation seen = await ObserveAsync(cluster, secrets, nodes, cancellation);
        Decision decision = Planner.Decide(seen);
        try
        {
            await new StepRunner(api, nodes, seen, cancellation).RunAsync(decision.Step);
        }
        catch (Exception e) when (IsRefusal(e))
        {
            decision = new Decision(Phase.Paused, $"{decision.Message} was refused: {e.Explain()}");
        }

        await new StatusWriter(api, log).WriteAsync(seen, decision, cancellation);
        return decision.Phase is Phase.Ready or Phase.Paused;
    }

    /// <summary>Whether asking again will not help by itself, as it does after a conflict or an outage.</summary>
    private static bool IsRefusal(Exception failure) =>
        ((failure as HttpOperationException)?.Response.StatusCode ?? (failure as HttpRequestException)?.StatusCode) is
            HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden or HttpStatusCode.UnprocessableEntity ||
        (failure is HttpOperationException { Response.StatusCode: HttpStatusCode.Conflict } taken && taken.Request.Method == HttpMethod.Post);

    /// <summary>Asks the nodes last, so that their word is the freshest.</summary>
    private async Task<Observation> ObserveAsync(
        MarekvsCluster cluster, Dictionary<string, V1Secret> secrets, NodeClient nodes, CancellationToken cancellation)
    {
        (string name, string space) = (cluster.Name(), cluster.Namespace());
        string own = Selector(Names.Labels(cluster));
        ObservedJob? job = await ObserveJobAsync(cluster, own, cancellation);
        V1ServiceList services = await api.CoreV1.ListNamespacedServiceAsync(space, labelSelector: own, cancellationToken: cancellation);
        V1ConfigMapList maps = await api.CoreV1.ListNamespacedConfigMapAsync(space, labelSelector: own, cancellationToken: cancellation);
        V1PodDisruptionBudgetList budgets =
            await api.PolicyV1.ListNamespacedPodDisruptionBudgetAsync(space, labelSelector: own, cancellationToken: cancellation);
        V1StatefulSet? set = await api.AppsV1.ReadNamespacedStatefulSetAsync(name, space, cancellationToken: cancellation).OrNullAsync();
        V1PersistentVolumeClaimList volumes =
            await api.CoreV1.ListNamespacedPersistentVolumeClaimAsync(space, labelSelector: own, cancellationToken: cancellation);
        V1PodList pods = await api.CoreV1.ListNamespacedPodAsync(space, labelSelector: own, cancellationToken: cancellation);
        ObservedNode[] answers = await Task.WhenAll(Numbered(pods.Items, name).Select(pod => nodes.AskAsync(pod.Id, pod.Item, cancellation)));

        // Kubernetes keeps whole seconds.
        DateTime now = DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds());
        return new Observation(
            cluster, now, image, secrets, set, [.. services.Items, .. maps.Items, .. budgets.Items], answers,
            Numbered(volumes.Items, $"{Names.DataVolume}-{name}").ToDictionary(), job);
    }

    private async Task<ObservedJob?> ObserveJobAsync(MarekvsCluster cluster, string own, CancellationToken cancellation)
    {
        V1JobList jobs = await api.BatchV1.ListNamespacedJobAsync(cluster.Namespace(), labelSelector: own, cancellationToken: cancellation);
        if (jobs.Items.FirstOrDefault(found => found.Name() == Names.Job(cluster)) is not { } job)
        {
            return null;
        }

        V1PodList pods = await api.CoreV1.ListNamespacedPodAsync(
            cluster.Namespace(), labelSelector: Selector(Names.TransferLabels(cluster)), cancellationToken: cancellation);
        return new ObservedJob(job, [.. pods.Items.OrderBy(pod => pod.CreationTimestamp())]);
    }

    private async Task<Dictionary<string, V1Secret>> ReadSecretsAsync(MarekvsCluster cluster, CancellationToken cancellation)
    {
        ClusterSpec spec = cluster.Spec;
        string?[] names = [spec.SecretName, spec.TlsSecretName, spec.Backups?.To.S3?.SecretName, spec.Restore?.From.S3?.SecretName];
        Dictionary<string, V1Secret> secrets = [];
        foreach (string name in names.OfType<string>().Distinct())
        {
            if (await api.CoreV1.ReadNamespacedSecretAsync(name, cluster.Namespace(), cancellationToken: cancellation).OrNullAsync() is { } secret)
            {
                secrets[name] = secret;
            }
        }

        return secrets;
    }

    private static string Selector(Dictionary<string, string> labels) => string.Join(',', labels.Select(label => $"{label.Key}={label.Value}"));

    private static IEnumerable<(int Id, T Item)> Numbered<T>(IEnumerable<T> items, string prefix)
        where T : IMetadata<V1ObjectMeta> =>
        items.Select(item => (Id: Names.Ordinal(item.Name(), prefix), item)).Where(found => found.Id > 0).OrderBy(found => found.Id);
}
