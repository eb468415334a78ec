using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Builtins;
using Marekvs.Host.Parameters;

namespace Marekvs.Host.Services;

internal sealed class DebugHooks(ServerContext server, ConfigRewrite rewrite) : IDebugHooks
{
    public void SetActiveExpiry(bool isOn) => server.Keyspace.ActiveExpiry = isOn;

    public void SetScriptsUnrestricted(bool isOn) => server.Nested.RunsEverything = isOn;

    public string RenewReplicationId() => server.Replication?.RenewId() ?? "";

    public async Task ReloadAsync() => await server.Keyspace.ReloadAsync();

    public Reply RewriteAllSettings(in CommandCall call) => rewrite.WriteAll() is { } error ? Reply.Error($"ERR {error}") : Reply.Ok;
}
