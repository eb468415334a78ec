using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>A compaction rule, as its source stores it. It has no running aggregate: a bucket is always computed from its samples.</summary>
/// <param name="Destination">The name of the series that it writes.</param>
/// <param name="Aggregator">What it computes.</param>
/// <param name="Buckets">Over which intervals.</param>
/// <param name="From">Earlier samples were there before the rule, which leaves them out until a client changes their bucket.</param>
/// <param name="Created">When it was created.</param>
internal sealed record Rule(byte[] Destination, Aggregator Aggregator, Buckets Buckets, long From, Stamp Created)
{
    public byte[] RecordName => [SeriesRecords.Rule, .. Destination];

    public bool IsValid => Aggregator is >= Aggregator.Min and <= Aggregator.CountAll && Buckets is { Duration: > 0, Alignment: >= 0 } && From >= 0;

    public static Rule Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        return new(name[1..].ToArray(), (Aggregator)reader.ReadByte(), new Buckets(reader.ReadInt64(), reader.ReadInt64()), reader.ReadInt64(), new Stamp(reader.ReadUInt64()));
    }

    public byte[] ToPayload()
    {
        var writer = new RecordWriter(40);
        writer.WriteByte((byte)Aggregator);
        writer.WriteInt64(Buckets.Duration);
        writer.WriteInt64(Buckets.Alignment);
        writer.WriteInt64(From);
        writer.WriteUInt64(Created.Value);
        return writer.ToArray();
    }
}
