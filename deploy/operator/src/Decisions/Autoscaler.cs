using Marekvs.Operator.Model;

namespace Marekvs.Operator.Decisions;

/// <summary>Chooses one node more or less after each period in which the cluster was ready throughout.</summary>
internal static class Autoscaler
{
    /// <summary>A node goes only if the rest would stay below this part of the targets, so it is not needed again at once.</summary>
    private const double ShrinkBelow = 0.8;

    public static int WantedSize(MarekvsCluster cluster) =>
        Within(cluster.Spec, cluster.Status?.Autoscaling?.Size ?? cluster.Status?.Size ?? 0);

    public static AutoscalingStatus? Advance(Observation seen, Phase phase)
    {
        if (seen.Spec.Autoscaling is not { } targets)
        {
            return null;
        }

        int size = WantedSize(seen.Cluster);
        if (phase != Phase.Ready)
        {
            return new AutoscalingStatus(size);
        }

        NodeReport[] reports = [.. seen.Nodes.Select(node => node.Report!)];
        var now = new LoadSample(seen.Now, reports.Sum(report => report.Clients.Commands));
        LoadSample start = seen.Cluster.Status?.Autoscaling?.Sample ?? now;
        double seconds = (now.At - start.At).TotalSeconds;
        if (seconds < targets.PeriodSeconds)
        {
            return new AutoscalingStatus(size, start);
        }

        // Counters that began anew tell no rate.
        if (now.Commands < start.Commands || reports.Any(report => report.Node.UptimeSeconds < seconds))
        {
            return new AutoscalingStatus(size, now);
        }

        double?[] loads =
        [
            reports.Average(report => 100.0 * report.Memory.ResidentBytes / Math.Max(1, report.Memory.MaxBytes)) / targets.MemoryPercent,
            reports.Average(report => 100.0 * report.Store.Bytes / seen.Spec.Storage.Size.ToDouble()) / targets.DiskPercent,
            (now.Commands - start.Commands) / seconds / size / targets.CommandsPerSecond,
        ];
        double? load = loads.Max();
        int change = load > 1 ? 1 : load * size < ShrinkBelow * (size - 1) ? -1 : 0;
        return new AutoscalingStatus(Within(seen.Spec, size + change), now);
    }

    private static int Within(ClusterSpec spec, int size) => Math.Max(spec.Size, Math.Min(size, spec.Autoscaling?.MaxSize ?? 0));
}
