using System.Net;
using Marekvs.Abstractions.Services;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;

namespace Marekvs.Modules.Http;

/// <summary>
/// Who may ask what over HTTP. Pages of elsewhere get nothing, whatever browser they are open in. What is shown is shown to
/// all others; what changes something takes a user who may run the command that does the same.
/// </summary>
/// <param name="access">The users, and what they may do.</param>
/// <param name="settings">The settings of the node.</param>
/// <param name="names">How the node is called.</param>
/// <param name="logger">Where names are told that were refused.</param>
internal sealed class HttpAccess(IAccessControl access, INodeSettings settings, HostNames names, ILogger logger)
{
    public const string NamesSetting = "listen.httpNames";

    private const string ConsoleSetting = "listen.console";
    private const int NamesToldMax = 16;

    /// <summary>What proxies say of a request that they pass on.</summary>
    private static readonly string[] SignsOfProxies = ["Forwarded", "X-Forwarded-For", "X-Real-IP", HeaderNames.Via];

    private readonly HashSet<string> _told = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Decides whether a request is looked at.</summary>
    /// <param name="request">The request.</param>
    /// <returns>Null when it is.</returns>
    public HttpRefusal? CheckSource(HttpRequest request)
    {
        if (!names.IsKnown(request.Host.Host))
        {
            Tell(request.Host.Host);
            return new HttpRefusal(
                StatusCodes.Status403Forbidden,
                $"this node is not known as {request.Host.Host}: ask it by its address, or list the name in " +
                $"{NamesSetting} ({settings.Describe(NamesSetting).Variable})");
        }

        return request.Headers.Origin.Count == 0 || IsOwnOrigin(request) ? null : new HttpRefusal(
            StatusCodes.Status403Forbidden,
            $"pages of {request.Headers.Origin} may not ask this node: list the name in {NamesSetting} " +
            $"({settings.Describe(NamesSetting).Variable}) if they are yours");
    }

    /// <summary>Decides whether a request may do what a command does.</summary>
    /// <param name="context">The request.</param>
    /// <param name="command">The command, which takes no arguments.</param>
    /// <returns>Null when it may.</returns>
    public HttpRefusal? CheckChange(HttpContext context, string command)
    {
        HttpRequest request = context.Request;
        string authorization = request.Headers.Authorization.ToString();
        IPAddress? from = context.Connection.RemoteIpAddress;
        if (!IsLocal(context) && CheckProtectedMode() is { } refusal)
        {
            return refusal;
        }

        string client = $"addr={from}:{context.Connection.RemotePort} cmd={request.Method} {request.Path}";
        BasicCredentials? given = BasicCredentials.Parse(authorization);
        if (given is null && (authorization.Length > 0 || access.NeedsPassword))
        {
            return Unauthorized("a user and a password are needed, as HTTP Basic sends them");
        }

        (string? user, bool isAllowed) = access.Authorize(client, given is null ? null : (given.Name, given.Password), command);
        return user is null ? Unauthorized("wrong user or password, or the user is disabled")
            : isAllowed ? null
            : new HttpRefusal(
                StatusCodes.Status403Forbidden, $"this takes a user who may run {command}, and {user} may not");
    }

    /// <summary>Decides whether a request may reach the console, which then asks for a login as clients are asked.
    /// </summary>
    /// <param name="context">The request.</param>
    /// <returns>Null when it may.</returns>
    public HttpRefusal? CheckConsole(HttpContext context)
    {
        bool isLocal = IsLocal(context);
        string? reason = settings.Read<Audience>(ConsoleSetting) switch
        {
            Audience.No => "the console is off",
            Audience.Local when !isLocal => "the console is for browsers on the node's machine",
            Audience.Local when !settings.Read<bool>("listen.plain") =>
                "clients come in by TLS or the Unix socket only, and the console would be a way around that",
            _ => null,
        };
        return reason is not null
            ? new HttpRefusal(StatusCodes.Status403Forbidden, $"{reason}: {settings.Describe(ConsoleSetting).Variable}=yes opens it")
            : isLocal ? null : CheckProtectedMode();
    }

    private static bool IsLocal(HttpContext context) =>
        IsLocal(context.Connection) && !Array.Exists(SignsOfProxies, context.Request.Headers.ContainsKey);

    private static bool IsLocal(ConnectionInfo connection) =>
        connection.RemoteIpAddress is not { } from || IPAddress.IsLoopback(from.IsIPv4MappedToIPv6 ? from.MapToIPv4() : from) ||
        from.Equals(connection.LocalIpAddress);

    private HttpRefusal? CheckProtectedMode() => !access.RefusesRemoteClients
        ? null
        : new HttpRefusal(
            StatusCodes.Status403Forbidden,
            "no password is set, so only programs on the same machine may do this: set " +
            $"{settings.Describe("listen.password").Variable}, or turn listen.protectedMode off");

    private static HttpRefusal Unauthorized(string reason) => new(StatusCodes.Status401Unauthorized, reason);

    /// <summary>Whether the page that asks comes from this very address, or from a name that is listed.</summary>
    private bool IsOwnOrigin(HttpRequest request) =>
        Uri.TryCreate(request.Headers.Origin.ToString(), UriKind.Absolute, out Uri? origin) &&
        (names.IsListed(origin.IdnHost) ||
            (origin.Host.Length > 0 && origin.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase)));

    /// <summary>Probes and scrapers show a status at best, so the log says what to do; not of every name somebody makes up.
    /// </summary>
    private void Tell(string host)
    {
        lock (_told)
        {
            if (_told.Count == NamesToldMax || !_told.Add(host))
            {
                return;
            }
        }

        logger.LogWarning(
            "HTTP requests for {Host} are refused: list the name in {Setting} ({Variable}) if this node is reached by it",
            host, NamesSetting, settings.Describe(NamesSetting).Variable);
    }
}
