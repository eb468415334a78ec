using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>
/// An entry that was delivered to a consumer and not yet acknowledged.
/// <code>
/// delivered i64 | deliveries varint | consumer       little-endian
/// </code>
/// One that was released (XNACK) has an empty name for its consumer and a negative time: the stamp of the release less
/// 2^62. So the order of times is the order in which entries are claimed, and a node that knows of no releases takes it
/// for an entry that has been idle for ages.
/// </summary>
/// <param name="DeliveredAt">Unix milliseconds of the last delivery.</param>
/// <param name="Deliveries">How often it was delivered.</param>
internal readonly record struct PendingEntry(long DeliveredAt, ulong Deliveries)
{
    /// <summary>The count of an entry that is given up; it grows no further.</summary>
    internal const ulong DeliveriesMax = long.MaxValue;

    private const long ReleaseBase = -(1L << 62);

    /// <summary>Whether it was given back, and belongs to no consumer.</summary>
    internal bool IsReleased => DeliveredAt < 0;

    /// <summary>The time of delivery that clients see: 0 when it is released.</summary>
    internal long ShownTime => Math.Max(0, DeliveredAt);

    /// <summary>The count once it is delivered again.</summary>
    internal ulong NextDeliveries => Deliveries < DeliveriesMax ? Deliveries + 1 : Deliveries;

    internal static PendingEntry Released(Stamp at, ulong deliveries) => new(ReleaseBase + (long)at.Value, deliveries);

    /// <summary>Writes an entry as released, after all that were before.</summary>
    internal static void Release(Key key, byte[] name, ulong deliveries)
    {
        key.RenewDot();
        Released(key.Dot.Stamp, deliveries).Save(key, name, consumer: default);
    }

    internal void Save(Key key, byte[] name, ReadOnlySpan<byte> consumer) =>
        key.Put(StreamRecords.Pending, name, ToPayload(consumer));

    internal static PendingEntry? Find(Key key, byte[] name) =>
        key.TryGet(StreamRecords.Pending, name, out ElementValue value) ? Decode(value.Payload) : null;

    /// <summary>Reads what an entry of the index by consumer stands for.</summary>
    internal static PendingEntry? FindIndexed(Key key, byte[] groupPrefix, ReadOnlySpan<byte> indexName) => Find(
        key,
        StreamRecords.PendingName(groupPrefix, StreamRecords.PendingId(indexName), StreamRecords.PendingOrigin(indexName)));

    /// <summary>Reads a payload.</summary>
    internal static PendingEntry Decode(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        return new PendingEntry(reader.ReadInt64(), (ulong)reader.ReadVarint());
    }

    /// <summary>The consumer a payload names.</summary>
    internal static ReadOnlySpan<byte> ConsumerIn(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        reader.ReadInt64();
        reader.ReadVarint();
        return reader.ReadRest();
    }

    internal byte[] ToPayload(ReadOnlySpan<byte> consumer)
    {
        var writer = new RecordWriter(24 + consumer.Length);
        writer.WriteInt64(DeliveredAt);
        writer.WriteVarint(Deliveries);
        writer.WriteBytes(consumer);
        return writer.ToArray();
    }

    /// <summary>Milliseconds since the last delivery.</summary>
    internal long Idle(long now) => Math.Max(0, now - ShownTime);

    /// <summary>Whether it has waited long enough to be claimed.</summary>
    internal bool IsIdleFor(long milliseconds, long now) => IsReleased || Idle(now) >= milliseconds;
}
