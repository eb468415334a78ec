using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Writing;

/// <summary>Adds and deletes the samples of one series. A standalone node changes chunks directly; a cluster writes records that merge.
/// Call <see cref="Flush"/> before anything else reads the series.</summary>
internal sealed class SeriesWriter(Series series)
{
    private const int AppendedMax = 4096;

    private readonly List<Sample> _appended = [];

    public Series Series => series;

    private bool IsDirect => series.Call.IsAlone && series.IsSealed;

    /// <summary>Adds a client's sample, and updates the destinations that this node holds.</summary>
    /// <param name="sample">The sample; if it is ignored, it becomes the series' last one.</param>
    /// <param name="policy">What happens to an existing sample.</param>
    /// <param name="amount">For an increment, what it has added to the last sample.</param>
    /// <returns>An error, or null.</returns>
    public string? Add(ref Sample sample, DuplicatePolicy policy, double? amount = null)
    {
        (long last, SeriesOptions options) = (series.LastTimestamp, series.Options);
        if (sample.Timestamp < series.Floor)
        {
            return Errors.TooOld;
        }

        if (policy == DuplicatePolicy.Last && last != Series.None && sample.Timestamp >= last && sample.Timestamp - last <= options.IgnoredInterval)
        {
            Flush();
            if (series.Last is { } previous && Math.Abs(sample.Value - previous.Value) <= options.IgnoredDifference)
            {
                sample = previous;
                return null;
            }
        }

        bool followsNaN = Array.Exists(series.Rules, static rule => rule.Aggregator == Aggregator.TimeWeighted) && EndsWithNaN();
        if (!TryCount(sample, policy, amount) && !TryStore(sample, policy))
        {
            return Errors.Duplicate;
        }

        foreach (Rule rule in Links.RulesOf(series))
        {
            if (sample.Timestamp <= last || followsNaN || (last >= rule.From && sample.Timestamp > rule.Buckets.LastIn(last)))
            {
                Flush();
                Downsampler.AfterAdd(series, rule, sample.Timestamp, last);
            }
        }

        TrimAfter(last);
        return null;
    }

    /// <summary>Writes the result of a rule, unless the series has it already.</summary>
    /// <returns>Whether it was written.</returns>
    public bool Replace(Sample sample)
    {
        long last = series.LastTimestamp;
        if (sample.Timestamp < series.Floor || (sample.Timestamp <= last && series.Find(sample.Timestamp)?.HasValue(sample.Value) == true))
        {
            return false;
        }

        TryStore(sample, DuplicatePolicy.Replace);
        Flush();
        TrimAfter(last);
        return true;
    }

    /// <summary>Deletes the samples of a range that this node has.</summary>
    public void Delete(long from, long to)
    {
        to = Math.Min(to, series.LastTimestamp);
        if (series.First(from, to) is null)
        {
            return;
        }

        (bool isDirect, bool isTail) = (IsDirect, to == series.LastTimestamp);
        series.Key.RenewDot();
        foreach (Dot lane in series.Lanes)
        {
            if (isDirect)
            {
                new ChunkWriter(series, lane).Cut(from, to);
                continue;
            }

            series.Key.Put(SeriesRecords.Markers, SeriesRecords.DeletionName(lane, series.Call.Dot), Deletion.PayloadOf(from, to), new PutOptions(isNew: true));
            new ChunkWriter(series, lane).RemoveWhole(from, to);
        }

        if (!isDirect)
        {
            series.Key.RemoveRange(SeriesRecords.Writes, SeriesRecords.WriteName(from, default), SeriesRecords.WriteName(to, SeriesRecords.LastDot));
        }

        series.Refresh();
        if (isTail && !isDirect)
        {
            new CounterWriter(series).AfterDelete();
        }
    }

    public void Flush()
    {
        if (_appended.Count > 0)
        {
            new ChunkWriter(series, series.Lanes[^1]).Append(CollectionsMarshal.AsSpan(_appended));
            _appended.Clear();
        }
    }

    /// <summary>If so, the time-weighted average of a closed bucket may still depend on the next number.</summary>
    private bool EndsWithNaN()
    {
        Flush();
        return series.Last is { Value: double.NaN };
    }

    /// <summary>In a cluster, trimming and sealing are left to the background.</summary>
    private void TrimAfter(long previousLast)
    {
        if (series.Call.IsAlone && !series.IsSealed)
        {
            // The node has been part of a cluster.
            Sealer.Run(series);
        }
        else if (series.Call.IsAlone && Retention.IsDue(series.Options, previousLast, series.LastTimestamp))
        {
            Flush();
            Retention.Trim(series);
        }
    }

    /// <summary>Stores an increment so that it adds up with concurrent ones. A SUM into a counter's last sample is one
    /// too.</summary>
    /// <returns>False if the sample has to be stored as a value.</returns>
    private bool TryCount(Sample sample, DuplicatePolicy policy, double? amount)
    {
        bool isAddend = policy == DuplicatePolicy.Sum && sample.Timestamp == series.LastTimestamp;
        if ((amount is null && !isAddend) || IsDirect || (isAddend && !series.HasCounter))
        {
            return false;
        }

        Sample? last = series.Last;
        Sample result = isAddend ? sample with { Value = (last?.Value ?? 0) + sample.Value } : sample;
        if (!double.IsFinite(result.Value))
        {
            return false;
        }

        series.EnsureHead();
        var counter = new CounterWriter(series);
        if (last is { } previous)
        {
            counter.StartFrom(previous, NextWrite(NewestWrites(previous.Timestamp), previous.Timestamp));
        }

        if (last?.Timestamp == result.Timestamp)
        {
            RemoveSuperseded(result.Timestamp, DuplicatePolicy.Last);
        }

        series.LastTimestamp = result.Timestamp;
        SampleWrite.Put(series.Key, result, DuplicatePolicy.Count);
        counter.Add(result.Timestamp, amount ?? sample.Value);
        return true;
    }

    private bool TryStore(Sample sample, DuplicatePolicy policy)
    {
        series.EnsureHead();
        if (sample.Timestamp <= series.LastTimestamp)
        {
            Flush();
            return TryUpsert(sample, policy);
        }

        series.LastTimestamp = sample.Timestamp;
        if (!IsDirect)
        {
            Put(sample, policy, isUpsert: false);
            return true;
        }

        _appended.Add(sample);
        if (_appended.Count == AppendedMax)
        {
            Flush();
        }

        return true;
    }

    private bool TryUpsert(Sample sample, DuplicatePolicy policy)
    {
        // An addend only needs to know that there is a number, which spares reading all earlier addends.
        double? old = policy == DuplicatePolicy.Sum && series.HasWrites && NewestWrites(sample.Timestamp) is var writes && NextWrite(writes, sample.Timestamp) is
        { Policy: DuplicatePolicy.Sum, Value: not double.NaN and double addend } ? addend : series.Find(sample.Timestamp)?.Value;
        if (old is not null && policy.Refuses(old.Value, sample.Value))
        {
            return false;
        }

        var merged = new Sample(sample.Timestamp, policy.Apply(old, sample.Value));
        bool isUnchanged = old is not null && merged.HasValue(old.Value);
        if (IsDirect && !isUnchanged)
        {
            new ChunkWriter(series, series.Lanes[^1]).Upsert([merged]);
        }
        else if (!IsDirect && (!isUnchanged || (policy is DuplicatePolicy.Sum or DuplicatePolicy.Last && !double.IsNaN(sample.Value))))
        {
            RemoveSuperseded(sample.Timestamp, policy);
            Put(sample, policy, isUpsert: true);
        }

        return true;
    }

    private void Put(Sample sample, DuplicatePolicy policy, bool isUpsert)
    {
        SampleWrite.Put(series.Key, sample, policy);
        if (series.HasCounter && sample.Timestamp == series.LastTimestamp)
        {
            new CounterWriter(series).AfterWrite(sample, isUpsert);
        }
    }

    /// <summary>Keeps the writes of a frequently changed sample few. Addends must stay, since another node may be sealing them.</summary>
    private void RemoveSuperseded(long timestamp, DuplicatePolicy policy)
    {
        for (ElementCursor writes = NewestWrites(timestamp); NextWrite(writes, timestamp) is { } write &&
            (policy is DuplicatePolicy.Last or DuplicatePolicy.Replace || (policy is DuplicatePolicy.Min or DuplicatePolicy.Max && write.Policy == policy));)
        {
            series.Key.RemoveAt(SeriesRecords.Writes, writes);
        }
    }

    private ElementCursor NewestWrites(long timestamp) =>
        series.Key.Scan(SeriesRecords.Writes, SeriesRecords.WriteName(timestamp, SeriesRecords.LastDot), reverse: true);

    private static SampleWrite? NextWrite(ElementCursor writes, long timestamp) =>
        writes.MoveNext() && SampleWrite.At(writes) is var write && write.Timestamp == timestamp ? write : null;
}
