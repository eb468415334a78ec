using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The elements of a small collection in format 2.
/// <code>
/// bundle:   stamp u64 | origin u32 | { flags u8 | suffix length varint | content length varint | suffix | content }
/// content:  flag 10: dot | payload      flag 20: dot | generation | total, zigzag varint      neither: empty, a derived record
/// dot:      stamp | under flag 40: origin u32
/// </code>
/// The stamp of a dot and a generation are zigzag varints, relative to the bundle's stamp. They may be padded with zeros.
/// </summary>
internal static class LegacyBundle
{
    private const int ValueFlag = 0x10;
    private const int CounterFlag = 0x20;
    private const int OriginFlag = 0x40;

    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static List<StoredElement> Read(ReadOnlySpan<byte> row)
    {
        List<StoredElement> elements = [];
        var reader = new RecordReader(row);
        var first = new Dot(new Stamp(reader.ReadUInt64()), new Origin(reader.ReadUInt32()));
        while (reader.Remaining > 0)
        {
            (byte flags, int suffix, int content) = (reader.ReadByte(), reader.ReadLength(), reader.ReadLength());
            elements.Add(suffix == 0
                ? throw new RecordFormatException("an element has no suffix")
                : new StoredElement(reader.ReadBytes(suffix).ToArray(), ReadContent(reader.ReadBytes(content), flags, first)));
        }

        return elements;
    }

    private static RecordState ReadContent(ReadOnlySpan<byte> content, byte flags, Dot first)
    {
        if ((flags & (ValueFlag | CounterFlag)) == 0)
        {
            return RecordState.Derived;
        }

        var reader = new RecordReader(content);
        var stamp = new Stamp(first.Stamp.Value + (ulong)ReadSigned(ref reader));
        Origin origin = (flags & OriginFlag) != 0 ? new Origin(reader.ReadUInt32()) : first.Origin;
        return (flags & CounterFlag) != 0
            ? RecordState.Counter(new Dot(stamp, origin), new Stamp(first.Stamp.Value + (ulong)ReadSigned(ref reader)), ReadSigned(ref reader))
            : new RecordState { Stamp = stamp, Origin = origin, Length = reader.Remaining, Payload = reader.ReadRest().ToArray() };
    }

    private static long ReadSigned(ref RecordReader reader)
    {
        ulong zigzag = 0;
        for (int shift = 0, next = 0x80; next >= 0x80; shift += 7)
        {
            next = reader.ReadByte();
            zigzag |= (ulong)(next & 0x7F) << shift;
        }

        return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
    }
}
