using Marekvs.Host.Builtins;
using Marekvs.Host.Settings;
using static Marekvs.Host.Builtins.ConfigParameter;

namespace Marekvs.Host.Replicas;

/// <summary>The parameters of CONFIG that are about replicas and RDB files.</summary>
internal static class MasterParameters
{
    public static IEnumerable<ConfigParameter> Of(NodeSettings settings, LiveSettings live) =>
    [
        UntilTheEnd("dbfilename", () => settings.Get(SettingTable.RdbFile), "can't set protected config"),
        Bytes("repl-backlog-size", () => live.BacklogBytes, v => live.BacklogBytes = v, 0)
            with { Kept = SettingTable.BacklogBytes },
        Number("repl-backlog-ttl", () => live.BacklogSeconds, v => live.BacklogSeconds = v, 0, long.MaxValue),
        Number("repl-ping-replica-period", () => live.ReplicaPingSeconds, v => live.ReplicaPingSeconds = (int)v, 1, int.MaxValue)
            with { Alias = "repl-ping-slave-period" },
        Number("shutdown-timeout", () => live.ShutdownSeconds, v => live.ShutdownSeconds = v, 0, int.MaxValue),
    ];
}
