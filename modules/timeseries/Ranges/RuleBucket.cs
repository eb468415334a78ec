using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Ranges;

/// <summary>One bucket of a compaction rule, computed from the samples of its source.</summary>
internal sealed class RuleBucket
{
    private readonly Series _source;
    private readonly Rule _rule;
    private readonly long _from;

    /// <param name="source">The source.</param>
    /// <param name="rule">The rule.</param>
    /// <param name="timestamp">Any timestamp in the bucket.</param>
    public RuleBucket(Series source, Rule rule, long timestamp)
    {
        (_source, _rule, Start, Last) = (source, rule, rule.Buckets.FirstIn(timestamp), rule.Buckets.LastIn(timestamp));
        _from = Last >= rule.From ? rule.From : 0;
        for (var cursor = new SampleCursor(source, Math.Max(Start, _from), Last); cursor.Next() is { } sample;)
        {
            Samples.Add(sample);
        }
    }

    public long Start { get; }

    public long Last { get; }

    public Accumulator Samples { get; } = new();

    /// <summary>The last number before the bucket.</summary>
    public Sample? Before => FirstNumber(_source.Read(_from, Start - 1, reverse: true));

    /// <summary>The sample for the destination; null if the bucket has nothing to aggregate.</summary>
    public Sample? Result => !Samples.Has(_rule.Aggregator) ? null : new Sample(
        Start, _rule.Aggregator == Aggregator.TimeWeighted ? Samples.TimeWeighted(Before, Start, After, Buckets.Add(Last, 1)) : Samples.Result(_rule.Aggregator));

    private Sample? After => Last == long.MaxValue ? null : FirstNumber(_source.Read(Last + 1, long.MaxValue));

    /// <summary>What LATEST adds to a destination: the bucket that is still open.</summary>
    public static Sample? LatestOf(Series destination) =>
        Links.SourceOf(destination) is var (source, rule) && source.LastTimestamp >= rule.From ? new RuleBucket(source, rule, source.LastTimestamp).Result : null;

    /// <summary>The reply of TS.GET.</summary>
    public static Sample? LastOf(Series series, bool latest) => (latest ? LatestOf(series) : null) ?? series.Last;

    public static Sample? FirstNumber(IEnumerable<Sample> samples)
    {
        foreach (Sample sample in samples)
        {
            if (!double.IsNaN(sample.Value))
            {
                return sample;
            }
        }

        return null;
    }
}
