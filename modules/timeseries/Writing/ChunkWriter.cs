using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Writing;

/// <summary>Changes the chunks of a lane, which never overlap. In a cluster, only the node that seals may write chunks.</summary>
internal readonly struct ChunkWriter(Series series, Dot lane)
{
    /// <summary>A chunk that is split leaves room in both parts.</summary>
    private const int SplitBytes = Chunk.FullBytes * 2 / 3;

    /// <summary>Writes ascending samples as new chunks.</summary>
    public static void Put(Key key, Dot lane, ReadOnlySpan<Sample> samples, int bytes = Chunk.FullBytes)
    {
        for (int taken; !samples.IsEmpty; samples = samples[taken..])
        {
            // The version has to exceed that of a chunk which this call has written under the same name.
            key.RenewDot();
            key.Put(SeriesRecords.Chunks, SeriesRecords.ChunkName(lane, samples[0].Timestamp), Chunk.Encode(key.Dot.Stamp, samples, bytes, out taken));
        }
    }

    /// <summary>Appends samples, and journals only them. Not for a cluster: a concurrent delete would take an amendment along.</summary>
    public void Append(ReadOnlySpan<Sample> samples)
    {
        int taken = 0;
        if (series.LastChunk(lane) is { Value.Payload.Length: < Chunk.FullBytes } last)
        {
            series.Key.Amend(SeriesRecords.Chunks, last.Element.ToArray(), Chunk.Amendment(last.Value.Payload, samples, out taken));
        }

        Put(series.Key, lane, samples[taken..]);
    }

    /// <summary>Inserts or replaces ascending samples.</summary>
    public void Upsert(ReadOnlySpan<Sample> samples)
    {
        while (!samples.IsEmpty)
        {
            long timestamp = samples[0].Timestamp;
            ElementCursor after = series.Key.Scan(SeriesRecords.Chunks, [.. SeriesRecords.ChunkName(lane, timestamp), 0]);
            long? limit = Series.IsIn(lane, after) ? SeriesRecords.FirstOfChunk(after.Element) : null;
            ElementCursor? target = series.ChunkAt(lane, timestamp) is { } before && (HasRoom(before) || Chunk.LastOf(before.Value.Payload).Timestamp >= timestamp)
                ? before
                : limit is not null && HasRoom(after) ? after : null;
            int count = 1;
            while (count < samples.Length && !(samples[count].Timestamp >= limit))
            {
                count++;
            }

            List<Sample> old = Take(target);
            bool isAtEnd = limit is null && (old.Count == 0 || old[^1].Timestamp < timestamp);
            ReadOnlySpan<Sample> united = Unite(old, samples[..count]);
            Chunk.Encode(default, united, Chunk.FullBytes, out int fitting);
            Put(series.Key, lane, united, isAtEnd || fitting == united.Length ? Chunk.FullBytes : SplitBytes);
            samples = samples[count..];
        }
    }

    /// <summary>Removes the samples of a range.</summary>
    public void Cut(long from, long to)
    {
        foreach (long edge in (ReadOnlySpan<long>)[from, to])
        {
            if (series.ChunkAt(lane, edge) is { } chunk && Chunk.LastOf(chunk.Value.Payload).Timestamp is var last && last >= edge &&
                (SeriesRecords.FirstOfChunk(chunk.Element) < from || last > to))
            {
                List<Sample> samples = Take(chunk);
                samples.RemoveAll(sample => sample.Timestamp >= from && sample.Timestamp <= to);
                Put(series.Key, lane, CollectionsMarshal.AsSpan(samples), int.MaxValue);
            }
        }

        RemoveWhole(from, to);
    }

    /// <summary>Removes the chunks that lie within a range. Any node may do that.</summary>
    public void RemoveWhole(long from, long to)
    {
        long end = to == long.MaxValue ? to : series.ChunkStartOf(lane, to + 1);
        if (from < end || to == long.MaxValue)
        {
            series.Key.RemoveRange(SeriesRecords.Chunks, SeriesRecords.ChunkName(lane, from), to == long.MaxValue ? SeriesRecords.LaneEnd(lane) : SeriesRecords.ChunkName(lane, end));
        }
    }

    private static bool HasRoom(ElementCursor chunk) => chunk.Value.Payload.Length < Chunk.FullBytes;

    private static ReadOnlySpan<Sample> Unite(List<Sample> old, ReadOnlySpan<Sample> added)
    {
        var united = new List<Sample>(old.Count + added.Length);
        int next = 0;
        foreach (Sample sample in added)
        {
            for (; next < old.Count && old[next].Timestamp <= sample.Timestamp; next++)
            {
                if (old[next].Timestamp < sample.Timestamp)
                {
                    united.Add(old[next]);
                }
            }

            united.Add(sample);
        }

        united.AddRange(CollectionsMarshal.AsSpan(old)[next..]);
        return CollectionsMarshal.AsSpan(united);
    }

    /// <summary>Removes a chunk, and returns its samples.</summary>
    private List<Sample> Take(ElementCursor? chunk)
    {
        List<Sample> samples = [];
        if (chunk is not null)
        {
            Chunk.Decode(chunk.Value.Payload, samples);
            series.Key.RemoveAt(SeriesRecords.Chunks, chunk);
        }

        return samples;
    }
}
