namespace Marekvs.Modules.TimeSeries.Samples;

/// <summary>Computes every aggregator over samples that come in ascending or descending order. Only the counts see NaN.</summary>
internal sealed class Accumulator
{
    /// <summary>A power of two by which no sum of finite values overflows.</summary>
    private const double Shrink = 1.0 / (1L << 62);

    private long _nanCount;
    private Sample _earliest;
    private Sample _latest;
    private double _shrunkSum;

    // Relative to the first value, so that the variance keeps its precision far from zero.
    private double _offsetSum;
    private double _offsetSquares;
    private double _area;

    public long Count { get; private set; }

    public double Sum { get; private set; }

    public double Min { get; private set; }

    public double Max { get; private set; }

    /// <summary>The sample with the smallest timestamp.</summary>
    public Sample First => _earliest.Timestamp <= _latest.Timestamp ? _earliest : _latest;

    public Sample Last => _earliest.Timestamp <= _latest.Timestamp ? _latest : _earliest;

    public double SumOfSquares => _offsetSquares + (_earliest.Value * ((2 * _offsetSum) + (Count * _earliest.Value)));

    /// <summary>The value at a timestamp on the line between two samples.</summary>
    public static double Interpolate(Sample left, Sample right, long timestamp) =>
        left.Value + ((timestamp - left.Timestamp) * (right.Value - left.Value) / (right.Timestamp - left.Timestamp));

    public void Clear() => (Count, _nanCount, Sum, _shrunkSum, _offsetSum, _offsetSquares, _area) = (0, 0, 0, 0, 0, 0, 0);

    public void Add(Sample sample)
    {
        double value = sample.Value;
        if (double.IsNaN(value))
        {
            _nanCount++;
            return;
        }

        if (Count++ == 0)
        {
            (_earliest, _latest, Min, Max) = (sample, sample, value, value);
        }

        double offset = value - _earliest.Value;
        Sum += value;
        _shrunkSum += value * Shrink;
        _offsetSum += offset;
        _offsetSquares += offset * offset;
        _area += (_latest.Value + value) * Math.Abs(sample.Timestamp - _latest.Timestamp) / 2;
        (Min, Max, _latest) = (value < Min ? value : Min, value > Max ? value : Max, sample);
    }

    /// <summary>Whether the aggregator has seen any sample.</summary>
    public bool Has(Aggregator aggregator) =>
        (aggregator != Aggregator.CountNaN && Count > 0) || (aggregator is Aggregator.CountNaN or Aggregator.CountAll && _nanCount > 0);

    /// <summary>The result of any aggregator but <see cref="Aggregator.TimeWeighted"/>. Without a sample, counts are 0 and the others NaN.</summary>
    public double Result(Aggregator aggregator) => aggregator switch
    {
        Aggregator.Count => Count,
        Aggregator.CountNaN => _nanCount,
        Aggregator.CountAll => Count + _nanCount,
        _ when Count == 0 => double.NaN,
        Aggregator.Min => Min,
        Aggregator.Max => Max,
        Aggregator.Sum => Sum,
        Aggregator.Average => double.IsFinite(Sum) ? Sum / Count : _shrunkSum / Count / Shrink,
        Aggregator.First => First.Value,
        Aggregator.Last => Last.Value,
        Aggregator.Range => Max - Min,
        Aggregator.PopulationVariance => Variance(Count),
        Aggregator.SampleVariance => Variance(Count - 1),
        Aggregator.PopulationDeviation => Math.Sqrt(Variance(Count)),
        Aggregator.SampleDeviation => Math.Sqrt(Variance(Count - 1)),
        _ => throw new ArgumentOutOfRangeException(nameof(aggregator)),
    };

    /// <summary>The mean height of the line through the samples. Where there is a neighbour, the line extends to the bucket's edge.</summary>
    public double TimeWeighted(Sample? before, long start, Sample? after, long end)
    {
        double area = AreaFrom(before, start) + (after is { } next ? (Interpolate(Last, next, end) + Last.Value) * (end - Last.Timestamp) / 2 : 0);
        long duration = (after is null ? Last.Timestamp : end) - (before is null ? First.Timestamp : start);
        return duration == 0 ? Last.Value : area / duration;
    }

    /// <summary>The area under that line, up to the last sample.</summary>
    public double AreaFrom(Sample? before, long start) =>
        (before is { } previous ? (Interpolate(previous, First, start) + First.Value) * (First.Timestamp - start) / 2 : 0) + _area;

    private double Variance(long divisor) => divisor == 0 ? 0 : Math.Max(0, _offsetSquares - (_offsetSum * _offsetSum / Count)) / divisor;
}
