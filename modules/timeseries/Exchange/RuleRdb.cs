using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Exchange;

/// <summary>A compaction rule in Redis's RDB format. Redis stores the running aggregate of the open bucket; it is computed for an export,
/// and skipped by an import.</summary>
internal static class RuleRdb
{
    private const int ResetFlagVersion = 3;
    private const int OverflowVersion = 4;
    private const int AlignmentVersion = 6;
    private const int NoResetFlagVersion = 7;
    private const int NaNVersion = 9;

    public static void Write(RdbModuleWriter writer, Series source, Rule rule)
    {
        var open = new RuleBucket(source, rule, Math.Max(0, source.LastTimestamp));
        Accumulator samples = source.LastTimestamp >= rule.From ? open.Samples : new Accumulator();
        writer.WriteString(rule.Destination);
        WriteIntegers(writer, rule.Buckets.Duration, rule.Buckets.Alignment, (long)rule.Aggregator, samples.Has(rule.Aggregator) ? open.Start : Series.None);
        bool isEmpty = samples.Count == 0;
        switch (rule.Aggregator)
        {
            case Aggregator.Min or Aggregator.Max or Aggregator.Range:
                writer.WriteDouble(isEmpty ? double.MinValue : samples.Max);
                writer.WriteDouble(isEmpty ? double.MaxValue : samples.Min);
                break;
            case Aggregator.Average:
                writer.WriteDouble(double.IsFinite(samples.Sum) ? samples.Sum : samples.Result(Aggregator.Average));
                writer.WriteDouble(samples.Count);
                writer.WriteInt64(double.IsFinite(samples.Sum) ? 0 : 1);
                break;
            case Aggregator.First:
                writer.WriteDouble(isEmpty ? 0 : samples.First.Value);
                writer.WriteInt64(isEmpty ? 1 : 0);
                break;
            case >= Aggregator.PopulationDeviation and <= Aggregator.SampleVariance:
                writer.WriteDouble(samples.Sum);
                writer.WriteDouble(samples.SumOfSquares);
                writer.WriteInt64(samples.Count);
                break;
            case Aggregator.TimeWeighted:
                Sample? before = isEmpty ? null : open.Before;
                writer.WriteDouble(samples.AreaFrom(before, open.Start));
                writer.WriteInt64(samples.Last.Timestamp);
                writer.WriteDouble(samples.Last.Value);
                WriteIntegers(
                    writer, open.Start, Buckets.Add(open.Last, 1), before is null ? samples.First.Timestamp : open.Start, samples.Last.Timestamp, before is null ? 1 : 0, samples.Count, 0);
                break;
            default:
                writer.WriteDouble(samples.Has(rule.Aggregator) ? samples.Result(rule.Aggregator) : 0);
                break;
        }
    }

    /// <param name="reader">The fields.</param>
    /// <param name="next">The timestamp after the source's last.</param>
    /// <param name="created">The time of the import.</param>
    public static Rule Read(ref RdbModuleReader reader, long next, Stamp created)
    {
        int version = reader.Version;
        byte[] destination = reader.ReadString().ToArray();
        var buckets = new Buckets(reader.ReadInt64(), version >= AlignmentVersion ? reader.ReadInt64() : 0);
        (var aggregator, long open) = ((Aggregator)Math.Min(reader.ReadUInt64(), byte.MaxValue), reader.ReadInt64());
        var rule = new Rule(destination, aggregator, buckets, open < 0 ? next : 0, created);
        foreach (char field in (version >= NaNVersion ? "i" : "") + (rule.IsValid ? StateFieldsOf(aggregator, version) : throw new RecordFormatException("a compaction rule is invalid")))
        {
            _ = field == 'd' ? reader.ReadDouble() : field == 'i' ? reader.ReadInt64() : reader.ReadString().Length;
        }

        return rule;
    }

    /// <summary>A letter for each double, integer and string.</summary>
    private static string StateFieldsOf(Aggregator aggregator, int version) => aggregator switch
    {
        Aggregator.Min or Aggregator.Max or Aggregator.Range => version < AlignmentVersion ? "dds" : "dd",
        Aggregator.Average => version < OverflowVersion ? "dd" : "ddi",
        Aggregator.First => version < ResetFlagVersion ? "d" : "di",
        >= Aggregator.PopulationDeviation and <= Aggregator.SampleVariance => "ddi",
        Aggregator.TimeWeighted => "didiiiiiii",
        _ => version is >= ResetFlagVersion and < NoResetFlagVersion ? "di" : "d",
    };

    private static void WriteIntegers(RdbModuleWriter writer, params ReadOnlySpan<long> numbers)
    {
        foreach (long number in numbers)
        {
            writer.WriteInt64(number);
        }
    }
}
