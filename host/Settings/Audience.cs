namespace Marekvs.Host.Settings;

/// <summary>Who may use something that is not for all clients.</summary>
internal enum Audience
{
    /// <summary>Nobody.</summary>
    No,

    /// <summary>Clients on the same machine.</summary>
    Local,

    /// <summary>Whoever the access rules let.</summary>
    Yes,
}
