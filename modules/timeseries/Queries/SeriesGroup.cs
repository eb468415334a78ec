using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Queries;

/// <summary>One group of GROUPBY. It reduces series as they arrive, so its memory follows its result.</summary>
internal sealed class SeriesGroup(RangeQuery range)
{
    private Dictionary<long, Accumulator> _rows = [];

    public SortedSet<byte[]> Sources { get; } = new(LabelFilter.ByteOrder);

    public void Add(SeriesResult series)
    {
        Sources.Add(series.Name);
        double[] values = new double[1];
        foreach (long timestamp in series.ReadRows(values))
        {
            if (!_rows.TryGetValue(timestamp, out Accumulator? row))
            {
                _rows[timestamp] = row = new Accumulator();
            }

            row.Add(new Sample(timestamp, values[0]));
        }

        _rows = _rows.Count / 2 > range.Count ? new(ListRows()) : _rows;
    }

    /// <summary>The rows of the reply, in its order.</summary>
    public List<KeyValuePair<long, Accumulator>> ListRows() =>
        [.. _rows.OrderBy(row => range.Reverse ? -row.Key : row.Key).Take((int)Math.Min(range.Count, int.MaxValue))];
}
