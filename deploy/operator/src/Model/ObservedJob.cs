using k8s.Models;

namespace Marekvs.Operator.Model;

/// <summary>The Job of a backup or a restore, with its pods, the oldest first.</summary>
internal sealed record ObservedJob(V1Job Job, IReadOnlyList<V1Pod> Pods)
{
    public bool HasSucceeded => Condition("Complete") is not null;

    /// <summary>For a Job that has succeeded: its termination message, if any.</summary>
    public string? Warning => States.LastOrDefault()?.Terminated is { ExitCode: 0, Message: [_, ..] message } ? message : null;

    /// <summary>Why it has failed for good, in the last words of a pod where there are any; else null.</summary>
    public string? Failure => Condition("Failed") switch
    {
        null => null,
        { Reason: "BackoffLimitExceeded" } when States.LastOrDefault()?.Terminated is { } end => end.Message?.Trim() ?? end.Reason,
        var failed => failed.Message ?? "its Job has failed",
    };

    /// <summary>Why no pod of it has begun to run; null once one has.</summary>
    public string? Obstacle => Job.Status?.Failed > 0 || Pods.Any(pod => pod.Status?.Phase is not (null or "Pending")) ? null :
        States.LastOrDefault()?.Waiting?.Reason ??
        Pods.SelectMany(pod => pod.Status?.Conditions ?? []).LastOrDefault(condition => condition.Status == "False")?.Message ??
        $"no pod runs; 'kubectl describe job {Job.Name()}' shows whether a quota or a policy refuses it";

    private IEnumerable<V1ContainerState> States =>
        Pods.SelectMany(pod => pod.Status?.ContainerStatuses ?? []).Select(container => container.State);

    private V1JobCondition? Condition(string type) =>
        Job.Status?.Conditions?.FirstOrDefault(condition => condition.Type == type && condition.Status == "True");
}
