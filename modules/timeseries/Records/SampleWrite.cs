using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>One write of a sample that is not sealed yet. The writes of a timestamp apply in the order of their dots, on top of its chunk.</summary>
internal readonly record struct SampleWrite(long Timestamp, Dot Dot, DuplicatePolicy Policy, double Value)
{
    public WritePosition Position => new(Timestamp, Dot);

    public static SampleWrite At(ElementCursor walk)
    {
        ReadOnlySpan<byte> name = walk.Element;
        ReadOnlySpan<byte> payload = walk.Value.Payload;
        return new(
            SeriesRecords.TimestampOfWrite(name), SeriesRecords.ReadDot(name[sizeof(long)..]),
            (DuplicatePolicy)payload[0], BinaryPrimitives.ReadDoubleLittleEndian(payload[1..]));
    }

    /// <summary>The value of a sample after this write.</summary>
    public double ApplyTo(double? old, Series series) =>
        Policy.Apply(old, Policy == DuplicatePolicy.Count ? series.Counter.ValueAt(Position) : Value);

    /// <summary>Writes one under a new dot, since the call may have written this timestamp before.</summary>
    public static void Put(Key key, Sample sample, DuplicatePolicy policy)
    {
        Span<byte> payload = stackalloc byte[1 + sizeof(double)];
        payload[0] = (byte)policy;
        BinaryPrimitives.WriteDoubleLittleEndian(payload[1..], sample.Value);
        key.RenewDot();
        key.Put(SeriesRecords.Writes, SeriesRecords.WriteName(sample.Timestamp, key.Dot), payload, new PutOptions(isNew: true));
    }
}
