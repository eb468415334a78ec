using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Commands;
using Marekvs.Host.Parameters;
using Marekvs.Host.Plugins;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class DebugHooks(NodeKeyspace data, NestedCommands nested, LoadedExtensions extensions, ConfigRewrite rewrite) : IDebugHooks
{
    public void SetActiveExpiry(bool isOn) => data.Keyspace.ActiveExpiry = isOn;

    public void SetScriptsUnrestricted(bool isOn) => nested.RunsEverything = isOn;

    public string RenewReplicationId() => extensions.Replication?.RenewId() ?? "";

    public async Task ReloadAsync() => await data.Keyspace.ReloadAsync();

    public Reply RewriteAllSettings(in CommandCall call) => rewrite.WriteAll() is { } error ? Reply.Error($"ERR {error}") : Reply.Ok;
}
