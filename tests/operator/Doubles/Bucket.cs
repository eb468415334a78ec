using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>One bucket of S3 on loopback, with lists in short pages. Signatures are not checked.</summary>
internal sealed class Bucket : IAsyncDisposable
{
    public const string AccessKey = "tester";

    private const string Root = "/bucket/";
    private const int KeysPerPage = 3;

    private readonly WebApplication _server;

    public Bucket() => _server = Loopback.Server(ServeAsync);

    public ConcurrentDictionary<string, byte[]> Files { get; } = [];

    /// <summary>Returns status and error code for a request that is to fail.</summary>
    public Func<HttpRequest, (int, string)?> Refuse { get; set; } = _ => null;

    /// <summary>Each download is interrupted after this many bytes.</summary>
    public int DownloadBytesMax { get; set; } = int.MaxValue;

    /// <summary>Whether an interrupted download keeps its connection open.</summary>
    public bool Stalls { get; set; }

    public string Url => $"{_server.Urls.Single()}{Root}some/folder";

    public Task StartAsync() => _server.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task ServeAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        (HttpRequest request, HttpResponse response) = (context.Request, context.Response);
        if ((Refuse(request) ?? Check(request)) is (int status, string error))
        {
            response.StatusCode = status;
            await response.Body.WriteAsync(Xml("Error", $"<Code>{error}</Code><Message>{error}</Message>"));
            return;
        }

        bool isVirtualHosted = request.Host.Host.StartsWith("bucket.", StringComparison.Ordinal);
        string key = string.Concat(request.Path.Value!.Skip(isVirtualHosted ? 1 : Root.Length));
        long from = request.GetTypedHeaders().Range?.Ranges.Single().From ?? 0;
        byte[] answer = Answer(request, key, body.ToArray())[(int)from..];
        int sent = request.Method == "GET" && key != "" ? Math.Min(answer.Length, DownloadBytesMax) : answer.Length;
        response.StatusCode = from > 0 ? 206 : 200;
        response.Headers.ETag = "\"of-parts\"";
        response.ContentLength = answer.Length;
        await response.Body.WriteAsync(answer.AsMemory(0, sent));
        if (sent < answer.Length && Stalls)
        {
            await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
        }
    }

    private static (int, string)? Check(HttpRequest request) =>
        $"{request.Headers.Authorization}".Contains($"Credential={AccessKey}/", StringComparison.Ordinal) ? null : (403, "the key is unknown");

    private byte[] Answer(HttpRequest request, string key, byte[] body)
    {
        switch (request.Method)
        {
            case "GET":
                return key == "" ? List($"{request.Query["prefix"]}", $"{request.Query["continuation-token"]}") : Files[key];
            case "PUT":
                Files[key] = body;
                return [];
            case "DELETE":
                Files.TryRemove(key, out _);
                return [];
            default:
                throw new NotSupportedException($"{request.Method} {request.QueryString}");
        }
    }

    private byte[] List(string prefix, string after)
    {
        string[] page = [.. Files.Keys.Order(StringComparer.Ordinal)
            .Where(key => key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(key, after) > 0).Take(KeysPerPage)];
        return Xml(
            "ListBucketResult",
            string.Concat(page.Select(key => $"<Contents><Key>{key}</Key><Size>{Files[key].Length}</Size></Contents>")) +
            (page.Length < KeysPerPage ? "" : $"<IsTruncated>true</IsTruncated><NextContinuationToken>{page[^1]}</NextContinuationToken>"));
    }

    private static byte[] Xml(string root, string content) => Encoding.UTF8.GetBytes($"<{root}>{content}</{root}>");
}
