using System.Text;
using System.Text.Json;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Control;

/// <summary>Speaks HTTP with the nodes of one cluster, at the addresses of their pods.</summary>
internal sealed class NodeClient(HttpMessageHandler handler, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);

    /// <summary>A figure that is missing must not read as 0, which mostly means that all is well.</summary>
    private static readonly JsonSerializerOptions Strict =
        new(JsonSerializerDefaults.Web) { RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true };

    private readonly HttpClient _http = new(handler);

    public static HttpMessageHandler Sockets(V1Secret? tls) => new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        SslOptions = Trust.InNodes(
            tls?.Data?.TryGetValue(Names.AuthoritiesKey, out byte[]? authorities) == true ? Encoding.UTF8.GetString(authorities) : ""),
    };

    public async Task<ObservedNode> AskAsync(int id, V1Pod pod, CancellationToken cancellation)
    {
        if (WhyNotRunning(pod) is string reason)
        {
            return new ObservedNode(id, pod, null, reason);
        }

        using var patience = new CancellationTokenSource(AnswerWithin, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, patience.Token);
        try
        {
            NodeReport? report = await _http.GetFromJsonAsync<NodeReport>(Address(pod, "/status"), Strict, either.Token);
            return report?.Node.Id == id ? new(id, pod, report) : new(id, pod, null, "another node has its address");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException)
        {
            return new ObservedNode(id, pod, null, e.GetBaseException().Message);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new ObservedNode(id, pod, null, "timed out");
        }
    }

    /// <exception cref="HttpRequestException">The node cannot be reached, or refuses.</exception>
    public async Task PostAsync(V1Pod pod, string path, byte[] password, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Address(pod, path));
        request.Headers.Authorization = new("Basic", Convert.ToBase64String([.. "default:"u8, .. password]));
        using HttpResponseMessage response = await _http.SendAsync(request, cancellation);
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException((await response.Content.ReadAsStringAsync(cancellation)).Trim(), null, response.StatusCode);
        }
    }

    public void Dispose() => _http.Dispose();

    private static string? WhyNotRunning(V1Pod pod) =>
        pod.Status?.ContainerStatuses?.FirstOrDefault(container => container.Name == Names.Container)?.State?.Waiting?.Reason ??
        pod.Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "PodScheduled", Status: "False" })?.Reason ??
        (string.IsNullOrEmpty(pod.Status?.PodIP) ? "its pod has no address" : null);

    private static Uri Address(V1Pod pod, string path)
    {
        V1Container node = pod.Spec.Containers.Single(container => container.Name == Names.Container);
        string scheme = node.Env.Any(variable => variable is { Name: "MAREKVS_TLS_HTTP", Value: "true" }) ? "https" : "http";
        int http = node.Ports.Single(port => port.Name == Names.HttpPort).ContainerPort;
        return new Uri(new UriBuilder(scheme, pod.Status.PodIP, http).Uri, path);
    }
}
