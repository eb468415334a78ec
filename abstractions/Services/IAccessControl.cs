namespace Marekvs.Abstractions.Services;

/// <summary>Applies the node's ACL users to requests in other protocols. Refusals are recorded in <c>ACL LOG</c>.</summary>
public interface IAccessControl
{
    /// <summary>Whether clients have to authenticate.</summary>
    bool NeedsPassword { get; }

    /// <summary>Whether protected mode refuses remote clients now.</summary>
    bool RefusesRemoteClients { get; }

    /// <summary>Decides whether a user may run a command without arguments.</summary>
    /// <param name="client">Describes the client in the log.</param>
    /// <param name="credentials">Null to act as the default user without a password check.</param>
    /// <param name="command">The name of a command. If the node lacks it, only users who may run all commands are allowed.</param>
    /// <returns>The user's name, which is null if the credentials are wrong, and the decision.</returns>
    (string? User, bool IsAllowed) Authorize(string client, (byte[] Name, byte[] Password)? credentials, string command);
}
