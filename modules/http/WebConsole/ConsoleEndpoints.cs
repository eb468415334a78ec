using System.Net.WebSockets;
using Marekvs.Abstractions.Services;
using Microsoft.AspNetCore.Http;

namespace Marekvs.Modules.Http.WebConsole;

/// <summary>The page at <c>/</c>, and what it asks for below <c>/console</c>.</summary>
/// <param name="history">The last minutes.</param>
/// <param name="clients">Serves a client.</param>
internal sealed class ConsoleEndpoints(LoadHistory history, IClientGateway clients)
{
    private const string Root = "/console/";

    /// <summary>Nothing comes from elsewhere, and the browser refuses to make markup of any text.</summary>
    private const string Policy =
        "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
        "require-trusted-types-for 'script'";

    public static bool Owns(string? path) => path == "/" || path?.StartsWith(Root, StringComparison.Ordinal) == true;

    public Task AnswerAsync(HttpContext context)
    {
        context.Response.Headers.ContentSecurityPolicy = Policy;
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.Headers.CacheControl = "no-cache";
        return context.Request.Path.Value! switch
        {
            "/" => SendFileAsync(context.Response, "index.html"),
            Root + "history" => context.Response.WriteAsJsonAsync(history.Read(), ConsoleJson.Default.LoadSampleArray),
            Root + "commands" when context.WebSockets.IsWebSocketRequest => ConnectAsync(context),
            string path => SendFileAsync(context.Response, path[Root.Length..]),
        };
    }

    private async Task ConnectAsync(HttpContext context)
    {
        using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
        await new ConsoleConnection(context, socket).ServeAsync(clients);
    }

    private static async Task SendFileAsync(HttpResponse response, string name)
    {
        await using Stream? file = typeof(ConsoleEndpoints).Assembly.GetManifestResourceStream("console/" + name);
        if (file is null)
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        response.ContentLength = file.Length;
        response.ContentType = Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".svg" => "image/svg+xml",
            _ => "text/javascript; charset=utf-8",
        };
        await file.CopyToAsync(response.Body);
    }
}
