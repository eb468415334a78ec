using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Marekvs.Modules.Http;

/// <summary>Reads the modules' metrics at each scrape. A source that fails is logged, and the others are still shown.</summary>
internal sealed class ModuleMetrics(ILoadedExtensions extensions, MetricFactory factory, ILogger logger)
{
    private readonly FollowedCounters _counters = new();
    private readonly Lock _lock = new();

    public void Refresh()
    {
        lock (_lock)
        {
            foreach (IMetricSource source in extensions.OfType<IMetricSource>())
            {
                try
                {
                    source.ReadMetrics().ToList().ForEach(Show);
                }
                catch (Exception e) when (e is not OutOfMemoryException)
                {
                    logger.LogError(e, "The metrics of {Source} cannot be read", source.GetType().FullName);
                }
            }
        }
    }

    private void Show(Metric metric)
    {
        string name = "marekvs_module_" + metric.Name;
        if (name.EndsWith("_total", StringComparison.Ordinal))
        {
            _counters.Raise(factory.CreateCounter(name, metric.Help), "", metric.Value);
        }
        else
        {
            factory.CreateGauge(name, metric.Help).Set(metric.Value);
        }
    }
}
