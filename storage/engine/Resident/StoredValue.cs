using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// What a head row says of a payload that is stored in pages. The head's cell has that dot with an empty payload.
/// <code>
/// origin u32 | stamp u64 | object ID u64 | length u32 | patched u8 | digest u64, if patched
/// </code>
/// </summary>
/// <param name="Dot">The write.</param>
/// <param name="Id">Identifies its rows under <see cref="StorageKeys.ValuePages"/>.</param>
/// <param name="Length">Its length in bytes.</param>
/// <param name="Digest">See <see cref="CellDot.PatchDigest"/>.</param>
internal readonly record struct StoredValue(Dot Dot, ulong Id, int Length, ulong? Digest)
{
    public int Pages => PagesFor(Length);

    public static int PagesFor(int bytes) => (bytes + Limits.ValuePageBytes - 1) / Limits.ValuePageBytes;

    /// <summary>Decodes <see cref="HeadRow.PagedValues"/>.</summary>
    /// <exception cref="RecordFormatException">The field is damaged.</exception>
    public static StoredValue[] ReadAll(ReadOnlySpan<byte> field)
    {
        List<StoredValue> values = [];
        for (var reader = new RecordReader(field); reader.Remaining > 0;)
        {
            var origin = new Origin(reader.ReadUInt32());
            var dot = new Dot(new Stamp(reader.ReadUInt64()), origin);
            (ulong id, uint length, byte isPatched) = (reader.ReadUInt64(), reader.ReadUInt32(), reader.ReadByte());
            values.Add(length <= Limits.ValueBytesMax && isPatched <= 1
                ? new StoredValue(dot, id, (int)length, isPatched == 1 ? reader.ReadUInt64() : null)
                : throw new RecordFormatException("the description of a paged value is damaged"));
        }

        return [.. values];
    }

    /// <summary>Decodes the cell of a head row, and gives its dots their paged payloads.</summary>
    /// <exception cref="RecordFormatException">The cell is damaged, or lacks one of the dots.</exception>
    public static RecordState Attach(ReadOnlySpan<byte> cell, StoredValue[] values, Func<ulong, Func<int, byte[]?>> rowsOf)
    {
        Cell attached = CellCodec.Read(cell).WithDots(dot => Array.FindIndex(values, value => dot.IsLive && value.Dot == dot.Dot) is >= 0 and int at
            ? dot with { Paged = new PagedValue(values[at].Id, values[at].Length, values[at].Digest, rowsOf(values[at].Id)) }
            : dot);
        return attached.Dots.Count(static dot => dot.Paged is not null) == values.Length
            ? RecordState.From(attached)
            : throw new RecordFormatException("a paged value has no dot");
    }

    public void Write(RecordWriter writer)
    {
        writer.WriteUInt32(Dot.Origin.Value);
        writer.WriteUInt64(Dot.Stamp.Value);
        writer.WriteUInt64(Id);
        writer.WriteUInt32((uint)Length);
        writer.WriteByte(Digest is null ? (byte)0 : (byte)1);
        if (Digest is ulong digest)
        {
            writer.WriteUInt64(digest);
        }
    }
}
