using k8s.Models;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>Runs pods.</summary>
internal interface IKubelet
{
    /// <summary>Starts a pod that is about to be stored, and writes into it the port on which it answers.</summary>
    Task StartAsync(int id, V1Pod pod, ObjectStore store);

    /// <param name="id">The node.</param>
    /// <param name="isForGood">Whether the StatefulSet has no place for it any more.</param>
    Task StopAsync(int id, bool isForGood);

    /// <summary>Whether the pod is ready; asked once in each round.</summary>
    Task<bool> ProbeAsync(int id);

    /// <summary>Runs the pod of a Job beside a node; returns its last words if it fails.</summary>
    Task<string?> RunAsync(int id, V1Pod pod, ObjectStore store);

    HttpMessageHandler Connect(V1Secret? tls);
}
