using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>
/// How much a stream remembers of its producers, and what came of it.
/// <code>
/// generation u64 | seconds u32 | ids u32 | added i64 | duplicates i64       little-endian
/// </code>
/// The bounds are those of the largest generation, so counting on one node never takes back XCFGSET on another. Of the
/// counts the larger ones hold.
/// </summary>
/// <param name="Generation">The stamp of the XCFGSET that set the bounds, or of the copy that brought them; 0 for defaults.</param>
/// <param name="Seconds">How long a receipt is kept.</param>
/// <param name="IdsMax">How many are kept of each producer.</param>
/// <param name="Added">Receipts that were ever written.</param>
/// <param name="Duplicates">Entries that were not added, for they had one.</param>
internal readonly record struct ProducerWindow(ulong Generation, long Seconds, long IdsMax, long Added, long Duplicates)
{
    private const int Bytes = 32;

    /// <summary>What a dump says of a stream that never had to do with producers.</summary>
    internal static ProducerWindow Unused => new(0, Seconds: 100, IdsMax: 100, 0, 0);

    internal bool IsValid => Seconds is >= 1 and <= Limits.IdempotencySecondsMax &&
        IdsMax is >= 1 and <= Limits.IdempotentIdsMax;

    /// <returns>Null before the first receipt or XCFGSET.</returns>
    internal static ProducerWindow? Find(Key key) =>
        key.TryGet(StreamRecords.Window, default, out ElementValue value) ? Decode(value.Payload) : null;

    internal static ProducerWindow Decode(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        var window = new ProducerWindow(
            reader.ReadUInt64(), reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadInt64(), reader.ReadInt64());
        return reader.Remaining == 0 ? window : throw new RecordFormatException("a stream's window is too long");
    }

    internal static void Merge(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, RecordWriter joined)
    {
        ProducerWindow a = Decode(left);
        ProducerWindow b = Decode(right);
        ProducerWindow later = (a.Generation, a.Seconds, a.IdsMax).CompareTo((b.Generation, b.Seconds, b.IdsMax)) > 0 ? a : b;
        (later with { Added = Math.Max(a.Added, b.Added), Duplicates = Math.Max(a.Duplicates, b.Duplicates) }).Write(joined);
    }

    /// <summary>When the receipt of an entry is forgotten; never, if no clock will reach its id.</summary>
    internal long DeadlineOf(StreamId id) =>
        id.Milliseconds < 1UL << 45 ? (long)id.Milliseconds + (Seconds * 1000) : Cell.NoDeadline;

    internal void Save(Key key) => key.Put(StreamRecords.Window, default, ToPayload());

    internal byte[] ToPayload()
    {
        var writer = new RecordWriter(Bytes);
        Write(writer);
        return writer.ToArray();
    }

    private void Write(RecordWriter writer)
    {
        writer.WriteUInt64(Generation);
        writer.WriteUInt32((uint)Seconds);
        writer.WriteUInt32((uint)IdsMax);
        writer.WriteInt64(Added);
        writer.WriteInt64(Duplicates);
    }
}
