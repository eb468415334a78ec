using System.Buffers.Binary;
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
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool CanHold(ReadOnlySpan<byte> suffix, in RecordState state) =>
        state is { Cell: null, IsEmpty: false, HasDeadline: false } && (state.Stamp.Value != 0 || IsDerived(state)) &&
        suffix.Length + Math.Max(0, state.Length) <= ElementBytesMax;

    /// <summary>Where the element behind another is, or the end.</summary>
    public static int Next(ReadOnlySpan<byte> block, int at) => Read(block, at).End;

    /// <summary>The suffix of an element.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> SuffixAt(ReadOnlySpan<byte> block, int at)
    {
        Frame frame = Read(block, at);
        return block[frame.Suffix..frame.Content];
    }

    /// <summary>The first word of a suffix, padded with zeros. Suffixes whose prefixes differ are in the order of these.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong PrefixOf(ReadOnlySpan<byte> suffix) =>
        BinaryPrimitives.TryReadUInt64BigEndian(suffix, out ulong word) ? word : (ulong)(ElementNode.NumberOf(suffix) >> 64);

    /// <summary>Orders two suffixes. Most differ in their first word.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) =>
        BinaryPrimitives.TryReadUInt64BigEndian(left, out ulong first) && BinaryPrimitives.TryReadUInt64BigEndian(right, out ulong second) && first != second
            ? (first < second ? -1 : 1)
            : left.SequenceCompareTo(right);

    /// <summary>The marks in the first byte of an element.</summary>
    public static ElementMarks MarksIn(byte first) => (ElementMarks)(first & MarkBits);

    public static void SetMarks(ref byte first, ElementMarks marks) => first = (byte)((first & ~MarkBits) | (byte)marks);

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
        var element = new Element(block, at);
        payload = element.Payload;
        return element.Head;
    }

    /// <summary>The <see cref="RecordState.Inserted"/> of an element.</summary>
    public static Stamp InsertedAt(ReadOnlySpan<byte> block, int at) => new Element(block, at).Inserted;

    /// <summary>Writes a record into the place of another of its form, if it fills that.</summary>
    /// <param name="block">The block.</param>
    /// <param name="at">Where the element is.</param>
    /// <param name="head">The record, with an empty payload.</param>
    /// <param name="payload">The payload, which does not lie in the block.</param>
    /// <returns>False when nothing was written.</returns>
    public static bool TryOverwrite(Span<byte> block, int at, in RecordState head, ReadOnlySpan<byte> payload)
    {
        (Frame frame, Form form, Dot based) = (Read(block, at), FormOf(head), BaseOf(block));
        bool isForeign = head.Origin != based.Origin;
        if ((block[at] & (FormBits | ForeignBit)) != ((int)form | (isForeign ? ForeignBit : 0)))
        {
            return false;
        }

        int spare = frame.End - frame.Content - SizeOfContent(based, form, head) - payload.Length;
        long distance = (long)(head.Stamp.Value - based.Stamp.Value);
        if (spare < 0 || Varints.SizeOfSigned(distance) + spare > Varints.BytesMax)
        {
            return false;
        }

        at = frame.Content;
        Varints.WriteSigned(block, ref at, distance);
        for (; spare > 0; spare--)
        {
            // What is left over is filled with zeros that say nothing.
            block[at - 1] |= 0x80;
            block[at++] = 0;
        }

        WriteRest(block, at, based, form, head, payload);
        return true;
    }

    /// <summary>What a reader is shown of an element; the payload lies in the block.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static ElementValue ValueAt(ReadOnlySpan<byte> block, int at)
    {
        var element = new Element(block, at);
        return ValueOf(element.Payload, element.Dot, element.IsCounter, element.Total);
    }

    /// <summary>The same from the parts of an <see cref="Element"/>.</summary>
    public static ElementValue ValueOf(ReadOnlySpan<byte> payload, Dot dot, bool isCounter, long total) =>
        new(payload, isCounter, new CounterSum((Int128)total), Cell.NoDeadline, isCounter ? default : dot);

    /// <summary>The payload of <see cref="ValueAt"/>.</summary>
    public static ReadOnlySpan<byte> PayloadAt(ReadOnlySpan<byte> block, int at) => new Element(block, at).Payload;

    /// <summary>Encodes the record of an element as the store has it.</summary>
    public static void WriteRecord(ReadOnlySpan<byte> block, int at, RecordWriter writer)
    {
        var element = new Element(block, at);
        if (element.IsCounter)
        {
            element.Head.Write(writer);
        }
        else
        {
            CellCodec.WriteSimple(writer, element.Dot, Cell.NoDeadline, element.Payload, element.Generation);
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
        5 + suffix.Length + sizeof(uint) + (2 * Varints.BytesMax) + (state.IsCounter ? Varints.BytesMax : state.Length);

    /// <summary>What an element would take in a block.</summary>
    public static int SizeOf(ReadOnlySpan<byte> block, ReadOnlySpan<byte> suffix, in RecordState state) =>
        SizeOf(suffix, SizeOfContent(BaseFor(block, state), FormOf(state), state));

    public static int SizeOf(ReadOnlySpan<byte> suffix, int contentLength) =>
        1 + Varints.SizeOf((uint)suffix.Length) + Varints.SizeOf((uint)contentLength) + suffix.Length + contentLength;

    /// <summary>Writes an element whose content only its leaf can read; see <see cref="EncodedElements"/>.</summary>
    public static void PutContent(Span<byte> block, int at, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> content)
    {
        content.CopyTo(block[WriteFrame(block, at, (byte)Form.Derived, suffix, content.Length)..]);
    }

    /// <summary>Writes an element to where a block has room for it.</summary>
    /// <returns>Where it ends.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int Put(Span<byte> block, int at, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        Form form = FormOf(state);
        if (form == Form.Derived)
        {
            return WriteFrame(block, at, (byte)marks, suffix, contentLength: 0);
        }

        Dot based = BaseFor(block, state);
        BinaryPrimitives.WriteUInt64LittleEndian(block, based.Stamp.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(block[StampBytes..], based.Origin.Value);
        int foreign = state.Origin != based.Origin ? ForeignBit : 0;
        at = WriteFrame(block, at, (byte)((int)marks | (int)form | foreign), suffix, SizeOfContent(based, form, state));
        Varints.WriteSigned(block, ref at, (long)(state.Stamp.Value - based.Stamp.Value));
        return WriteRest(block, at, based, form, state, form == Form.Counter ? default : state.Payload.AsSpan(0, state.Length));
    }

    /// <returns>Where the element's content begins.</returns>
    private static int WriteFrame(Span<byte> block, int at, byte marks, ReadOnlySpan<byte> suffix, int contentLength)
    {
        block[at++] = marks;
        Varints.Write(block, ref at, (uint)suffix.Length);
        Varints.Write(block, ref at, (uint)contentLength);
        suffix.CopyTo(block[at..]);
        return at + suffix.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Form FormOf(in RecordState state) =>
        state.IsCounter ? Form.Counter : state.Generation.Value != 0 ? Form.Ordered : IsDerived(state) ? Form.Derived : Form.Value;

    /// <summary>Writes what follows an element's timestamp.</summary>
    /// <returns>Where the element ends.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WriteRest(Span<byte> block, int at, Dot based, Form form, in RecordState state, ReadOnlySpan<byte> payload)
    {
        if (state.Origin != based.Origin)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(block[at..], state.Origin.Value);
            at += sizeof(uint);
        }

        if (form >= Form.Counter)
        {
            Varints.WriteSigned(block, ref at, (long)(state.Generation.Value - based.Stamp.Value));
        }

        if (form == Form.Counter)
        {
            Varints.WriteSigned(block, ref at, state.Total);
        }

        payload.CopyTo(block[at..]);
        return at + payload.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Dot BaseOf(ReadOnlySpan<byte> block) =>
        new(new Stamp(BinaryPrimitives.ReadUInt64LittleEndian(block)), new Origin(BinaryPrimitives.ReadUInt32LittleEndian(block[StampBytes..])));

    /// <summary>The dot of a block once it holds a record.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Dot BaseFor(ReadOnlySpan<byte> block, in RecordState state) => BaseOf(block) is { Stamp.Value: not 0 } based ? based : state.Dot;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int SizeOfContent(Dot based, Form form, in RecordState state)
    {
        if (form == Form.Derived)
        {
            return 0;
        }

        int dot = Varints.SizeOfSigned((long)(state.Stamp.Value - based.Stamp.Value)) + (state.Origin == based.Origin ? 0 : sizeof(uint));
        int generation = form >= Form.Counter ? Varints.SizeOfSigned((long)(state.Generation.Value - based.Stamp.Value)) : 0;
        return dot + generation + (form == Form.Counter ? Varints.SizeOfSigned(state.Total) : state.Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsDerived(in RecordState state) => state is { Length: 0, Stamp.Value: 0, Origin.Value: 0 };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Frame Read(ReadOnlySpan<byte> block, int at)
    {
        (int suffix, int content) = (block[at + 1], block[at + 2]);
        return (suffix | content) <= 0x7F
            ? new Frame(at + 3, at + 3 + suffix, at + 3 + suffix + content)
            : ReadLong(block, at);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Frame ReadLong(ReadOnlySpan<byte> block, int at)
    {
        int suffix = at + 1;
        int suffixLength = (int)Varints.Read(block, ref suffix);
        int contentLength = (int)Varints.Read(block, ref suffix);
        int content = suffix + suffixLength;
        return new Frame(suffix, content, content + contentLength);
    }

    /// <summary>An element in a block, decoded.</summary>
    public readonly ref struct Element
    {
        public readonly ReadOnlySpan<byte> Suffix;
        public readonly ReadOnlySpan<byte> Payload;
        public readonly Dot Dot;
        public readonly Stamp Generation;
        public readonly long Total;
        public readonly bool IsCounter;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public Element(ReadOnlySpan<byte> block, int at)
        {
            (Frame frame, int marks) = (Read(block, at), block[at]);
            var form = (Form)(marks & FormBits);
            Suffix = block[frame.Suffix..frame.Content];
            if (form == Form.Derived)
            {
                return;
            }

            at = frame.Content;
            (Stamp based, Origin origin) = BaseOf(block);
            var stamp = new Stamp(based.Value + (ulong)Varints.ReadSigned(block, ref at));
            if ((marks & ForeignBit) != 0)
            {
                origin = new Origin(BinaryPrimitives.ReadUInt32LittleEndian(block[at..]));
                at += sizeof(uint);
            }

            (Dot, IsCounter) = (new Dot(stamp, origin), form == Form.Counter);
            Generation = form >= Form.Counter ? new Stamp(based.Value + (ulong)Varints.ReadSigned(block, ref at)) : default;
            Total = IsCounter ? Varints.ReadSigned(block, ref at) : 0;
            Payload = block[at..frame.End];
        }

        /// <summary>See <see cref="RecordState.Inserted"/>.</summary>
        public Stamp Inserted => Generation.Value == 0 ? Dot.Stamp : Generation;

        /// <summary>Its record with an empty payload.</summary>
        public RecordState Head
        {
            [MethodImpl(MethodImplOptions.AggressiveInlining)]
            get => IsCounter
                ? RecordState.Counter(Dot, Generation, Total)
                : new RecordState { Payload = [], Stamp = Dot.Stamp, Origin = Dot.Origin, Generation = Generation };
        }
    }

    /// <summary>Where the parts of an element begin, and where it ends.</summary>
    private readonly record struct Frame(int Suffix, int Content, int End);
}
