using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>Walks a range of a series: merges its lanes, and applies the unsealed writes. A write to the series invalidates it.</summary>
internal sealed class SampleCursor
{
    private readonly Series _series;
    private readonly LaneCursor[] _lanes;
    private readonly ElementCursor? _writes;
    private readonly List<SampleWrite> _equal = [];
    private readonly long _from;
    private readonly long _to;
    private readonly bool _reverse;
    private SampleWrite? _write;

    public SampleCursor(Series series, long from, long to, bool reverse = false, bool sealedOnly = false)
    {
        (_series, _from, _to, _reverse) = (series, from, to, reverse);
        _lanes = new LaneCursor[from <= to ? series.Lanes.Count : 0];
        for (int i = 0; i < _lanes.Length; i++)
        {
            _lanes[i] = new LaneCursor(series, series.Lanes[i], from, to, reverse);
        }

        if (from <= to && !sealedOnly && series.HasWrites)
        {
            _writes = series.Key.Scan(SeriesRecords.Writes, reverse ? SeriesRecords.WriteName(to, SeriesRecords.LastDot) : SeriesRecords.WriteName(from, default), reverse);
            AdvanceWrites();
        }
    }

    /// <returns>Null at the end.</returns>
    public Sample? Next()
    {
        long timestamp = _write?.Timestamp ?? Series.None;
        foreach (LaneCursor lane in _lanes)
        {
            if (lane.Current is { Timestamp: long next } && (timestamp == Series.None || (_reverse ? next > timestamp : next < timestamp)))
            {
                timestamp = next;
            }
        }

        double? value = null;
        foreach (LaneCursor lane in _lanes)
        {
            if (lane.Current is { } sample && sample.Timestamp == timestamp)
            {
                value = sample.Value;
                lane.Advance();
            }
        }

        value = _write?.Timestamp == timestamp ? ApplyWrites(timestamp, value) : value;
        return value is { } found ? new Sample(timestamp, found) : null;
    }

    private double? ApplyWrites(long timestamp, double? value)
    {
        for (; _write is { } write && write.Timestamp == timestamp; AdvanceWrites())
        {
            if (_reverse)
            {
                _equal.Add(write);
            }
            else
            {
                value = write.ApplyTo(value, _series);
            }
        }

        for (int i = _equal.Count - 1; i >= 0; i--)
        {
            value = _equal[i].ApplyTo(value, _series);
        }

        _equal.Clear();
        return value;
    }

    private void AdvanceWrites() =>
        _write = _writes!.MoveNext() && SampleWrite.At(_writes) is var write && write.Timestamp >= _from && write.Timestamp <= _to ? write : null;
}
