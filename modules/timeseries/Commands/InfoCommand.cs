using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Commands;

/// <summary>TS.INFO.</summary>
internal static class InfoCommand
{
    public static Reply Run(in CommandCall call)
    {
        Series series = call.Args.Count <= 3 ? SeriesArguments.OpenExisting(call) : throw call.Args.WrongArity();
        (RespWriter writer, SeriesOptions options, bool isDebug) = (call.Writer, series.Options, call.Args.Is(2, "DEBUG"));
        writer.Map(isDebug ? 16 : 14);
        writer.Field("totalSamples"u8).Integer(series.Count(series.Floor, long.MaxValue));
        writer.Field("memoryUsage"u8).Integer(call.Keyspace.MemoryBytes(series.Key));
        writer.Field("firstTimestamp"u8).Integer(series.First(series.Floor, long.MaxValue)?.Timestamp ?? 0);
        writer.Field("lastTimestamp"u8).Integer(Math.Max(0, series.LastTimestamp));
        writer.Field("retentionTime"u8).Integer(options.Retention);
        writer.Field("chunkCount"u8).Integer(Math.Max(1, series.Key.CountOf(SeriesRecords.Chunks)));
        writer.Field("chunkSize"u8).Integer(options.ChunkSize);
        writer.Field("chunkType"u8).Simple(options.IsUncompressed ? "uncompressed"u8 : "compressed"u8);
        writer.Field("duplicatePolicy"u8).Simple(Encoding.ASCII.GetBytes(options.Policy.Name()));
        writer.Field("labels"u8).Labels(LabelSet.Read(LabelSet.PayloadOf(series.Key)));
        writer.Field("sourceKey"u8).BulkOrNil(Links.SourceOf(series)?.Series.Name);
        WriteRules(writer.Field("rules"u8), [.. series.Rules.Where(rule => Links.DestinationOf(series, rule) is not null).OrderBy(static rule => rule.Created)]);
        writer.Field("ignoreMaxTimeDiff"u8).Integer(options.IgnoredInterval);
        writer.Field("ignoreMaxValDiff"u8).Double(options.IgnoredDifference);
        if (isDebug)
        {
            writer.Field("keySelfName"u8).Bulk(series.Name);
            WriteChunks(writer.Field("Chunks"u8), series);
        }

        return Reply.Written;
    }

    private static RespWriter Field(this RespWriter writer, ReadOnlySpan<byte> name)
    {
        writer.Simple(name);
        return writer;
    }

    private static void WriteRules(RespWriter writer, Rule[] rules)
    {
        writer.Entries(rules.Length);
        foreach (Rule rule in rules)
        {
            if (!writer.IsResp3)
            {
                writer.Array(4);
            }

            writer.Bulk(rule.Destination);
            if (writer.IsResp3)
            {
                writer.Array(3);
            }

            writer.Integer(rule.Buckets.Duration);
            writer.Simple(Encoding.ASCII.GetBytes(rule.Aggregator.Name().ToUpperInvariant()));
            writer.Integer(rule.Buckets.Alignment);
        }
    }

    /// <summary>A series without chunks shows an empty one, as in Redis.</summary>
    private static void WriteChunks(RespWriter writer, Series series)
    {
        (int mark, long count) = (writer.Length, 0);
        foreach (Dot lane in series.Lanes)
        {
            for (ElementCursor walk = series.ScanChunks(lane, 0); Series.IsIn(lane, walk); count++)
            {
                ReadOnlySpan<byte> payload = walk.Value.Payload;
                WriteChunk(writer, SeriesRecords.FirstOfChunk(walk.Element), Chunk.LastOf(payload).Timestamp, Chunk.CountOf(payload), payload.Length);
            }
        }

        if (count == 0)
        {
            WriteChunk(writer, Series.None, Series.None, samples: 0, series.Options.ChunkSize);
        }

        writer.ArraySince(mark, Math.Max(1, count));
    }

    private static void WriteChunk(RespWriter writer, long first, long last, int samples, long bytes)
    {
        writer.Map(5);
        writer.Field("startTimestamp"u8).Integer(first);
        writer.Field("endTimestamp"u8).Integer(last);
        writer.Field("samples"u8).Integer(samples);
        writer.Field("size"u8).Integer(bytes);
        writer.Field("bytesPerSample"u8).Double(samples == 0 ? 0 : (double)bytes / samples);
    }
}
