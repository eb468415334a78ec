using k8s.Models;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>What Kubernetes does about a Job: its pod is pending for a step, and runs to its end in the next.</summary>
internal sealed class JobController(ObjectStore store, IKubelet kubelet)
{
    /// <summary>What keeps pods pending.</summary>
    public string? Obstacle { get; set; }

    /// <summary>The termination message of pods that succeed.</summary>
    public string? Warning { get; set; }

    public async Task StepAsync()
    {
        if (store.All<V1Job>() is not [var job])
        {
            return;
        }

        V1Pod? pod = store.All<V1Pod>().SingleOrDefault(found => found.Name() == job.Name());
        if (job.DeletionTimestamp() is not null)
        {
            store.Remove<V1Pod>(job.Name());
            job.RemoveFinalizer(ObjectStore.Foreground);
            store.Put(job);
        }
        else if (pod is null)
        {
            store.Add(new V1Pod
            {
                Metadata = new() { Name = job.Name(), Labels = job.Spec.Template.Metadata.Labels },
                Spec = job.Spec.Template.Spec,
                Status = new() { Phase = "Pending", Conditions = [new() { Type = "PodScheduled", Status = "False", Message = Obstacle }] },
            });
        }
        else if (pod.Status.Phase == "Pending" && Obstacle is null)
        {
            await RunAsync(job, pod);
        }
    }

    /// <summary>The pod that a Job connects to, or else whose volume it mounts.</summary>
    private string NodeOf(V1Pod pod)
    {
        if (pod.Spec.Affinity is null)
        {
            Assert.DoesNotContain(volume => volume.PersistentVolumeClaim?.ClaimName.StartsWith("data-", StringComparison.Ordinal) == true, pod.Spec.Volumes);
            return new Uri(pod.Spec.Containers[0].Args[3].Split('=')[1]).Host.Split('.')[0];
        }

        V1PodAffinityTerm beside = pod.Spec.Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution.Single();
        V1Pod node = store.All<V1Pod>().Single(other => !beside.LabelSelector.MatchLabels.Except(other.Labels()).Any());
        Assert.AreEqual($"data-{node.Name()}", pod.Spec.Volumes[0].PersistentVolumeClaim.ClaimName, "the volume is on another machine");
        return node.Name();
    }

    private async Task RunAsync(V1Job job, V1Pod pod)
    {
        string? failure = await kubelet.RunAsync(Objects.Names.Ordinal(NodeOf(pod), World.Name), pod, store);
        pod.Status = new()
        {
            Phase = failure is null ? "Succeeded" : "Failed",
            ContainerStatuses = [new() { State = new() { Terminated = new() { Message = failure ?? Warning } } }],
        };
        (string type, string reason) = failure is null ? ("Complete", "CompletionsReached") : ("Failed", "BackoffLimitExceeded");
        job.Status = new() { Conditions = [new() { Type = type, Reason = reason, Status = "True" }] };
        store.Put(pod, isStatus: true);
        store.Put(job, isStatus: true);
    }
}
