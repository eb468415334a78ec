using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The layout of a packed key, in memory only.
/// <code>
/// block:     length up to the end of the content u16 | flags u8 | name length u8 | last used, unix seconds, u32
///            | has rows 1 bit, hot 1, deadline row 2, partition 12 | order of its type u8 | name
///            | under flag 08: deadline i64 | under flag 20: written through, stamp u64 | content
///            | if the store has a row for another deadline: that deadline i64
/// value:     stamp u64 | origin u32 | under flag 08: stamp of the deadline u64 | payload
/// counter:   stamp u64 | origin u32 | under flag 08: stamp of the deadline u64
///            | signed varints: how much older its generation is, total
/// row:       the record as the store has it
/// elements:  under flag 08: BlockRegister | ElementBundle, or: measured bytes u16 | their bundle's u16
///            | ElementCounts | ElementRows
/// flags:     bits 0 and 1 the kind of content | 04 some element counts, or once did | 08 has a deadline
///            | 10 this node never wrote the key | 20 it wrote later than the content says
///            | 40 used since the hand passed | 80 the rows of its bundle have not been validated
/// </code>
/// </summary>
/// <remarks>One object serves one shard.</remarks>
internal sealed class KeyBlock(KeyTypeCatalog types)
{
    public const int NameBytesMax = byte.MaxValue;

    /// <summary>The largest block that does not have rows.</summary>
    public const int CompactBytesMax = 4096;

    /// <summary>Fewer rows are cheap to decode again.</summary>
    private const int HotRowsMin = 16;

    private const int PartitionBits = 12;
    private const int RowsBit = 1 << 15;
    private const int HotBit = 1 << 14;
    private const int MeasureBytes = 2 * sizeof(ushort);
    private const Flags ContentBits = Flags.Counter | Flags.Row;

    private const int FlagsAt = 2;
    private const int NameLengthAt = 3;
    private const int LastUsedAt = 4;
    private const int PartitionAt = 8;
    private const int TypeAt = 10;
    private const int NameAt = 11;

    private const int DotBytes = sizeof(ulong) + sizeof(uint);

    // What Measure has found: the encoded row, bundle or start of the rows; the length up to the end of that; and of the whole block.
    private readonly RecordWriter _content = new();
    private int _contentEnd;
    private int _length;
    private Flags _flags;
    private DeadlineRow _deadlineRow;
    private bool _hasRows;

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

    private int TrailerBytes => _deadlineRow == DeadlineRow.Other ? sizeof(long) : 0;

    /// <summary>Prepares to write a key.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="keepsRows">Whether a collection in the row form stays in it.</param>
    /// <returns>The length of its block; 0 if it is too large or too complex.</returns>
    public int Measure(KeyEntry entry, bool keepsRows)
    {
        bool isValue = entry.Value.IsVisible;
        _hasRows = keepsRows && !isValue && entry.Elements is { Tree.IsPacked: true };
        int content = entry.NameSpan.Length > NameBytesMax ? 0 : isValue ? MeasureValue(entry) : MeasureElements(entry);
        if (content is 0 or > CompactBytesMax)
        {
            return 0;
        }

        long deadline = entry.Deadline;
        _flags |= (deadline != Cell.NoDeadline ? Flags.HasDeadline : 0) | (entry.IsUsed ? Flags.IsUsed : 0) |
            (entry.Elements is { HasCounters: true } ? Flags.HasCounters : 0);
        _deadlineRow = entry.StoredAttention == deadline ? DeadlineRow.Current
            : entry.StoredAttention == Cell.NoDeadline ? DeadlineRow.None
            : DeadlineRow.Other;
        _contentEnd = ContentStart(_flags, entry.NameSpan.Length) + content;
        _length = _contentEnd + TrailerBytes + (_hasRows ? entry.Elements!.Tree.Rows.RoomyLength : 0);
        return _length <= (_hasRows ? BlockSlabs.BlockBytesMax : CompactBytesMax) ? _length : 0;
    }

    /// <summary>Whether the measured key may overwrite its block.</summary>
    public bool Fits(KeyEntry entry, uint block, int size)
    {
        if (!_hasRows || entry.Elements!.Tree.Rows.Region is not { Block: not 0 } region)
        {
            return BlockSlabs.SizeFor(_length) == size;
        }

        return region == (block, _contentEnd, size - TrailerBytes - _contentEnd) && 2 * _length > size;
    }

    /// <summary>Writes the measured key.</summary>
    /// <param name="bytes">The whole block.</param>
    /// <param name="block">Its number.</param>
    /// <param name="entry">The key.</param>
    /// <param name="typeOrder">The order of the type that it shows.</param>
    /// <param name="isRewritten">Whether the key had a block before this write.</param>
    public void Write(Span<byte> bytes, uint block, KeyEntry entry, byte typeOrder, bool isRewritten)
    {
        int length = _hasRows ? bytes.Length - TrailerBytes : _contentEnd;
        if (_deadlineRow == DeadlineRow.Other)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes[length..], entry.StoredAttention);
        }

        ReadOnlySpan<byte> name = entry.NameSpan;
        BinaryPrimitives.WriteUInt16LittleEndian(bytes, (ushort)length);
        (bytes[FlagsAt], bytes[NameLengthAt], bytes[TypeAt]) = ((byte)_flags, (byte)name.Length, typeOrder);
        SetLastUsed(bytes, entry.LastUsedSeconds);
        int form = !_hasRows ? 0 : isRewritten && entry.Elements!.Tree.Count >= HotRowsMin ? RowsBit | HotBit : RowsBit;
        WritePartition(bytes, entry.Partition | form, _deadlineRow);
        name.CopyTo(bytes[NameAt..]);
        Span<byte> rest = bytes[(NameAt + name.Length)..length];
        if ((_flags & Flags.HasDeadline) != 0)
        {
            WriteUInt64(ref rest, (ulong)entry.Deadline);
        }

        if ((_flags & Flags.WrittenLater) != 0)
        {
            WriteUInt64(ref rest, entry.WrittenThrough.Value);
        }

        if ((_flags & ContentBits) < Flags.Row)
        {
            WriteValue(rest, entry.Value);
            return;
        }

        _content.Written.CopyTo(rest);
        if (_hasRows && entry.Elements!.Tree.Rows is var rows)
        {
            if (rows.Region.Block == block)
            {
                rows.Save();
            }
            else
            {
                rows.CopyTo(bytes[_contentEnd..length]);
            }
        }
    }

    /// <summary>Gives an entry the content of its block.</summary>
    /// <param name="block">The bytes of the block.</param>
    /// <param name="blocks">Where it lies.</param>
    /// <param name="into">Has begun with that block.</param>
    /// <param name="isWritten">Whether the key may change. Otherwise a damaged bundle is found only by reading it.</param>
    public void Read(ReadOnlySpan<byte> block, BlockSlabs blocks, BlockEntry into, bool isWritten)
    {
        KeyEntry entry = into.Entry;
        entry.LastUsedSeconds = LastUsedIn(block);
        if (!HasElements(block))
        {
            ReadValue(block, ref entry.Value, out ReadOnlySpan<byte> payload);
            if (IsPlain(block))
            {
                (entry.Value.Payload, entry.Value.Length) = (into.TakeRoom(payload.Length), payload.Length);
                payload.CopyTo(entry.Value.Payload);
            }

            return;
        }

        ReadElements(block, blocks, into, isWritten);
    }

    /// <summary>Adds what only a write needs to an entry that was read from a block.</summary>
    public static void ReadHistory(ReadOnlySpan<byte> block, KeyEntry entry)
    {
        Flags flags = FlagsIn(block);
        ContentOf(block, out long deadline, out Stamp writtenLater);
        entry.WrittenThrough = (flags & Flags.NeverWritten) != 0 ? Stamp.Zero
            : (flags & Flags.WrittenLater) != 0 ? writtenLater
            : NewestOf(entry, HasElements(block) ? BundleIn(block) : default);
        entry.StoredAttention = StoredDeadlineIn(block, deadline);
        entry.IsUsed = (flags & Flags.IsUsed) != 0;
    }

    /// <summary>Validates a bundle that came from the store without that.</summary>
    public bool IsDamaged(ReadOnlySpan<byte> block) =>
        (FlagsIn(block) & Flags.IsUnchecked) != 0 && ElementBundle.View(types, BundleIn(block), checksRows: true) is null;

    public static void SetUnchecked(Span<byte> block) => block[FlagsAt] |= (byte)Flags.IsUnchecked;

    /// <summary>The value of a key without elements. A plain one has an empty payload, and its own is in the
    /// block.</summary>
    public static RecordState ReadValue(ReadOnlySpan<byte> block, out ReadOnlySpan<byte> payload)
    {
        RecordState value = default;
        ReadValue(block, ref value, out payload);
        value.Payload ??= IsPlain(block) ? [] : null;
        return value;
    }

    /// <summary>The payload of a plain value in its place.</summary>
    public static Span<byte> PayloadIn(Span<byte> block, int length) =>
        block[..LengthIn(block)][^length..];

    /// <summary>The <see cref="ElementBundle"/> of a key that has elements, unless it <see cref="HasRows"/>.</summary>
    public static ReadOnlySpan<byte> BundleIn(ReadOnlySpan<byte> block, out RecordState register)
    {
        ReadOnlySpan<byte> content = ContentOf(block, out long deadline, out _);
        var reader = new RecordReader(content);
        register = deadline == Cell.NoDeadline ? default : BlockRegister.Read(ref reader, deadline);
        return content[reader.Position..];
    }

    /// <inheritdoc cref="BundleIn(ReadOnlySpan{byte}, out RecordState)"/>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static ReadOnlySpan<byte> BundleIn(ReadOnlySpan<byte> block) => BundleIn(block, out _);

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

    /// <summary>Whether its elements are <see cref="ElementRows"/>. Such a key is dirty, or one of the <see cref="HotRows"/>.</summary>
    public static bool HasRows(ReadOnlySpan<byte> block) => (FormIn(block) & RowsBit) != 0;

    /// <summary>Whether it has many rows that several writes have changed.</summary>
    public static bool IsHot(ReadOnlySpan<byte> block) => (FormIn(block) & HotBit) != 0;

    public static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> block) => block.Slice(NameAt, block[NameLengthAt]);

    public static ushort PartitionIn(ReadOnlySpan<byte> block) =>
        (ushort)(BinaryPrimitives.ReadUInt16LittleEndian(block[PartitionAt..]) & ((1 << PartitionBits) - 1));

    /// <summary>See <see cref="KeyEntry.StoredAttention"/>.</summary>
    public static long StoredDeadlineIn(ReadOnlySpan<byte> block) => StoredDeadlineIn(block, DeadlineIn(block));

    public static void SetDeadlineStored(Span<byte> block, bool isStored) =>
        WritePartition(block, PartitionIn(block) | FormIn(block), isStored ? DeadlineRow.Current : DeadlineRow.None);

    /// <summary>The order of the type that the key shows.</summary>
    public static byte TypeIn(ReadOnlySpan<byte> block) => block[TypeAt];

    public static long DeadlineIn(ReadOnlySpan<byte> block) =>
        (FlagsIn(block) & Flags.HasDeadline) == 0 ? Cell.NoDeadline : BinaryPrimitives.ReadInt64LittleEndian(block[(NameAt + block[NameLengthAt])..]);

    public static uint LastUsedIn(ReadOnlySpan<byte> block) =>
        BinaryPrimitives.ReadUInt32LittleEndian(block[LastUsedAt..]);

    public static void SetLastUsed(Span<byte> block, uint seconds) =>
        BinaryPrimitives.WriteUInt32LittleEndian(block[LastUsedAt..], seconds);

    public static bool IsUsed(ReadOnlySpan<byte> block) => (FlagsIn(block) & Flags.IsUsed) != 0;

    public static void SetUsed(Span<byte> block, bool isUsed) =>
        block[FlagsAt] = (byte)(isUsed ? FlagsIn(block) | Flags.IsUsed : FlagsIn(block) & ~Flags.IsUsed);

    private static int LengthIn(ReadOnlySpan<byte> block) => BinaryPrimitives.ReadUInt16LittleEndian(block);

    private static int FormIn(ReadOnlySpan<byte> block) => BinaryPrimitives.ReadUInt16LittleEndian(block[PartitionAt..]) & (RowsBit | HotBit);

    private static void WritePartition(Span<byte> block, int partition, DeadlineRow row) =>
        BinaryPrimitives.WriteUInt16LittleEndian(block[PartitionAt..], (ushort)(((int)row << PartitionBits) | partition));

    private static long StoredDeadlineIn(ReadOnlySpan<byte> block, long deadline) =>
        (DeadlineRow)((BinaryPrimitives.ReadUInt16LittleEndian(block[PartitionAt..]) & ~(RowsBit | HotBit)) >> PartitionBits) switch
        {
            DeadlineRow.Current => deadline,
            DeadlineRow.Other => BinaryPrimitives.ReadInt64LittleEndian(block[LengthIn(block)..]),
            _ => Cell.NoDeadline,
        };

    private static Flags FlagsIn(ReadOnlySpan<byte> block) => (Flags)block[FlagsAt];

    private static int ContentStart(Flags flags, int nameLength) =>
        NameAt + nameLength + ((flags & Flags.HasDeadline) != 0 ? sizeof(long) : 0) + ((flags & Flags.WrittenLater) != 0 ? sizeof(ulong) : 0);

    /// <summary>Fills an empty record. A plain value gets no payload.</summary>
    private static void ReadValue(ReadOnlySpan<byte> block, scoped ref RecordState value, out ReadOnlySpan<byte> payload)
    {
        Flags kind = FlagsIn(block) & ContentBits;
        ReadOnlySpan<byte> content = ContentOf(block, out long deadline, out _);
        payload = default;
        if (kind == Flags.Row)
        {
            ReadRow(content, out value);
            return;
        }

        (value.Stamp, value.Origin, value.Deadline) = (new Stamp(ReadUInt64(ref content)), new Origin(ReadUInt32(ref content)), deadline);
        value.DeadlineStamp = deadline == Cell.NoDeadline ? Stamp.Zero : new Stamp(ReadUInt64(ref content));
        if (kind == Flags.Value)
        {
            payload = content;
            return;
        }

        int at = 0;
        var generation = new Stamp(value.Stamp.Value - (ulong)Varints.ReadSigned(content, ref at));
        value.SetCounter(generation, Varints.ReadSigned(content, ref at));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void ReadRow(ReadOnlySpan<byte> content, out RecordState value) => value = RecordState.Read(content);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void ReadElements(ReadOnlySpan<byte> block, BlockSlabs blocks, BlockEntry into, bool isWritten)
    {
        KeyEntry entry = into.Entry;
        ReadOnlySpan<byte> content = BundleIn(block, out RecordState register);
        if (isWritten && IsDamaged(block))
        {
            entry.Elements = Collection.Damaged(types, types.TypeOfOrder(TypeIn(block))!, content.ToArray(), register);
            return;
        }

        Collection elements = entry.Elements = into.TakeElements(isWritten);
        ReadOnlySpan<byte> counts = [];
        if (HasRows(block))
        {
            elements.Tree.Measured = (BinaryPrimitives.ReadUInt16LittleEndian(content), BinaryPrimitives.ReadUInt16LittleEndian(content[sizeof(ushort)..]));
            counts = content[MeasureBytes..];
            int length = counts.Length - ElementCounts.LengthIn(counts);
            elements.Tree.Open(blocks, into.Block, LengthIn(block) - length, length);
        }
        else
        {
            elements.Tree.Open(into.Reader.Open(types, content));
        }

        elements.BeginBundled(register, HasCounters(block), counts);
    }

    private int MeasureValue(KeyEntry entry)
    {
        ref readonly RecordState value = ref entry.Value;
        if (entry.Elements is { IsBlank: false } || value.Cell?.PendingEdits > 0)
        {
            return 0;
        }

        if (value.Cell is not null)
        {
            _flags = Flags.Row | HistoryOf(entry, newest: default);
            _content.Clear();
            value.Write(_content);
            return _content.Length;
        }

        _flags = (value.IsCounter ? Flags.Counter : Flags.Value) | HistoryOf(entry, NewestOf(entry, bundle: default));
        return DotBytes + (value.Deadline == Cell.NoDeadline ? 0 : sizeof(ulong)) +
            (value.IsCounter ? Varints.SizeOfSigned(AgeOf(value)) + Varints.SizeOfSigned(value.Total) : value.Length);
    }

    private static long AgeOf(in RecordState counter) => (long)(counter.Stamp.Value - counter.Generation.Value);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private int MeasureElements(KeyEntry entry)
    {
        if (!entry.Value.IsEmpty || entry.Elements is not { IsSimple: true, HasContent: true } elements)
        {
            return 0;
        }

        _content.Clear();
        if (!elements.Register.IsEmpty)
        {
            BlockRegister.Write(_content, elements.Register);
        }

        if (_hasRows)
        {
            _flags = Flags.Elements | HistoryOf(entry, newest: default);
            _content.WriteUInt16((ushort)elements.Tree.Measured.Tree);
            _content.WriteUInt16((ushort)elements.Tree.Measured.Bundle);
            elements.Counts.Write(_content);
            return _content.Length;
        }

        ReadOnlySpan<byte> bundle = BundleWriter.Encode(types, elements.Tree);
        _flags = Flags.Elements | HistoryOf(entry, NewestOf(entry, bundle));
        _content.WriteBytes(bundle);
        return _content.Length;
    }

    /// <summary>How <see cref="KeyEntry.WrittenThrough"/> is encoded, given the stamp that the content implies.</summary>
    private static Flags HistoryOf(KeyEntry entry, Stamp newest) =>
        entry.WrittenThrough == Stamp.Zero ? Flags.NeverWritten : entry.WrittenThrough != newest ? Flags.WrittenLater : 0;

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
            Varints.WriteSigned(rest, ref at, AgeOf(value));
            Varints.WriteSigned(rest, ref at, value.Total);
        }
        else
        {
            value.Visible.CopyTo(rest);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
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

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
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
