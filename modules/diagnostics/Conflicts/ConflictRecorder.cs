using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>Records the conflicts that this node finds, saves them, and counts them for INFO, the metrics and the node's log.</summary>
public sealed class ConflictRecorder : IConflictObserver, INodeLifecycle, IBackgroundJob, IInfoSection, IMetricSource
{
    private readonly ConflictSummary _summary = new();
    private readonly IClusterTopology _cluster;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile bool _isLoaded;

    public ConflictRecorder(INodeSettings settings, IClusterTopology cluster, TimeProvider time, ILogger<ConflictRecorder> logger)
    {
        (_cluster, _time, _logger) = (cluster, time, logger);
        Log = new ConflictLog(settings.Read<int>("diagnostics.conflictLogBytes"));
        File = new ConflictFile(Path.Combine(settings.Read<string>("node.data"), DataLayout.Conflicts), Log, time, logger);
    }

    public string Section => "conflicts";

    public TimeSpan Interval => TimeSpan.FromSeconds(1);

    internal ConflictLog Log { get; }

    internal ConflictFile File { get; }

    /// <summary>Whether the log has the entries of the node's last run.</summary>
    internal bool IsLoaded => _isLoaded;

    public void OnConflict(Conflict conflict)
    {
        ClusterView view = _cluster.View;
        Log.Add(LoggedConflict.Of(conflict, node => view.Find(node)?.Region ?? "", view.Self.Origin.Node, _time.GetUtcNow().ToUnixTimeMilliseconds()));
    }

    public void OnWithdrawn(ulong id) => Log.Remove(id);

    public Task StartAsync(CancellationToken stopping)
    {
        File.Load();
        _isLoaded = true;
        return Task.CompletedTask;
    }

    public Task StopAsync()
    {
        File.Save(isUrgent: true);
        return Task.CompletedTask;
    }

    public ValueTask<bool> RunStepAsync(CancellationToken stopping)
    {
        Log.Settle();
        File.Save(isUrgent: false);
        if (_summary.Take(Log.ReadStatistics().Totals, _time.GetUtcNow()) is var (count, kinds))
        {
            _logger.LogWarning("Concurrent writes caused {Count} conflicts ({Kinds}); CONFLICTS LIST shows them", count, kinds);
        }

        return ValueTask.FromResult(false);
    }

    public IEnumerable<(string Name, string Value)> ReadInfo()
    {
        ConflictStatistics statistics = Log.ReadStatistics();
        return
        [
            .. LoggedConflict.Labels.Select(label => ($"conflicts_{label}", $"{statistics.Totals[label]}")),
            ("conflict_log_entries", $"{statistics.Entries}"),
            ("conflict_log_bytes", $"{statistics.Bytes}"),
            ("conflict_log_dropped", $"{statistics.Dropped}"),
        ];
    }

    public IEnumerable<Metric> ReadMetrics()
    {
        ConflictStatistics statistics = Log.ReadStatistics();
        return
        [
            .. LoggedConflict.Labels.Select(label =>
                new Metric($"conflicts_{label}_total", $"Conflicts of the kind '{label}' that this node has found.", statistics.Totals[label])),
            new("conflict_log_entries", "Entries in this node's conflict log.", statistics.Entries),
            new("conflict_log_dropped_total", "Entries that were dropped because the conflict log was full.", statistics.Dropped),
        ];
    }
}
