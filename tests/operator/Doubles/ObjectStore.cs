using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Tests.Doubles;

internal sealed class ApiException(int code, string message) : Exception(message)
{
    public int Code => code;
}

/// <summary>The objects of one namespace under Kubernetes's rules: identities, resource versions and conflicts, generations,
/// a status written apart, fields that cannot change, and pods that stay until their kubelet has stopped them.</summary>
internal sealed class ObjectStore
{
    public const string Namespace = "shop";

    private static readonly string[] FixedInSets = ["selector", "serviceName", "volumeClaimTemplates", "podManagementPolicy"];

    private readonly OrderedDictionary<(string Resource, string Name), JsonNode> _objects = [];
    private int _version;

    public bool ExpandsVolumes { get; set; } = true;

    public IEnumerable<JsonNode> List(string resource) =>
        [.. _objects.Where(entry => entry.Key.Resource == resource).Select(entry => entry.Value.DeepClone())];

    public JsonNode Get(string resource, string name) =>
        _objects.GetValueOrDefault((resource, name))?.DeepClone() ?? throw new ApiException(404, $"{name} not found");

    public JsonNode Create(string resource, JsonNode created)
    {
        JsonNode metadata = created["metadata"]!;
        metadata["resourceVersion"] = $"{++_version}";
        metadata["name"] ??= $"{metadata["generateName"]}{_version}";
        metadata["namespace"] = Namespace;
        metadata["uid"] = $"uid-{_version}";
        metadata["generation"] = 1;
        return _objects.TryAdd((resource, $"{metadata["name"]}"), created)
            ? created
            : throw new ApiException(409, $"{metadata["name"]} already exists");
    }

    public JsonNode Update(string resource, string name, JsonNode given, bool isStatus = false)
    {
        JsonNode old = Get(resource, name);
        if (!JsonNode.DeepEquals(old["metadata"]!["resourceVersion"], given["metadata"]!["resourceVersion"]))
        {
            throw new ApiException(409, "the object has been modified");
        }

        JsonNode next = (isStatus ? old : given).DeepClone();
        next["status"] = (isStatus ? given : old)["status"]?.DeepClone();
        if (!JsonNode.DeepEquals(old["spec"], next["spec"]))
        {
            Admit(resource, old["spec"]!, next["spec"]!);
            next["metadata"]!["generation"] = (int)old["metadata"]!["generation"]! + 1;
        }

        if (!JsonNode.DeepEquals(old, next))
        {
            next["metadata"]!["resourceVersion"] = $"{++_version}";
        }

        return _objects[(resource, name)] = next;
    }

    public JsonNode Patch(string resource, string name, JsonArray operations)
    {
        JsonNode patched = Get(resource, name);
        foreach (JsonNode? operation in operations)
        {
            string[] path = $"{operation!["path"]}".Split('/');
            path[1..^1].Aggregate(patched, (parent, field) => parent[field]!)[path[^1]] = operation["value"]!.DeepClone();
        }

        return Update(resource, name, patched);
    }

    public JsonNode BeginDelete(string resource, string name, string? uid = null)
    {
        JsonNode deleted = Get(resource, name);
        deleted["metadata"]!["deletionTimestamp"] = "2000-01-01T00:00:00Z";
        return uid is null || uid == $"{deleted["metadata"]!["uid"]}"
            ? Update(resource, name, deleted)
            : throw new ApiException(409, "the precondition failed");
    }

    public T[] All<T>() => [.. List(ResourceOf<T>()).Select(found => KubernetesJson.Deserialize<T>(found.ToJsonString()))];

    public void Add<T>(T created) => Create(ResourceOf<T>(), Json(created!));

    public void Put<T>(T changed, bool isStatus = false)
        where T : IMetadata<V1ObjectMeta> => Update(ResourceOf<T>(), changed.Name(), Json(changed), isStatus);

    public void Remove<T>(string name) => _objects.Remove((ResourceOf<T>(), name));

    public static JsonNode Json(object value) => JsonNode.Parse(KubernetesJson.Serialize(value))!;

    private static string ResourceOf<T>() =>
        typeof(T) == typeof(MarekvsCluster) ? MarekvsCluster.Plural : typeof(T).GetKubernetesTypeMetadata().PluralName;

    private void Admit(string resource, JsonNode old, JsonNode next)
    {
        if (resource == "statefulsets" && FixedInSets.Any(field => !JsonNode.DeepEquals(old[field], next[field])))
        {
            throw new ApiException(422, "this field of a StatefulSet cannot be changed");
        }

        if (resource == "persistentvolumeclaims" && !ExpandsVolumes)
        {
            throw new ApiException(403, "the storage class does not support resizing");
        }
    }
}
