using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The row that says that a record has tombstones. Its value is empty, or a timestamp for one of the <see cref="StoredRemovals"/>.
/// In stores of format 3, the timestamp of one of the <see cref="StoredDoubts"/> follows a zero one.</summary>
/// <param name="Partition">That of the key.</param>
/// <param name="Name">The key.</param>
/// <param name="Suffix">The record's place in the key.</param>
/// <param name="Removed">The newest timestamp in the record, a doubted deadline, or zero.</param>
internal readonly record struct TombstoneRow(ushort Partition, byte[] Name, byte[] Suffix, Stamp Removed)
{
    /// <summary>Whether it belongs in the <see cref="TombstoneTable"/>.</summary>
    public bool IsListed => Removed == Stamp.Zero;

    /// <summary>Whether it marks a key with a late deadline, and names no record.</summary>
    public bool IsOfDoubt => Suffix is [StorageKeys.LateTag];

    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static TombstoneRow Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        (ushort partition, byte[] name, byte[] suffix) = StorageKeys.ReadTombstone(key);
        var reader = new RecordReader(value);
        ulong removed = 0;
        while (removed == 0 && reader.Remaining > 0)
        {
            removed = reader.ReadUInt64();
        }

        return new TombstoneRow(partition, name, suffix, new Stamp(removed));
    }

    public void WriteValue(RecordWriter value)
    {
        value.Clear();
        if (!IsListed)
        {
            value.WriteUInt64(Removed.Value);
        }
    }
}
