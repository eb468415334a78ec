using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Exchange;

/// <summary>
/// Writes a series in version 8 of Redis's format, which every Redis 8 reads. The bytes do not depend on how the samples are stored here.
/// <code>
/// name | retention | chunk size | encoding | last timestamp | last value | samples | duplicate policy | has source | source |
/// ignored interval | ignored difference | n | n x { label, value } | n | n x RuleRdb | n | n x chunk
/// uncompressed chunk    first timestamp | samples | bytes | { timestamp i64, value f64 }
/// </code>
/// </summary>
internal static class SeriesRdbWriter
{
    public const int Uncompressed = 1;
    public const int RawSampleBytes = 16;

    private const int Compressed = 2;

    /// <summary>The number of chunks comes first, so each gets a fixed number of samples: as many as fit at this size.</summary>
    private const int CompressedSampleBytes = 4;

    public static void Write(Key key, RdbModuleWriter writer)
    {
        var series = new Series(key);
        SeriesOptions options = series.Options;
        long from = Links.RulesOf(series).Select(rule => rule.Buckets.FirstIn(series.Floor)).Append(series.Floor).Min();
        (long count, Sample last) = (series.Count(from, long.MaxValue), series.Last ?? default);
        writer.WriteString(writer.OmitsDerivedData ? [] : key.Name);
        writer.WriteInt64(options.Retention);
        writer.WriteInt64(options.ChunkSize);
        writer.WriteInt64(options.IsUncompressed ? Uncompressed : Compressed);
        writer.WriteInt64(last.Timestamp);
        writer.WriteDouble(last.Value);
        writer.WriteInt64(count);
        writer.WriteInt64((long)options.Policy);
        writer.WriteInt64(series.Source is null ? 0 : 1);
        if (series.Source is { } source)
        {
            writer.WriteString(source);
        }

        writer.WriteInt64(options.IgnoredInterval);
        writer.WriteDouble(options.IgnoredDifference);
        List<Label> labels = LabelSet.Read(LabelSet.PayloadOf(key));
        writer.WriteInt64(labels.Count);
        foreach ((byte[] name, byte[] value) in labels)
        {
            writer.WriteString(name);
            writer.WriteString(value);
        }

        writer.WriteInt64(Links.RulesOf(series).Length);
        Array.ForEach(Links.RulesOf(series), rule => RuleRdb.Write(writer, series, rule));
        WriteChunks(writer, options, series.Read(from, long.MaxValue), count);
    }

    /// <summary>Redis needs one chunk even for an empty series.</summary>
    private static void WriteChunks(RdbModuleWriter writer, SeriesOptions options, IEnumerable<Sample> samples, long count)
    {
        int perChunk = (int)Math.Clamp(options.ChunkSize / (options.IsUncompressed ? RawSampleBytes : CompressedSampleBytes), 1, 4096);
        writer.WriteInt64(Math.Max(1, (count + perChunk - 1) / perChunk));
        foreach (Sample[] chunk in samples.Chunk(perChunk).DefaultIfEmpty([]))
        {
            if (options.IsUncompressed)
            {
                WriteRaw(writer, chunk, chunk.Length == 0 ? perChunk : chunk.Length);
            }
            else
            {
                GorillaChunk.Write(writer, chunk, options.ChunkSize);
            }
        }
    }

    private static void WriteRaw(RdbModuleWriter writer, Sample[] samples, int capacity)
    {
        var data = new RecordWriter(capacity * RawSampleBytes);
        for (int i = 0; i < capacity; i++)
        {
            Sample sample = samples.ElementAtOrDefault(i);
            data.WriteInt64(sample.Timestamp);
            data.WriteUInt64(Sample.BitsOf(sample.Value));
        }

        writer.WriteInt64(samples.FirstOrDefault().Timestamp);
        writer.WriteInt64(samples.Length);
        writer.WriteInt64(data.Length);
        writer.WriteString(data.Written);
    }
}
