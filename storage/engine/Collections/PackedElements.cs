using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The encoding of elements in <see cref="ElementRows"/> and in an <see cref="ElementLeaf"/>. As objects, five fields of a session would
/// take ten times as much, and the garbage collector would have to look at each.
/// <code>
/// block:    stamp u64 | origin u32 | elements
/// element:  marks u8 | suffix length varint | content length varint | suffix | content
/// marks:    bits 0 to 3 ElementMarks, bits 4 and 5 the form, bit 6 another origin than the block's
/// content:  derived  nothing
///           value    dot | payload
///           counter  dot | generation, signed varint of its distance to the block's stamp | total signed varint
///           ordered  dot | insertion timestamp, as a generation | payload
/// dot:      signed varint of the stamp's distance to the block's | origin u32 under bit 6
/// </code>
/// The stamp and the origin of a block are those of the first dot that came in; they are zero before. So what one node
/// wrote within a short time takes a few bytes an element.
/// </summary>
internal static class PackedElements
{
    /// <summary>Bytes that the suffix and the payload of an element may have together.</summary>
    public const int ElementBytesMax = 512;

    /// <summary>Where the first element of a block can be.</summary>
    public const int First = HeaderBytes;

    private const int StampBytes = sizeof(ulong);
    private const int HeaderBytes = StampBytes + sizeof(uint);
    private const int VarintBytesMax = 10;

    private const int MarkBits = 0x0F;
    private const int FormBits = 0x30;
    private const int ForeignBit = 0x40;

    private enum Form : byte
    {
        Derived = 0x00,
        Value = 0x10,
        Counter = 0x20,
        Ordered = 0x30,
    }

    /// <summary>A block without elements.</summary>
    public static byte[] Empty { get; } = new byte[HeaderBytes];

    /// <summary>Whether a record is simple enough: one live dot without a deadline, a counter of one
    /// origin, or derived.</summary>
    public static bool CanHold(ReadOnlySpan<byte> suffix, in RecordState state) =>
        state.Cell is null && !state.IsEmpty && state.Deadline == Cell.NoDeadline &&
        (IsDerived(state) || state.Stamp != Stamp.Zero) &&
        suffix.Length + Math.Max(0, state.Length) <= ElementBytesMax;

    /// <summary>Where the element behind another is, or the end.</summary>
    public static int Next(ReadOnlySpan<byte> block, int at) => Read(block, at).End;

    /// <summary>The suffix of an element.</summary>
    public static ReadOnlySpan<byte> SuffixAt(ReadOnlySpan<byte> block, int at)
    {
        Frame frame = Read(block, at);
        return block[frame.Suffix..frame.Content];
    }

    public static ElementMarks MarksAt(ReadOnlySpan<byte> block, int at) => (ElementMarks)(block[at] & MarkBits);

    public static void SetMarks(Span<byte> block, int at, ElementMarks marks) =>
        block[at] = (byte)((block[at] & ~MarkBits) | (byte)marks);

    /// <summary>What an element has besides its suffix.</summary>
    public static ReadOnlySpan<byte> ContentAt(ReadOnlySpan<byte> block, int at)
    {
        Frame frame = Read(block, at);
        return block[frame.Content..frame.End];
    }

    /// <summary>The record of an element; its payload is a copy.</summary>
    public static RecordState StateAt(ReadOnlySpan<byte> block, int at) => WithCopy(HeadAt(block, at, out ReadOnlySpan<byte> payload), payload);

    /// <summary>Completes a record that has an empty payload with a copy of its own.</summary>
    public static RecordState WithCopy(RecordState state, ReadOnlySpan<byte> payload)
    {
        if (payload.Length > 0)
        {
            (state.Payload, state.Length) = (payload.ToArray(), payload.Length);
        }

        return state;
    }

    /// <summary>The record of an element with an empty payload, and the payload in the block.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static RecordState HeadAt(ReadOnlySpan<byte> block, int at, out ReadOnlySpan<byte> payload)
    {
        Form form = Open(block, at, out Dot dot, out Stamp generation, out ReadOnlySpan<byte> content);
        payload = form == Form.Counter ? default : content;
        return form == Form.Counter
            ? ReadCounter(dot, generation, content)
            : new RecordState { Payload = [], Stamp = dot.Stamp, Origin = dot.Origin, Generation = generation };
    }

    /// <summary>The <see cref="RecordState.Inserted"/> of an element.</summary>
    public static Stamp InsertedAt(ReadOnlySpan<byte> block, int at)
    {
        Open(block, at, out Dot dot, out Stamp generation, out _);
        return generation == Stamp.Zero ? dot.Stamp : generation;
    }

    /// <summary>Writes a record into the place of another of its origin, if it fills that.</summary>
    /// <param name="block">The block.</param>
    /// <param name="at">Where the element is.</param>
    /// <param name="head">The record, with an empty payload.</param>
    /// <param name="payload">The payload, which does not lie in the block.</param>
    /// <returns>False when nothing was written.</returns>
    public static bool TryOverwrite(Span<byte> block, int at, in RecordState head, ReadOnlySpan<byte> payload)
    {
        Form form = Open(block, at, out Dot dot, out _, out _);
        if (form != FormOf(head) || dot.Origin != head.Origin)
        {
            return false;
        }

        ulong based = BinaryPrimitives.ReadUInt64LittleEndian(block);
        Span<byte> facts = stackalloc byte[2 * VarintBytesMax];
        int factsLength = 0;
        WriteNumbers(facts, ref factsLength, form, based, head);
        Frame frame = Read(block, at);
        int originLength = (block[at] & ForeignBit) != 0 ? sizeof(uint) : 0;
        int room = frame.End - frame.Content - originLength - factsLength - payload.Length;
        Span<byte> distance = stackalloc byte[VarintBytesMax];
        int length = 0;
        WriteSigned(distance, ref length, (long)(head.Stamp.Value - based));
        if (length > room || room > VarintBytesMax)
        {
            return false;
        }

        while (length < room)
        {
            // What is left over is filled with zeros that say nothing.
            distance[length - 1] |= 0x80;
            distance[length++] = 0;
        }

        Span<byte> rest = block[frame.Content..];
        Append(ref rest, distance[..length]);
        if (originLength > 0)
        {
            // The distance may have another length than before.
            BinaryPrimitives.WriteUInt32LittleEndian(rest, head.Origin.Value);
            rest = rest[originLength..];
        }

        Append(ref rest, facts[..factsLength]);
        Append(ref rest, payload);
        return true;
    }

    /// <summary>What a reader is shown of an element; the payload lies in the block.</summary>
    public static ElementValue ValueAt(ReadOnlySpan<byte> block, int at)
    {
        Form form = Open(block, at, out Dot dot, out Stamp generation, out ReadOnlySpan<byte> content);
        return form == Form.Counter
            ? ReadCounter(dot, generation, content).ToValue()
            : new ElementValue(content, hasCounter: false, default, Cell.NoDeadline, dot);
    }

    /// <summary>Encodes the record of an element as the store has it.</summary>
    public static void WriteRecord(ReadOnlySpan<byte> block, int at, RecordWriter writer)
    {
        if (Open(block, at, out Dot dot, out Stamp generation, out ReadOnlySpan<byte> content) == Form.Counter)
        {
            ReadCounter(dot, generation, content).Write(writer);
        }
        else
        {
            CellCodec.WriteSimple(writer, dot, Cell.NoDeadline, content, generation);
        }
    }

    /// <summary>Writes a block that has one element of another.</summary>
    public static void CopyAlone(ReadOnlySpan<byte> block, int at, RecordWriter writer)
    {
        writer.WriteBytes(block[..HeaderBytes]);
        writer.WriteBytes(block[at..Next(block, at)]);
    }

    /// <summary>An upper bound of <see cref="SizeOf(ReadOnlySpan{byte}, ReadOnlySpan{byte}, in RecordState)"/> for any block.</summary>
    public static int SizeAtMost(ReadOnlySpan<byte> suffix, in RecordState state) =>
        5 + suffix.Length + sizeof(uint) + (2 * VarintBytesMax) + (state.IsCounter ? VarintBytesMax : state.Length);

    /// <summary>What an element would take in a block.</summary>
    public static int SizeOf(ReadOnlySpan<byte> block, ReadOnlySpan<byte> suffix, in RecordState state) =>
        SizeOf(suffix, SizeOfContent(BaseFor(block, state), state));

    public static int SizeOf(ReadOnlySpan<byte> suffix, int contentLength) =>
        1 + SizeOfVarint((ulong)suffix.Length) + SizeOfVarint((ulong)contentLength) + suffix.Length + contentLength;

    /// <summary>Writes an element whose content only its leaf can read; see <see cref="EncodedElements"/>.</summary>
    public static void PutContent(Span<byte> block, int at, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> content)
    {
        WriteFrame(block, ref at, (byte)Form.Derived, suffix, content.Length);
        content.CopyTo(block[at..]);
    }

    /// <summary>Writes an element to where a block has room for it.</summary>
    /// <returns>Where it ends.</returns>
    public static int Put(Span<byte> block, int at, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        Dot based = BaseFor(block, state);
        BinaryPrimitives.WriteUInt64LittleEndian(block, based.Stamp.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(block[StampBytes..], based.Origin.Value);
        Form form = FormOf(state);
        bool isForeign = form != Form.Derived && state.Origin != based.Origin;
        WriteFrame(block, ref at, (byte)((byte)marks | (byte)form | (isForeign ? ForeignBit : 0)), suffix, SizeOfContent(based, state));
        if (form == Form.Derived)
        {
            return at;
        }

        WriteSigned(block, ref at, (long)(state.Stamp.Value - based.Stamp.Value));
        if (isForeign)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(block[at..], state.Origin.Value);
            at += sizeof(uint);
        }

        WriteNumbers(block, ref at, form, based.Stamp.Value, state);
        state.Visible.CopyTo(block[at..]);
        return at + state.Visible.Length;
    }

    /// <summary>Writes what precedes an element's content.</summary>
    private static void WriteFrame(Span<byte> block, ref int at, byte marks, ReadOnlySpan<byte> suffix, int contentLength)
    {
        block[at++] = marks;
        WriteVarint(block, ref at, (ulong)suffix.Length);
        WriteVarint(block, ref at, (ulong)contentLength);
        suffix.CopyTo(block[at..]);
        at += suffix.Length;
    }

    private static Form FormOf(in RecordState state) =>
        state.IsCounter ? Form.Counter : state.Generation != Stamp.Zero ? Form.Ordered : IsDerived(state) ? Form.Derived : Form.Value;

    /// <summary>Writes what lies between the dot and the payload.</summary>
    private static void WriteNumbers(Span<byte> to, ref int at, Form form, ulong based, in RecordState state)
    {
        if (form >= Form.Counter)
        {
            WriteSigned(to, ref at, (long)(state.Generation.Value - based));
        }

        if (form == Form.Counter)
        {
            WriteSigned(to, ref at, state.Total);
        }
    }

    /// <summary>The dot of a block once it holds a record.</summary>
    private static Dot BaseFor(ReadOnlySpan<byte> block, in RecordState state) =>
        BinaryPrimitives.ReadUInt64LittleEndian(block) is not 0 and ulong stamp
            ? new Dot(new Stamp(stamp), new Origin(BinaryPrimitives.ReadUInt32LittleEndian(block[StampBytes..])))
            : state.Dot;

    private static int SizeOfContent(Dot based, in RecordState state)
    {
        if (FormOf(state) == Form.Derived)
        {
            return 0;
        }

        int dot = SizeOfSigned((long)(state.Stamp.Value - based.Stamp.Value)) +
            (state.Origin == based.Origin ? 0 : sizeof(uint));
        int generation = FormOf(state) >= Form.Counter ? SizeOfSigned((long)(state.Generation.Value - based.Stamp.Value)) : 0;
        return dot + generation + (state.IsCounter ? SizeOfSigned(state.Total) : state.Length);
    }

    public static int SizeOfSigned(long value) => SizeOfVarint(ZigZag(value));

    private static int SizeOfVarint(ulong value) => (BitOperations.Log2(value) / 7) + 1;

    private static ulong ZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    private static bool IsDerived(in RecordState state) => state is { Length: 0 } && state.Dot == default;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Frame Read(ReadOnlySpan<byte> block, int at)
    {
        (int suffix, int content) = (block[at + 1], block[at + 2]);
        return (suffix | content) <= 0x7F
            ? new Frame(at + 3, at + 3 + suffix, at + 3 + suffix + content)
            : ReadLong(block, at);
    }

    private static Frame ReadLong(ReadOnlySpan<byte> block, int at)
    {
        int suffix = at + 1;
        int suffixLength = (int)ReadVarint(block, ref suffix);
        int contentLength = (int)ReadVarint(block, ref suffix);
        int content = suffix + suffixLength;
        return new Frame(suffix, content, content + contentLength);
    }

    private static Form Open(ReadOnlySpan<byte> block, int at, out Dot dot, out Stamp generation, out ReadOnlySpan<byte> content)
    {
        Frame frame = Read(block, at);
        content = block[frame.Content..frame.End];
        var form = (Form)(block[at] & FormBits);
        if (form == Form.Derived)
        {
            (dot, generation) = (default, default);
            return form;
        }

        int read = 0;
        var stamp = new Stamp(BinaryPrimitives.ReadUInt64LittleEndian(block) + (ulong)ReadSigned(content, ref read));
        uint origin = BinaryPrimitives.ReadUInt32LittleEndian(block[StampBytes..]);
        if ((block[at] & ForeignBit) != 0)
        {
            origin = BinaryPrimitives.ReadUInt32LittleEndian(content[read..]);
            read += sizeof(uint);
        }

        dot = new Dot(stamp, new Origin(origin));
        generation = form >= Form.Counter
            ? new Stamp(BinaryPrimitives.ReadUInt64LittleEndian(block) + (ulong)ReadSigned(content, ref read))
            : default;
        content = content[read..];
        return form;
    }

    private static RecordState ReadCounter(Dot dot, Stamp generation, ReadOnlySpan<byte> content)
    {
        int read = 0;
        return RecordState.Counter(dot, generation, ReadSigned(content, ref read));
    }

    private static void Append(ref Span<byte> to, scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(to);
        to = to[bytes.Length..];
    }

    public static void WriteSigned(Span<byte> to, ref int at, long value) => WriteVarint(to, ref at, ZigZag(value));

    public static long ReadSigned(ReadOnlySpan<byte> from, ref int at)
    {
        ulong value = ReadVarint(from, ref at);
        return (long)(value >> 1) ^ -(long)(value & 1);
    }

    private static void WriteVarint(Span<byte> to, ref int at, ulong value)
    {
        for (; value > 0x7F; value >>= 7)
        {
            to[at++] = (byte)(value | 0x80);
        }

        to[at++] = (byte)value;
    }

    public static ulong ReadVarint(ReadOnlySpan<byte> from, ref int at)
    {
        ulong value = from[at++];
        if (value <= 0x7F)
        {
            return value;
        }

        value &= 0x7F;
        for (int shift = 7; ; shift += 7)
        {
            byte next = from[at++];
            value |= (ulong)(next & 0x7F) << shift;
            if (next <= 0x7F)
            {
                return value;
            }
        }
    }

    /// <summary>Where the parts of an element begin, and where it ends.</summary>
    private readonly record struct Frame(int Suffix, int Content, int End);
}
