using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The row that says that a record has tombstones. Its value is empty, or a timestamp for one of the <see cref="StoredRemovals"/>.
/// Older programs ignore the value, and load every row into their table.</summary>
/// <param name="Partition">That of the key.</param>
/// <param name="Name">The key.</param>
/// <param name="Suffix">The record's place in the key.</param>
/// <param name="Removed">The newest timestamp in the record, or zero.</param>
internal readonly record struct TombstoneRow(ushort Partition, byte[] Name, byte[] Suffix, Stamp Removed)
{
    /// <summary>Whether it belongs in the <see cref="TombstoneTable"/>.</summary>
    public bool IsListed => Removed == Stamp.Zero;

    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static TombstoneRow Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        (ushort partition, byte[] name, byte[] suffix) = StorageKeys.ReadTombstone(key);
        return new TombstoneRow(partition, name, suffix, value.IsEmpty ? Stamp.Zero : new Stamp(new RecordReader(value).ReadUInt64()));
    }

    public static void WriteValue(RecordWriter value, Stamp removed)
    {
        value.Clear();
        if (removed != Stamp.Zero)
        {
            value.WriteUInt64(removed.Value);
        }
    }
}
