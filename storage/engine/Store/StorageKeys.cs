using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The keys under which the store holds everything, big-endian so that byte order is the wanted order.
/// <code>
/// 0x00 name                                        metadata: "state" (CheckpointState), "paged" (unused, in stores of format 3)
/// 0x01 to 0x06                                     formats 1 and 2, see Migration
/// 0x10 space u16 | hash u64 | key                  HeadRow; the hash begins with the partition, see KeyHash
/// 0x11 space u16 | object ID u64 | suffix          an element (a Cell) of a collection that is too large for its head row;
///                                                  the suffix is a tag and a name, see ElementSuffix
/// 0x12 space u16 | hash u64 | key                  a value (a Cell) that is too large for its head row
/// 0x13 space u16 | partition u16                   key counts and digest, see SliceRows
/// 0x14 deadline u64 | partition u16 | key          the earliest deadline of a key and its elements, see DeadlineRow
/// 0x15 partition u16 | klen varint | key | suffix  marks a record that holds tombstones, see TombstoneRow
/// 0x16 letter                                      'o': ObjectIds; 'm': the cursor of an unfinished migration
/// 0x17 space u16 | hash u64 | object ID u64 | index u32      a page of a large payload, see StoredValue; the hash is its PagedValue.Home
/// 0x18 partition u16 | origin u32 | klen varint | key | suffix      the reset of that origin's slot in a counter, see TombstoneRow
/// 0x19 partition u16 | key                         a delete that arrived before what it deletes, see StoredClears
/// 0x1A key                                         lists a hidden key, see HiddenKeys
/// 0x20 to 0x23                                     the rows of modules' change subscribers, see DerivedKeys
/// </code>
/// Derived records stand beside those they are derived from: under tag 2 deadline u64 | suffix for an element with
/// a deadline of its own, under tag 3 how many elements lie where (see CollectionRuns), under the tag of an index what
/// the index calls the element.
/// </summary>
internal static class StorageKeys
{
    public const byte MetaSpace = 0;
    public const byte Heads = 0x10;
    public const byte Elements = 0x11;
    public const byte LargeValues = 0x12;
    public const byte Slices = 0x13;
    public const byte DeadlineSpace = 0x14;
    public const byte TombstoneSpace = 0x15;
    public const byte Counters = 0x16;
    public const byte ValuePages = 0x17;
    public const byte CounterResets = 0x18;
    public const byte PendingDeletes = 0x19;
    public const byte HiddenKeys = 0x1A;

    /// <summary>Bytes before the name of a head row or a large value, and before the suffix of an element row.</summary>
    public const int PrefixBytes = 1 + sizeof(ushort) + sizeof(ulong);

    /// <summary>The tag of a collection's own record: clear vector and time-to-live register.</summary>
    public const byte RegisterTag = (byte)'m';

    /// <summary>Stands for the expired content of a key, in the rows of <see cref="TombstoneSpace"/>.</summary>
    public const byte ExpiredTag = 0;

    /// <summary>Stands for a key's <see cref="IncomingValues"/> there.</summary>
    public const byte IncomingTag = 1;

    /// <summary>The tag of derived records that list a collection's elements by their own deadlines.</summary>
    public const byte ElementDeadlineTag = 2;

    /// <summary>The tag of derived records that say how many elements lie where in a collection larger than memory.
    /// </summary>
    public const byte RunTag = 3;

    /// <summary>No record has it, so it bounds those of a key from above.</summary>
    public const byte BehindAllTags = 0xFF;

    private const int ElementDeadlinePrefix = 1 + 8;
    private const int ResetPrefix = 1 + sizeof(ushort) + sizeof(uint);

    public static ReadOnlySpan<byte> State => [MetaSpace, (byte)'s', (byte)'t', (byte)'a', (byte)'t', (byte)'e'];

    public static ReadOnlySpan<byte> LastObjectId => [Counters, (byte)'o'];

    /// <summary>The tables whose rows begin with a space.</summary>
    public static ReadOnlySpan<byte> TablesBySpace => [Heads, Elements, LargeValues, Slices, ValuePages];

    /// <summary>Where a space begins in one of <see cref="TablesBySpace"/>, and the one before it ends.</summary>
    public static byte[] StartOf(byte table, int space) =>
        space < StoredName.Spaces ? [table, (byte)(space >> 8), (byte)space] : [(byte)(table + 1)];

    /// <summary>The same for a slice.</summary>
    public static byte[] StartOf(byte table, int space, int partition) => table == Slices
        ? Slice(space, (ushort)partition)
        : Row(table, space, table == Elements ? ObjectIds.FirstOf(partition) : KeyHash.FirstOf(partition), []);

    /// <summary>The key of a head row; without a name, the lower bound of those with a hash.</summary>
    public static byte[] Head(int space, ulong hash, ReadOnlySpan<byte> name = default) => Row(Heads, space, hash, name);

    public static void WriteHead(RecordWriter writer, ulong hash, ReadOnlySpan<byte> name) =>
        WriteRow(writer, Heads, StoredName.SpaceOf(name), hash, name);

    public static byte[] LargeValue(ulong hash, ReadOnlySpan<byte> name) => Row(LargeValues, StoredName.SpaceOf(name), hash, name);

    public static byte[] ValuePage(int space, ulong hash, ulong objectId, int index)
    {
        Span<byte> rest = stackalloc byte[sizeof(ulong) + sizeof(int)];
        BinaryPrimitives.WriteUInt64BigEndian(rest, objectId);
        BinaryPrimitives.WriteInt32BigEndian(rest[sizeof(ulong)..], index);
        return Row(ValuePages, space, hash, rest);
    }

    public static (ulong ObjectId, int Index) ReadValuePage(ReadOnlySpan<byte> row) =>
        (BinaryPrimitives.ReadUInt64BigEndian(row[PrefixBytes..]), BinaryPrimitives.ReadInt32BigEndian(row[^sizeof(int)..]));

    public static byte[] Element(int space, ulong objectId, ReadOnlySpan<byte> suffix) => Row(Elements, space, objectId, suffix);

    public static void WriteElement(RecordWriter writer, int space, ulong objectId, ReadOnlySpan<byte> suffix) =>
        WriteRow(writer, Elements, space, objectId, suffix);

    /// <summary>The hash in the key of a head row.</summary>
    public static ulong HashIn(ReadOnlySpan<byte> row) => BinaryPrimitives.ReadUInt64BigEndian(row[3..]);

    /// <summary>The stored name in the key of a head row.</summary>
    public static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> row) => row[PrefixBytes..];

    /// <summary>The suffix in the key of an element row.</summary>
    public static ReadOnlySpan<byte> SuffixIn(ReadOnlySpan<byte> row) => row[PrefixBytes..];

    /// <summary>The key of a <see cref="TombstoneRow"/>. Only that of a reset has an origin.</summary>
    public static byte[] Tombstone(ushort partition, Origin origin, ReadOnlySpan<byte> name, ReadOnlySpan<byte> suffix)
    {
        var row = new RecordWriter(64);
        row.WriteBytes(TombstonePrefix(partition, origin));
        row.WriteLength(name.Length);
        row.WriteBytes(name);
        row.WriteBytes(suffix);
        return row.ToArray();
    }

    /// <summary>The range of the tombstone rows with one origin in a partition.</summary>
    public static (byte[] From, byte[] To) Tombstones(ushort partition, Origin origin)
    {
        // No length of a name begins with that many set bits.
        byte[] prefix = TombstonePrefix(partition, origin);
        return (prefix, [.. prefix, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF]);
    }

    public static (ushort Partition, Origin Origin, byte[] Name, byte[] Suffix) ReadTombstone(ReadOnlySpan<byte> row)
    {
        bool isReset = row[0] == CounterResets;
        var origin = new Origin(isReset ? BinaryPrimitives.ReadUInt32BigEndian(row[3..]) : 0);
        var reader = new RecordReader(row[(isReset ? ResetPrefix : 3)..]);
        byte[] name = reader.ReadBytes(reader.ReadLength()).ToArray();
        return (BinaryPrimitives.ReadUInt16BigEndian(row[1..]), origin, name, reader.ReadRest().ToArray());
    }

    public static byte[] Slice(int space, ushort partition) => [.. StartOf(Slices, space), (byte)(partition >> 8), (byte)partition];

    public static (int Space, ushort Partition) ReadSlice(ReadOnlySpan<byte> row) =>
        (BinaryPrimitives.ReadUInt16BigEndian(row[1..]), BinaryPrimitives.ReadUInt16BigEndian(row[3..]));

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

    private static byte[] TombstonePrefix(ushort partition, Origin origin)
    {
        byte[] prefix = new byte[ResetPrefix];
        prefix[0] = origin == default ? TombstoneSpace : CounterResets;
        BinaryPrimitives.WriteUInt16BigEndian(prefix.AsSpan(1), partition);
        BinaryPrimitives.WriteUInt32BigEndian(prefix.AsSpan(3), origin.Value);
        return origin == default ? prefix[..3] : prefix;
    }

    private static byte[] Row(byte table, int space, ulong number, ReadOnlySpan<byte> rest)
    {
        byte[] row = new byte[PrefixBytes + rest.Length];
        Fill(row, table, space, number, rest);
        return row;
    }

    private static void WriteRow(RecordWriter writer, byte table, int space, ulong number, ReadOnlySpan<byte> rest)
    {
        writer.Clear();
        Fill(writer.Reserve(PrefixBytes + rest.Length), table, space, number, rest);
    }

    private static void Fill(Span<byte> row, byte table, int space, ulong number, ReadOnlySpan<byte> rest)
    {
        row[0] = table;
        BinaryPrimitives.WriteUInt16BigEndian(row[1..], (ushort)space);
        BinaryPrimitives.WriteUInt64BigEndian(row[3..], number);
        rest.CopyTo(row[PrefixBytes..]);
    }
}
