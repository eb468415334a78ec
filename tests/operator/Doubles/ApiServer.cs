using System.Net;
using System.Text.Json.Nodes;
using k8s;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>Serves a store on loopback as the API server does, with the rights of the operator's Role and no others.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    private readonly WebApplication _server;
    private readonly Lock _lock = new();

    public ApiServer()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(ServeAsync);
    }

    public ObjectStore Store { get; } = new();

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

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task ServeAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        JsonNode? body = await reader.ReadToEndAsync() is { Length: > 0 } text ? JsonNode.Parse(text) : null;
        string answer;
        try
        {
            lock (_lock)
            {
                answer = Answer(context.Request, body).ToJsonString();
            }
        }
        catch (ApiException e)
        {
            context.Response.StatusCode = e.Code;
            answer = new JsonObject { ["kind"] = "Status", ["code"] = e.Code, ["message"] = e.Message }.ToJsonString();
        }

        await context.Response.WriteAsync(answer);
    }

    private JsonNode Answer(HttpRequest request, JsonNode? body)
    {
        string[] halves = request.Path.Value!.Split($"/namespaces/{ObjectStore.Namespace}/");
        string group = halves[0].Split('/') is [_, "apis", string named, _] ? named : "";
        string[] path = halves[1].Split('/');
        string resource = path is [_, _, string part] ? $"{path[0]}/{part}" : path[0];
        string verb = request.Method switch
        {
            "GET" when path.Length == 1 => "list",
            "POST" => "create",
            "PUT" => "update",
            string other => other.ToLowerInvariant(),
        };
        if (!Deploy.Role.Rules.Any(rule => rule.ApiGroups.Contains(group) && rule.Resources.Contains(resource) && rule.Verbs.Contains(verb)))
        {
            throw new ApiException(403, $"the operator may not {verb} {resource}");
        }

        Before?.Invoke($"{verb} {resource}");
        JsonNode answer = verb switch
        {
            "list" => new JsonObject { ["items"] = new JsonArray([.. Store.List(resource).Where(item => IsSelected(item, request))]) },
            "get" => Store.Get(resource, path[1]),
            "create" => Store.Create(resource, body!),
            "update" => Store.Update(path[0], path[1], body!, isStatus: path.Length == 3),
            "patch" => Store.Patch(resource, path[1], body!.AsArray()),
            _ => Store.BeginDelete(resource, path[1], (string?)body?["preconditions"]?["uid"]),
        };
        After?.Invoke($"{verb} {resource}");
        return answer;
    }

    private static bool IsSelected(JsonNode item, HttpRequest request) =>
        request.Query["labelSelector"].ToString().Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(term => term.Split('=')).All(term => (string?)item["metadata"]!["labels"]?[term[0]] == term[1]);
}
