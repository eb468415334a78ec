using System.Buffers.Binary;
using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The rows of data formats 1 and 2. Only this folder knows them.
/// <code>
/// 0x01 partition u16 | klen varint | key | suffix  a value, register or element; without a suffix a LegacyBundle (format 2)
/// 0x02 hash u64 | key                              a counted key: partition u16 | type order u8 | deadline i64
///                                                  | n u8 | n x { tag u8, count varint } | unless n is 0: digest u64 | ...
/// 0x03 partition u16                               keys i64 | keys with deadline i64 | 256 x digest u64
///                                                  | { space u16 | keys i64 | keys with deadline i64 }
/// 0x04 deadline u64 | partition u16 | key          a deadline
/// 0x05 partition u16 | klen varint | key | suffix  marks a record that holds tombstones
/// 0x06 key                                         a key whose value masks a collection (format 2)
/// </code>
/// </summary>
internal static class LegacyLayout
{
    public const byte Records = 1;
    public const byte Keys = 2;
    public const byte Partitions = 3;
    public const byte Deadlines = 4;
    public const byte Tombstones = 5;
    public const byte End = 7;

    /// <summary>The tag of values if no loaded module defines it.</summary>
    public const byte StringTag = (byte)'s';

    public static byte[] StartOf(byte table, int partition) => [table, (byte)(partition >> 8), (byte)partition];

    public static ushort PartitionIn(ReadOnlySpan<byte> row) => BinaryPrimitives.ReadUInt16BigEndian(row[1..]);

    /// <summary>Splits the key of a record's row.</summary>
    public static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> row, out ReadOnlySpan<byte> suffix)
    {
        var reader = new RecordReader(row[3..]);
        ReadOnlySpan<byte> name = reader.ReadBytes(reader.ReadLength());
        suffix = reader.ReadRest();
        return name;
    }

    /// <remarks>Each space but the first had its keys in one sixteenth of the hash range.</remarks>
    public static byte[] KeyRowOf(ReadOnlySpan<byte> name, long seed)
    {
        ulong hash = XxHash3.HashToUInt64(name, seed) >> 1;
        int space = StoredName.SpaceOf(name);
        byte[] row = [Keys, .. new byte[sizeof(ulong)], .. name];
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(1), space == 0 ? hash : (hash >> 4) | ((ulong)(space % 16) << 59));
        return row;
    }

    public static LegacyKeyRow ReadKeyRow(ReadOnlySpan<byte> row)
    {
        var reader = new RecordReader(row[sizeof(ushort)..]);
        (byte type, long deadline) = (reader.ReadByte(), reader.ReadInt64());
        var counts = new (byte, long)[reader.ReadByte()];
        for (int i = 0; i < counts.Length; i++)
        {
            counts[i] = (reader.ReadByte(), (long)reader.ReadVarint());
        }

        return new LegacyKeyRow(type, deadline, counts, counts.Length == 0 ? null : reader.ReadUInt64());
    }

    /// <returns>The keys of the partition.</returns>
    /// <param name="row">The value of its row.</param>
    /// <param name="spaces">Receives the spaces other than 0 that have ever had keys.</param>
    public static long ReadPartitionRow(ReadOnlySpan<byte> row, ISet<int> spaces)
    {
        var reader = new RecordReader(row);
        long keys = reader.ReadInt64();
        for (reader.ReadBytes((1 + Limits.DigestBuckets) * sizeof(long)); reader.Remaining > 0; reader.ReadBytes(2 * sizeof(long)))
        {
            spaces.Add(reader.ReadUInt16());
        }

        return keys;
    }

    /// <summary>The key of a tombstone mark in today's format.</summary>
    public static byte[] ConvertMark(ReadOnlySpan<byte> row) => [StorageKeys.TombstoneSpace, .. row[1..]];
}

/// <summary>A row of <see cref="LegacyLayout.Keys"/>.</summary>
internal sealed record LegacyKeyRow(byte TypeOrder, long Deadline, (byte Tag, long Count)[] Counts, ulong? DigestSum);
