using System.Buffers.Binary;
using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Identifies a <see cref="TombstoneRow"/>.</summary>
/// <param name="Hash">The <see cref="KeyHash"/> of the key.</param>
/// <param name="Name">The key.</param>
/// <param name="Suffix">The record's place in the key.</param>
/// <param name="Origin">The origin whose counter slot was reset; zero in all other rows.</param>
internal readonly record struct TombstoneKey(ulong Hash, byte[] Name, byte[] Suffix, Origin Origin = default)
{
    public ushort Partition => KeyHash.PartitionOf(Hash);

    public bool Equals(TombstoneKey other) => Hash == other.Hash && Origin == other.Origin &&
        Suffix.AsSpan().SequenceEqual(other.Suffix) && Name.AsSpan().SequenceEqual(other.Name);

    public override int GetHashCode() => (int)XxHash3.HashToUInt64(Suffix, (long)Hash);

    public byte[] ToBytes() => StorageKeys.Tombstone(Partition, Origin, Name, Suffix);
}

/// <summary>
/// The store's row for a tombstone. Its value is one of:
/// <code>
/// empty                       the record is in the TombstoneTable
/// [since u64] timestamp u64   the record has a final removal or expired content, or the key has
/// Cell                        one counter slot that is reset, and has been taken out of its record
/// </code>
/// </summary>
/// <remarks>Decoding the value of a damaged row throws <see cref="RecordFormatException"/>.</remarks>
internal readonly record struct TombstoneRow(TombstoneKey Key, byte[] Value)
{
    public bool IsListed => Value.Length == 0;

    public bool IsReset => Key.Origin != default;

    /// <summary>Whether it marks a key with expired content, and names no record.</summary>
    public bool IsOfExpiredKey => Key.Suffix is [StorageKeys.ExpiredTag];

    /// <summary>Whether data format 3 has left such a key, and has not stored what is hidden in it.</summary>
    public bool NeedsMigration => IsOfExpiredKey && Value.Length < 2 * sizeof(ulong);

    /// <summary>The timestamp that has to be stable before the row is purged. A listed row has none.</summary>
    public Stamp Stamp => IsReset
        ? ReadReset().Version
        : new Stamp(new RecordReader(Value.AsSpan(Math.Max(0, Value.Length - sizeof(ulong)))).ReadUInt64());

    /// <summary>The first write that it concerns: it is retained while an absent member can know that.</summary>
    public Stamp Since => IsReset ? ReadReset().Slots[0].Generation
        : Value.Length > sizeof(ulong) ? new Stamp(new RecordReader(Value).ReadUInt64())
        : Stamp.Zero;

    public static TombstoneRow Of(TombstoneKey key, Stamp stamp, Stamp since = default)
    {
        byte[] value = new byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(value, since.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(value.AsSpan(sizeof(ulong)), stamp.Value);
        return new TombstoneRow(key, value);
    }

    public static TombstoneRow Of(TombstoneKey key, in CounterSlot reset, Stamp version)
    {
        var cell = new Cell();
        cell.AddSlot(reset, version);
        var value = new RecordWriter(64);
        cell.Write(value);
        return new TombstoneRow(key with { Origin = reset.Origin }, value.ToArray());
    }

    /// <summary>Returns the join of a record and the row's reset, if it has one.</summary>
    public RecordState AddTo(in RecordState record)
    {
        if (!IsReset)
        {
            return record;
        }

        Cell cell = record.ToCell();
        cell.Join(ReadReset());
        return RecordState.From(cell);
    }

    private Cell ReadReset() => CellCodec.Read(Value) is { Slots: [_] } cell
        ? cell
        : throw new RecordFormatException("a stored counter reset is damaged");
}
