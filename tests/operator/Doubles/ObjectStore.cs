using System.Text.Json.Nodes;
using System.Threading.Channels;
using k8s;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Tests.Doubles;

internal sealed class ApiException(int code, string message) : Exception(message)
{
    public int Code => code;

    public JsonObject Status => new() { ["kind"] = "Status", ["code"] = code, ["message"] = Message };
}

/// <summary>The objects of one namespace under Kubernetes's rules: identities, resource versions and conflicts, generations,
/// a status written apart, fields that cannot change, watches, finalizers, owners, and pods that stay until their kubelet
/// has stopped them.</summary>
internal sealed class ObjectStore(TimeProvider time)
{
    public const string Namespace = "shop";
    public const string Foreground = "foregroundDeletion";

    private static readonly string[] FixedInSets = ["selector", "serviceName", "volumeClaimTemplates", "podManagementPolicy"];

    private readonly OrderedDictionary<(string Resource, string Name), JsonNode> _objects = [];
    private readonly ChangeFeed _feed = new();
    private int _version;

    /// <summary>Held by requests, and by a test that changes something while the operator runs.</summary>
    public Lock Lock { get; } = new();

    public int Version => _version;

    public bool ExpandsVolumes { get; set; } = true;

    public IEnumerable<JsonNode> List(string resource) =>
        [.. _objects.Where(entry => entry.Key.Resource == resource).Select(entry => entry.Value.DeepClone())];

    public JsonNode Get(string resource, string name) =>
        _objects.GetValueOrDefault((resource, name))?.DeepClone() ?? throw new ApiException(404, $"{name} not found");

    public JsonNode Create(string resource, JsonNode created)
    {
        JsonNode metadata = created["metadata"]!;
        metadata["name"] ??= $"{metadata["generateName"]}{_version}";
        metadata["namespace"] = Namespace;
        metadata["uid"] = $"{_version}-uid";
        metadata["generation"] = 1;
        metadata["creationTimestamp"] = time.GetUtcNow();
        return _objects.TryAdd((resource, $"{metadata["name"]}"), created)
            ? Changed(resource, "ADDED", created)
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

        if (next["metadata"]!["deletionTimestamp"] is not null && resource != "pods" && !Finalizers(next).Any())
        {
            Remove(resource, name);
            CollectDependents($"{next["metadata"]!["uid"]}");
            return next;
        }

        if (old["metadata"]!["deletionTimestamp"] is not null && Finalizers(next).Except(Finalizers(old)).Any())
        {
            throw new ApiException(422, "no finalizer can be added during a deletion");
        }

        return JsonNode.DeepEquals(old, next) ? old : _objects[(resource, name)] = Changed(resource, "MODIFIED", next);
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

    public JsonNode Delete(string resource, string name, JsonNode? options = null)
    {
        JsonNode deleted = Get(resource, name);
        deleted["metadata"]!["deletionTimestamp"] ??= time.GetUtcNow();
        if ((string?)options?["propagationPolicy"] == "Foreground")
        {
            deleted["metadata"]!["finalizers"] = new JsonArray([.. Finalizers(deleted), Foreground]);
        }

        return (string?)options?["preconditions"]?["uid"] is not string uid || uid == $"{deleted["metadata"]!["uid"]}"
            ? Update(resource, name, deleted)
            : throw new ApiException(409, "the precondition failed");
    }

    public ChannelReader<JsonNode> Watch(string resource, int since) => _feed.Open(resource, since);

    /// <param name="forgetting">Whether all earlier versions are too old to go on from.</param>
    public void EndWatches(bool forgetting = false)
    {
        lock (Lock)
        {
            _feed.End(forgetting ? _version : 0);
        }
    }

    public T[] All<T>() => [.. List(ResourceOf<T>()).Select(found => KubernetesJson.Deserialize<T>(found.ToJsonString()))];

    public void Add<T>(T created) => Create(ResourceOf<T>(), Json(created!));

    public void Put<T>(T changed, bool isStatus = false)
        where T : IMetadata<V1ObjectMeta> => Update(ResourceOf<T>(), changed.Name(), Json(changed), isStatus);

    public void Remove<T>(string name) => Remove(ResourceOf<T>(), name);

    public static JsonNode Json(object value) => JsonNode.Parse(KubernetesJson.Serialize(value))!;

    private static string ResourceOf<T>() =>
        typeof(T) == typeof(MarekvsCluster) ? MarekvsCluster.Plural : typeof(T).GetKubernetesTypeMetadata().PluralName;

    private static IEnumerable<string> Finalizers(JsonNode item) => item["metadata"]!["finalizers"]?.AsArray().GetValues<string>() ?? [];

    private JsonNode Changed(string resource, string type, JsonNode item)
    {
        item["metadata"]!["resourceVersion"] = $"{++_version}";
        _feed.Tell(_version, resource, type, item);
        return item;
    }

    private void Remove(string resource, string name)
    {
        if (_objects.Remove((resource, name), out JsonNode? removed))
        {
            Changed(resource, "DELETED", removed.DeepClone());
        }
    }

    private void CollectDependents(string owner) => _objects
        .Where(entry => (string?)entry.Value["metadata"]!["ownerReferences"]?[0]!["uid"] == owner).ToList()
        .ForEach(entry => Delete(entry.Key.Resource, entry.Key.Name));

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
