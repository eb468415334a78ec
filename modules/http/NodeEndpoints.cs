using System.Text;
using System.Text.Json.Nodes;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Http.WebConsole;
using Microsoft.AspNetCore.Http;

namespace Marekvs.Modules.Http;

/// <summary>What operators and their tools ask over HTTP: the console, /metrics, /status, /alive, /ready,
/// /caught-up, /drain and /remove.</summary>
internal sealed class NodeEndpoints(
    INodeState node, INodeDrain drain, INodeStatistics statistics, IClusterTopology cluster, NodeMetrics metrics, StatusDocument document,
    ConsoleEndpoints console, HttpAccess access, IClusterMaintenance maintenance)
{
    public Task HandleAsync(HttpContext context) => access.CheckSource(context.Request) is { } refusal
        ? RefuseAsync(context, refusal)
        : AnswerAsync(context);

    private Task AnswerAsync(HttpContext context) => (context.Request.Path.Value, context.Request.Method) switch
    {
        ("/metrics" or "/drain", _) when !node.IsOpen => WriteAsync(context, 503, "the data is being opened\n"),
        ("/metrics", "GET") => WriteMetricsAsync(context.Response),
        ("/status", "GET" or "HEAD") => WriteAsync(context, 200, document.Write(), "application/json"),
        ("/alive", "GET" or "HEAD") => WriteAsync(context, 200, "alive\n"),
        ("/ready", "GET" or "HEAD") when node.IsReady => WriteAsync(context, 200, DescribeReady()),
        ("/ready", "GET" or "HEAD") => WriteAsync(context, 503, DescribeNotReady()),
        ("/caught-up", "GET" or "HEAD") => WriteCatchUpAsync(context),
        ("/drain", "POST") when access.CheckChange(context, "SHUTDOWN") is { } refusal => RefuseAsync(context, refusal),
        ("/drain", "POST") => DrainAsync(context),
        ("/drain", "GET") => WriteProgressAsync(context, 200),
        ("/remove", "POST") => access.CheckChange(context, "CLUSTER|REMOVE") is { } refusal
            ? RefuseAsync(context, refusal)
            : RemoveAsync(context),
        (var path, "GET") when ConsoleEndpoints.Owns(path) => access.CheckConsole(context) is { } refusal
            ? RefuseAsync(context, refusal)
            : console.AnswerAsync(context),
        ("/" or "/metrics" or "/status" or "/alive" or "/ready" or "/caught-up" or "/drain" or "/remove", _) =>
            WriteAsync(context, 405, "method not allowed\n"),
        _ => WriteAsync(
            context, 404, "not found; there are /, /metrics, /status, /alive, /ready, /caught-up, /drain and /remove\n"),
    };

    /// <summary>What is out of reach here is so at the neighbours too: sending clients there would help nobody.</summary>
    private string DescribeReady() =>
        cluster.ReadStatus().Figures.Any(figure => figure is { Name: "partitions_out_of_reach", Value: > 0 })
            ? "ready, but some partitions are out of reach\n"
            : "ready\n";

    private string DescribeNotReady()
    {
        ClusterStatus status = cluster.ReadStatus();
        return (status.Refusal ?? status.WriteRefusal) is string refusal ? $"not ready: {refusal}\n" : "not ready\n";
    }

    private Task WriteCatchUpAsync(HttpContext context) =>
        CatchUpCheck.Parse(context.Request.Query)?.Run(cluster.ReadStatus(), node.IsReady) is var (status, body)
            ? WriteAsync(context, status, body, "application/json")
            : WriteAsync(context, 400, CatchUpCheck.Usage + "\n");

    private async Task WriteMetricsAsync(HttpResponse response)
    {
        response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        using var text = new MemoryStream();
        await metrics.WriteAsync(text);
        await response.Body.WriteAsync(text.GetBuffer().AsMemory(0, (int)text.Length));
    }

    private Task DrainAsync(HttpContext context)
    {
        drain.Begin();
        return WriteProgressAsync(context, 202);
    }

    private async Task RemoveAsync(HttpContext context)
    {
        string member = context.Request.Query["node"].ToString();
        string? error = await maintenance.RemoveAsync(member, force: false, context.RequestAborted);
        await WriteAsync(context, error is null ? 200 : 409, (error ?? "removed") + "\n");
    }

    private Task WriteProgressAsync(HttpContext context, int status)
    {
        string text = new JsonObject
        {
            ["draining"] = node.IsDraining,
            ["clients"] = statistics.Read("clients"),
            ["dirtyKeys"] = statistics.Read("dirty_keys"),
            ["handover"] = drain.Handover,
            ["checkpoint"] = drain.Checkpoint,
        }.ToJsonString();
        return WriteAsync(context, status, text + "\n", "application/json");
    }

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
