namespace Marekvs.Modules.Probabilistic.Digests;

/// <summary>A merging t-digest in memory (Dunning and Ertl, 2019), with the scale function that Redis uses.</summary>
internal sealed class Centroids
{
    /// <summary>The observations of one digest.</summary>
    public const double WeightMax = long.MaxValue;

    /// <summary>The centroids in ascending order, followed by those that were added since the last compression.</summary>
    public List<Centroid> All { get; } = [];

    /// <summary>How many of them are compressed.</summary>
    public int Merged { get; private set; }

    public double Min { get; private set; } = double.MaxValue;

    public double Max { get; private set; } = double.MinValue;

    public double Weight { get; private set; }

    /// <summary>Redis's number of centroids and buffered values.</summary>
    public static int CapacityFor(int compression) => (6 * compression) + 10;

    public void Add(Centroid centroid)
    {
        All.Add(centroid);
        Weight += centroid.Weight;
        Cover(centroid.Mean, centroid.Mean);
    }

    public void Add(Centroids other)
    {
        other.All.ForEach(Add);
        Cover(other.Min, other.Max);
    }

    /// <summary>Widens the range of the observations.</summary>
    public void Cover(double min, double max) => (Min, Max) = (Math.Min(Min, min), Math.Max(Max, max));

    /// <summary>Declares that all centroids are compressed already.</summary>
    public void MarkMerged() => Merged = All.Count;

    /// <summary>Merges neighbours while the result is light enough for its quantile. The result does not depend on the order of the adds.</summary>
    public void Compress(int compression)
    {
        if (Merged == All.Count)
        {
            return;
        }

        All.Sort(static (left, right) => left.Mean != right.Mean ? left.Mean.CompareTo(right.Mean) : left.Weight.CompareTo(right.Weight));
        double scale = compression / (2 * Math.PI * Weight * Math.Log(Weight));
        (int last, double before) = (0, 0);
        for (int i = 1; i < All.Count; i++)
        {
            (Centroid current, Centroid next) = (All[last], All[i]);
            double weight = current.Weight + next.Weight;
            (double low, double high) = (before / Weight, (before + weight) / Weight);
            if (weight * scale <= Math.Min(low * (1 - low), high * (1 - high)))
            {
                double mean = current.Mean + ((next.Mean - current.Mean) * next.Weight / weight);
                mean = double.IsFinite(mean) ? mean : double.Lerp(current.Mean, next.Mean, next.Weight / weight);
                All[last] = new Centroid(Math.Clamp(mean, current.Mean, next.Mean), weight);
            }
            else
            {
                before += current.Weight;
                All[++last] = next;
            }
        }

        All.RemoveRange(last + 1, All.Count - last - 1);
        MarkMerged();
    }
}

internal readonly record struct Centroid(double Mean, double Weight);
