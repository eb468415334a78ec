using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Server;

/// <summary>INFO. It has the name of <see cref="ServerModule"/>, which <c>COMMAND LIST FILTERBY MODULE</c> shows.</summary>
public sealed class InfoModule(
    INodeState state, INodeSettings settings, IRuntimeConfig config, INodePorts ports, INodeTls tls, IClusterTopology cluster,
    INodeStatistics statistics, IClientStatistics clients, ICommandStatistics commands, IKeyspaceStatistics keyspace,
    IMemoryBudget budget, ICheckpoints checkpoints, ScriptStatus scripts, MessageHub messages, ILoadedExtensions extensions, TimeProvider time,
    ClusterKeyCounts keyCounts, IPeerLookups lookups)
    : IModule
{
    private readonly ResetCounters _counters = new(statistics, scripts);
    private volatile Reading? _lastReading;

    public string Name => "server";

    public void Register(IModuleRegistry registry)
    {
        List<InfoSection> sections = ModuleInfoSections.Append(CreateSections(), extensions.OfType<IInfoSection>());
        var info = new InfoCommand(sections);
        var traffic = new ClusterTraffic(cluster, statistics, sections.Single(static section => section.Name == "stats"), lookups, time);
        var standalone = new StandaloneInfo(state, cluster, keyCounts, traffic, time);
        Reply run(in CommandCall call) =>
            call.Session is IClientSession { IsStandalone: true } session ? standalone.Run(call, session, info.Format(call)) : info.Run(call);

        registry.AddCommands(
            "server",
            Row("INFO", -1, Loading | Stale | Dangerous, run, "1.0.0", "O(1)", "Returns the node's status and metrics.",
                "nondeterministic_output", "request_policy:all_shards", "response_policy:special"));
    }

    internal void ResetStatistics()
    {
        statistics.Reset();
        _counters.Reset();
        extensions.OfType<IInfoFields>().ToList().ForEach(static fields => fields.ResetStatistics());
    }

    /// <summary>The sections in Redis's order. A field has Redis's name where it means the same.</summary>
    private IReadOnlyList<InfoSection> CreateSections()
    {
        var node = new NodeInfo(state, settings, config, ports, tls, cluster, extensions, time);
        var client = new ClientInfo(clients, statistics, _counters, commands, scripts, messages, extensions);
        var memory = new MemoryInfo(statistics, budget, config, cluster, scripts, extensions);
        var data = new DataInfo(state, keyspace, checkpoints, extensions.FindReplication());
        var calls = new CommandInfo(commands, settings.Read<bool>("diagnostics.longReplies"));
        return
        [
            new("server", true, node.WriteServer),
            WithStatistics("clients", (text, values) => client.WriteClients(text, values, data.CountKeysOfClients(), cluster.Links.Count)),
            WithStatistics("memory", memory.WriteMemory),
            WithStatistics("persistence", data.WritePersistence),
            WithStatistics("stats", client.WriteStatistics),
            new("replication", true, node.WriteReplication),
            new("cpu", true, NodeInfo.WriteProcessor),
            new("hotkeys", true, node.WriteHotKeys),
            new("modules", true, node.WriteModules),
            new("commandstats", false, calls.WriteCommands),
            new("errorstats", true, calls.WriteErrors),
            new("latencystats", false, calls.WriteLatencies),
            WithStatistics("cluster", (text, _) =>
            {
                node.WriteCluster(text);
                statistics.ReadDrift().ToList().ForEach(field => text.Add(field.Name, field.Value));
            }),
            new("keyspace", true, data.WriteKeyspace),
        ];
    }

    /// <summary>A section that reads the node's statistics by name, and ends with those that have no name in Redis.</summary>
    private InfoSection WithStatistics(string name, Action<InfoText, Dictionary<string, long>> write) => new(name, IsDefault: true, text =>
    {
        // The sections of one reply share a reading.
        Reading reading = _lastReading is { } last && last.Reply == text ? last : _lastReading = new Reading(text, statistics.ReadAll());
        write(text, reading.ByName);
        foreach (NodeStatistic one in reading.All.Where(one => one.Section == name))
        {
            _counters.Write(text, one.Name, (long)one.Value);
        }
    });

    private sealed record Reading(InfoText Reply, IReadOnlyList<NodeStatistic> All)
    {
        public Dictionary<string, long> ByName { get; } = All.ToDictionary(static one => one.Name, static one => (long)one.Value);
    }
}
