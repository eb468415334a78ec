using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>One bucket of S3 on loopback, with uploads in parts and lists in short pages. Signatures are not checked.</summary>
internal sealed class Bucket : IAsyncDisposable
{
    public const string AccessKey = "tester";

    private const string Root = "/bucket/";
    private const int KeysPerPage = 3;

    private readonly WebApplication _server;

    public Bucket() => _server = Loopback.Server(ServeAsync);

    public ConcurrentDictionary<string, byte[]> Files { get; } = [];

    /// <summary>The parts of those that are neither completed nor aborted.</summary>
    public ConcurrentDictionary<string, SortedList<int, byte[]>> Uploads { get; } = [];

    public string Url => $"{_server.Urls.Single()}{Root}some/folder";

    public Task StartAsync() => _server.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task ServeAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        bool isKnown = $"{context.Request.Headers.Authorization}".Contains($"Credential={AccessKey}/", StringComparison.Ordinal);
        byte[] answer = isKnown
            ? Answer(context.Request, body.ToArray())
            : Xml("Error", "<Code>InvalidAccessKeyId</Code><Message>the key is unknown</Message>");
        context.Response.StatusCode = isKnown ? 200 : 403;
        context.Response.Headers.ETag = "\"of-parts\"";
        context.Response.ContentLength = answer.Length;
        await context.Response.Body.WriteAsync(answer);
    }

    private byte[] Answer(HttpRequest request, byte[] body)
    {
        string key = string.Concat(request.Path.Value!.Skip(Root.Length));
        switch (request.Method, request.Query.ContainsKey("uploadId"))
        {
            case ("GET", _):
                return key == "" ? List($"{request.Query["prefix"]}", $"{request.Query["continuation-token"]}") : Files[key];
            case ("POST", false):
                Uploads[key] = [];
                return Xml("InitiateMultipartUploadResult", "<UploadId>1</UploadId>");
            case ("PUT", true) when int.TryParse(request.Query["partNumber"], out int part):
                Uploads[key][part] = body;
                return [];
            case ("POST", true) when Uploads.TryRemove(key, out SortedList<int, byte[]>? parts):
                Files[key] = [.. parts.Values.SelectMany(bytes => bytes)];
                return Xml("CompleteMultipartUploadResult", "");
            case ("DELETE", bool isUpload):
                _ = isUpload ? Uploads.TryRemove(key, out _) : Files.TryRemove(key, out _);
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
