using k8s.Models;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>What Kubernetes does by itself about a StatefulSet, its pods and its volumes, a step at a time.</summary>
internal sealed class Controllers(ObjectStore store, IKubelet kubelet)
{
    /// <summary>How many pods the machines have room for; further ones stay pending, and so do their volumes.</summary>
    public int Room { get; set; } = int.MaxValue;

    public async Task StepAsync()
    {
        if (store.All<V1StatefulSet>() is not [var set])
        {
            return;
        }

        Assert.AreEqual("OnDelete", set.Spec.UpdateStrategy.Type, "Kubernetes would roll by itself");
        Dictionary<int, V1Pod> pods = store.All<V1Pod>().Where(pod => !set.Spec.Selector.MatchLabels.Except(pod.Labels()).Any())
            .ToDictionary(pod => Names.Ordinal(pod.Name(), set.Name()));
        int[] wanted = [.. Enumerable.Range(set.Spec.Ordinals?.Start ?? 0, set.Spec.Replicas!.Value)];
        foreach ((int id, V1Pod pod) in pods)
        {
            await TendAsync(id, pod, wanted.Contains(id));
        }

        foreach (int id in wanted.Except(pods.Keys))
        {
            await CreateAsync(id, set);
        }

        foreach (V1PersistentVolumeClaim volume in store.All<V1PersistentVolumeClaim>().Take(Room))
        {
            volume.Status = new() { Phase = "Bound", Capacity = volume.Spec.Resources.Requests };
            store.Put(volume, isStatus: true);
        }

        set.Status = new() { ObservedGeneration = set.Generation(), Replicas = pods.Count, UpdateRevision = Revision.For(set.Spec.Template) };
        store.Put(set, isStatus: true);
    }

    private async Task TendAsync(int id, V1Pod pod, bool isWanted)
    {
        bool isRunning = pod.Status.PodIP is not null;
        if (pod.DeletionTimestamp() is not null)
        {
            await (isRunning ? kubelet.StopAsync(id, !isWanted) : Task.CompletedTask);
            store.Remove<V1Pod>(pod.Name());
        }
        else if (!isWanted)
        {
            store.Delete("pods", pod.Name());
        }
        else if (isRunning)
        {
            pod.Status.Conditions = [new() { Type = "Ready", Status = await kubelet.ProbeAsync(id) ? "True" : "False" }];
            store.Put(pod, isStatus: true);
        }
    }

    private async Task CreateAsync(int id, V1StatefulSet set)
    {
        V1PodTemplateSpec template = store.All<V1StatefulSet>()[0].Spec.Template;
        var pod = new V1Pod { Metadata = template.Metadata, Spec = template.Spec };
        pod.Metadata.Name = $"{set.Name()}-{id}";
        pod.SetLabel("apps.kubernetes.io/pod-index", $"{id}");
        pod.SetLabel("controller-revision-hash", Revision.For(set.Spec.Template));

        V1PersistentVolumeClaim claim = set.Spec.VolumeClaimTemplates.Single();
        var volume = new V1ObjectMeta { Name = $"{claim.Name()}-{pod.Name()}", Labels = set.Spec.Selector.MatchLabels };
        if (store.All<V1PersistentVolumeClaim>().All(other => other.Name() != volume.Name))
        {
            store.Add(new V1PersistentVolumeClaim { Metadata = volume, Spec = claim.Spec });
        }

        if (NodePod.IsHeld(pod.Spec))
        {
            pod.Status = new() { Phase = "Pending" };
        }
        else if (id <= Room)
        {
            ResolveConfigMaps(pod.Spec.Containers[0]);
            await kubelet.StartAsync(id, pod, store);
            pod.Status = new() { PodIP = "127.0.0.1" };
        }
        else
        {
            pod.Status = new() { Conditions = [new() { Type = "PodScheduled", Status = "False", Reason = "Unschedulable" }] };
        }

        store.Add(pod);
    }

    private void ResolveConfigMaps(V1Container container) => container.Env =
    [
        .. container.EnvFrom.SelectMany(source => store.All<V1ConfigMap>().Single(map => map.Name() == source.ConfigMapRef.Name).Data)
            .Select(entry => new V1EnvVar { Name = entry.Key, Value = entry.Value }),
        .. container.Env,
    ];
}
