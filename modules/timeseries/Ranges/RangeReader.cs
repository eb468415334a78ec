using Marekvs.Abstractions;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Ranges;

/// <summary>Where the rows of a range continue in a later call.</summary>
/// <param name="Edge">The last timestamp, in the query's direction, that the earlier rows cover.</param>
/// <param name="Rows">Their number.</param>
internal readonly record struct RangePosition(long Edge, long Rows);

/// <summary>Produces the rows of a range query for one series: samples, or buckets with a value for each aggregator.</summary>
/// <remarks>"Behind" and "ahead" are meant in the query's direction. They are the nearest numbers that pass the filters, also outside the range.</remarks>
internal sealed class RangeReader
{
    private readonly Series _series;
    private readonly RangeQuery _query;
    private readonly Aggregator[] _aggregators;
    private readonly Accumulator _bucket = new();
    private readonly IEnumerator<long> _rows;
    private readonly long _from;
    private readonly long _to;
    private Sample? _next;
    private (bool IsKnown, Sample? Sample) _behind;
    private (bool IsKnown, Sample? Sample) _ahead;

    public RangeReader(Series series, RangeQuery query, Aggregator[] aggregators, RangePosition? resumed = null)
    {
        (_series, _query, _aggregators, Position) = (series, query, aggregators, resumed ?? default);
        (_from, _to) = resumed is not { Edge: long edge } ? (query.From, query.To)
            : query.Reverse ? (query.From, edge - 1)
            : edge == long.MaxValue ? (1, 0)
            : (edge + 1, query.To);
        Values = new double[Math.Max(1, aggregators.Length)];
        _rows = (_from > _to ? [] : aggregators.Length == 0 ? ReadSamples() : ReadBuckets()).GetEnumerator();
    }

    public long Timestamp => _rows.Current;

    public double[] Values { get; }

    public RangePosition Position { get; private set; }

    private Buckets Buckets => _query.Buckets;

    private Sample? Before => _query.Reverse ? Ahead() : Behind();

    private Sample? After => _query.Reverse ? Behind() : Ahead();

    public bool MoveNext() => Position.Rows < _query.Count && _rows.MoveNext();

    private IEnumerable<long> ReadSamples()
    {
        foreach (Sample sample in SamplesInRange())
        {
            (Values[0], Position) = (sample.Value, new RangePosition(sample.Timestamp, Position.Rows + 1));
            yield return sample.Timestamp;
        }
    }

    private IEnumerable<long> ReadBuckets()
    {
        using IEnumerator<Sample> samples = SamplesInRange().GetEnumerator();
        _next = samples.MoveNext() ? samples.Current : null;
        long step = _query.Reverse ? -Buckets.Duration : Buckets.Duration;
        Int128 position = Buckets.StartOf(_query.Reverse ? _to : _from);
        for (bool isFirst = true; ; isFirst = false)
        {
            _bucket.Clear();
            for (long left = _query.Empty ? CountGap(position, step, isFirst) : 0; left > 0; left--, position += step)
            {
                yield return Row(Math.Max(0, (long)position));
            }

            if (_next is not { Timestamp: long timestamp })
            {
                yield break;
            }

            (long first, long last) = (Buckets.FirstIn(timestamp), Buckets.LastIn(timestamp));
            for (; _next is { } sample && sample.Timestamp >= first && sample.Timestamp <= last; _next = samples.MoveNext() ? samples.Current : null)
            {
                _bucket.Add(sample);
            }

            if (_query.Empty || HasAnyValue())
            {
                yield return Row(first);
            }

            position = (Int128)Buckets.StartOf(first) + step;
            _behind = _bucket.Count == 0 ? _behind : (true, _query.Reverse ? _bucket.First : _bucket.Last);
        }
    }

    private bool HasAnyValue()
    {
        foreach (Aggregator aggregator in _aggregators)
        {
            if (_bucket.Has(aggregator))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The empty buckets before the next sample. Those before the first and after the last sample of the series are not reported.</summary>
    private long CountGap(Int128 position, long step, bool isFirst)
    {
        Int128 end = _next is { } next ? Buckets.StartOf(next.Timestamp) : (Int128)Buckets.StartOf(_query.Reverse ? _from : _to) + step;
        long count = (long)Int128.Min((end - position) / step, _query.Count - Position.Rows);
        return count <= 0 || ((isFirst || _next is null) && (Behind() is null || Ahead() is null)) ? 0
            : count <= Limits.TimeSeriesFilledRowsMax - Position.Rows ? count
            : throw Errors.Of($"EMPTY would fill the result to more than {Limits.TimeSeriesFilledRowsMax} buckets");
    }

    private long Row(long first)
    {
        (long start, long end) = (Math.Max(first, _query.From), Math.Min(Buckets.EndOf(first), _query.To));
        for (int i = 0; i < Values.Length; i++)
        {
            Values[i] = (_aggregators[i], _bucket.Count) switch
            {
                (Aggregator.TimeWeighted, > 0) => _bucket.TimeWeighted(Before, start, After, end),
                (Aggregator.TimeWeighted, _) => Before is { } left && After is { } right
                    ? (Accumulator.Interpolate(left, right, start) + Accumulator.Interpolate(left, right, end)) / 2
                    : double.NaN,
                (Aggregator.Last, 0) => Before?.Value ?? double.NaN,
                (Aggregator.Sum, 0) => 0,
                (Aggregator aggregator, _) => _bucket.Result(aggregator),
            };
        }

        Position = new RangePosition(_query.Reverse ? first : Buckets.LastIn(first), Position.Rows + 1);
        return Buckets.Add(first, _query.TimestampOffset);
    }

    private Sample? Behind()
    {
        _behind = _behind.IsKnown ? _behind : (true, Beyond(_query.Reverse ? _to : _from, !_query.Reverse));
        return _behind.Sample;
    }

    private Sample? Ahead()
    {
        if (_next is { } next && !double.IsNaN(next.Value))
        {
            return next;
        }

        long edge = _next?.Timestamp ?? (_query.Reverse ? _from : _to);
        if (!_ahead.IsKnown || (_ahead.Sample is { } known && (_query.Reverse ? known.Timestamp >= edge : known.Timestamp <= edge)))
        {
            _ahead = (true, Beyond(edge, _query.Reverse));
        }

        return _ahead.Sample;
    }

    private Sample? Beyond(long edge, bool reverse) =>
        RuleBucket.FirstNumber(reverse ? Filtered(0, edge - 1, reverse) : edge == long.MaxValue ? [] : Filtered(edge + 1, long.MaxValue, reverse));

    private IEnumerable<Sample> SamplesInRange()
    {
        IEnumerable<Sample> samples = Filtered(_from, _to, _query.Reverse);
        return _query.Latest && _to > _series.LastTimestamp && RuleBucket.LatestOf(_series) is { } latest &&
            latest.Timestamp > _series.LastTimestamp && latest.Timestamp >= _from && latest.Timestamp <= _to && _query.Accepts(latest)
            ? _query.Reverse ? samples.Prepend(latest) : samples.Append(latest)
            : samples;
    }

    private IEnumerable<Sample> Filtered(long from, long to, bool reverse)
    {
        from = Math.Max(from, _series.Floor);
        if (_query.Timestamps is not { } listed)
        {
            return _query.Values is null ? _series.Read(from, to, reverse) : _series.Read(from, to, reverse).Where(_query.Accepts);
        }

        return (reverse ? Enumerable.Reverse(listed) : listed).Where(one => one >= from && one <= to).SelectMany(one => _series.Read(one, one)).Where(_query.Accepts);
    }
}
