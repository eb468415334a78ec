using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Builtins;

namespace Marekvs.Host.Services;

/// <param name="server">The node.</param>
/// <param name="rewriteAll">Writes all settings to the configuration file.</param>
internal sealed class DebugHooks(ServerContext server, CommandHandler rewriteAll) : IDebugHooks
{
    public void SetActiveExpiry(bool isOn) => server.Keyspace.ActiveExpiry = isOn;

    public void SetScriptsUnrestricted(bool isOn) => server.Nested.RunsEverything = isOn;

    public string RenewReplicationId() => server.Replication.RenewId();

    public async Task ReloadAsync() => await server.Keyspace.ReloadAsync();

    public Reply RewriteAllSettings(in CommandCall call) => rewriteAll(call);
}
