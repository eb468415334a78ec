using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Prometheus;

namespace Marekvs.Modules.Http;

/// <summary>Shows what a cluster provider counts, which is known when it is asked. A peer's figures go with it: an alert on
/// what it last said would never end.</summary>
/// <param name="factory">Makes the metrics.</param>
/// <param name="counters">Raises counters.</param>
internal sealed class ClusterMetrics(MetricFactory factory, FollowedCounters counters)
{
    private readonly Dictionary<(string Name, string Label), Action> _removals = [];

    /// <summary>Shows figures, and no other peer's or region's.</summary>
    /// <param name="figures">All there are now.</param>
    public void Show(IReadOnlyList<ClusterFigure> figures)
    {
        HashSet<(string Name, string Label)> shown = [];
        foreach (ClusterFigure figure in figures)
        {
            string label = figure.Peer?.ToString(CultureInfo.InvariantCulture) ?? figure.Region ?? "";
            Show(figure, label);
            shown.Add((figure.Name, label));
        }

        foreach (((string, string) gone, Action remove) in _removals.Where(peer => !shown.Contains(peer.Key)).ToArray())
        {
            remove();
            _removals.Remove(gone);
        }
    }

    private void Show(ClusterFigure figure, string label)
    {
        string name = "marekvs_cluster_" + figure.Name;

        // Not "region", which scrape configurations commonly set to the target's own.
        string[] labels = label.Length == 0 ? [] : [figure.Peer is null ? "peer_region" : "peer"];
        Action remove;
        if (figure.IsCounter)
        {
            Counter counter = factory.CreateCounter(name, figure.Meaning, labels);
            counters.Raise(counter, label, figure.Value);
            remove = () => counters.Remove(counter, label);
        }
        else
        {
            Gauge gauge = factory.CreateGauge(name, figure.Meaning, labels);
            (label.Length == 0 ? (IGauge)gauge : gauge.WithLabels(label)).Set(figure.Value);
            remove = () => gauge.RemoveLabelled(label);
        }

        if (label.Length > 0)
        {
            _removals.TryAdd((figure.Name, label), remove);
        }
    }
}
