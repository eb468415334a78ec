using System.Text;
using Marekvs.Abstractions.Services;
using Prometheus;

namespace Marekvs.Modules.Http;

/// <summary>
/// Shows the node's figures to Prometheus. The node counts for itself; figures are read when somebody asks, so that
/// counting costs nothing more on the path of a command.
/// </summary>
internal sealed class NodeMetrics(
    CollectorRegistry registry, ModuleMetrics modules, INodeSettings settings, INodeState node, INodeStatistics statistics,
    ICommandStatistics commands, IClusterTopology cluster)
{
    private readonly MetricFactory _factory = Metrics.WithCustomRegistry(registry);
    private readonly List<Action<IReadOnlyList<NodeStatistic>>> _refresh = [];
    private readonly FollowedCounters _counters = new();
    private readonly Lock _lock = new();

    /// <summary>Adds the figures to the registry.</summary>
    public void Register()
    {
        AddRestarts();
        AddFacts();
        AddCommands();
        AddProcess();
        AddCluster();
    }

    public async Task WriteAsync(Stream text)
    {
        // The registry keeps its own callbacks in thread-local storage, where they would keep a stopped node in memory.
        modules.Refresh();
        Refresh();
        await registry.CollectAndExportAsTextAsync(text);
        text.Write(Encoding.UTF8.GetBytes(LatencySummary.Write(commands)));
    }

    /// <summary>A restart within the process resets all other counters, usually before the failure that caused it is scraped.</summary>
    private void AddRestarts() => _factory
        .CreateCounter("marekvs_storage_restarts_total", "Times this process reopened its data after the store or journal failed.")
        .Inc(node.Restarts);

    private void Refresh()
    {
        IReadOnlyList<NodeStatistic> status = statistics.ReadAll();
        lock (_lock)
        {
            foreach (Action<IReadOnlyList<NodeStatistic>> refresh in _refresh)
            {
                refresh(status);
            }
        }
    }

    private void AddFacts()
    {
        foreach ((int at, NodeStatistic fact) in statistics.ReadAll().Index())
        {
            if (fact.IsCounter)
            {
                Counter counter = _factory.CreateCounter($"marekvs_{fact.Name}_total", fact.Meaning);
                _refresh.Add(status => _counters.Raise(counter, "", status[at].Value));
            }
            else
            {
                Gauge gauge = _factory.CreateGauge($"marekvs_{fact.Name}", fact.Meaning);
                _refresh.Add(status => gauge.Set(status[at].Value));
            }
        }
    }

    private void AddCommands()
    {
        string[] command = ["command"];
        Counter processed = _factory.CreateCounter("marekvs_commands_total", "Commands run.", command);
        Counter seconds = _factory.CreateCounter("marekvs_command_seconds_total", "Time spent running commands.", command);
        Counter failed = _factory.CreateCounter("marekvs_commands_failed_total", "Commands that returned an error.",
            command);
        Counter rejected = _factory.CreateCounter("marekvs_commands_rejected_total",
            "Commands refused before they ran.", command);
        Counter errors = _factory.CreateCounter("marekvs_error_replies_total", "Error replies by code.", ["code"]);
        _refresh.Add(_ =>
        {
            foreach (CommandCounters entry in commands.ReadCommands())
            {
                _counters.Raise(processed, entry.Name, entry.Calls);
                _counters.Raise(seconds, entry.Name, entry.Seconds);
                _counters.Raise(failed, entry.Name, entry.Failed);
                _counters.Raise(rejected, entry.Name, entry.Rejected);
            }

            foreach ((string code, long count) in commands.ReadErrors())
            {
                _counters.Raise(errors, code, count);
            }
        });
    }

    private void AddCluster()
    {
        var metrics = new ClusterMetrics(_factory, _counters);
        _refresh.Add(_ => metrics.Show(cluster.ReadStatus().Figures));
    }

    private void AddProcess()
    {
        DotNetStats.Register(registry);
        Gauge info = _factory.CreateGauge("marekvs_info", "Build information; always 1.",
            ["version", "storage", "cluster"]);
        info.WithLabels(node.Version, settings.Read<string>("storage.provider"), settings.Read<string>("cluster.provider")).Set(1);
    }
}
