using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>Requests and limits. CPU and memory each keep their defaults unless the spec has a request or a limit for them.</summary>
internal static class ContainerResources
{
    public static V1ResourceRequirements OfNode(ClusterSpec spec) => WithDefaults(spec.Resources, ("cpu", "1", null), ("memory", "2Gi", "2Gi"));

    /// <summary>A ResourceQuota that requires a CPU limit of the nodes requires one of Jobs too.</summary>
    public static V1ResourceRequirements OfJob(ClusterSpec spec) => WithDefaults(
        spec.JobResources, ("cpu", "50m", spec.Resources?.Limits?.ContainsKey("cpu") == true ? "1" : null), ("memory", "128Mi", "384Mi"));

    private static V1ResourceRequirements WithDefaults(
        V1ResourceRequirements? given, params (string Name, string Request, string? Limit)[] defaults)
    {
        SortedDictionary<string, ResourceQuantity> requests = Copy(given?.Requests);
        SortedDictionary<string, ResourceQuantity> limits = Copy(given?.Limits);
        foreach ((string name, string request, string? limit) in defaults)
        {
            if (!limits.ContainsKey(name) && requests.TryAdd(name, new(request)) && limit is not null)
            {
                limits[name] = new(limit);
            }
        }

        return new() { Requests = requests, Limits = limits };
    }

    private static SortedDictionary<string, ResourceQuantity> Copy(IDictionary<string, ResourceQuantity>? amounts) =>
        new(amounts?.ToDictionary() ?? [], StringComparer.Ordinal);
}
