using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Marekvs.Abstractions.Crdt;

/// <summary>The bytes of a <see cref="Cell"/>, in the journal, in the store and on the wire alike.</summary>
/// <remarks>
/// Canonical bytes, a function of the lattice element; lists sorted by origin; little-endian.
/// <code>
/// flags u8: 0x01 many | 0x02 counters | 0x04 deadlines | 0x08 inserted | 0x10 lives | 0x80 edits
/// one live unmarked dot, no slots, no deadline but its own:
///   flags | stamp u64 | origin u32 | [deadline i64, when 0x04] | [inserted, when 0x08] | payload to the end
/// anything else:
///   flags | n varint | n x { origin u32 | stamp u64 | state u8 | no removal: length varint, payload }    state: DotState
///         | 0x02: version u64 | m varint | m x slot (see CounterSlot)
///         | 0x04: k varint | k x { origin u32 | stamp u64 | deadline i64 }
///         | 0x80: see EditLog
///         | 0x10: see LifeCodec
/// state + 0x80: Added has a Patch in the place of its payload, a live dot the revisions of a PatchedValue behind it
/// state + 0x40: inserted follows the state of a live dot or a final removal
/// state + 0x20: a root follows that, as origin u32 | stamp u64 (see CellRoots)
/// inserted: zigzag varint of (CellDot.Inserted - stamp), not 0
/// </code>
/// A delta has the same form as a state.
/// </remarks>
public static class CellCodec
{
    private const byte ManyFlag = 1;
    private const byte CountersFlag = 2;
    private const byte DeadlinesFlag = 4;
    private const byte InsertedFlag = 8;
    private const byte LivesFlag = 0x10;
    private const byte EditsFlag = 0x80;
    private const byte InsertedState = 0x40;
    private const byte RootState = 0x20;
    private const byte PatchesFlag = 0x80;
    private const byte PatchState = (byte)DotState.Added | PatchesFlag;

    /// <summary>Where the state of the only dot stands in the long form.</summary>
    private const int StateAt = 14;

    /// <summary>Encodes the canonical bytes.</summary>
    /// <param name="cell">The lattice element.</param>
    /// <param name="writer">Where to.</param>
    public static void Write(this Cell cell, RecordWriter writer)
    {
        ArgumentNullException.ThrowIfNull(cell);
        ArgumentNullException.ThrowIfNull(writer);
        if (cell.DotList.Exists(static dot => dot.Paged is not null) || cell.Folded?.Paged is not null)
        {
            cell = cell.WithDots(static dot => dot.Load());
        }

        if (IsSimple(cell))
        {
            long deadline = cell.DeadlineList.Count == 0 ? Cell.NoDeadline : cell.DeadlineList[0].Deadline;
            WriteSimple(writer, cell.DotList[0].Dot, deadline, cell.DotList[0].Payload.Span, cell.DotList[0].Inserted);
            return;
        }

        WriteMany(cell, writer);
    }

    /// <summary>Encodes one live, unmarked dot: the common record, without a <see cref="Cell"/> object.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="dot">The dot.</param>
    /// <param name="deadline">Its deadline, or <see cref="Cell.NoDeadline"/>.</param>
    /// <param name="payload">Its value.</param>
    public static void WriteSimple(RecordWriter writer, Dot dot, long deadline, ReadOnlySpan<byte> payload) =>
        WriteSimple(writer, dot, deadline, payload, Stamp.Zero);

    /// <summary>Encodes the common record of a kind that keeps insertion order.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="dot">The dot.</param>
    /// <param name="deadline">Its deadline, or <see cref="Cell.NoDeadline"/>.</param>
    /// <param name="payload">Its value.</param>
    /// <param name="inserted">See <see cref="CellDot.Inserted"/>.</param>
    public static void WriteSimple(RecordWriter writer, Dot dot, long deadline, ReadOnlySpan<byte> payload, Stamp inserted)
    {
        ArgumentNullException.ThrowIfNull(writer);
        bool hasInserted = Differs(inserted, dot.Stamp);
        Span<byte> head = writer.Reserve(1 + sizeof(ulong) + sizeof(uint));
        head[0] = (byte)((deadline == Cell.NoDeadline ? 0 : DeadlinesFlag) | (hasInserted ? InsertedFlag : 0));
        BinaryPrimitives.WriteUInt64LittleEndian(head[1..], dot.Stamp.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(head[(1 + sizeof(ulong))..], dot.Origin.Value);
        if (deadline != Cell.NoDeadline)
        {
            writer.WriteInt64(deadline);
        }

        if (hasInserted)
        {
            WriteInserted(writer, inserted, dot.Stamp);
        }

        writer.WriteBytes(payload);
    }

    /// <summary>Encodes the delta of a removal of one dot without a <see cref="Cell"/> object.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="dot">The dot.</param>
    public static void WriteDead(RecordWriter writer, Dot dot) => WriteDead(writer, dot, deadline: null);

    /// <summary>Encodes the delta of a removal of one dot and its deadline without a <see cref="Cell"/> object.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="dot">The dot.</param>
    /// <param name="deadline">The write that gave the deadline, or null when there is none.</param>
    public static void WriteDead(RecordWriter writer, Dot dot, Dot? deadline)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteByte((byte)(ManyFlag | (deadline is null ? 0 : DeadlinesFlag)));
        writer.WriteLength(1);
        writer.WriteUInt32(dot.Origin.Value);
        writer.WriteUInt64(dot.Stamp.Value);
        writer.WriteByte((byte)DotState.Dead);
        WriteDeadDeadline(writer, deadline);
    }

    /// <summary>Encodes the delta of a removal of one slot and its deadline without a <see cref="Cell"/> object.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="slot">The slot as it was seen.</param>
    /// <param name="removal">The stamp of the removal.</param>
    /// <param name="deadline">The write that gave the deadline, or null when there is none.</param>
    public static void WriteReset(RecordWriter writer, in CounterSlot slot, Stamp removal, Dot? deadline)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteByte((byte)(ManyFlag | CountersFlag | (deadline is null ? 0 : DeadlinesFlag)));
        writer.WriteLength(0);
        writer.WriteUInt64(removal.Value);
        writer.WriteLength(1);
        slot.Reset().Write(writer);
        WriteDeadDeadline(writer, deadline);
    }

    /// <summary>Encodes the delta of an increment without a <see cref="Cell"/> object.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="slot">The writer's own slot after the increment.</param>
    public static void WriteIncrement(RecordWriter writer, in CounterSlot slot)
    {
        ArgumentNullException.ThrowIfNull(writer);

        // No dots, the version, and one slot.
        Span<byte> head = writer.Reserve(3 + sizeof(ulong));
        (head[0], head[1], head[^1]) = (ManyFlag | CountersFlag, 0, 1);
        BinaryPrimitives.WriteUInt64LittleEndian(head[2..], slot.Updated.Value);
        slot.Write(writer);
    }

    /// <summary>Encodes the delta of one expiry entry without a <see cref="Cell"/> object.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="entry">The writer's own entry.</param>
    public static void WriteExpire(RecordWriter writer, in CellDeadline entry)
    {
        ArgumentNullException.ThrowIfNull(writer);
        bool hasLives = !LifeCodec.IsDefault(entry);
        writer.WriteByte((byte)(ManyFlag | DeadlinesFlag | (hasLives ? LivesFlag : 0)));
        writer.WriteLength(0);
        writer.WriteLength(1);
        writer.WriteUInt32(entry.Origin.Value);
        writer.WriteUInt64(entry.Stamp.Value);
        writer.WriteInt64(entry.Deadline);
        if (hasLives)
        {
            LifeCodec.Write(writer, hiddenThrough: Stamp.Zero, previousEnd: Stamp.Zero, [entry], []);
        }
    }

    /// <summary>Encodes the delta of a patch without a <see cref="Cell"/> object.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="dot">The dot of the value.</param>
    /// <param name="patch">The patch.</param>
    public static void WritePatch(RecordWriter writer, Dot dot, Patch patch)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteByte(ManyFlag);
        writer.WriteLength(1);
        WriteDot(writer, new CellDot(dot.Origin, dot.Stamp, DotState.Added, default) { Patch = patch });
    }

    /// <summary>Whether a record is nothing but one patch.</summary>
    /// <param name="source">The bytes of one record.</param>
    public static bool IsPatch(ReadOnlySpan<byte> source) =>
        source is [ManyFlag, 1, ..] && source.Length > StateAt && source[StateAt] == PatchState;

    /// <summary>Whether a record has edits.</summary>
    /// <param name="source">The bytes of one record.</param>
    public static bool HasEdits(ReadOnlySpan<byte> source) => source is [>= EditsFlag, ..];

    /// <summary>Decodes the common record without a <see cref="Cell"/> object.</summary>
    /// <param name="source">The bytes of one record.</param>
    /// <param name="dot">Its dot.</param>
    /// <param name="deadline">Its deadline, or <see cref="Cell.NoDeadline"/>.</param>
    /// <param name="payload">Its value, within <paramref name="source"/>.</param>
    /// <returns>False when the record needs <see cref="Read"/>.</returns>
    /// <exception cref="RecordFormatException">The bytes are cut short or spell the record in a second way.</exception>
    public static bool TryReadSimple(
        ReadOnlySpan<byte> source, out Dot dot, out long deadline, out ReadOnlySpan<byte> payload) =>
        TryReadSimple(source, out dot, out deadline, out payload, out _);

    /// <summary>Decodes the common record, including its insertion timestamp.</summary>
    /// <param name="source">The bytes of one record.</param>
    /// <param name="dot">Its dot.</param>
    /// <param name="deadline">Its deadline, or <see cref="Cell.NoDeadline"/>.</param>
    /// <param name="payload">Its value, within <paramref name="source"/>.</param>
    /// <param name="inserted">See <see cref="CellDot.Inserted"/>.</param>
    /// <returns>False when the record needs <see cref="Read"/>.</returns>
    /// <exception cref="RecordFormatException">The bytes are truncated or not canonical.</exception>
    public static bool TryReadSimple(
        ReadOnlySpan<byte> source, out Dot dot, out long deadline, out ReadOnlySpan<byte> payload, out Stamp inserted)
    {
        var reader = new RecordReader(source);
        byte flags = reader.ReadByte();
        dot = default;
        deadline = Cell.NoDeadline;
        payload = default;
        inserted = default;
        if ((flags & ~(DeadlinesFlag | InsertedFlag)) != 0)
        {
            return false;
        }

        var stamp = new Stamp(reader.ReadUInt64());
        dot = new Dot(stamp, new Origin(reader.ReadUInt32()));
        if ((flags & DeadlinesFlag) != 0)
        {
            deadline = reader.ReadInt64();
            if (deadline is Cell.NoDeadline or Cell.DeadDeadline)
            {
                throw new RecordFormatException("a record without a deadline says it has one");
            }
        }

        inserted = (flags & InsertedFlag) != 0 ? ReadInserted(ref reader, stamp) : default;
        payload = reader.ReadRest();
        return true;
    }

    /// <summary>Decodes a record; payloads are copied out of the source.</summary>
    /// <param name="source">The bytes of one record.</param>
    /// <returns>The lattice element.</returns>
    /// <exception cref="RecordFormatException">The bytes are not a canonical record.</exception>
    public static Cell Read(ReadOnlySpan<byte> source) => Decode(source, omits: null);

    /// <summary>Decodes a record without copying some of its values. It is for the storage engine.</summary>
    /// <param name="source">The bytes of one record.</param>
    /// <param name="omits">Is asked for each live dot. If it returns true, the dot gets an empty payload and no patches.</param>
    /// <exception cref="RecordFormatException">The record is damaged.</exception>
    public static Cell ReadWithout(ReadOnlySpan<byte> source, Func<CellDot, EncodedPayload, bool> omits) => Decode(source, omits);

    private static Cell Decode(ReadOnlySpan<byte> source, Func<CellDot, EncodedPayload, bool>? omits)
    {
        var cell = new Cell();
        if (TryReadSimple(source, out Dot dot, out long deadline, out ReadOnlySpan<byte> payload, out Stamp inserted))
        {
            var live = new CellDot(dot.Origin, dot.Stamp, DotState.Live, default) { Inserted = inserted };
            bool isOmitted = omits?.Invoke(live, new EncodedPayload(source.Length - payload.Length, payload.Length, isPatched: false)) == true;
            cell.DotList.Capacity = 1;
            cell.DotList.Add(isOmitted ? live : live with { Payload = payload.ToArray() });
            if (deadline != Cell.NoDeadline)
            {
                cell.DeadlineList.Add(new CellDeadline(dot.Origin, dot.Stamp, deadline));
            }

            return cell;
        }

        var reader = new RecordReader(source);
        bool hasLives = ReadMany(cell, ref reader, omits);
        if (omits is null)
        {
            RefuseSecondSpelling(cell, hasLives);
        }

        if (!hasLives)
        {
            LifeCodec.Imply(cell);
        }

        return cell;
    }

    private static bool MayHaveInserted(in CellDot dot) => dot.IsLive || dot.State == DotState.Final;

    private static bool Differs(Stamp inserted, Stamp written) => inserted != Stamp.Zero && inserted != written;

    private static void WriteInserted(RecordWriter writer, Stamp inserted, Stamp written)
    {
        long distance = (long)(inserted.Value - written.Value);
        writer.WriteVarint((ulong)((distance << 1) ^ (distance >> 63)));
    }

    private static Stamp ReadInserted(ref RecordReader reader, Stamp written)
    {
        UInt128 zigzag = reader.ReadVarint();
        var inserted = new Stamp(written.Value + (((ulong)zigzag >> 1) ^ (0 - ((ulong)zigzag & 1))));
        return zigzag <= ulong.MaxValue && Differs(inserted, written)
            ? inserted
            : throw new RecordFormatException("invalid insertion timestamp");
    }

    private static Dot ReadRoot(ref RecordReader reader)
    {
        var origin = new Origin(reader.ReadUInt32());
        var stamp = new Stamp(reader.ReadUInt64());
        return stamp != Stamp.Zero
            ? new Dot(stamp, origin)
            : throw new RecordFormatException("a root has no timestamp");
    }

    private static void WriteDeadDeadline(RecordWriter writer, Dot? deadline)
    {
        if (deadline is { } given)
        {
            writer.WriteLength(1);
            writer.WriteUInt32(given.Origin.Value);
            writer.WriteUInt64(given.Stamp.Value);
            writer.WriteInt64(Cell.DeadDeadline);
        }
    }

    private static void WriteMany(Cell cell, RecordWriter writer)
    {
        int counters = cell.SlotList.Count > 0 ? CountersFlag : 0;
        int deadlines = cell.DeadlineList.Count > 0 ? DeadlinesFlag : 0;
        bool hasLives = LifeCodec.IsNeeded(cell);
        int edits = cell.HasEdits ? EditsFlag : 0;
        writer.WriteByte((byte)(ManyFlag | counters | deadlines | edits | (hasLives ? LivesFlag : 0)));
        writer.WriteLength(cell.DotList.Count);
        foreach (CellDot dot in cell.DotList)
        {
            WriteDot(writer, dot);
        }

        if (cell.SlotList.Count > 0)
        {
            writer.WriteUInt64(cell.Version.Value);
            writer.WriteLength(cell.SlotList.Count);
            foreach (CounterSlot slot in cell.SlotList)
            {
                slot.Write(writer);
            }
        }

        ReadOnlySpan<CellDeadline> entries = CollectionsMarshal.AsSpan(cell.DeadlineList);
        if (!entries.IsEmpty)
        {
            entries = cell.HasOwnDeadlineOnly ? entries[..1] : entries;
            writer.WriteLength(entries.Length);
            foreach (CellDeadline entry in entries)
            {
                writer.WriteUInt32(entry.Origin.Value);
                writer.WriteUInt64(entry.Stamp.Value);
                writer.WriteInt64(entry.Deadline);
            }
        }

        cell.Edits?.Write(writer);
        if (hasLives)
        {
            LifeCodec.Write(writer, cell.HiddenThrough, cell.PreviousEnd, entries, CollectionsMarshal.AsSpan(cell.SlotList));
        }
    }

    private static void WriteDot(RecordWriter writer, in CellDot dot)
    {
        writer.WriteUInt32(dot.Origin.Value);
        writer.WriteUInt64(dot.Stamp.Value);
        bool hasInserted = MayHaveInserted(dot) && Differs(dot.Inserted, dot.Stamp);
        int state = (byte)dot.State | (dot.HasRoot ? RootState : 0);
        writer.WriteByte((byte)(state | (dot.HasPatches ? PatchesFlag : 0) | (hasInserted ? InsertedState : 0)));
        if (hasInserted)
        {
            WriteInserted(writer, dot.Inserted, dot.Stamp);
        }

        if (dot.HasRoot)
        {
            writer.WriteUInt32(dot.Root.Origin.Value);
            writer.WriteUInt64(dot.Root.Stamp.Value);
        }

        if (dot.Patch is not null)
        {
            dot.Patch.Write(writer);
        }
        else if (dot.HasPayload)
        {
            writer.WriteLength(dot.Payload.Length);
            writer.WriteBytes(dot.Payload.Span);
            if (dot.Patched is { } patched)
            {
                ValueBlock.WriteRevisions(writer, patched.Revisions);
            }
        }
    }

    private static CellDot ReadDot(Origin origin, ref RecordReader reader, Func<CellDot, EncodedPayload, bool>? omits)
    {
        var stamp = new Stamp(reader.ReadUInt64());
        byte state = reader.ReadByte();
        bool hasPatches = (state & PatchesFlag) != 0;
        bool hasInserted = (state & InsertedState) != 0;
        var dot = new CellDot(origin, stamp, (DotState)(state & ~(PatchesFlag | InsertedState | RootState)), default)
        {
            Inserted = hasInserted ? ReadInserted(ref reader, stamp) : default,
            Root = (state & RootState) != 0 ? ReadRoot(ref reader) : default,
        };
        if (dot.State > DotState.Added || (hasPatches && !dot.HasPayload) || (hasInserted && !MayHaveInserted(dot)))
        {
            throw new RecordFormatException("unknown dot state");
        }

        if (omits is not null && dot.IsLive)
        {
            RecordReader behind = reader;
            if (omits(dot, EncodedPayload.Skip(ref behind, hasPatches)))
            {
                reader = behind;
                return dot;
            }
        }

        return !dot.HasPayload ? dot
            : state == PatchState ? dot with { Patch = Patch.Read(ref reader) }
            : hasPatches ? dot with { Patched = PatchedValue.Read(reader.ReadBytes(reader.ReadLength()), ref reader) }
            : dot with { Payload = reader.ReadBytes(reader.ReadLength()).ToArray() };
    }

    /// <summary>A list would start with room for four, which doubles the memory of the usual cell. The count is not validated yet.</summary>
    private static int Reserve<T>(List<T> list, int count)
    {
        list.Capacity = Math.Min(count, 16);
        return count;
    }

    /// <returns>Whether it has a <see cref="LifeCodec"/> section.</returns>
    private static bool ReadMany(Cell cell, ref RecordReader reader, Func<CellDot, EncodedPayload, bool>? omits)
    {
        byte flags = reader.ReadByte();
        if ((flags & ~(ManyFlag | CountersFlag | DeadlinesFlag | LivesFlag | EditsFlag)) != 0 || (flags & ManyFlag) == 0)
        {
            throw new RecordFormatException("unknown record flags");
        }

        long previous = -1;
        for (int n = Reserve(cell.DotList, reader.ReadLength()); n > 0; n--)
        {
            cell.DotList.Add(ReadDot(ReadOrigin(ref reader, ref previous), ref reader, omits));
        }

        if ((flags & CountersFlag) != 0)
        {
            cell.Version = new Stamp(reader.ReadUInt64());
            previous = -1;
            for (int n = Reserve(cell.SlotList, ReadCount(ref reader)); n > 0; n--)
            {
                CounterSlot slot = CounterSlot.Read(ref reader);
                if (slot.Origin.Value <= previous)
                {
                    throw new RecordFormatException("record lists are not sorted by origin");
                }

                previous = slot.Origin.Value;
                cell.SlotList.Add(slot);
            }
        }

        if ((flags & DeadlinesFlag) != 0)
        {
            for (int n = Reserve(cell.DeadlineList, ReadCount(ref reader)); n > 0; n--)
            {
                var origin = new Origin(reader.ReadUInt32());
                cell.DeadlineList.Add(new CellDeadline(origin, new Stamp(reader.ReadUInt64()), reader.ReadInt64()));
            }
        }

        if ((flags & EditsFlag) != 0)
        {
            cell.SetEdits(EditLog.Read(ref reader));
        }

        if ((flags & LivesFlag) != 0)
        {
            LifeCodec.Read(ref reader, cell);
        }

        return reader.Remaining == 0
            ? (flags & LivesFlag) != 0
            : throw new RecordFormatException("bytes follow the end of the record");
    }

    /// <summary>Bytes stand for one lattice element and an element for one run of bytes; what a join could never
    /// leave behind, and a simple record written as many, would break digests that compare bytes.</summary>
    private static void RefuseSecondSpelling(Cell cell, bool hasLives)
    {
        if (IsSimple(cell))
        {
            throw new RecordFormatException("a simple record is written in the long form");
        }

        if (hasLives && !LifeCodec.IsNeeded(cell))
        {
            throw new RecordFormatException("a record spells out the lives that it implies");
        }

        CellDeadline? previous = null;
        foreach (CellDeadline entry in cell.DeadlineList)
        {
            if (previous is { } last && (entry.Origin < last.Origin ||
                (entry.Origin == last.Origin && (last.IsCarried || !entry.IsCarried || entry.Stamp <= last.Stamp))))
            {
                throw new RecordFormatException("record lists are not sorted by origin");
            }

            if (cell.FindDot(entry.Origin) is >= 0 and int at && cell.DotList[at] is var dot &&
                (entry.IsCarried ? entry.Stamp <= dot.Stamp : entry.Stamp < dot.Stamp || Cell.IsImplied(entry, dot)))
            {
                throw new RecordFormatException("a deadline stands beside the write that replaced it");
            }

            previous = entry;
        }
    }

    private static int ReadCount(ref RecordReader reader) => reader.ReadLength() is > 0 and int count
        ? count
        : throw new RecordFormatException("a flag announces a list that is empty");

    private static Origin ReadOrigin(ref RecordReader reader, ref long previous)
    {
        uint origin = reader.ReadUInt32();
        if (origin <= previous)
        {
            throw new RecordFormatException("record lists are not sorted by origin");
        }

        previous = origin;
        return new Origin(origin);
    }

    /// <summary>Whether the short form holds it all: one live dot without a mark, no deadline but its own.</summary>
    private static bool IsSimple(Cell cell)
    {
        if (cell.DotList.Count != 1 || cell.SlotList.Count != 0 || cell.HiddenThrough != Stamp.Zero || cell.HasEdits ||
            cell.DotList[0] is not { State: DotState.Live, Patched: null, HasRoot: false })
        {
            return false;
        }

        CellDot dot = cell.DotList[0];
        return cell.DeadlineList.Count switch
        {
            0 => true,
            1 => cell.HasOwnDeadlineOnly && cell.DeadlineList[0].Stamp == dot.Stamp,
            _ => false,
        };
    }
}
