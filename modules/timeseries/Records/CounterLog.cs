using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>Reads the increments of a series in a cluster. Its value at a position is the last base up to there, plus
/// the increments of all writers between the two.</summary>
/// <remarks>The ends are read first, and not by a write's own position: that changes whenever the call runs again, so
/// it would never find its page in memory.</remarks>
internal sealed class CounterLog
{
    private readonly Series _series;
    private readonly CounterBase? _lastBase;

    /// <summary>Runs that came with a copy of the key. Their writers may be continuing the originals.</summary>
    private readonly List<Dot> _copied = [];

    public CounterLog(Series series)
    {
        _series = series;
        byte[] before = [];
        while (series.HasCounter && Seek(before, reverse: true) is var walk && walk.MoveNext())
        {
            if (walk.Element[0] == SeriesRecords.Base)
            {
                _lastBase = CounterBase.Read(walk.Element, walk.Value.Payload);
                break;
            }

            Runs.Insert(0, Increment.Read(walk.Element, walk.Value.Payload));
            if (walk.Value.Dot != Runs[0].Position.Dot)
            {
                _copied.Add(Runs[0].Run);
            }

            before = Increment.NameAt(Runs[0].Run, default);
        }
    }

    /// <summary>The last increment of each run, in the order of the runs.</summary>
    public List<Increment> Runs { get; } = [];

    /// <summary>The position of the last base or increment; null if there is none.</summary>
    public WritePosition? End => Runs.Aggregate(
        _lastBase?.Position, static (end, run) => end?.IsAfter(run.Position) == true ? end : run.Position);

    /// <summary>Advances a cursor, and tells whether it is on a base.</summary>
    public static bool IsBase(ElementCursor walk) => walk.MoveNext() && walk.Element[0] == SeriesRecords.Base;

    /// <summary>Advances a cursor, and tells whether it is on an increment of a run.</summary>
    public static bool IsIn(Dot run, ElementCursor walk) =>
        walk.MoveNext() && walk.Element[0] == SeriesRecords.Increment &&
        SeriesRecords.ReadDot(walk.Element[1..]) == run;

    /// <summary>Without concurrent writes this is the writer's own result, which is rounded as in Redis.</summary>
    public double ValueAt(WritePosition position)
    {
        double sum = SumAt(position, out Increment? last);
        return last is { } known && Sample.BitsOf(known.Sum) == Sample.BitsOf(sum) ? known.Value : sum;
    }

    /// <summary>Appends an increment of this node, which the caller has to store.</summary>
    public Increment Append(WritePosition position, double amount)
    {
        // Not from the last sample: repair can deliver an increment before its write.
        double value = ValueAt(position) + amount;
        int at = Runs.FindLastIndex(last => last.Run.Origin == position.Dot.Origin);
        if (at < 0 || _copied.Contains(Runs[at].Run) || !position.IsAfter(Runs[at].Position) ||
            !double.IsFinite(Runs[at].Total + amount))
        {
            at = Runs.FindLastIndex(last => last.Run < position.Dot) + 1;
            Runs.Insert(at, new Increment { Run = position.Dot });
        }

        Runs[at] = new Increment(Runs[at].Run, position, Runs[at].Total, Runs[at].Total + amount, Sum: 0, value);
        return Runs[at] = Runs[at] with { Sum = SumAt(position, out _) };
    }

    /// <summary>The lanes that bases depend on.</summary>
    public HashSet<Dot> UsedLanes()
    {
        HashSet<Dot> lanes = [];
        for (ElementCursor walk = _series.Key.Scan(SeriesRecords.Counter); IsBase(walk);)
        {
            if (CounterBase.Read(walk.Element, walk.Value.Payload).Lane is { } lane)
            {
                lanes.Add(lane);
            }
        }

        return lanes;
    }

    private double SumAt(WritePosition position, out Increment? newest)
    {
        CounterBase? start = _lastBase?.Position.IsAfter(position) == true ? BaseAt(position) : _lastBase;
        double sum = start?.Lane is { } lane && !_series.Lanes.Contains(lane) ? 0 : start?.Value ?? 0;
        newest = null;
        foreach (Increment end in Runs)
        {
            if ((end.Position.IsAfter(position) ? Next(end.Run, position, reverse: true) : end) is not { } last ||
                (start is { Position: var from } && !last.Position.IsAfter(from)))
            {
                continue;
            }

            // A delete removes the beginning of a run, so only what follows the first remaining increment counts.
            Increment? first = last.Position.Dot == last.Run
                ? null
                : Next(last.Run, start?.Position ?? default, reverse: false);
            sum += last.Total - (first ?? last).Before;
            newest = newest?.Position.IsAfter(last.Position) == true ? newest : last;
        }

        return sum;
    }

    private CounterBase? BaseAt(WritePosition position) =>
        Seek(CounterBase.NameAt(position), reverse: true) is var walk && IsBase(walk)
            ? CounterBase.Read(walk.Element, walk.Value.Payload)
            : null;

    /// <summary>The first increment of a run after a position, or in reverse the last one up to it.</summary>
    private Increment? Next(Dot run, WritePosition position, bool reverse) =>
        Seek([.. Increment.NameAt(run, position), 0], reverse) is var walk && IsIn(run, walk)
            ? Increment.Read(walk.Element, walk.Value.Payload)
            : null;

    private ElementCursor Seek(ReadOnlySpan<byte> from, bool reverse) =>
        _series.Key.Scan(SeriesRecords.Counter, from, reverse);
}
