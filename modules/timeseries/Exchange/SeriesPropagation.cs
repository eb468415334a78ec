using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Exchange;

/// <summary>Writes the commands that repeat a change of a series on a Redis replica. They state the resulting samples, so a replica's own
/// compaction rules and duplicate policy cannot make it differ. Expired samples are left to the replica.</summary>
internal sealed class SeriesPropagation(Series series, ReplicaCommands commands)
{
    /// <summary>Beyond this distance, seeking is cheaper than reading on.</summary>
    private const int SkippedSamplesMax = 256;

    /// <summary>An increment changes all later samples of a counter. Those before the newest few are sent when they are
    /// sealed.</summary>
    private const int RecountedSamplesMax = 32;

    public static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        var propagation = new SeriesPropagation(new Series(key), commands);
        if (change.IsNew || change.Elements.Any(static one => one.Kind == SeriesRecords.Metadata && one.Name[0] == SeriesRecords.Head && one.IsRemoved))
        {
            return propagation.TryWriteWhole();
        }

        foreach (ElementChange element in change.Elements.Where(static one => one.Kind == SeriesRecords.Metadata))
        {
            propagation.WriteMetadata(element);
        }

        return propagation.TryWriteSamples(change);
    }

    private static void AddChanged(ReadOnlySpan<byte> payload, HashSet<(long, ulong)> changed)
    {
        List<Sample> samples = [];
        if (!payload.IsEmpty)
        {
            Chunk.Decode(payload, samples);
        }

        changed.SymmetricExceptWith(samples.Select(static sample => (sample.Timestamp, Sample.BitsOf(sample.Value))));
    }

    private bool TryWriteWhole()
    {
        if (series.Key.CountOf(SeriesRecords.Chunks) + series.Key.CountOf(SeriesRecords.Writes) > Limits.ResentElementsMax)
        {
            return false;
        }

        var dump = new RdbWriter();
        series.Key.Type!.Rdb!.Write(series.Key, dump);
        commands.Begin("RESTORE", series.Key).Add(0).Add(RdbPayload.Seal(dump)).Add("REPLACE"u8).Expire(series.Key);
        return true;
    }

    private void WriteMetadata(ElementChange element)
    {
        SeriesOptions options = series.Options;
        switch (element.Name[0])
        {
            case SeriesRecords.Options:
                commands.Begin("TS.ALTER", series.Key).Add("RETENTION"u8).Add(options.Retention)
                    .Add("CHUNK_SIZE"u8).Add(Math.Max(options.ChunkSize, SeriesOptions.ChunkSizeMin))
                    .Add("DUPLICATE_POLICY"u8).Add(Encoding.ASCII.GetBytes(options.Policy.Name()))
                    .Add("IGNORE"u8).Add(options.IgnoredInterval).Add(SampleReplies.Format(options.IgnoredDifference, stackalloc byte[SampleReplies.ValueBytesMax]));
                break;
            case SeriesRecords.Labels:
                commands.Begin("TS.ALTER", series.Key).Add("LABELS"u8);
                LabelSet.Read(LabelSet.PayloadOf(series.Key)).ForEach(label => commands.Add(label.Name).Add(label.Value));
                break;
            case SeriesRecords.Rule when element.IsRemoved:
                commands.Begin("TS.DELETERULE", series.Key).Add(element.Name[1..]);
                break;
            case SeriesRecords.Rule:
                var rule = Rule.Read(element.Name, element.Payload.Span);
                commands.Begin("TS.CREATERULE", series.Key).Add(rule.Destination)
                    .Add("AGGREGATION"u8).Add(Encoding.ASCII.GetBytes(rule.Aggregator.Name())).Add(rule.Buckets.Duration).Add(rule.Buckets.Alignment);
                break;
        }
    }

    private bool TryWriteSamples(KeyChange change)
    {
        (HashSet<(long, ulong)> sealedChanges, List<long> changed) = ([], []);
        long? recounted = null;
        foreach (ElementChange element in change.Elements)
        {
            if (element.Kind == SeriesRecords.Writes)
            {
                changed.Add(SeriesRecords.TimestampOfWrite(element.Name));
            }
            else if (element.Kind == SeriesRecords.Counter)
            {
                recounted = Math.Min(recounted ?? long.MaxValue, WritePosition.In(element.Name).Timestamp);
            }
            else if (element.Kind == SeriesRecords.Chunks && element.IsRemoved && !element.PayloadBefore.IsEmpty && IsVacant(element, out long first, out long last))
            {
                WriteDelete(first, last);
            }
            else if (element.Kind == SeriesRecords.Chunks && Chunk.OnlyAppended(element.PayloadBefore.Span, element.Payload.Span) is { } appended)
            {
                changed.Add(appended.Timestamp);
            }
            else if (element.Kind == SeriesRecords.Chunks)
            {
                AddChanged(element.PayloadBefore.Span, sealedChanges);
                AddChanged(element.IsRemoved ? [] : element.Payload.Span, sealedChanges);
            }
            else if (element.Kind == SeriesRecords.Markers && element.IsAdded && element.Name[0] == SeriesRecords.Deletion)
            {
                var deletion = Deletion.Read(element.Name, element.Payload.Span, default);
                WriteDelete(deletion.From, deletion.To);
                changed.AddRange(series.Read(deletion.From, deletion.To).Take(Limits.ResentElementsMax + 1).Select(static sample => sample.Timestamp));
            }

            if (changed.Count + sealedChanges.Count > Limits.ResentElementsMax)
            {
                return false;
            }
        }

        if (recounted is { } from)
        {
            AddRecounted(from, changed);
        }

        WriteSamples(changed.Concat(sealedChanges.Select(static one => one.Item1)).Where(timestamp => timestamp >= series.Floor).Order().Distinct());
        return true;
    }

    private void AddRecounted(long from, List<long> changed)
    {
        ElementCursor writes = series.Key.Scan(SeriesRecords.Writes, reverse: true);
        for (int i = 0; i < RecountedSamplesMax && writes.MoveNext() && SampleWrite.At(writes).Timestamp >= from; i++)
        {
            changed.Add(SampleWrite.At(writes).Timestamp);
        }
    }

    /// <summary>Whether the range of a removed chunk has no sample left.</summary>
    private bool IsVacant(ElementChange chunk, out long first, out long last)
    {
        (first, last) = (SeriesRecords.FirstOfChunk(chunk.Name), Chunk.LastOf(chunk.PayloadBefore.Span).Timestamp);
        return series.First(first, last) is null;
    }

    /// <summary>Sends the present state of ascending timestamps. One TS.DEL covers those that have no sample between them.</summary>
    private void WriteSamples(IEnumerable<long> timestamps)
    {
        SampleCursor? cursor = null;
        Sample? next = null;
        (long From, long To)? gap = null;
        foreach (long timestamp in timestamps)
        {
            if (gap is var (from, to) && next?.Timestamp <= timestamp)
            {
                WriteDelete(from, to);
                gap = null;
            }

            for (int left = SkippedSamplesMax; left > 0 && next?.Timestamp < timestamp; left--)
            {
                next = cursor?.Next();
            }

            if (cursor is null || next?.Timestamp < timestamp)
            {
                // Most changes are appends, whose sample is known without decoding a chunk.
                cursor = timestamp == series.LastTimestamp ? null : new SampleCursor(series, timestamp, long.MaxValue);
                next = cursor is null ? series.Last : cursor.Next();
            }

            if (next is { } sample && sample.Timestamp == timestamp)
            {
                WriteSample(sample);
            }
            else
            {
                gap = (gap?.From ?? timestamp, timestamp);
            }
        }

        if (gap is var (first, last))
        {
            WriteDelete(first, last);
        }
    }

    /// <summary>Under LAST, Redis would apply IGNORE, and would not replace a number with NaN.</summary>
    private void WriteSample(Sample sample)
    {
        bool overwrites = !double.IsNaN(sample.Value) && series.Options is { IgnoredInterval: 0, IgnoredDifference: 0 };
        if (!overwrites)
        {
            WriteDelete(sample.Timestamp, sample.Timestamp);
        }

        // TS.ADD takes no infinity, which a sum can reach.
        commands.Begin("TS.ADD", series.Key).Add(sample.Timestamp)
            .Add(SampleReplies.Format(Math.Clamp(sample.Value, double.MinValue, double.MaxValue), stackalloc byte[SampleReplies.ValueBytesMax]))
            .Add("ON_DUPLICATE"u8).Add(overwrites ? "LAST"u8 : "FIRST"u8);
    }

    private void WriteDelete(long from, long to)
    {
        if (to >= series.Floor)
        {
            commands.Begin("TS.DEL", series.Key).Add(Math.Max(from, series.Floor)).Add(to);
        }
    }
}
