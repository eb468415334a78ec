using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>The order of a series' writes: by timestamp, then by dot.</summary>
internal readonly record struct WritePosition(long Timestamp, Dot Dot)
{
    public const int Bytes = sizeof(long) + SeriesRecords.DotBytes;

    public static WritePosition Last => new(long.MaxValue, SeriesRecords.LastDot);

    /// <summary>Reads the position that a record's name ends with.</summary>
    public static WritePosition In(ReadOnlySpan<byte> name) =>
        new(SeriesRecords.TimestampOfWrite(name[^Bytes..]), SeriesRecords.ReadDot(name[^SeriesRecords.DotBytes..]));

    public bool IsAfter(WritePosition other) =>
        Timestamp == other.Timestamp ? Dot > other.Dot : Timestamp > other.Timestamp;

    public byte[] ToBytes() => SeriesRecords.WriteName(Timestamp, Dot);
}

/// <summary>A value from which later increments count.</summary>
/// <param name="Position">It replaces the increments up to here.</param>
/// <param name="Value">The value.</param>
/// <param name="Lane">Set if the value was taken from existing samples. It then counts only while that lane
/// exists.</param>
internal readonly record struct CounterBase(WritePosition Position, double Value, Dot? Lane)
{
    public byte[] Name => NameAt(Position);

    public static byte[] NameAt(WritePosition position) => [SeriesRecords.Base, .. position.ToBytes()];

    public static CounterBase Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        double value = Sample.ValueOf(reader.ReadUInt64());
        Dot? lane = reader.Remaining > 0 ? SeriesRecords.ReadDot(reader.ReadRest()) : null;
        return new(WritePosition.In(name), value, lane);
    }

    public byte[] ToPayload()
    {
        var writer = new RecordWriter(sizeof(double) + SeriesRecords.DotBytes);
        writer.WriteUInt64(Sample.BitsOf(Value));
        writer.WriteBytes(Lane is { } lane ? SeriesRecords.HeadName(lane).AsSpan(1) : []);
        return writer.ToArray();
    }
}

/// <summary>One TS.INCRBY or TS.DECRBY. The increments of one writer form a run, with a running total.</summary>
/// <param name="Run">The dot of the run's first increment.</param>
/// <param name="Position">That of the sample's write.</param>
/// <param name="Before">The total of the run without this increment.</param>
/// <param name="Total">The total with it.</param>
/// <param name="Sum">The base plus all runs, as the writer saw them.</param>
/// <param name="Value">The previous value plus the amount, which equals <paramref name="Sum"/> but for
/// rounding.</param>
internal readonly record struct Increment(
    Dot Run, WritePosition Position, double Before, double Total, double Sum, double Value)
{
    public const int PayloadBytes = 4 * sizeof(double);

    public byte[] Name => NameAt(Run, Position);

    public static byte[] NameAt(Dot run, WritePosition position) =>
        [SeriesRecords.Increment, .. SeriesRecords.HeadName(run).AsSpan(1), .. position.ToBytes()];

    public static Increment Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        return new(
            SeriesRecords.ReadDot(name[1..]),
            WritePosition.In(name),
            Sample.ValueOf(reader.ReadUInt64()),
            Sample.ValueOf(reader.ReadUInt64()),
            Sample.ValueOf(reader.ReadUInt64()),
            Sample.ValueOf(reader.ReadUInt64()));
    }

    public byte[] ToPayload()
    {
        var writer = new RecordWriter(PayloadBytes);
        foreach (double number in (ReadOnlySpan<double>)[Before, Total, Sum, Value])
        {
            writer.WriteUInt64(Sample.BitsOf(number));
        }

        return writer.ToArray();
    }
}
