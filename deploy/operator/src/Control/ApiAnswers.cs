using System.Net;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Marekvs.Operator.Control;

/// <summary>Reads the refusals of the API server, which its client throws.</summary>
internal static class ApiAnswers
{
    public static async Task<T?> OrNullAsync<T>(this Task<T> read)
        where T : class
    {
        try
        {
            return await read;
        }
        catch (HttpOperationException e) when (e.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Why something failed, in the server's words where there are any.</summary>
    public static string Explain(this Exception failure) => failure.Status()?.Message ?? failure.GetBaseException().Message;

    /// <summary>What the server said, as an answer or within a watch.</summary>
    public static V1Status? Status(this Exception failure)
    {
        try
        {
            return failure is HttpOperationException { Response.Content: string body }
                ? KubernetesJson.Deserialize<V1Status>(body)
                : (failure as KubernetesException)?.Status;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
