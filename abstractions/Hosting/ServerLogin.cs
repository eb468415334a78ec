using Marekvs.Abstractions.Services;

namespace Marekvs.Abstractions.Hosting;

/// <summary>A server that a command line names, and how to log in there.</summary>
public sealed class ServerLogin
{
    /// <summary>The variable with the password of a Marekvs node.</summary>
    public const string PasswordVariable = "MAREKVS_REQUIREPASS";

    private const int DefaultPort = 6379;

    private ServerLogin(ServerAddress address, string user, string password, INodeTls? tls) => (Address, User, Password, Tls) = (address, user, password, tls);

    /// <summary>The server.</summary>
    public ServerAddress Address { get; }

    /// <summary>Empty for the default user.</summary>
    public string User { get; }

    /// <summary>Empty for none.</summary>
    public string Password { get; }

    /// <summary>Null without TLS.</summary>
    public INodeTls? Tls { get; }

    /// <summary>The arguments of <c>AUTH</c>; none if there is no login.</summary>
    public IReadOnlyList<string> AuthArguments => User.Length > 0 ? [User, Password] : Password.Length > 0 ? [Password] : [];

    /// <summary>Reads <c>redis[s]://[[user]:password@]host[:port]</c>, or host and port alone.</summary>
    /// <param name="text">The URL.</param>
    /// <param name="call">Has the environment and the certificates.</param>
    /// <param name="passwordVariable">Has the password if the URL has none.</param>
    /// <exception cref="InvalidDataException">The text is neither. The message does not repeat it, since it may have a password.</exception>
    public static ServerLogin Parse(string text, IToolCall call, string passwordVariable = PasswordVariable)
    {
        ArgumentNullException.ThrowIfNull(text);
        ArgumentNullException.ThrowIfNull(call);
        if (!Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"redis://{text}", UriKind.Absolute, out Uri? url) ||
            url is not { Scheme: "redis" or "rediss" or "valkey" or "valkeys", PathAndQuery: "/", Fragment: "", Host.Length: > 0 })
        {
            throw new InvalidDataException("expected redis[s]://[[user]:password@]host[:port], without a database");
        }

        string[] login = [.. url.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString)];
        return new ServerLogin(
            new ServerAddress(url.IdnHost, url.Port < 0 ? DefaultPort : url.Port),
            login.Length > 1 ? login[0] : "",
            login[^1].Length > 0 ? login[^1] : call.Environment.GetValueOrDefault(passwordVariable, ""),
            url.Scheme is "rediss" or "valkeys" ? call.LoadTls() : null);
    }
}
