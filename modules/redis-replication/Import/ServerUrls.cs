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
    public const string TargetPassword = ServerLogin.PasswordVariable;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public static bool IsUrl(string text) => text.Contains("://", StringComparison.Ordinal);

    /// <param name="text">The URL.</param>
    /// <param name="password">The variable that stands in for a URL that has none.</param>
    /// <exception cref="InvalidDataException">It is none; the message does not repeat it, for its password.</exception>
    public ServerUrl Parse(string text, string password)
    {
        var login = ServerLogin.Parse(text, call, password);
        return new ServerUrl(login.Address, new ServerAccess(login.User, login.Password, Timeout, time, login.Tls));
    }
}
