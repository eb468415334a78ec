using System.Diagnostics;
using System.Globalization;
using k8s;
using k8s.Models;
using Marekvs.Operator.Decisions;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Control;

/// <summary>Turns a step into its request. Each names the version or identity of what was observed, so that the API server
/// refuses it if that has changed. Changes are patches, which leave alone the fields that this client does not know.</summary>
internal sealed class StepRunner(IKubernetes api, NodeClient nodes, Observation seen, CancellationToken cancellation)
{
    private readonly string _space = seen.Cluster.Namespace();

    public Task RunAsync(Step? step) => step switch
    {
        null or Step.NoteBackups or Step.NoteRestore => Task.CompletedTask,
        Step.Create(V1Service service) => api.CoreV1.CreateNamespacedServiceAsync(service, _space, cancellationToken: cancellation),
        Step.Create(V1ConfigMap map) => api.CoreV1.CreateNamespacedConfigMapAsync(map, _space, cancellationToken: cancellation),
        Step.Create(V1StatefulSet set) => api.AppsV1.CreateNamespacedStatefulSetAsync(set, _space, cancellationToken: cancellation),
        Step.Create(V1Job job) => api.BatchV1.CreateNamespacedJobAsync(job, _space, cancellationToken: cancellation),
        Step.Create(V1PodDisruptionBudget budget) =>
            api.PolicyV1.CreateNamespacedPodDisruptionBudgetAsync(budget, _space, cancellationToken: cancellation),
        Step.Scale(int size) => PatchAsync(seen.Set!, ("/spec/replicas", size), Annotation(seen.Set!, Names.Size, $"{size}")),
        Step.SetTemplate(var template, var hash) =>
            PatchAsync(seen.Set!, ("/spec/template", template), Annotation(seen.Set!, Names.StoredTemplate, hash)),
        Step.SetData(var map, var data) => PatchAsync(map, ("/data", data)),
        Step.Adopt(var orphan) => AdoptAsync(orphan),
        Step.Expand(var volume, var size) => PatchAsync(volume, ("/spec/resources/requests/storage", size)),
        Step.Mark(var volume, var at) =>
            PatchAsync(volume, Annotation(volume, Names.RetiredAt, at?.ToString("O", CultureInfo.InvariantCulture))),
        Step.Drain(var node) => PostAsync(node, "/drain"),
        Step.Remove(var node, int member) => PostAsync(node, $"/remove?node={member}"),
        Step.Restart(var node) => DeleteAsync(node.Pod),
        Step.RestartAll(var all) => Task.WhenAll(all.Select(node => DeleteAsync(node.Pod))),

        // The Job stays until its pods are gone, so that none of them works beside those of the next.
        Step.DeleteJob(var job) => api.BatchV1.DeleteNamespacedJobAsync(
            job.Name(), _space, new V1DeleteOptions { Preconditions = new() { Uid = job.Uid() }, PropagationPolicy = "Foreground" },
            cancellationToken: cancellation),
        Step.SetFinalizer(bool isSet) => PatchAsync(seen.Cluster, ("/metadata/finalizers", Finalizers(isSet))),
        _ => throw new UnreachableException(),
    };

    private Task PostAsync(ObservedNode node, string path) =>
        nodes.PostAsync(node.Pod, path, seen.Secrets[seen.Spec.SecretName].Data[Names.PasswordKey], cancellation);

    private Task<V1Pod> DeleteAsync(V1Pod pod) => api.CoreV1.DeleteNamespacedPodAsync(
        pod.Name(), _space, new V1DeleteOptions { Preconditions = new() { Uid = pod.Uid() } }, cancellationToken: cancellation);

    private async Task AdoptAsync(IMetadata<V1ObjectMeta> orphan)
    {
        // This empty patch fails if the resource was deleted after it was read. Kubernetes would delete what such an owner adopts.
        await PatchAsync(seen.Cluster);
        V1OwnerReference[] owners = [.. orphan.OwnerReferences() ?? [], ClusterObjects.Owner(seen.Cluster)];
        await PatchAsync(orphan, ("/metadata/ownerReferences", owners));
    }

    private Task PatchAsync(IMetadata<V1ObjectMeta> target, params (string Path, object Value)[] changes)
    {
        string operations = KubernetesJson.Serialize(changes.Append((Path: "/metadata/resourceVersion", Value: target.ResourceVersion()))
            .Select(change => new { op = "add", path = change.Path, value = change.Value }).ToArray());
        var patch = new V1Patch(operations, V1Patch.PatchType.JsonPatch);
        return target switch
        {
            V1StatefulSet => api.AppsV1.PatchNamespacedStatefulSetAsync(patch, target.Name(), _space, cancellationToken: cancellation),
            V1ConfigMap => api.CoreV1.PatchNamespacedConfigMapAsync(patch, target.Name(), _space, cancellationToken: cancellation),
            V1Service => api.CoreV1.PatchNamespacedServiceAsync(patch, target.Name(), _space, cancellationToken: cancellation),
            V1PodDisruptionBudget =>
                api.PolicyV1.PatchNamespacedPodDisruptionBudgetAsync(patch, target.Name(), _space, cancellationToken: cancellation),
            MarekvsCluster => api.CustomObjects.PatchNamespacedCustomObjectAsync(
                patch, MarekvsCluster.Group, MarekvsCluster.Version, _space, MarekvsCluster.Plural, target.Name(), cancellationToken: cancellation),
            _ => api.CoreV1.PatchNamespacedPersistentVolumeClaimAsync(patch, target.Name(), _space, cancellationToken: cancellation),
        };
    }

    private string[] Finalizers(bool withOwn)
    {
        string[] others = [.. seen.Cluster.Finalizers()?.Where(name => name != Names.Finalizer) ?? []];
        return withOwn ? [.. others, Names.Finalizer] : others;
    }

    /// <summary>The change that sets an annotation, or removes it for null.</summary>
    private static (string Path, object Value) Annotation(IMetadata<V1ObjectMeta> target, string name, string? value)
    {
        Dictionary<string, string> annotations = target.Annotations()?.Where(other => other.Key != name).ToDictionary() ?? [];
        if (value is not null)
        {
            annotations[name] = value;
        }

        return ("/metadata/annotations", annotations);
    }
}
