namespace Marekvs.Modules.Probabilistic.Digests;

/// <summary>Answers questions about compressed centroids. Ranks and values are related by a polyline: a centroid is a point at the middle of
/// its ranks, and a single observation, like the minimum and the maximum, is a step that is one rank wide.</summary>
internal sealed class Distribution
{
    private readonly Centroids _digest;
    private readonly List<(double Rank, double Value)> _points = [];

    /// <summary>The weight before each centroid, and the total.</summary>
    private readonly List<double> _starts = [0];

    public Distribution(Centroids digest)
    {
        _digest = digest;
        if (digest.All is [{ Weight: > 1 }, ..])
        {
            _points.AddRange((0, Min), (1, Min));
        }

        foreach ((double mean, double weight) in digest.All)
        {
            double start = _starts[^1];
            _points.AddRange(weight == 1 ? [(start, mean), (start + 1, mean)] : (ReadOnlySpan<(double, double)>)[(start + (weight / 2), mean)]);
            _starts.Add(start + weight);
        }

        if (digest.All is [.., { Weight: > 1 }])
        {
            _points.AddRange((Weight - 1, Max), (Weight, Max));
        }
    }

    public double Weight => _digest.Weight;

    public double Min => Weight == 0 ? double.NaN : _digest.Min;

    public double Max => Weight == 0 ? double.NaN : _digest.Max;

    /// <summary>The value with so much weight below it.</summary>
    public double ValueAt(double rank)
    {
        if (_digest.All is [Centroid only])
        {
            return only.Mean;
        }

        int next = CountWhile(_points, point => point.Rank <= rank);
        if (next == 0 || next == _points.Count)
        {
            return next == 0 ? Min : Max;
        }

        ((double lowRank, double low), (double highRank, double high)) = (_points[next - 1], _points[next]);
        double value = ((low * (highRank - rank)) + (high * (rank - lowRank))) / (highRank - lowRank);
        return Math.Clamp(double.IsFinite(value) ? value : double.Lerp(low, high, (rank - lowRank) / (highRank - lowRank)), low, high);
    }

    /// <summary>The weight below a value, and half of the weight at it.</summary>
    public double RankOf(double value)
    {
        if (Weight == 0 || value < Min || value > Max)
        {
            return Weight == 0 ? double.NaN : value < Min ? 0 : Weight;
        }

        (int first, int end) = (CountWhile(_digest.All, centroid => centroid.Mean < value), CountWhile(_digest.All, centroid => centroid.Mean <= value));
        if (first < end || _digest.All.Count == 1)
        {
            return first < end ? (_starts[first] + _starts[end]) / 2 : Weight / 2;
        }

        int next = CountWhile(_points, point => point.Value < value);
        if (next == 0 || next == _points.Count || value == Max)
        {
            return next == 0 ? 0.5 : Weight - 0.5;
        }

        // Halved, so that the differences cannot overflow.
        ((double lowRank, double low), (double highRank, double high)) = (_points[next - 1], _points[next]);
        double span = (high / 2) - (low / 2);
        return lowRank + (span > 0 ? (highRank - lowRank) * (((value / 2) - (low / 2)) / span) : 0);
    }

    /// <summary>The mean of the observations between two quantiles.</summary>
    public double TrimmedMean(double low, double high)
    {
        (double from, double to) = (Math.Floor(Weight * low), Math.Ceiling(Weight * high));
        double sum = 0;
        for (int i = 0; i < _digest.All.Count; i++)
        {
            sum += _digest.All[i].Mean * Math.Max(0, Math.Min(to, _starts[i + 1]) - Math.Max(from, _starts[i]));
        }

        return Weight == 0 ? double.NaN : sum / (to - from);
    }

    private static int CountWhile<T>(List<T> sorted, Predicate<T> holds)
    {
        (int low, int high) = (0, sorted.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = holds(sorted[middle]) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
