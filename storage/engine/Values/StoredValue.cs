using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a head row says of a payload that is stored in pages. The head's cell has that dot with an empty payload.
/// <code>
/// origin u32 | stamp u64 | object ID u64 | length u32 | flags u8 | 0x01: digest u64 | 0x02: home u64, unless it is the key's hash
/// 0x04: the value is one of the key's IncomingValues, and not in the cell
/// </code>
/// </summary>
/// <param name="Dot">The write.</param>
/// <param name="Home">See <see cref="PagedValue.Home"/>.</param>
/// <param name="Id">Identifies its rows under <see cref="StorageKeys.ValuePages"/>.</param>
/// <param name="Length">Its length in bytes.</param>
/// <param name="Digest">See <see cref="CellDot.PatchDigest"/>.</param>
internal readonly record struct StoredValue(Dot Dot, ulong Home, ulong Id, int Length, ulong? Digest)
{
    private const byte PatchedFlag = 1;
    private const byte MovedFlag = 2;
    private const byte IncomingFlag = 4;

    public bool IsIncoming { get; init; }

    public int Pages => PagesFor(Length);

    public static int PagesFor(int bytes) => (bytes + Limits.ValuePageBytes - 1) / Limits.ValuePageBytes;

    /// <summary>Decodes <see cref="HeadRow.PagedValues"/> of the key with a hash.</summary>
    /// <exception cref="RecordFormatException">The field is damaged.</exception>
    public static StoredValue[] ReadAll(ReadOnlySpan<byte> field, ulong hash)
    {
        List<StoredValue> values = [];
        for (var reader = new RecordReader(field); reader.Remaining > 0;)
        {
            var origin = new Origin(reader.ReadUInt32());
            var dot = new Dot(new Stamp(reader.ReadUInt64()), origin);
            (ulong id, uint length, byte flags) = (reader.ReadUInt64(), reader.ReadUInt32(), reader.ReadByte());
            ulong? digest = (flags & PatchedFlag) != 0 ? reader.ReadUInt64() : null;
            values.Add(length <= Limits.ValueBytesMax && flags <= (PatchedFlag | MovedFlag | IncomingFlag)
                ? new StoredValue(dot, (flags & MovedFlag) != 0 ? reader.ReadUInt64() : hash, id, (int)length, digest) { IsIncoming = flags >= IncomingFlag }
                : throw new RecordFormatException("the description of a paged value is damaged"));
        }

        return [.. values];
    }

    /// <summary>Decodes the cell of a head row, and gives its dots their paged payloads.</summary>
    /// <exception cref="RecordFormatException">The cell is damaged, or lacks one of the dots.</exception>
    public static RecordState Attach(ReadOnlySpan<byte> cell, StoredValue[] values, Func<StoredValue, int, byte[]?> readRow)
    {
        values = Array.FindAll(values, static value => !value.IsIncoming);
        Cell attached = CellCodec.Read(cell).WithDots(dot => Array.FindIndex(values, value => dot.IsLive && value.Dot == dot.Dot) is >= 0 and int at
            ? dot with { Paged = values[at].Open(readRow) }
            : dot);
        return attached.Values.Count(static dot => dot.Paged is not null) == values.Length
            ? RecordState.From(attached)
            : throw new RecordFormatException("a paged value has no dot");
    }

    public void Write(RecordWriter writer, ulong hash)
    {
        writer.WriteUInt32(Dot.Origin.Value);
        writer.WriteUInt64(Dot.Stamp.Value);
        writer.WriteUInt64(Id);
        writer.WriteUInt32((uint)Length);
        writer.WriteByte((byte)((Digest is null ? 0 : PatchedFlag) | (Home == hash ? 0 : MovedFlag) | (IsIncoming ? IncomingFlag : 0)));
        if (Digest is ulong digest)
        {
            writer.WriteUInt64(digest);
        }

        if (Home != hash)
        {
            writer.WriteUInt64(Home);
        }
    }

    public PagedValue Open(Func<StoredValue, int, byte[]?> readRow)
    {
        StoredValue value = this;
        return new PagedValue(Id, Length, Digest, index => readRow(value, index)) { Home = Home };
    }
}
