using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The value of a key's head row, which is all that the store holds of a small key. A field is present only under its flag.
/// <code>
/// flags varint
/// 0x001 type order u8
/// 0x002 deadline i64
/// 0x004 (no field) the key is retained; its deadline is 0 unless it has been announced
/// 0x008 length varint | the collection's register, a cell
/// 0x080 object ID u64 | length varint | CollectionRow
/// 0x200 length varint | a StoredValue for each payload of the value that is stored in pages, and for each incoming one
/// 0x010 length varint, only if a bundle follows | the value, a cell
/// 0x020 ElementBundle, up to the end
/// 0x040 (no field) the bundle has counters, or once had
/// 0x100 (no field) the value is in a row of its own
/// </code>
/// </summary>
/// <remarks>A key has both a value and a collection if two nodes gave it different types concurrently. Counts and digest of a bundle
/// are computed when it is read. A new field takes a new flag and goes before the value.</remarks>
internal ref struct HeadRow()
{
    [Flags]
    private enum Fields
    {
        Type = 0x001,
        Deadline = 0x002,
        Retained = 0x004,
        Register = 0x008,
        Value = 0x010,
        Bundle = 0x020,
        Counters = 0x040,
        Object = 0x080,
        LargeValue = 0x100,
        PagedValues = 0x200,
        All = 0x3FF,
    }

    /// <summary>The type that readers see. Null for a key that is not indexed, such as one with only tombstones.</summary>
    public byte? TypeOrder { get; set; }

    /// <summary>See <see cref="KeyEntry.Deadline"/>.</summary>
    public long Deadline { get; set; } = Cell.NoDeadline;

    /// <summary>See <see cref="KeyEntry.IsRetained"/>.</summary>
    public bool IsRetained { get; set; }

    public ReadOnlySpan<byte> Register { get; set; }

    /// <summary>Identifies the element rows; 0 if there are none.</summary>
    public ulong ObjectId { get; set; }

    /// <summary>The <see cref="CollectionRow"/> that describes the element rows.</summary>
    public ReadOnlySpan<byte> Summary { get; set; }

    public ReadOnlySpan<byte> Value { get; set; }

    /// <summary>See <see cref="StoredValue"/>.</summary>
    public ReadOnlySpan<byte> PagedValues { get; set; }

    /// <summary>Whether the value is under <see cref="StorageKeys.LargeValues"/> instead.</summary>
    public bool HasLargeValue { get; set; }

    public ReadOnlySpan<byte> Bundle { get; set; }

    /// <summary><see cref="Collection.HasCounters"/> of a bundle.</summary>
    public bool HasCounters { get; set; }

    public readonly bool HasCollection => ObjectId != 0 || !Bundle.IsEmpty || !Register.IsEmpty;

    /// <summary>Whether the key has no records, and so no head row.</summary>
    public readonly bool IsEmpty => Value.IsEmpty && !HasLargeValue && !HasCollection && PagedValues.IsEmpty;

    /// <summary>Splits a row into its fields, without copying or decoding records.</summary>
    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static HeadRow Read(ReadOnlySpan<byte> row)
    {
        var reader = new RecordReader(row);
        Fields fields = ReadFields(ref reader, isShort: row is [< 0x80, ..]);
        var head = new HeadRow
        {
            TypeOrder = fields.HasFlag(Fields.Type) ? reader.ReadByte() : null,
            Deadline = fields.HasFlag(Fields.Deadline) ? reader.ReadInt64() : Cell.NoDeadline,
            Register = fields.HasFlag(Fields.Register) ? reader.ReadBytes(reader.ReadLength()) : default,
            ObjectId = fields.HasFlag(Fields.Object) ? reader.ReadUInt64() : 0,
            Summary = fields.HasFlag(Fields.Object) ? reader.ReadBytes(reader.ReadLength()) : default,
            PagedValues = fields.HasFlag(Fields.PagedValues) ? reader.ReadBytes(reader.ReadLength()) : default,
            Value = !fields.HasFlag(Fields.Value) ? default
                : reader.ReadBytes(fields.HasFlag(Fields.Bundle) ? reader.ReadLength() : reader.Remaining),
            Bundle = reader.ReadRest(),
            HasCounters = fields.HasFlag(Fields.Counters),
            HasLargeValue = fields.HasFlag(Fields.LargeValue),
            IsRetained = fields.HasFlag(Fields.Retained),
        };
        return head.Present() == fields && !head.IsEmpty ? head : throw new RecordFormatException("a head row does not match its flags");
    }

    /// <summary>Replaces the content of a writer with the row.</summary>
    public readonly void Write(RecordWriter row)
    {
        row.Clear();
        row.WriteLength((int)Present());
        if (TypeOrder is byte type)
        {
            row.WriteByte(type);
        }

        if (Deadline != Cell.NoDeadline)
        {
            row.WriteInt64(Deadline);
        }

        if (!Register.IsEmpty)
        {
            row.WriteLength(Register.Length);
            row.WriteBytes(Register);
        }

        if (ObjectId != 0)
        {
            row.WriteUInt64(ObjectId);
            row.WriteLength(Summary.Length);
            row.WriteBytes(Summary);
        }

        if (!PagedValues.IsEmpty)
        {
            row.WriteLength(PagedValues.Length);
            row.WriteBytes(PagedValues);
        }

        if (!Value.IsEmpty && !Bundle.IsEmpty)
        {
            row.WriteLength(Value.Length);
        }

        row.WriteBytes(Value);
        row.WriteBytes(Bundle);
    }

    private static Fields ReadFields(scoped ref RecordReader reader, bool isShort) => isShort ? (Fields)reader.ReadByte()
        : reader.ReadVarint() is var flags && flags <= (uint)Fields.All ? (Fields)(int)flags
        : throw new RecordFormatException("a head row has unknown flags");

    private readonly Fields Present() =>
        (TypeOrder is null ? 0 : Fields.Type) |
        (Deadline == Cell.NoDeadline ? 0 : Fields.Deadline) |
        (IsRetained ? Fields.Retained : 0) |
        (Register.IsEmpty ? 0 : Fields.Register) |
        (ObjectId == 0 ? 0 : Fields.Object) |
        (PagedValues.IsEmpty ? 0 : Fields.PagedValues) |
        (Value.IsEmpty ? 0 : Fields.Value) |
        (Bundle.IsEmpty ? 0 : Fields.Bundle) |
        (HasCounters ? Fields.Counters : 0) |
        (HasLargeValue ? Fields.LargeValue : 0);
}
