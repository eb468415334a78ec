using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;
using Prometheus;

namespace Marekvs.Host.Http;

/// <summary>
/// Shows the node's figures to Prometheus. The node counts for itself; figures are read when somebody asks, so that
/// counting costs nothing more on the path of a command.
/// </summary>
internal sealed class NodeMetrics
{
    private readonly ServerContext _server;
    private readonly MetricFactory _factory;
    private readonly List<Action<NodeStatus>> _refresh = [];
    private readonly FollowedCounters _counters = new();
    private readonly Lock _lock = new();

    private NodeMetrics(ServerContext server, CollectorRegistry registry)
    {
        _server = server;
        _factory = Metrics.WithCustomRegistry(registry);
    }

    /// <summary>Adds the figures to a registry.</summary>
    public static void Register(ServerContext server, CollectorRegistry registry)
    {
        var metrics = new NodeMetrics(server, registry);
        metrics.AddFacts();
        metrics.AddCommands();
        metrics.AddProcess(registry);
        metrics.AddCluster();
        registry.AddBeforeCollectCallback(metrics.Refresh);
    }

    /// <summary>A restart within the process resets all other counters, usually before the failure that caused it is scraped.</summary>
    public static void AddRestarts(CollectorRegistry registry, int restarts) => Metrics.WithCustomRegistry(registry)
        .CreateCounter("marekvs_storage_restarts_total", "Times this process reopened its data after the store or journal failed.")
        .Inc(restarts);

    private void Refresh()
    {
        NodeStatus status = NodeStatus.Read(_server);
        lock (_lock)
        {
            foreach (Action<NodeStatus> refresh in _refresh)
            {
                refresh(status);
            }
        }
    }

    private void AddFacts()
    {
        for (int i = 0; i < StatusFacts.All.Count; i++)
        {
            int at = i;
            StatusFact fact = StatusFacts.All[i];
            if (fact.IsCounter)
            {
                Counter counter = _factory.CreateCounter(fact.Metric, fact.Meaning);
                _refresh.Add(status => _counters.Raise(counter, "", status.Values[at].Value));
            }
            else
            {
                Gauge gauge = _factory.CreateGauge(fact.Metric, fact.Meaning);
                _refresh.Add(status => gauge.Set(status.Values[at].Value));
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
            foreach (CommandEntry entry in _server.Table.All)
            {
                CommandFigures figures = entry.Figures;
                _counters.Raise(processed, entry.DisplayName, figures.Calls);
                _counters.Raise(seconds, entry.DisplayName, (double)figures.Ticks / _server.Time.TimestampFrequency);
                _counters.Raise(failed, entry.DisplayName, figures.Failed);
                _counters.Raise(rejected, entry.DisplayName, figures.Rejected);
            }

            foreach ((string code, long count) in _server.Statistics.Errors.Snapshot())
            {
                _counters.Raise(errors, code, count);
            }
        });
    }

    private void AddCluster()
    {
        var metrics = new ClusterMetrics(_factory, _counters);
        _refresh.Add(status => metrics.Show(status.Cluster.Figures));
    }

    private void AddProcess(CollectorRegistry registry)
    {
        DotNetStats.Register(registry);
        Gauge info = _factory.CreateGauge("marekvs_info", "Build information; always 1.",
            ["version", "storage", "cluster"]);
        info.WithLabels(NodeVersion.Marekvs, _server.Settings.Storage.Name, _server.Settings.Cluster.Name).Set(1);
    }
}
