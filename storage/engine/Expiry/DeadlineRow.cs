using System.Buffers.Binary;
using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// A row of the index of keys by their earliest deadline.
/// <code>
/// 0x14 deadline u64 | partition u16 | key                     empty value
/// 0x14 deadline u64 | partition u16 | XXH3(key) u64 | key     the value is the byte 1; for a key above 256 bytes
/// </code>
/// </summary>
/// <remarks>A store's index holds the prefix that adjacent rows share, so a long name has its hash in front. Older versions wrote long names
/// in the first form too. Nothing moves such a row, and it is deleted as an orphan once it is due.</remarks>
/// <param name="Key">The key of the row.</param>
/// <param name="IsHashed">Whether it has the second form.</param>
internal readonly record struct DeadlineRow(byte[] Key, bool IsHashed)
{
    private const int PartitionAt = 1 + sizeof(long);
    private const int NameAt = PartitionAt + sizeof(ushort);
    private const int PlainNameBytesMax = 256;

    public long Deadline => DeadlineIn(Key);

    public ushort Partition => BinaryPrimitives.ReadUInt16BigEndian(Key.AsSpan(PartitionAt));

    public ReadOnlySpan<byte> Name => Key.AsSpan(NameAt + (IsHashed ? sizeof(ulong) : 0));

    public static DeadlineRow Read(IStoreScan scan) => new(scan.Key.ToArray(), IsHashed: !scan.Value.IsEmpty);

    public static long DeadlineIn(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[1..]);

    /// <summary>The key before all rows of a deadline.</summary>
    public static byte[] FirstAt(long deadline)
    {
        byte[] key = new byte[PartitionAt];
        key[0] = StorageKeys.DeadlineSpace;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(1), Math.Max(deadline, 0));
        return key;
    }

    /// <summary>Replaces the row of a key. <see cref="Cell.NoDeadline"/> stands for none.</summary>
    public static void Move(WriteBatch batch, RecordWriter scratch, ushort partition, ReadOnlySpan<byte> name, long from, long to)
    {
        if (from != Cell.NoDeadline && from != to)
        {
            batch.Delete(WriteKey(scratch, from, partition, name));
        }

        if (to != Cell.NoDeadline && from != to)
        {
            batch.Put(WriteKey(scratch, to, partition, name), name.Length > PlainNameBytesMax ? [1] : []);
        }
    }

    private static ReadOnlySpan<byte> WriteKey(RecordWriter writer, long deadline, ushort partition, ReadOnlySpan<byte> name)
    {
        writer.Clear();
        writer.WriteByte(StorageKeys.DeadlineSpace);
        BinaryPrimitives.WriteInt64BigEndian(writer.Reserve(sizeof(long)), deadline);
        BinaryPrimitives.WriteUInt16BigEndian(writer.Reserve(sizeof(ushort)), partition);
        if (name.Length > PlainNameBytesMax)
        {
            BinaryPrimitives.WriteUInt64BigEndian(writer.Reserve(sizeof(ulong)), XxHash3.HashToUInt64(name));
        }

        writer.WriteBytes(name);
        return writer.Written;
    }
}
