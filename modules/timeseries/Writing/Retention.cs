using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Writing;

/// <summary>Frees the space of samples that readers no longer see.</summary>
internal static class Retention
{
    /// <summary>Appends trim a series this many times in each retention period.</summary>
    private const int TrimsPerPeriod = 16;

    public static bool IsDue(SeriesOptions options, long previousLast, long last) =>
        options.Retention > 0 && Math.Max(1, options.Retention / TrimsPerPeriod) is var step && previousLast / step != last / step;

    /// <summary>Earlier samples may have been trimmed, so their buckets must not be computed again. Only stable samples move it:
    /// a write that has yet to arrive was checked against those.</summary>
    public static long RuleFloor(Series series) =>
        Math.Min(series.Options.FloorAt(series.LastSealed?.Timestamp ?? 0), series.EndOfWrites(reverse: false) ?? long.MaxValue);

    public static bool HasExpiredChunks(Series series) => series.Options.Retention > 0 && series.Lanes.Exists(lane =>
        series.ScanChunks(lane, 0) is var first && Series.IsIn(lane, first) && Chunk.LastOf(first.Value.Payload).Timestamp < KeptFrom(series));

    public static void Trim(Series series)
    {
        long from = series.Options.Retention == 0 ? 0 : KeptFrom(series);
        if (from == 0)
        {
            return;
        }

        foreach (Dot lane in series.Lanes)
        {
            new ChunkWriter(series, lane).RemoveWhole(0, from - 1);
        }

        if (series.EndOfWrites(reverse: false) < from)
        {
            series.Key.RemoveRange(SeriesRecords.Writes, default, SeriesRecords.WriteName(from, default));
        }
    }

    /// <summary>A rule needs the whole bucket, and for a time-weighted average the sample before it.</summary>
    private static long KeptFrom(Series series)
    {
        Rule[] rules = Links.RulesOf(series);
        if (rules.Length == 0)
        {
            return series.Floor;
        }

        long floor = RuleFloor(series);
        long from = rules.Min(rule => rule.Buckets.FirstIn(floor));
        return Array.Exists(rules, static rule => rule.Aggregator == Aggregator.TimeWeighted)
            ? new SampleCursor(series, 0, from - 1, reverse: true).Next()?.Timestamp ?? from
            : from;
    }
}
