namespace Marekvs.Abstractions.Services;

/// <summary>Who may use something that is not for all clients.</summary>
public enum Audience
{
    /// <summary>Nobody.</summary>
    No,

    /// <summary>Clients on the same machine.</summary>
    Local,

    /// <summary>Whoever the access rules let.</summary>
    Yes,
}
