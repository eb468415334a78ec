using Marekvs.Abstractions.Hosting;
using Prometheus;

namespace Marekvs.Modules.Http;

/// <summary>What a node measures of its store, from outside the provider.</summary>
internal sealed class StorageMeters
{
    private readonly OperationMeter[] _operations;

    /// <param name="metrics">Where the figures are shown.</param>
    public StorageMeters(IMetricFactory metrics)
    {
        Histogram seconds = metrics.CreateHistogram(
            "marekvs_storage_operation_seconds", "Duration of store operations.", ["operation"],
            new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(0.000_01, 4, 9) });
        Counter failures = metrics.CreateCounter(
            "marekvs_storage_operation_failures_total", "Operations of the store that failed.", ["operation"]);
        Counter bytes = metrics.CreateCounter(
            "marekvs_storage_committed_bytes_total", "Bytes of keys and values committed to the store.");
        _operations =
        [
            .. from operation in Enum.GetValues<StoreOperation>()
               let label = operation.ToString().ToLowerInvariant()
               select new OperationMeter(seconds.WithLabels(label), failures.WithLabels(label)),
        ];
        CommittedBytes = bytes;
    }

    public OperationMeter this[StoreOperation operation] => _operations[(int)operation];

    public ICounter CommittedBytes { get; }
}

/// <summary>The measures of one operation.</summary>
/// <param name="Seconds">Its durations.</param>
/// <param name="Failures">How often it failed.</param>
internal sealed record OperationMeter(Prometheus.IObserver Seconds, ICounter Failures);
