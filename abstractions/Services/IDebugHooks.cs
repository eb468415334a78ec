using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>Switches for test suites, which <c>DEBUG</c> offers.</summary>
public interface IDebugHooks
{
    /// <summary>Stops or resumes the background removal of expired keys.</summary>
    void SetActiveExpiry(bool isOn);

    /// <summary>Lets scripts run the commands that are normally denied to them.</summary>
    void SetScriptsUnrestricted(bool isOn);

    /// <summary>Gives the node a new Redis replication ID.</summary>
    /// <returns>The previous one.</returns>
    string RenewReplicationId();

    /// <summary>Writes a checkpoint and unloads all keys from memory.</summary>
    Task ReloadAsync();

    /// <summary>Handles a command by writing all changeable settings to the configuration file.</summary>
    Reply RewriteAllSettings(in CommandCall call);
}
