using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>A row of <see cref="StoredResets"/>. Its value is a cell with only that slot.</summary>
/// <param name="Partition">That of the key.</param>
/// <param name="Name">The key.</param>
/// <param name="Suffix">The record's place in the key.</param>
/// <param name="Slot">A slot that is reset completely.</param>
/// <param name="Version">See <see cref="Cell.Version"/>.</param>
internal sealed record StoredReset(ushort Partition, byte[] Name, byte[] Suffix, CounterSlot Slot, Stamp Version)
{
    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static StoredReset Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        (ushort partition, byte[] name, byte[] suffix) = StorageKeys.ReadReset(key);
        return CellCodec.Read(value) is { Slots: [var slot] } cell
            ? new StoredReset(partition, name, suffix, slot, cell.Version)
            : throw new RecordFormatException("a stored counter reset is damaged");
    }

    public byte[] ToKey() => StorageKeys.Reset(Partition, Slot.Origin, Name, Suffix);

    public byte[] ToValue()
    {
        var value = new RecordWriter(64);
        AddTo(default).Write(value);
        return value.ToArray();
    }

    /// <summary>Returns the join of a record and this reset.</summary>
    public RecordState AddTo(in RecordState record)
    {
        Cell cell = record.ToCell();
        cell.AddSlot(Slot, Version);
        return RecordState.From(cell);
    }
}
