using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;
using Marekvs.Host.State;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Says what started, where, and with what; programs read the addresses from it.</summary>
internal static class StartBanner
{
    public static void Show(ILogger logger, NodeBlueprint blueprint, NodePorts ports)
    {
        NodeSettings settings = blueprint.Settings;
        logger.LogInformation(
            "Marekvs {Version}, process {Process}, node {Node}", NodeVersion.Marekvs, Environment.ProcessId,
            settings.Get(SettingTable.NodeId));
        logger.LogInformation(
            "Modules {Modules}", string.Join(", ", blueprint.Plugins.Modules.Select(m => m.Name)));
        logger.LogInformation(
            "Storage {Storage}, cluster {Cluster}, {Shards} lock shards, {Memory} MiB for data, sync {Sync}",
            settings.Storage.Name, settings.Cluster.Name, settings.Shards, settings.MemoryMax >> 20,
            settings.Get(SettingTable.Sync).ToString().ToLowerInvariant());
        logger.LogInformation("Data in {Directory}", settings.DataDirectory);
        if (blueprint.Directives.Idle is { } idle)
        {
            logger.LogInformation("{Directives}", idle);
        }

        if (blueprint.Directives.Unmet is { } unmet)
        {
            logger.LogWarning("{Directives}", unmet);
        }

        if (settings.AllDirectives.Count > 0 && settings.AllDirectives.All(directive => directive.Name != "bind") &&
            settings.Get(SettingTable.RespAddress).IsLoopback)
        {
            logger.LogInformation("Without \"bind\" only this machine is served; redis-server's own default is \"bind * -::*\"");
        }

        WarnOfIgnoredInput(logger, settings);
        WarnOfProtectedMode(logger, settings);
        if (blueprint.Memory.Budget.Conflict is { } conflict)
        {
            logger.LogWarning("The container is too small: {Conflict}", conflict);
        }
        else if (blueprint.Memory.Budget.Shortfall is { } shortfall)
        {
            logger.LogWarning("The store runs fewer threads than configured: {Shortfall}", shortfall);
        }
        else if (settings.MemoryMax > MachineMemory.Bytes / 4 * 3)
        {
            logger.LogWarning(
                "memory.max lets data take {Data} MiB of {Memory}; the node refuses commands when it runs out of memory",
                settings.MemoryMax >> 20, MachineMemory.Bytes >> 20);
        }

        (string Protocol, string Address)[] ways =
        [
            (settings.Get(SettingTable.TlsForHttp) ? "HTTPS" : "HTTP", $"{blueprint.Addresses.HttpEndPoint}"), ("Sentinel", $"{blueprint.Ports.Sentinel}"),
            ("Unix socket", settings.UnixSocket), ("Standalone port", $"{ports.Standalone}"), ("TLS", $"{ports.Tls}"), ("RESP", $"{ports.Plain}"),
        ];
        foreach ((string protocol, string address) in ways.Where(way => way.Address.Length > 0))
        {
            logger.LogInformation("{Protocol} on {Address}", protocol, address);
        }

        logger.LogInformation(
            "Ready with {Keys} keys after {Milliseconds} ms", blueprint.Data.Keyspace.KeyCount,
            (long)blueprint.Run.Uptime.TotalMilliseconds);
    }

    private static void WarnOfIgnoredInput(ILogger logger, NodeSettings settings)
    {
        foreach ((string directive, string variable) in settings.OverriddenDirectives)
        {
            logger.LogWarning("{Directive} is overridden by {Variable}", directive, variable);
        }

        foreach (string file in new RedisDataFiles(settings).FindUnloaded())
        {
            logger.LogWarning(
                "{File} is not loaded. If its data is missing here, run \"marekvs import\" on an RDB file; otherwise move it away", file);
        }
    }

    private static void WarnOfProtectedMode(ILogger logger, NodeSettings settings)
    {
        bool isOpen = settings.ClientAddresses.Any(address => !new ListenAddress(address, 0).IsLoopback) &&
            settings.Get(SettingTable.Password).Length == 0;
        if (isOpen && settings.Get(SettingTable.ProtectedMode))
        {
            logger.LogWarning(
                "Remote clients will be refused because there is no password: set MAREKVS_REQUIREPASS");
        }
        else if (isOpen)
        {
            logger.LogWarning(
                "Everybody who reaches this machine can read and change all data: set MAREKVS_REQUIREPASS");
        }
    }
}
