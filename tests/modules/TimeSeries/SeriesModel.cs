namespace Marekvs.Modules.Tests.TimeSeries;

/// <summary>A series as a sorted list, with every query computed from its definition.</summary>
internal sealed class SeriesModel
{
    public SortedDictionary<long, double> Samples { get; } = [];

    /// <returns>False if the write is refused.</returns>
    public bool Add(long timestamp, double value, string policy)
    {
        if (!Samples.TryGetValue(timestamp, out double old))
        {
            Samples[timestamp] = value;
            return true;
        }

        if (policy == "block" || (policy is "min" or "max" or "sum" && double.IsNaN(old) != double.IsNaN(value)))
        {
            return false;
        }

        Samples[timestamp] = double.IsNaN(value) ? old : double.IsNaN(old) ? value
            : policy switch { "first" => old, "min" => Math.Min(old, value), "max" => Math.Max(old, value), "sum" => old + value, _ => value };
        return true;
    }

    public int Delete(long from, long to) => Samples.Keys.Where(timestamp => timestamp >= from && timestamp <= to).ToArray().Count(Samples.Remove);

    /// <summary>The rows of a range in ascending order.</summary>
    public IEnumerable<double[]> Aggregate(long from, long to, string aggregator, long duration, long alignment, bool empty, Func<double, bool> accepts)
    {
        (long Time, double Value)[] all = [.. Samples.Where(one => accepts(one.Value)).Select(one => (one.Key, one.Value))];
        (long Time, double Value)[] numbers = [.. all.Where(one => !double.IsNaN(one.Value))];
        long bucketOf(long time) => alignment + ((long)Math.Floor((double)(time - alignment) / duration) * duration);
        ILookup<long, (long Time, double Value)> buckets = all.Where(one => one.Time >= from && one.Time <= to).ToLookup(one => bucketOf(one.Time));
        for (long bucket = bucketOf(from); bucket <= to; bucket += duration)
        {
            (long start, long end) = (Math.Max(bucket, from), Math.Min(bucket + duration, to));
            if (!empty && !buckets.Contains(bucket))
            {
                continue;
            }

            (long Time, double Value)[] inside = [.. buckets[bucket].Where(one => !double.IsNaN(one.Value))];
            (long Time, double Value)[] before = [.. numbers.Where(one => one.Time < start).TakeLast(1)];
            (long Time, double Value)[] after = [.. numbers.Where(one => one.Time >= bucket + duration || one.Time > to).Take(1)];
            int nans = buckets[bucket].Count() - inside.Length;
            bool hasValue = aggregator switch { "countnan" => nans > 0, "countall" => nans + inside.Length > 0, _ => inside.Length > 0 };
            bool isFilled = buckets.Contains(bucket) || before.Length + after.Length == 2 || (buckets.Any(one => one.Key < bucket) && buckets.Any(one => one.Key > bucket));
            if (hasValue || (empty && isFilled))
            {
                yield return [Math.Max(0, bucket), aggregator switch
                {
                    "countnan" => nans,
                    "countall" => nans + inside.Length,
                    "last" => before.Concat(inside).Select(one => one.Value).LastOrDefault(double.NaN),
                    "twa" => inside.Length == 0 && before.Length + after.Length < 2 ? double.NaN : MeanHeight([.. before, .. inside, .. after], start, end),
                    _ => Reduce(aggregator, [.. inside.Select(one => one.Value)]),
                }];
            }
        }
    }

    private static double Reduce(string aggregator, double[] values) => aggregator switch
    {
        "count" => values.Length,
        "sum" => values.Sum(),
        _ when values.Length == 0 => double.NaN,
        "avg" => values.Average(),
        "min" => values.Min(),
        "max" => values.Max(),
        "range" => values.Max() - values.Min(),
        "first" => values[0],
        "var.p" => values.Average(value => Math.Pow(value - values.Average(), 2)),
        "var.s" => values.Length == 1 ? 0 : Reduce("var.p", values) * values.Length / (values.Length - 1),
        _ => Math.Sqrt(Reduce("var" + aggregator[3..], values)),
    };

    /// <summary>Integrates the line through the points over the part of an interval that it covers.</summary>
    private static double MeanHeight((long Time, double Value)[] points, long start, long end)
    {
        (start, end) = (Math.Max(start, points[0].Time), Math.Min(end, points[^1].Time));
        double area = 0;
        foreach (((long leftTime, double left), (long rightTime, double right)) in points.Zip(points.Skip(1)))
        {
            (long from, long to) = (Math.Max(start, leftTime), Math.Min(end, rightTime));
            double middle = left + ((right - left) * (((from + to) / 2.0) - leftTime) / (rightTime - leftTime));
            if (start == end && from == to)
            {
                return middle;
            }

            area += middle * Math.Max(0, to - from);
        }

        return start == end ? points[0].Value : area / (end - start);
    }
}
