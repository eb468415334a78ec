using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.Following;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>A server that the command line names.</summary>
internal sealed record ServerUrl(ServerAddress Address, ServerAccess Access);

/// <summary>Reads <c>redis[s]://[[user]:password@]host[:port]</c>, or host and port alone. Passwords and certificates
/// come from the variables that a node would read.</summary>
internal sealed class ServerUrls(IToolCall call, TimeProvider time)
{
    public const string SourcePassword = "MAREKVS_MASTERAUTH";
    public const string TargetPassword = "MAREKVS_REQUIREPASS";

    private const int UsualPort = 6379;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public static bool IsUrl(string text) => text.Contains("://", StringComparison.Ordinal);

    /// <param name="text">The URL.</param>
    /// <param name="password">The variable that stands in for a URL that has none.</param>
    /// <exception cref="InvalidDataException">It is none; the message does not repeat it, for its password.</exception>
    public ServerUrl Parse(string text, string password)
    {
        if (!Uri.TryCreate(IsUrl(text) ? text : $"redis://{text}", UriKind.Absolute, out Uri? url) ||
            url is not { Scheme: "redis" or "rediss" or "valkey" or "valkeys", PathAndQuery: "/", Fragment: "", Host.Length: > 0 })
        {
            throw new InvalidDataException("expected redis[s]://[[user]:password@]host[:port], without a database");
        }

        string[] login = [.. url.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString)];
        return new ServerUrl(
            new ServerAddress(url.IdnHost, url.Port < 0 ? UsualPort : url.Port),
            new ServerAccess(
                login.Length > 1 ? login[0] : "",
                login[^1].Length > 0 ? login[^1] : call.Environment.GetValueOrDefault(password, ""),
                Timeout,
                time,
                url.Scheme is "rediss" or "valkeys" ? call.LoadTls() : null));
    }
}
