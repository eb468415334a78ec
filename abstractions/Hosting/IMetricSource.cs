namespace Marekvs.Abstractions.Hosting;

/// <summary>Adds metrics to <c>/metrics</c>.</summary>
public interface IMetricSource
{
    /// <summary>The current values, at each scrape. Any thread may call it; it must not block.</summary>
    IEnumerable<Metric> ReadMetrics();
}

/// <summary>One value, shown as <c>marekvs_module_NAME</c>.</summary>
/// <param name="Name">Letters, digits and underscores. It is a counter if this ends in <c>_total</c>, and otherwise a gauge.</param>
/// <param name="Help">One sentence.</param>
/// <param name="Value">The value.</param>
public sealed record Metric(string Name, string Help, double Value);
