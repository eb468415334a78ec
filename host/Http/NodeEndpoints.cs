using System.Text;
using System.Text.Json.Nodes;
using Marekvs.Host.Builtins;
using Marekvs.Host.Settings;
using Marekvs.Host.WebConsole;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Marekvs.Host.Http;

/// <summary>What operators and their tools ask over HTTP: the console, /metrics, /status, /alive, /ready and /drain.</summary>
internal sealed class NodeEndpoints
{
    private readonly ServerContext _server;
    private readonly CollectorRegistry _metrics;
    private readonly ConsoleEndpoints _console;
    private readonly HttpAccess _access;
    private readonly Lazy<IReadOnlyList<string>> _machineNames = new(HostNames.OfMachine);

    public NodeEndpoints(ServerContext server, CollectorRegistry metrics, ConsoleEndpoints console, ILoggerFactory logs)
    {
        _server = server;
        _metrics = metrics;
        _console = console;
        _access = new HttpAccess(
            server.Clients, new HostNames(server.Settings.Get(SettingTable.HttpNames), OwnNames),
            logs.CreateLogger("Marekvs"));
        NodeMetrics.Register(server, metrics);
    }

    public Task HandleAsync(HttpContext context) => _access.CheckSource(context.Request) is { } refusal
        ? RefuseAsync(context, refusal)
        : AnswerAsync(context);

    private Task AnswerAsync(HttpContext context) => (context.Request.Path.Value, context.Request.Method) switch
    {
        ("/metrics" or "/drain", _) when !_server.IsOpen => WriteAsync(context, 503, "the data is being opened\n"),
        ("/metrics", "GET") => WriteMetricsAsync(context.Response),
        ("/status", "GET" or "HEAD") => WriteAsync(context, 200, StatusDocument.Write(_server), "application/json"),
        ("/alive", "GET" or "HEAD") => WriteAsync(context, 200, "alive\n"),
        ("/ready", "GET" or "HEAD") when _server.Lifetime.IsReady => WriteAsync(context, 200, DescribeReady()),
        ("/ready", "GET" or "HEAD") => WriteAsync(context, 503, "not ready\n"),
        ("/drain", "POST") when _access.CheckChange(context, "SHUTDOWN") is { } refusal => RefuseAsync(context, refusal),
        ("/drain", "POST") => DrainAsync(context),
        ("/drain", "GET") => WriteProgressAsync(context, 200),
        (var path, "GET") when ConsoleEndpoints.Owns(path) => _access.CheckConsole(context, _server.Settings) is { } refusal
            ? RefuseAsync(context, refusal)
            : _console.AnswerAsync(context),
        ("/" or "/metrics" or "/status" or "/alive" or "/ready" or "/drain", _) =>
            WriteAsync(context, 405, "method not allowed\n"),
        _ => WriteAsync(context, 404, "not found; there are /, /metrics, /status, /alive, /ready and /drain\n"),
    };

    /// <summary>What is out of reach here is so at the neighbours too: sending clients there would help nobody.</summary>
    private string DescribeReady() =>
        _server.Cluster.ReadFigures().Any(figure => figure is { Name: "partitions_out_of_reach", Value: > 0 })
            ? "ready, but some partitions are out of reach\n"
            : "ready\n";

    private async Task WriteMetricsAsync(HttpResponse response)
    {
        response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        using var text = new MemoryStream();
        await _metrics.CollectAndExportAsTextAsync(text);
        text.Write(Encoding.UTF8.GetBytes(LatencySummary.Write(_server)));
        await response.Body.WriteAsync(text.GetBuffer().AsMemory(0, (int)text.Length));
    }

    private Task DrainAsync(HttpContext context)
    {
        _server.Drain.Begin(_server.LeaveClusterAsync, () => _server.Keyspace.CheckpointAsync());
        return WriteProgressAsync(context, 202);
    }

    private Task WriteProgressAsync(HttpContext context, int status)
    {
        string text = new JsonObject
        {
            ["draining"] = _server.Lifetime.IsDraining,
            ["clients"] = _server.Clients.Count,
            ["dirtyKeys"] = _server.Figures.DirtyKeys,
            ["handover"] = _server.Drain.Handover,
            ["checkpoint"] = _server.Drain.Checkpoint,
        }.ToJsonString();
        return WriteAsync(context, status, text + "\n", "application/json");
    }

    private IEnumerable<string> OwnNames() => _machineNames.Value.Append(_server.Cluster.View.Self.Host);

    private static Task RefuseAsync(HttpContext context, HttpRefusal refusal)
    {
        if (refusal.Status == StatusCodes.Status401Unauthorized)
        {
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"Marekvs\", charset=\"UTF-8\"";
        }

        return WriteAsync(context, refusal.Status, refusal.Reason + "\n");
    }

    private static Task WriteAsync(HttpContext context, int status, string text, string type = "text/plain")
    {
        byte[] body = Encoding.UTF8.GetBytes(text);
        context.Response.StatusCode = status;
        context.Response.ContentType = type;
        context.Response.ContentLength = body.Length;
        return HttpMethods.IsHead(context.Request.Method)
            ? Task.CompletedTask
            : context.Response.Body.WriteAsync(body).AsTask();
    }
}
