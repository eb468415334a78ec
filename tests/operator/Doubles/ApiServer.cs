using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using k8s;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>Serves a store on loopback as the API server does, with the rights of the operator's Role and no others.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    private readonly WebApplication _server;

    public ApiServer(ObjectStore store) => (Store, _server) = (store, Loopback.Server(ServeAsync));

    public ObjectStore Store { get; }

    /// <summary>The watches that were asked for, with their versions.</summary>
    public ConcurrentQueue<(string Resource, string Since)> Watched { get; } = [];

    /// <summary>Told of each request, such as "patch statefulsets", before it takes effect; may throw an <see cref="ApiException"/>.</summary>
    public Action<string>? Before { get; set; }

    /// <summary>The same, between effect and answer.</summary>
    public Action<string>? After { get; set; }

    /// <summary>Starts, and makes a client that knows this address and no other.</summary>
    public async Task<Kubernetes> StartAsync()
    {
        await _server.StartAsync();
        return new Kubernetes(new KubernetesClientConfiguration
        {
            Host = _server.Urls.Single(),
            FirstMessageHandlerSetup = handler => handler.UseProxy = false,
        });
    }

    public ValueTask DisposeAsync()
    {
        Store.EndWatches();
        return _server.DisposeAsync();
    }

    private async Task ServeAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        JsonNode? body = await reader.ReadToEndAsync() is { Length: > 0 } text ? JsonNode.Parse(text) : null;
        Func<Task> answer;
        try
        {
            lock (Store.Lock)
            {
                answer = Answer(context.Request, body);
            }
        }
        catch (ApiException e)
        {
            context.Response.StatusCode = e.Code;
            answer = () => context.Response.WriteAsync(e.Status.ToJsonString());
        }

        await answer();
    }

    /// <summary>Carries a request out, and returns what sends the answer.</summary>
    private Func<Task> Answer(HttpRequest request, JsonNode? body)
    {
        string[] halves = request.Path.Value!.Split($"/namespaces/{ObjectStore.Namespace}/");
        string group = halves[0].Split('/') is [_, "apis", string named, _] ? named : "";
        string[] path = halves[1].Split('/');
        string resource = path is [_, _, string part] ? $"{path[0]}/{part}" : path[0];
        string verb = request.Method switch
        {
            "GET" when request.Query["watch"] == "true" => "watch",
            "GET" when path.Length == 1 => "list",
            "POST" => "create",
            "PUT" => "update",
            string other => other.ToLowerInvariant(),
        };
        if (!Deploy.Role.Rules.Any(rule => rule.ApiGroups.Contains(group) && rule.Resources.Contains(resource) && rule.Verbs.Contains(verb)))
        {
            throw new ApiException(403, $"the operator may not {verb} {resource}");
        }

        if (verb == "watch")
        {
            return Watch(resource, request);
        }

        Before?.Invoke($"{verb} {resource}");
        JsonNode answer = verb switch
        {
            "list" => new JsonObject
            {
                ["metadata"] = new JsonObject { ["resourceVersion"] = $"{Store.Version}" },
                ["items"] = new JsonArray([.. Store.List(resource).Where(item => IsSelected(item, request))]),
            },
            "get" => Store.Get(resource, path[1]),
            "create" => Store.Create(resource, body!),
            "update" => Store.Update(path[0], path[1], body!, isStatus: path.Length == 3),
            "patch" => Store.Patch(resource, path[1], body!.AsArray()),
            _ => Store.Delete(resource, path[1], body),
        };
        After?.Invoke($"{verb} {resource}");
        string text = answer.ToJsonString();
        return () => request.HttpContext.Response.WriteAsync(text);
    }

    private Func<Task> Watch(string resource, HttpRequest request)
    {
        string since = $"{request.Query["resourceVersion"]}";
        Watched.Enqueue((resource, since));
        Before?.Invoke($"watch {resource}");
        ChannelReader<JsonNode> events = int.TryParse(since, out int version) && version > 0
            ? Store.Watch(resource, version)
            : throw new ApiException(500, "this etcd is too old for a watch without a version");
        return async () =>
        {
            HttpContext context = request.HttpContext;
            await context.Response.Body.FlushAsync();
            await foreach (JsonNode told in events.ReadAllAsync(context.RequestAborted))
            {
                if ($"{told["type"]}" == "ERROR" || IsSelected(told["object"]!, request))
                {
                    await context.Response.WriteAsync(told.ToJsonString() + "\n");
                }
            }
        };
    }

    private static bool IsSelected(JsonNode item, HttpRequest request) =>
        request.Query["labelSelector"].ToString().Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(term => term.Split('=')).All(term => (string?)item["metadata"]!["labels"]?[term[0]] == term[1]);
}
