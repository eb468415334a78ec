using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The keys under which the store holds everything, big-endian so that byte order is the wanted order.
/// <code>
/// 0x00 name                                            meta: "state" (see CheckpointState)
/// 0x01 partition u16 | klen varint | key | suffix      a replicated record (canonical bytes of a Cell, or of the
///                                                      register of a collection under tag 'm'); the suffix is a
///                                                      tag and a name, see ElementSuffix. Without a suffix: all
///                                                      elements of a small collection, see ElementBundle
/// 0x02 hash u64 | key                                  one row per existing key: partition u16 | type order u8
///                                                      | deadline i64 | n u8 | n x { tag u8, count varint }
///                                                      | when n is not 0: digest u64 (XOR over the key's elements)
///                                                      | flags u8, see CollectionRow
/// 0x03 partition u16                                   keys u64 | keys with deadline u64 | 256 x digest u64 | the same
///                                                      counts of each space of keys but the first, see Databases
/// 0x04 deadline u64 | partition u16 | key              one row per key with a deadline of its own or of an element,
///                                                      the earlier of the two; empty value
/// 0x05 partition u16 | klen varint | key | suffix      one row per record that holds what no reader sees (see
///                                                      TombstoneSweeper); empty value
/// 0x06 key                                             one row per key whose value masks a collection (see MaskingKeys);
///                                                      empty value
/// </code>
/// Derived records stand beside those they are derived from: under tag 2 deadline u64 | suffix for an element with
/// a deadline of its own, under tag 3 how many elements lie where (see CollectionRuns), under the tag of an index what
/// the index calls the element.
/// The length before the key keeps the records of one key in one range that no other key's can enter.
/// </summary>
internal static class StorageKeys
{
    public const byte MetaSpace = 0;
    public const byte RecordSpace = 1;
    public const byte KeySpace = 2;
    public const byte PartitionSpace = 3;
    public const byte DeadlineSpace = 4;
    public const byte TombstoneSpace = 5;
    public const byte MaskingSpace = 6;

    /// <summary>The tag of a collection's own record: clear vector and time-to-live register.</summary>
    public const byte RegisterTag = (byte)'m';

    /// <summary>Stands for a deadline that something came late to, in the rows of <see cref="TombstoneSpace"/>.</summary>
    public const byte LateTag = 0;

    /// <summary>The tag of derived records that list a collection's elements by their own deadlines.</summary>
    public const byte ElementDeadlineTag = 2;

    /// <summary>The tag of derived records that say how many elements lie where in a collection larger than memory.
    /// </summary>
    public const byte RunTag = 3;

    /// <summary>No record has it, so it bounds those of a key from above.</summary>
    public const byte BehindAllTags = 0xFF;

    private const int ElementDeadlinePrefix = 1 + 8;

    public static ReadOnlySpan<byte> State => [MetaSpace, (byte)'s', (byte)'t', (byte)'a', (byte)'t', (byte)'e'];

    /// <summary>Where the records of a partition begin, and those of the one before end.</summary>
    public static byte[] RecordsOf(int partition) => [RecordSpace, (byte)(partition >> 8), (byte)partition];

    public static void WriteRecordPrefix(RecordWriter writer, ushort partition, ReadOnlySpan<byte> name) =>
        WritePrefix(writer, RecordSpace, partition, name);

    public static void WriteRecord(
        RecordWriter writer, ushort partition, ReadOnlySpan<byte> name, byte tag, ReadOnlySpan<byte> element)
    {
        WriteRecordPrefix(writer, partition, name);
        writer.WriteByte(tag);
        writer.WriteBytes(element);
    }

    public static void WriteTombstone(
        RecordWriter writer, ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> suffix)
    {
        WritePrefix(writer, TombstoneSpace, partition, name);
        writer.WriteBytes(suffix);
    }

    /// <summary>Which record a tombstone's row stands for.</summary>
    public static (ushort Partition, byte[] Name, byte[] Suffix) ReadTombstone(ReadOnlySpan<byte> row)
    {
        var reader = new RecordReader(row[3..]);
        byte[] name = reader.ReadBytes(reader.ReadLength()).ToArray();
        return (BinaryPrimitives.ReadUInt16BigEndian(row[1..]), name, row[(3 + reader.Position)..].ToArray());
    }

    /// <summary>The name of the key that a record's row belongs to.</summary>
    public static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> row) => NameIn(row, out _);

    /// <summary>The same, and which of its records it is.</summary>
    public static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> row, out ReadOnlySpan<byte> suffix)
    {
        var reader = new RecordReader(row[3..]);
        ReadOnlySpan<byte> name = reader.ReadBytes(reader.ReadLength());
        suffix = reader.ReadRest();
        return name;
    }

    /// <summary>What lies before all records of the key that a row belongs to, and behind those of others.</summary>
    public static byte[] BeforeKeyOf(ReadOnlySpan<byte> row)
    {
        NameIn(row, out ReadOnlySpan<byte> suffix);
        return [.. row[..^suffix.Length]];
    }

    /// <summary>What lies behind them.</summary>
    public static byte[] BehindKeyOf(ReadOnlySpan<byte> row) => [.. BeforeKeyOf(row), BehindAllTags];

    public static void WriteKey(RecordWriter writer, ulong hash, ReadOnlySpan<byte> name)
    {
        writer.Clear();
        writer.WriteByte(KeySpace);
        BinaryPrimitives.WriteUInt64BigEndian(writer.Reserve(8), hash);
        writer.WriteBytes(name);
    }

    public static byte[] Partition(ushort partition)
    {
        byte[] key = [PartitionSpace, 0, 0];
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(1), partition);
        return key;
    }

    /// <summary>The suffix of the derived record of an element's own deadline.</summary>
    public static byte[] ElementDeadline(long deadline, ReadOnlySpan<byte> suffix)
    {
        byte[] derived = new byte[ElementDeadlinePrefix + suffix.Length];
        derived[0] = ElementDeadlineTag;
        BinaryPrimitives.WriteInt64BigEndian(derived.AsSpan(1), deadline);
        suffix.CopyTo(derived.AsSpan(ElementDeadlinePrefix));
        return derived;
    }

    /// <summary>The deadline in the derived record of an element's own deadline.</summary>
    public static long DeadlineIn(ReadOnlySpan<byte> derived) => BinaryPrimitives.ReadInt64BigEndian(derived[1..]);

    /// <summary>The suffix of the element in the derived record of its deadline.</summary>
    public static ReadOnlySpan<byte> ElementIn(ReadOnlySpan<byte> derived) => derived[ElementDeadlinePrefix..];

    public static void WriteDeadline(RecordWriter writer, long deadline, ushort partition, ReadOnlySpan<byte> name)
    {
        writer.Clear();
        writer.WriteByte(DeadlineSpace);
        BinaryPrimitives.WriteUInt64BigEndian(writer.Reserve(8), (ulong)deadline);
        BinaryPrimitives.WriteUInt16BigEndian(writer.Reserve(2), partition);
        writer.WriteBytes(name);
    }

    private static void WritePrefix(RecordWriter writer, byte space, ushort partition, ReadOnlySpan<byte> name)
    {
        writer.Clear();
        writer.WriteByte(space);
        BinaryPrimitives.WriteUInt16BigEndian(writer.Reserve(2), partition);
        writer.WriteLength(name.Length);
        writer.WriteBytes(name);
    }
}
