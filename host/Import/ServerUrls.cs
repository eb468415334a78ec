using Marekvs.Host.Following;
using Marekvs.Host.Settings;
using Marekvs.Host.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Import;

/// <summary>A server that the command line names.</summary>
internal sealed record ServerUrl(ServerAddress Address, ServerAccess Access);

/// <summary>Reads <c>redis[s]://[[user]:password@]host[:port]</c>, or host and port alone. Passwords and certificates
/// come from the variables that a node would read.</summary>
internal sealed class ServerUrls(IReadOnlyDictionary<string, string> environment, TimeProvider time) : IDisposable
{
    private const int UsualPort = 6379;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private NodeTls? _tls;

    public static bool IsUrl(string text) => text.Contains("://", StringComparison.Ordinal);

    /// <param name="text">The URL.</param>
    /// <param name="password">Whose variable stands in for a URL that has none.</param>
    /// <exception cref="InvalidDataException">It is none; the message does not repeat it, for its password.</exception>
    public ServerUrl Parse(string text, Setting password)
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
                login[^1].Length > 0 ? login[^1] : environment.GetValueOrDefault(password.Variable, ""),
                Timeout,
                time,
                url.Scheme is "rediss" or "valkeys" ? _tls ?? LoadTls() : null));
    }

    public void Dispose() => _tls?.Dispose();

    private NodeTls LoadTls()
    {
        List<string> mistakes = [];
        NodeSettings settings = SettingsReader.Read(Path.Combine(AppContext.BaseDirectory, "modules.json"), environment, mistakes);
        _tls = new NodeTls(settings, time, NullLogger.Instance) { Wanted = settings.Tls with { ToMaster = true } };
        return (mistakes.FirstOrDefault() ?? _tls.Apply()) is { } mistake ? throw new InvalidDataException(mistake) : _tls;
    }
}
