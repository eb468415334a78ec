using Marekvs.Host.Plugins;
using Marekvs.Host.Settings;
using static Marekvs.Host.Parameters.ConfigParameter;

namespace Marekvs.Host.Parameters;

/// <summary>The parameters of CONFIG that are about replicas and RDB files.</summary>
internal static class ReplicaParameters
{
    /// <summary>The node as a replica. Only the plugin for replication reads these, through <see cref="RuntimeConfig"/>.</summary>
    public static IEnumerable<ConfigParameter> Of(NodeSettings settings, LoadedExtensions extensions)
    {
        (string user, string password) = (settings.Get(SettingTable.MasterUser), settings.Get(SettingTable.MasterPassword));
        (bool isReadOnly, bool servesStaleData, bool isAnnounced) = (settings.Get(SettingTable.IsReplicaReadOnly), true, false);
        return
        [
            new("replicaof", () => extensions.Replication?.Master ?? ""),
            new("slaveof", () => extensions.Replication?.Master ?? ""),
            Secret("masterauth", () => password, v => password = v) with { Alias = "primaryauth", Kept = SettingTable.MasterPassword },
            Secret("masteruser", () => user, v => user = v) with { Alias = "primaryuser", Kept = SettingTable.MasterUser },
            Stored("masterdb", settings.Get(SettingTable.MasterDatabase), -1, int.MaxValue)
                with { Kept = SettingTable.MasterDatabase },
            Stored("repl-timeout", 60, 1, int.MaxValue),
            YesNo("replica-announced", () => isAnnounced, v => isAnnounced = v),
            Stored("replica-priority", 0, 0, int.MaxValue) with { Alias = "slave-priority" },
            YesNo("replica-read-only", () => isReadOnly, v => isReadOnly = v) with { Alias = "slave-read-only", Kept = SettingTable.IsReplicaReadOnly },
            YesNo("replica-serve-stale-data", () => servesStaleData, v => servesStaleData = v) with { Alias = "slave-serve-stale-data" },
        ];
    }

    public static IEnumerable<ConfigParameter> OfMaster(NodeSettings settings, LiveSettings live) =>
    [
        UntilTheEnd("dbfilename", () => settings.Get(SettingTable.RdbFile), "can't set protected config"),
        Bytes("repl-backlog-size", () => live.BacklogBytes, v => live.BacklogBytes = v, 0)
            with { Kept = SettingTable.BacklogBytes },
        Stored("repl-backlog-ttl", 3600, 0, long.MaxValue),
        Stored("repl-ping-replica-period", 10, 1, int.MaxValue) with { Alias = "repl-ping-slave-period" },
        Number("shutdown-timeout", () => live.ShutdownSeconds, v => live.ShutdownSeconds = v, 0, int.MaxValue),
    ];

    private static ConfigParameter Secret(string name, Func<string> get, Action<string> set) => new(
        name,
        get,
        (string value, out Action change) =>
        {
            change = () => set(value);
            return null;
        })
    { IsSecret = true };
}
