using System.Globalization;
using Marekvs.Abstractions.Scripts;
using Marekvs.Host.Connections;
using Marekvs.Host.Plugins;
using Marekvs.Host.Settings;
using Marekvs.Host.State;
using Marekvs.Host.Tls;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;
using static Marekvs.Host.Parameters.ConfigParameter;

namespace Marekvs.Host.Parameters;

/// <summary>
/// The parameters of CONFIG GET and CONFIG SET. What this node has is answered under Redis's name by the setting that
/// means the same here, and can be changed while it runs; what it has in one way only is in <see cref="FixedParameters"/>,
/// and what has no meaning here in <see cref="KeptParameters"/>.
/// </summary>
internal static class ConfigTable
{
    public static IReadOnlyList<ConfigParameter> Build(
        NodeSettings settings, ClientRegistry clients, NodeKeyspace data, NodeMemory memory, NodeCluster cluster, NodeAddresses addresses, NodeTls tls,
        LoadedExtensions extensions)
    {
        LiveSettings live = clients.Settings;
        ScriptStatus scripts = clients.Scripts;
        List<ConfigParameter> parameters =
        [
            LimitClients(live) with { Kept = SettingTable.ClientsMax },
            Number("tcp-keepalive", () => live.KeepAliveSeconds, v => live.KeepAliveSeconds = (int)v, 0, int.MaxValue)
                with { Kept = SettingTable.KeepAliveSeconds },
            Number("timeout", () => live.TimeoutSeconds, v => live.TimeoutSeconds = (int)v, 0, int.MaxValue)
                with { Kept = SettingTable.IdleSeconds },
            Bytes("proto-max-bulk-len", () => live.ProtoMaxBulkLength, v => live.ProtoMaxBulkLength = v, 1 << 20)
                with { Kept = SettingTable.BulkBytesMax },
            Bytes("client-query-buffer-limit", () => live.QueryBufferLimit, v => live.QueryBufferLimit = v, 1 << 20)
                with { Kept = SettingTable.QueryBufferMax },
            Stored("tracking-table-max-keys", settings, SettingTable.TrackedKeysMax),
            new("client-output-buffer-limit",
                () => OutputLimitText.Format(live.OutputLimits),
                (string value, out Action change) => SetOutputLimits(live, value, out change))
            { Kept = SettingTable.OutputBytesMax },
            YesNo("protected-mode", () => live.ProtectedMode, v => live.ProtectedMode = v)
                with { Kept = SettingTable.ProtectedMode },
            new("requirepass",
                () => live.RequirePass,
                (string value, out Action change) =>
                {
                    change = () => live.RequirePass = value;
                    return null;
                })
            { Kept = SettingTable.Password, IsSecret = true },
            .. ReplicaParameters.Of(settings, extensions),
            UntilTheEnd("backupdirname", () => settings.Get(SettingTable.BackupDirectory)),
            new("aclfile", () => settings.AclFile),
            new("databases", () => $"{settings.Get(SettingTable.Databases)}"),
            UntilTheEnd("cluster-databases", () => $"{settings.Get(SettingTable.Databases)}"),
            Number("acllog-max-len", () => live.AclLogLength, v => live.AclLogLength = v, 0, long.MaxValue)
                with { Kept = SettingTable.AclLogLength },
            Choice("acl-pubsub-default", ["allchannels", "resetchannels"],
                () => clients.Users.AllowsChannelsAtFirst ? "allchannels" : "resetchannels",
                v => clients.Users.AllowsChannelsAtFirst = v == "allchannels")
                with { Kept = SettingTable.AllowsChannelsAtFirst },
            .. EvictionParameters.Create(live, memory, data),
            .. ReplicaParameters.OfMaster(settings, live),
            new("notify-keyspace-events",
                () => EventLetters.Format(data.EnabledEvents),
                (string value, out Action change) => SetEvents(data, value, out change))
            { Kept = SettingTable.Events },
            Number("stream-idmp-duration", () => live.Idempotency.Seconds, v => live.Idempotency.Seconds = (int)v,
                1, Abstractions.Limits.IdempotencySecondsMax)
                with { Kept = SettingTable.IdempotencySeconds },
            Number("stream-idmp-maxsize", () => live.Idempotency.IdsMax, v => live.Idempotency.IdsMax = (int)v,
                1, Abstractions.Limits.IdempotentIdsMax)
                with { Kept = SettingTable.IdempotentIdsMax },
            Number("busy-reply-threshold",
                () => scripts.BusyMilliseconds, v => scripts.BusyMilliseconds = v, 0, long.MaxValue)
                with { Kept = SettingTable.BusyMilliseconds, Alias = "lua-time-limit" },
            .. DiagnosticParameters.Create(settings, clients.CallTimes, clients.Accounts),
            Choice("loglevel", ["debug", "verbose", "notice", "warning", "nothing"],
                () => RedisWordOf(live.LogFrom), v => live.LogFrom = LevelOf(v))
                with { Kept = SettingTable.LogFrom, Spelling = () => WordOf(live.LogFrom) },
            new("enable-debug-command",
                () => settings.Get(SettingTable.DebugCommand).ToString().ToLowerInvariant()),
            Choice("appendfsync", ["everysec", "always", "no"],
                () => data.Sync == SyncMode.Interval ? "everysec" : WordOf(data.Sync),
                v => data.Sync = v == "everysec" ? SyncMode.Interval : Enum.Parse<SyncMode>(v, ignoreCase: true))
                with { Kept = SettingTable.Sync, Spelling = () => WordOf(data.Sync) },
            RoutingParameters.Global(settings, cluster),
            UntilTheEnd("availability-zone", () => cluster.Current.View.Self.Zone),
            UntilTheEnd("dir", () => settings.DataDirectory, "can't set protected config"),
            new("maxmemory-clients",
                () => live.ClientMemoryMax.ToString(),
                (string value, out Action change) => SetClientMemory(clients, value, out change))
            { Kept = SettingTable.ClientMemoryMax },
            UntilTheEnd("port", () => Text(addresses.RespEndPoint?.Port ?? 0)),
            UntilTheEnd("bind", () => string.Join(' ', settings.ClientAddresses.Select(address => address?.ToString() ?? "*"))),
            UntilTheEnd("tls-port", () => Text(addresses.Ports.Own.Tls)),
            .. new TlsParameters(tls).Create(),
            new("logfile", () => settings.Get(SettingTable.LogFile)),
            new("pidfile", () => settings.Get(SettingTable.PidFile)),
            new("daemonize", () => settings.Get(SettingTable.Daemonizes) ? "yes" : "no"),
            new("unixsocket", () => settings.UnixSocket),
            new("unixsocketperm", () => Convert.ToString((int)settings.Get(SettingTable.UnixSocketMode), 8)),
            new("tcp-backlog", () => Text(settings.Get(SettingTable.Backlog))),
            new("io-threads", () => Text(settings.SocketThreads)),
            new("cluster-enabled", () => cluster.Current.IsDistributed ? "yes" : "no"),
        ];
        parameters.AddRange(FixedParameters.All);
        parameters.AddRange(KeptParameters.Create().Select(parameter => parameter with { HasNoEffect = true }));
        return parameters;
    }

    /// <summary>Who would be let in without a descriptor left could not be served.</summary>
    private static ConfigParameter LimitClients(LiveSettings live)
    {
        ConfigParameter number = Number(
            "maxclients", () => live.MaxClients, v => live.MaxClients = (int)v, 1, uint.MaxValue);
        return number with
        {
            Set = (string value, out Action change) => number.Set!(value, out change) is { } mistake ? mistake
                : long.Parse(value, CultureInfo.InvariantCulture) <= live.ClientsThatFit ? null
                : "The operating system is not able to handle the specified number of clients, try with "
                    + Text(live.ClientsThatFit),
        };
    }

    private static string? SetClientMemory(ClientRegistry clients, string value, out Action change)
    {
        string? mistake = ClientMemoryText.TryParse(value, out MemorySize size);
        change = () =>
        {
            clients.Settings.ClientMemoryMax = size;
            clients.Memory.Enforce();
        };
        return mistake;
    }

    private static string? SetEvents(NodeKeyspace data, string value, out Action change)
    {
        bool areLetters = EventLetters.TryParse(value, out Abstractions.Records.KeyspaceEvents events);
        change = () => data.EnabledEvents = events;
        return areLetters ? null : "Invalid event class character. Use 'Ag$lshzxeKEtmdnocaSTIV'.";
    }

    private static string RedisWordOf(LogLevel level) => level switch
    {
        LogLevel.Debug => "debug",
        LogLevel.Information => "notice",
        LogLevel.None => "nothing",
        _ => "warning",
    };

    private static LogLevel LevelOf(string redisWord) => redisWord switch
    {
        "debug" or "verbose" => LogLevel.Debug,
        "notice" => LogLevel.Information,
        "nothing" => LogLevel.None,
        _ => LogLevel.Warning,
    };

    private static string WordOf(SyncMode mode) => mode.ToString().ToLowerInvariant();

    private static string WordOf(LogLevel level) =>
        level == LogLevel.Information ? "info" : level.ToString().ToLowerInvariant();

    private static string? SetOutputLimits(LiveSettings live, string value, out Action change)
    {
        string? mistake = OutputLimitText.TryParse(value, live.OutputLimits, out OutputLimits limits);
        change = () => live.OutputLimits = limits;
        return mistake;
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
