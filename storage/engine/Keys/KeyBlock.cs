using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The layout of a packed key, in memory only.
/// <code>
/// block:     length up to the end of the content u16 | flags u8 | name length u8 | last used, unix seconds, u32
///            | deadline row 4 bits, partition 12 | order of its type u8 | name
///            | under flag 08: deadline i64 | under flag 20: written through, stamp u64 | content
///            | if the store has a row for another deadline: that deadline i64
/// value:     stamp u64 | origin u32 | under flag 08: stamp of the deadline u64 | payload
/// counter:   stamp u64 | origin u32 | under flag 08: stamp of the deadline u64
///            | signed varints: how much older its generation is, total
/// row:       the record as the store has it
/// elements:  under flag 08: BlockRegister | ElementBundle
/// flags:     bits 0 and 1 the kind of content | 04 some element counts, or once did | 08 has a deadline
///            | 10 this node never wrote the key | 20 it wrote later than the content says
///            | 40 used since the hand passed | 80 the rows of its bundle have not been validated
/// </code>
/// </summary>
/// <remarks>One object serves one shard.</remarks>
internal sealed class KeyBlock(KeyTypeCatalog types)
{
    public const int NameBytesMax = byte.MaxValue;

    private const int PartitionBits = 12;
    private const Flags ContentBits = Flags.Counter | Flags.Row;

    private const int FlagsAt = 2;
    private const int NameLengthAt = 3;
    private const int LastUsedAt = 4;
    private const int PartitionAt = 8;
    private const int TypeAt = 10;
    private const int NameAt = 11;

    private const int DotBytes = sizeof(ulong) + sizeof(uint);

    /// <summary>A row, or elements, of the key that <see cref="LengthOf"/> was asked about.</summary>
    private readonly RecordWriter _content = new();
    private int _bundleAt;

    [Flags]
    private enum Flags : byte
    {
        Value = 0x00,
        Counter = 0x01,
        Row = 0x02,
        Elements = 0x03,
        HasCounters = 0x04,
        HasDeadline = 0x08,
        NeverWritten = 0x10,
        WrittenLater = 0x20,
        IsUsed = 0x40,
        IsUnchecked = 0x80,
    }

    /// <summary>What the store's deadline index has for the key.</summary>
    private enum DeadlineRow
    {
        Current,
        None,
        Other,
    }

    /// <summary>The length of a key's block, or 0 when it is too large or too rich.</summary>
    public int LengthOf(KeyEntry entry)
    {
        if (entry.Name.Length > NameBytesMax || !entry.HasContent)
        {
            return 0;
        }

        int content = entry.Value.IsVisible ? LengthOfValue(entry) : LengthOfElements(entry);
        if (content is 0 or > BlockSlabs.BlockBytesMax)
        {
            return 0;
        }

        Flags flags = FlagsOf(entry);
        int length = NameAt + entry.Name.Length + content + (RowOf(entry) == DeadlineRow.Other ? sizeof(long) : 0) +
            ((flags & Flags.HasDeadline) != 0 ? sizeof(long) : 0) +
            ((flags & Flags.WrittenLater) != 0 ? sizeof(ulong) : 0);
        return length <= BlockSlabs.BlockBytesMax ? length : 0;
    }

    /// <summary>Writes the key that <see cref="LengthOf"/> was asked about last.</summary>
    /// <param name="block">Has room for it.</param>
    /// <param name="entry">The key.</param>
    /// <param name="length">The answer.</param>
    /// <param name="typeOrder">The order of the type that it shows.</param>
    public void Write(Span<byte> block, KeyEntry entry, int length, byte typeOrder)
    {
        Flags flags = FlagsOf(entry);
        DeadlineRow row = RowOf(entry);
        if (row == DeadlineRow.Other)
        {
            BinaryPrimitives.WriteInt64LittleEndian(block[(length -= sizeof(long))..], entry.StoredAttention);
        }

        BinaryPrimitives.WriteUInt16LittleEndian(block, (ushort)length);
        block[NameLengthAt] = (byte)entry.Name.Length;
        SetLastUsed(block, entry.LastUsedSeconds);
        WritePartition(block, entry.Partition, row);
        entry.Name.CopyTo(block[NameAt..]);
        (block[FlagsAt], block[TypeAt]) = ((byte)flags, typeOrder);
        Span<byte> rest = block[(NameAt + entry.Name.Length)..length];
        if ((flags & Flags.HasDeadline) != 0)
        {
            WriteUInt64(ref rest, (ulong)entry.Deadline);
        }

        if ((flags & Flags.WrittenLater) != 0)
        {
            WriteUInt64(ref rest, entry.WrittenThrough.Value);
        }

        switch (flags & ContentBits)
        {
            case Flags.Elements or Flags.Row:
                _content.Written.CopyTo(rest);
                break;
            default:
                WriteValue(rest, entry.Value);
                break;
        }
    }

    /// <summary>Reads a key into a new entry of its name.</summary>
    public void Read(ReadOnlySpan<byte> block, KeyEntry entry)
    {
        Flags flags = FlagsIn(block);
        ReadOnlySpan<byte> bundle = default;
        if (HasElements(block))
        {
            bundle = BundleIn(block, out RecordState register);
            entry.Elements = IsDamaged(block)
                ? Collection.Damaged(types, types.TypeOfOrder(TypeIn(block))!, bundle.ToArray(), register)
                : Collection.Bundled(types, ElementBundle.Open(types, bundle), register, HasCounters(block));
        }
        else
        {
            entry.Value = ReadValue(block, out ReadOnlySpan<byte> payload);
            if (IsPlain(block))
            {
                (entry.Value.Payload, entry.Value.Length) = (payload.ToArray(), payload.Length);
            }
        }

        ContentOf(block, out _, out Stamp writtenLater);
        entry.WrittenThrough = (flags & Flags.NeverWritten) != 0 ? Stamp.Zero
            : (flags & Flags.WrittenLater) != 0 ? writtenLater
            : NewestOf(entry, bundle);
        entry.LastUsedSeconds = LastUsedIn(block);
        entry.StoredAttention = StoredDeadlineIn(block);
        entry.IsUsed = true;
    }

    /// <summary>Validates a bundle that came from the store without that.</summary>
    public bool IsDamaged(ReadOnlySpan<byte> block) =>
        (FlagsIn(block) & Flags.IsUnchecked) != 0 && ElementBundle.View(types, BundleIn(block, out _), checksRows: true) is null;

    public static void SetUnchecked(Span<byte> block) => block[FlagsAt] |= (byte)Flags.IsUnchecked;

    /// <summary>The value of a key without elements. A plain one has an empty payload, and its own is in the
    /// block.</summary>
    public static RecordState ReadValue(ReadOnlySpan<byte> block, out ReadOnlySpan<byte> payload)
    {
        Flags flags = FlagsIn(block);
        ReadOnlySpan<byte> content = ContentOf(block, out long deadline, out _);
        payload = default;
        if ((flags & ContentBits) == Flags.Row)
        {
            return RecordState.Read(content);
        }

        var dot = new Dot(new Stamp(ReadUInt64(ref content)), new Origin(ReadUInt32(ref content)));
        Stamp givenAt = deadline == Cell.NoDeadline ? Stamp.Zero : new Stamp(ReadUInt64(ref content));
        if ((flags & ContentBits) == Flags.Counter)
        {
            int at = 0;
            var generation = new Stamp(dot.Stamp.Value - (ulong)PackedElements.ReadSigned(content, ref at));
            var counter = RecordState.Counter(dot, generation, PackedElements.ReadSigned(content, ref at));
            return counter with { Deadline = deadline, DeadlineStamp = givenAt };
        }

        payload = content;
        return new RecordState { Payload = [], Stamp = dot.Stamp, Origin = dot.Origin, Deadline = deadline, DeadlineStamp = givenAt };
    }

    /// <summary>The payload of a plain value in its place.</summary>
    public static Span<byte> PayloadIn(Span<byte> block, int length) =>
        block[..LengthIn(block)][^length..];

    /// <summary>A read-only view of the elements, valid until the reader is used again.</summary>
    public Collection ViewElements(ReadOnlySpan<byte> block, BundleReader reader) =>
        Collection.Bundled(types, new ElementTree(reader.Open(types, BundleIn(block, out RecordState register))), register, HasCounters(block));

    /// <summary>The <see cref="ElementBundle"/> of a key that has elements.</summary>
    public static ReadOnlySpan<byte> BundleIn(ReadOnlySpan<byte> block, out RecordState register)
    {
        ReadOnlySpan<byte> content = ContentOf(block, out long deadline, out _);
        var reader = new RecordReader(content);
        register = deadline == Cell.NoDeadline ? default : BlockRegister.Read(ref reader, deadline);
        return content[reader.Position..];
    }

    /// <summary>The value of a key without elements, encoded as a cell.</summary>
    /// <param name="block">The key.</param>
    /// <param name="buffer">May be overwritten with the result.</param>
    public static ReadOnlySpan<byte> CellIn(ReadOnlySpan<byte> block, RecordWriter buffer)
    {
        if ((FlagsIn(block) & ContentBits) == Flags.Row)
        {
            return ContentOf(block, out _, out _);
        }

        buffer.Clear();
        RecordState value = ReadValue(block, out ReadOnlySpan<byte> payload);
        if (!value.IsCounter && (value.Deadline == Cell.NoDeadline || value.DeadlineStamp == value.Stamp))
        {
            CellCodec.WriteSimple(buffer, value.Dot, value.Deadline, payload);
        }
        else
        {
            (value.IsCounter ? value : value with { Payload = payload.ToArray(), Length = payload.Length }).Write(buffer);
        }

        return buffer.Written;
    }

    /// <summary>See <see cref="Collection.HasCounters"/>.</summary>
    public static bool HasCounters(ReadOnlySpan<byte> block) => (FlagsIn(block) & Flags.HasCounters) != 0;

    /// <summary>Whether it is one plain value, whose payload lies in the block.</summary>
    public static bool IsPlain(ReadOnlySpan<byte> block) => (FlagsIn(block) & ContentBits) == Flags.Value;

    public static bool HasElements(ReadOnlySpan<byte> block) => (FlagsIn(block) & ContentBits) == Flags.Elements;

    public static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> block) => block.Slice(NameAt, block[NameLengthAt]);

    public static ushort PartitionIn(ReadOnlySpan<byte> block) =>
        (ushort)(BinaryPrimitives.ReadUInt16LittleEndian(block[PartitionAt..]) & ((1 << PartitionBits) - 1));

    /// <summary>See <see cref="KeyEntry.StoredAttention"/>.</summary>
    public static long StoredDeadlineIn(ReadOnlySpan<byte> block) =>
        (DeadlineRow)(BinaryPrimitives.ReadUInt16LittleEndian(block[PartitionAt..]) >> PartitionBits) switch
        {
            DeadlineRow.Current => DeadlineIn(block),
            DeadlineRow.Other => BinaryPrimitives.ReadInt64LittleEndian(block[LengthIn(block)..]),
            _ => Cell.NoDeadline,
        };

    public static void SetDeadlineStored(Span<byte> block, bool isStored) =>
        WritePartition(block, PartitionIn(block), isStored ? DeadlineRow.Current : DeadlineRow.None);

    /// <summary>The order of the type that the key shows.</summary>
    public static byte TypeIn(ReadOnlySpan<byte> block) => block[TypeAt];

    public static long DeadlineIn(ReadOnlySpan<byte> block)
    {
        ContentOf(block, out long deadline, out _);
        return deadline;
    }

    public static uint LastUsedIn(ReadOnlySpan<byte> block) =>
        BinaryPrimitives.ReadUInt32LittleEndian(block[LastUsedAt..]);

    public static void SetLastUsed(Span<byte> block, uint seconds) =>
        BinaryPrimitives.WriteUInt32LittleEndian(block[LastUsedAt..], seconds);

    public static bool IsUsed(ReadOnlySpan<byte> block) => (FlagsIn(block) & Flags.IsUsed) != 0;

    public static void SetUsed(Span<byte> block, bool isUsed) =>
        block[FlagsAt] = (byte)(isUsed ? FlagsIn(block) | Flags.IsUsed : FlagsIn(block) & ~Flags.IsUsed);

    private static int LengthIn(ReadOnlySpan<byte> block) => BinaryPrimitives.ReadUInt16LittleEndian(block);

    private static void WritePartition(Span<byte> block, ushort partition, DeadlineRow row) =>
        BinaryPrimitives.WriteUInt16LittleEndian(block[PartitionAt..], (ushort)(((int)row << PartitionBits) | partition));

    private static DeadlineRow RowOf(KeyEntry entry) => entry.StoredAttention == entry.Deadline ? DeadlineRow.Current
        : entry.StoredAttention == Cell.NoDeadline ? DeadlineRow.None
        : DeadlineRow.Other;

    private static Flags FlagsIn(ReadOnlySpan<byte> block) => (Flags)block[FlagsAt];

    private int LengthOfValue(KeyEntry entry)
    {
        ref readonly RecordState value = ref entry.Value;
        if (entry.Elements is { IsBlank: false } || value.Cell?.PendingEdits > 0)
        {
            return 0;
        }

        if (value.Cell is not null)
        {
            _content.Clear();
            value.Write(_content);
            return _content.Length;
        }

        return DotBytes + (value.Deadline == Cell.NoDeadline ? 0 : sizeof(ulong)) +
            (value.IsCounter ? PackedElements.SizeOfSigned(AgeOf(value)) + PackedElements.SizeOfSigned(value.Total) : value.Length);
    }

    private static long AgeOf(in RecordState counter) => (long)(counter.Stamp.Value - counter.Generation.Value);

    private int LengthOfElements(KeyEntry entry)
    {
        if (!entry.Value.IsEmpty || entry.Elements is not { IsSimple: true } elements)
        {
            return 0;
        }

        _content.Clear();
        if (!elements.Register.IsEmpty)
        {
            BlockRegister.Write(_content, elements.Register);
        }

        _bundleAt = _content.Length;
        _content.WriteBytes(BundleWriter.Encode(types, elements.Tree));
        return _content.Length;
    }

    private Flags FlagsOf(KeyEntry entry)
    {
        Flags flags = !entry.Value.IsVisible ? Flags.Elements
            : entry.Value.Cell is not null ? Flags.Row
            : entry.Value.IsCounter ? Flags.Counter
            : Flags.Value;
        return flags |
            (entry.Elements is { HasCounters: true } ? Flags.HasCounters : 0) |
            (entry.Deadline != Cell.NoDeadline ? Flags.HasDeadline : 0) |
            (entry.WrittenThrough == Stamp.Zero ? Flags.NeverWritten
                : entry.Value.Cell is not null || entry.WrittenThrough != NewestOf(entry, entry.Value.IsVisible ? default : _content.Written[_bundleAt..]) ? Flags.WrittenLater
                : 0) |
            (entry.IsUsed ? Flags.IsUsed : 0);
    }

    /// <summary>The newest stamp of what is simple, which is mostly that of the last write here.</summary>
    private static Stamp NewestOf(KeyEntry entry, ReadOnlySpan<byte> bundle) => entry.Value.IsVisible
        ? Stamp.Max(entry.Value.Stamp, entry.Value.DeadlineStamp)
        : Stamp.Max(entry.Elements!.Register.LastDot.Stamp, ElementBundle.NewestIn(bundle));

    private static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> block, out long deadline, out Stamp writtenLater)
    {
        Flags flags = FlagsIn(block);
        ReadOnlySpan<byte> rest = block[(NameAt + block[NameLengthAt])..LengthIn(block)];
        deadline = (flags & Flags.HasDeadline) != 0 ? (long)ReadUInt64(ref rest) : Cell.NoDeadline;
        writtenLater = (flags & Flags.WrittenLater) != 0 ? new Stamp(ReadUInt64(ref rest)) : Stamp.Zero;
        return rest;
    }

    private static void WriteValue(Span<byte> rest, in RecordState value)
    {
        WriteUInt64(ref rest, value.Stamp.Value);
        WriteUInt32(ref rest, value.Origin.Value);
        if (value.Deadline != Cell.NoDeadline)
        {
            WriteUInt64(ref rest, value.DeadlineStamp.Value);
        }

        if (value.IsCounter)
        {
            int at = 0;
            PackedElements.WriteSigned(rest, ref at, AgeOf(value));
            PackedElements.WriteSigned(rest, ref at, value.Total);
        }
        else
        {
            value.Visible.CopyTo(rest);
        }
    }

    private static void WriteUInt64(ref Span<byte> rest, ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(rest, value);
        rest = rest[sizeof(ulong)..];
    }

    private static void WriteUInt32(ref Span<byte> rest, uint value)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(rest, value);
        rest = rest[sizeof(uint)..];
    }

    private static ulong ReadUInt64(ref ReadOnlySpan<byte> rest)
    {
        ulong value = BinaryPrimitives.ReadUInt64LittleEndian(rest);
        rest = rest[sizeof(ulong)..];
        return value;
    }

    private static uint ReadUInt32(ref ReadOnlySpan<byte> rest)
    {
        uint value = BinaryPrimitives.ReadUInt32LittleEndian(rest);
        rest = rest[sizeof(uint)..];
        return value;
    }
}
