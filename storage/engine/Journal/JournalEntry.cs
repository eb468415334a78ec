using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// One command or transaction in the journal: the commit point, whole or not there.
/// <code>
/// entry, little-endian, padded with zeros to a multiple of 8
///   0  length     4   header and body, without padding; 0 = nothing follows in this file
///   4  checksum   4   low half of XxHash3 of bytes 8..length, seeded with the entry's position
///   8  sequence   8   one more than the entry before
///  16  stamp      8   the newest stamp in the entry
///  24  closed     8   every write of this origin stamped up to here is in this entry or before it
///  32  origin     4   who wrote
///  36  records    4   how many follow
///  40  body           records x { partition u16 | klen varint | key | tag u8 | elen varint | element
///                                 | dlen varint | delta }
/// partition 0xFFFF stands for all of them; tag 0x01 is a clear vector over a whole key, or over everything, then with
/// those of partitions (see ClearVector), when the partition is 0xFFFF; every other tag but those below is a record kind's or the register's, and its delta is a Cell.
/// </code>
/// With bit 0x4000 in its partition, a record has neither klen nor key: it is of the same key as the one before it.
/// A clear vector without entries, under an element of 8 bytes, deletes nothing. Only data format 3 has it, first in its
/// entry: the writer's time in unix milliseconds, where stamps were ahead of that. A negative one is ignored.
/// An entry without records says only what is closed: the origin writes no more.
/// Entries of origin 0 say what anti-entropy found: joined records; under tag 0x03, over all partitions, an applied
/// vector and the partitions that took it over from a peer, { n u16 x partition u16 }; under tag 0x04, over all partitions, { origin u32 | floor u64 }: entries of that origin
/// stamped up to the floor may be missing here; under tag 0x05 what became of this node's copy of a partition, or of all
/// (see HoldingChange).
/// </summary>
internal static class JournalEntry
{
    public const int HeaderBytes = 40;
    public const ushort EveryPartition = ushort.MaxValue;
    public const byte ClearTag = 1;

    /// <summary>The element of a <see cref="ClearTag"/> record whose writer has retired the collection, to reset its counters
    /// later. Peers treat the record like any other.</summary>
    public static ReadOnlySpan<byte> Retires => [2];
    public const byte AdoptedTag = 3;
    public const byte GapTag = 4;
    public const byte HoldingTag = 5;

    /// <summary>The key's collection replaces the content of the key that the element names. Never sent to peers.</summary>
    public const byte MoveTag = 6;

    /// <summary>The same for the key's value. The delta is a cell with the value's new dot and no payload.</summary>
    public const byte ValueMoveTag = 16;

    /// <summary>A rename in a cluster, which only journals of format 3 have.</summary>
    public const byte LegacyRenameTag = 27;

    private const ushort RepeatedKeyFlag = 0x4000;

    public static long Padded(long length) => (length + 7) & ~7L;

    /// <summary>Fills in a header in front of a body that is already in place.</summary>
    public static void Seal(
        Span<byte> entry, long position, ulong sequence, Stamp stamp, Stamp closed, Origin origin, int records)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(entry[8..], sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(entry[16..], stamp.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(entry[24..], closed.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(entry[32..], origin.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(entry[36..], (uint)records);
        BinaryPrimitives.WriteUInt32LittleEndian(entry[4..], Checksum(entry, position));
        BinaryPrimitives.WriteUInt32LittleEndian(entry, (uint)entry.Length);
    }

    public static uint Checksum(ReadOnlySpan<byte> entry, long position) =>
        (uint)XxHash3.HashToUInt64(entry[8..], position);

    public static ulong Sequence(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadUInt64LittleEndian(entry[8..]);

    public static Stamp StampOf(ReadOnlySpan<byte> entry) => new(BinaryPrimitives.ReadUInt64LittleEndian(entry[16..]));

    public static Stamp ClosedOf(ReadOnlySpan<byte> entry) => new(BinaryPrimitives.ReadUInt64LittleEndian(entry[24..]));

    public static Origin OriginOf(ReadOnlySpan<byte> entry) => new(BinaryPrimitives.ReadUInt32LittleEndian(entry[32..]));

    /// <summary>Begins a record; the delta is written next and closed with <see cref="EndRecord"/>.</summary>
    /// <remarks>With <c>repeatsKey</c> the name is omitted, unless it is very long: see <see cref="RecordEnumerator.RepeatsKey"/>.</remarks>
    /// <returns>A token for <see cref="EndRecord"/>.</returns>
    public static int BeginRecord(
        RecordWriter body, ushort partition, ReadOnlySpan<byte> name, byte tag, ReadOnlySpan<byte> element, bool repeatsKey = false)
    {
        if (repeatsKey && name.Length is > 0 and <= Limits.RepeatedNameBytesMax)
        {
            body.WriteUInt16((ushort)(partition | RepeatedKeyFlag));
        }
        else
        {
            Span<byte> key = body.Reserve(sizeof(ushort) + SizeOfRun(name));
            BinaryPrimitives.WriteUInt16LittleEndian(key, partition);
            WriteRun(key, sizeof(ushort), name);
        }

        Span<byte> address = body.Reserve(1 + SizeOfRun(element));
        address[0] = tag;
        WriteRun(address, 1, element);
        return BeginDelta(body);
    }

    /// <summary>Leaves room for the length of a short delta, which then need not move.</summary>
    /// <returns>A token for <see cref="EndRecord"/>.</returns>
    public static int BeginDelta(RecordWriter body)
    {
        body.WriteByte(0);
        return body.Length - 1;
    }

    /// <summary>Whether a record says what time it was for the writer of its entry.</summary>
    public static bool IsMoment(in RecordEnumerator record, out long unixMilliseconds)
    {
        bool isMoment = record.Tag == ClearTag && record.Element.Length == sizeof(long);
        unixMilliseconds = isMoment ? BinaryPrimitives.ReadInt64LittleEndian(record.Element) : 0;
        return isMoment;
    }

    /// <summary>Puts the length in front of the delta written since <see cref="BeginRecord"/>.</summary>
    public static void EndRecord(RecordWriter body, int token)
    {
        int length = body.Length - token - 1;
        if (length < 0x80)
        {
            body.At(token, 1)[0] = (byte)length;
            return;
        }

        int width = Varints.SizeOf((uint)length);
        body.Reserve(width - 1);
        Span<byte> tail = body.At(token, width + length);
        tail.Slice(1, length).CopyTo(tail[width..]);
        int at = 0;
        Varints.Write(tail, ref at, (uint)length);
    }

    /// <summary>Reads the records of an entry.</summary>
    public static RecordEnumerator Records(ReadOnlySpan<byte> entry) =>
        new(entry[HeaderBytes..], BinaryPrimitives.ReadUInt32LittleEndian(entry[36..]));

    private static int SizeOfRun(ReadOnlySpan<byte> run) => (run.Length < 0x80 ? 1 : Varints.SizeOf((uint)run.Length)) + run.Length;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void WriteRun(Span<byte> to, int at, ReadOnlySpan<byte> run)
    {
        Varints.Write(to, ref at, (uint)run.Length);
        if (!run.IsEmpty)
        {
            run.CopyTo(to[at..]);
        }
    }

    internal ref struct RecordEnumerator(ReadOnlySpan<byte> body, uint count)
    {
        private readonly ReadOnlySpan<byte> _body = body;
        private RecordReader _reader = new(body);
        private uint _left = count;

        public ushort Partition { get; private set; }

        public ReadOnlySpan<byte> Name { get; private set; }

        /// <summary>Whether the record omits its key, so that <see cref="Whole"/> is only valid behind another record of that key.</summary>
        public bool RepeatsKey { get; private set; }

        public byte Tag { get; private set; }

        public ReadOnlySpan<byte> Element { get; private set; }

        public ReadOnlySpan<byte> Delta { get; private set; }

        /// <summary>All bytes of the record.</summary>
        public ReadOnlySpan<byte> Whole { get; private set; }

        /// <summary>Reads the rest of a body. Its first record may repeat the key of this one.</summary>
        public readonly RecordEnumerator ContinueAt(ReadOnlySpan<byte> rest, uint records) => new(rest, records) { Partition = Partition, Name = Name };

        /// <exception cref="RecordFormatException">The body does not decode.</exception>
        public bool MoveNext()
        {
            if (_left == 0)
            {
                return _reader.Remaining == 0 ? false : throw new RecordFormatException("bytes follow the last record");
            }

            _left--;
            int begin = _reader.Position;
            ushort partition = _reader.ReadUInt16();
            RepeatsKey = partition is >= Limits.Partitions and not EveryPartition;
            if (!RepeatsKey)
            {
                Partition = partition;
                Name = _reader.ReadBytes(_reader.ReadLength());
            }
            else if (partition != (Partition | RepeatedKeyFlag) || Name.Length is 0 or > Limits.RepeatedNameBytesMax)
            {
                throw new RecordFormatException("partition out of range");
            }

            Tag = _reader.ReadByte();
            Element = _reader.ReadBytes(_reader.ReadLength());
            Delta = _reader.ReadBytes(_reader.ReadLength());
            Whole = _body[begin.._reader.Position];
            return true;
        }
    }
}
