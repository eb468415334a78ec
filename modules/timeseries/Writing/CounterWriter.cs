using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Writing;

/// <summary>Changes the <see cref="CounterLog"/> of a series, whose end always has the value of the last
/// sample.</summary>
internal readonly struct CounterWriter(Series series)
{
    private const int RemovalsPerStep = 2048;

    /// <summary>Lets the log continue from the last sample, if that was written after the log's end. Nodes that do so
    /// concurrently choose the sample's own position, which precedes the increments of all of them.</summary>
    /// <param name="last">The last sample.</param>
    /// <param name="write">Its newest write, unless it is sealed.</param>
    public void StartFrom(Sample last, SampleWrite? write)
    {
        WritePosition position = write?.Position ?? new WritePosition(last.Timestamp, default);
        if (write?.Policy != DuplicatePolicy.Count && (series.Counter.End is not { } end || position.IsAfter(end)))
        {
            Put(new CounterBase(position, last.Value, series.Lanes[^1]), isNew: false);
        }
    }

    /// <summary>Writes an increment under the call's current dot.</summary>
    public void Add(long timestamp, double amount)
    {
        Increment increment = series.Counter.Append(new WritePosition(timestamp, series.Key.Dot), amount);
        series.Key.Put(SeriesRecords.Counter, increment.Name, increment.ToPayload(), new PutOptions(isNew: true));
    }

    /// <summary>Follows another write of the last sample, so that increments count from its value.</summary>
    /// <param name="written">What was written, under the call's current dot.</param>
    /// <param name="isUpsert">Whether the sample existed, so that its policy decides its value.</param>
    public void AfterWrite(Sample written, bool isUpsert)
    {
        CounterLog log = series.Counter;
        if ((log.Runs.Count > 0 || log.End?.Timestamp >= written.Timestamp) &&
            (isUpsert ? series.Find(written.Timestamp) : written) is { Value: not double.NaN and double value })
        {
            var position = new WritePosition(written.Timestamp, series.Key.Dot);
            Put(new CounterBase(position, value, written.HasValue(value) ? null : series.Lanes[^1]), isNew: true);
        }
    }

    /// <summary>Follows the deletion of the last sample.</summary>
    public void AfterDelete()
    {
        if (!series.HasCounter)
        {
            return;
        }

        if (series.Last is not { } last)
        {
            Clear();
            return;
        }

        var kept = new WritePosition(last.Timestamp, SeriesRecords.LastDot);
        foreach (Dot run in series.Counter.Runs.Select(static last => last.Run))
        {
            series.Key.RemoveRange(
                SeriesRecords.Counter, Increment.NameAt(run, kept), Increment.NameAt(run, WritePosition.Last));
        }

        series.Key.RemoveRange(SeriesRecords.Counter, CounterBase.NameAt(kept), CounterBase.NameAt(WritePosition.Last));
        series.EnsureHead();
        series.Key.RenewDot();
        Put(new CounterBase(kept with { Dot = series.Key.Dot }, last.Value, series.Lanes[^1]), isNew: true);
    }

    public void Clear()
    {
        series.Key.RemoveRange(SeriesRecords.Counter, default, default);
        series.Refresh();
    }

    /// <summary>Removes the records that no unsealed or future write needs. Of those before the first unsealed write,
    /// that leaves the last base, and the first and last increment of each run after it. No value changes.</summary>
    /// <param name="stable">Records up to this stamp count, and so do those beyond the retention period.</param>
    /// <returns>Whether more may be left.</returns>
    public bool Compact(Stamp stable)
    {
        if (!series.HasCounter)
        {
            return false;
        }

        ElementCursor writes = series.Key.Scan(SeriesRecords.Writes);
        WritePosition limit = writes.MoveNext() ? WritePosition.In(writes.Element) : WritePosition.Last;
        long floor = series.Floor;
        bool isSettled(ElementCursor walk) => WritePosition.In(walk.Element) is var position &&
            !position.IsAfter(limit) && (walk.Value.Dot.Stamp <= stable || position.Timestamp < floor);

        List<byte[]> removed = [];
        WritePosition? start = null;
        for (ElementCursor walk = series.Key.Scan(SeriesRecords.Counter); CounterLog.IsBase(walk);)
        {
            var position = WritePosition.In(walk.Element);
            if (!isSettled(walk) || removed.Count == RemovalsPerStep)
            {
                limit = position.IsAfter(limit) ? limit : position;
                break;
            }

            if (start is { } replaced)
            {
                removed.Add(CounterBase.NameAt(replaced));
            }

            start = position;
        }

        foreach (Dot run in series.Counter.Runs.Select(static last => last.Run))
        {
            (bool hasFirst, byte[]? previous) = (false, null);
            ElementCursor walk = series.Key.Scan(SeriesRecords.Counter, Increment.NameAt(run, default));
            while (removed.Count < 2 * RemovalsPerStep && CounterLog.IsIn(run, walk) && isSettled(walk))
            {
                if (start is { } from && !WritePosition.In(walk.Element).IsAfter(from))
                {
                    removed.Add(walk.Element.ToArray());
                    continue;
                }

                if (previous is not null)
                {
                    removed.Add(previous);
                }

                (previous, hasFirst) = (hasFirst ? walk.Element.ToArray() : null, true);
            }
        }

        foreach (byte[] name in removed)
        {
            series.Key.Remove(SeriesRecords.Counter, name);
        }

        series.Refresh();
        return removed.Count >= RemovalsPerStep;
    }

    private void Put(CounterBase start, bool isNew)
    {
        series.Key.Put(SeriesRecords.Counter, start.Name, start.ToPayload(), new PutOptions(isNew: isNew));
        series.Refresh();
    }
}
