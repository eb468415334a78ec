using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// One record in memory. The common ones are held in the fields: a single live, unmarked dot, or a counter that one origin
/// alone has written, in 64 bits, each with at most one deadline of the same origin; and a deadline without a value, the
/// time to live of a collection. Anything richer is a <see cref="Cell"/>, and the fields then mirror what a reader sees.
/// </summary>
internal struct RecordState
{
    /// <summary>The visible payload in its first <see cref="Length"/> bytes; null when nothing or only a counter is
    /// visible. Owned by this record, or by its <see cref="Patched"/>: a shorter or equal value may be written into that
    /// of a plain one in place. It is empty if the value is <see cref="Paged"/>, and <see cref="Visible"/> then throws.
    /// It is also empty if the value is <see cref="Edited"/>, whose <see cref="Length"/> is an estimate.</summary>
    public byte[]? Payload;

    /// <summary>Bytes of <see cref="Payload"/> in use; <see cref="CounterLength"/> marks a counter in the fields,
    /// <see cref="DeadlineLength"/> a deadline.</summary>
    public int Length;

    private const int CounterLength = -1;
    private const int DeadlineLength = -2;

    /// <summary>The memory of a pending edit and of its evaluation, besides two copies of its bytes.</summary>
    private const int PendingEditCost = 320;

    /// <summary>Who wrote the visible payload; see <see cref="Cell.FirstWrite"/> if it has edits.</summary>
    public Origin Origin;

    /// <summary>When. Of a deadline, when its origin last carried it, or zero.</summary>
    public Stamp Stamp;

    /// <summary>The total of a counter in the fields, whose newest update is <see cref="Stamp"/>.</summary>
    public long Total;

    /// <summary>Its first. Of a plain value, <see cref="CellDot.Inserted"/>; of a deadline, <see cref="CellDeadline.Since"/> or zero.</summary>
    public Stamp Generation;

    // The effective deadline plus one, so that a default record has none.
    private long _deadline;

    /// <summary>The stamp of the deadline's register entry, when the fields hold the whole record.</summary>
    public Stamp DeadlineStamp;

    /// <summary>The whole lattice element when the fields cannot hold it.</summary>
    public Cell? Cell;

    /// <summary>A derived record: it is there, and that is all it says.</summary>
    public static RecordState Derived { get; } = new() { Payload = [] };

    /// <summary>The effective deadline, or <see cref="Cell.NoDeadline"/>.</summary>
    public long Deadline
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        readonly get => _deadline == 0 ? Cell.NoDeadline : _deadline - 1;
        set => _deadline = value == Cell.NoDeadline ? 0 : value + 1;
    }

    public readonly bool HasDeadline => _deadline != 0;

    public readonly bool IsEmpty => Payload is null && Cell is null && Length >= 0;

    public readonly bool IsVisible => Payload is not null || IsCounter || Cell is { HasCounter: true };

    /// <summary>Whether it holds something that no reader sees, and that can be forgotten later.</summary>
    public readonly bool IsTombstone => Cell is { HasMarkers: true } || (!IsVisible && !IsEmpty);

    /// <summary>Whether it holds something of an ended life.</summary>
    public readonly bool IsHiding => Cell is { IsHiding: true };

    /// <summary>See <see cref="Life.Cut"/>.</summary>
    public readonly Stamp Cut => Cell?.Cut ?? Stamp.Zero;

    /// <summary>See <see cref="Cell.Life"/>.</summary>
    public readonly Life Life => Cell?.Life ?? new Life(
        Stamp.Zero, Oldest, Deadline == Cell.NoDeadline ? Stamp.Latest : new CellDeadline(Origin, LastDot.Stamp, Deadline).End, Deadline);

    /// <summary>See <see cref="Cell.Oldest"/>.</summary>
    public readonly Stamp Oldest => Cell?.Oldest ?? (IsEmpty ? Stamp.Latest : IsDeadline ? RegisterEntry.Since : FirstDot.Stamp);

    /// <summary>See <see cref="Cell.Newest"/>.</summary>
    public readonly Stamp Newest => Cell?.Newest ?? (IsDeadline ? Stamp.Zero : Stamp);

    /// <summary>Whether it has increments that a delete has to reset, hidden or not.</summary>
    public readonly bool HoldsCounter => IsCounter || Cell?.Slots.Any(static slot => slot.IsPresent) == true;

    /// <summary>Whether this is a counter in the fields.</summary>
    public readonly bool IsCounter => Length == CounterLength;

    /// <summary>Whether this is a deadline in the fields: <see cref="DeadlineStamp"/> is its stamp.</summary>
    public readonly bool IsDeadline => Length == DeadlineLength;

    /// <summary>Whether a write of the same origin simply takes this record's place: nothing, or one live dot.</summary>
    public readonly bool IsPlain => Cell is null && Length >= 0;

    /// <summary>Whether increments add to what is visible.</summary>
    public readonly bool HasCounter => IsCounter || Cell is { HasCounter: true };

    /// <summary>What they add.</summary>
    public readonly CounterSum CounterWorth =>
        IsCounter ? new CounterSum((Int128)Total) : Cell?.CounterWorth ?? default;

    public readonly ReadOnlySpan<byte> Visible =>
        Payload is null ? default : Cell is { PendingEdits: > 0 } ? ReadEdited() : Payload.AsSpan(0, Length);

    public readonly Dot Dot => new(Stamp, Origin);

    /// <summary>The sort key of a visible element in insertion order.</summary>
    public readonly Stamp Inserted => Cell?.Inserted ?? (Generation == Stamp.Zero ? Stamp : Generation);

    /// <summary>The oldest write of a record that lies in the fields.</summary>
    public readonly Dot FirstDot
    {
        get
        {
            Stamp first = IsCounter ? Generation : Stamp;
            return new Dot(Deadline != Cell.NoDeadline && (IsDeadline || DeadlineStamp < first) ? DeadlineStamp : first, Origin);
        }
    }

    /// <summary>The newest.</summary>
    public readonly Dot LastDot => new(Stamp.Max(Stamp, DeadlineStamp), Origin);

    /// <summary>The visible value, if patches were joined into it.</summary>
    public readonly PatchedValue? Patched => Cell is not null && TryGetBase(out CellDot dot) ? dot.Patched : null;

    /// <summary>The visible value, if it is not in memory as a whole and not <see cref="Edited"/>.</summary>
    public readonly PagedValue? Paged => Cell is not null && Edited is null && TryGetBase(out CellDot dot) ? dot.Paged : null;

    /// <summary>Whether it has edits, folded or not.</summary>
    public readonly bool HasEdits => Cell is { HasEdits: true };

    /// <summary>The visible value, if pending edits apply to it.</summary>
    public readonly EditedString? Edited => Cell?.Edited;

    /// <summary>The memory of its pending edits.</summary>
    public readonly long EditCost => Cell is null ? 0 : ((long)Cell.PendingEdits * PendingEditCost) + (2 * Cell.PendingEditBytes);

    /// <summary>See <see cref="Key.PagedLength"/>.</summary>
    public readonly int PagedLength => Cell is null || HasCounter ? 0
        : Edited is not { } edited ? Paged?.Length ?? 0
        : edited.Length is > KeyRows.InlineValueBytesMax and int length ? length
        : 0;

    /// <summary>Reads a <see cref="Paged"/> or <see cref="Edited"/> value up to the end of a page, which is read on this
    /// thread if it is missing.</summary>
    public readonly ReadOnlySpan<byte> ReadPart(int offset, int end) =>
        Edited is { } edited ? edited.Read(offset, end) : Paged!.Read(offset, end);

    /// <summary>Finds the visible value, without its pending edits; its payload is not copied.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public readonly bool TryGetBase(out CellDot value) => HasEdits ? Cell!.TryGetBase(out value) : TryGetLive(Dot, out value);

    /// <summary>Whether one of its values, visible or not, is paged.</summary>
    public readonly bool HasPages => Cell is not null && SumOverPaged(static _ => 1) > 0;

    /// <summary>The length of those values.</summary>
    public readonly long PagedBytes => SumOverPaged(static value => value.Length);

    /// <summary>The same record with all its values in memory, read from the store on this thread.</summary>
    public readonly RecordState Load() => HasPages ? From(Cell!.WithDots(static dot => dot.Load()), sharesPayload: true) : this;

    /// <summary>See <see cref="Cell.WithDots"/>. Unlike <see cref="ToCell"/> it copies no payload.</summary>
    public readonly Cell WithDots(Func<CellDot, CellDot> change)
    {
        if (Cell is not null || Payload is null)
        {
            return ToCell().WithDots(change);
        }

        ReadOnlyMemory<byte> payload = Payload.AsMemory(0, Length);
        return (this with { Length = 0 }).ToCell().WithDots(dot => change(dot with { Payload = payload }));
    }

    /// <summary>See <see cref="PagedValue.Trim"/>.</summary>
    public readonly void TrimPages()
    {
        Cell?.Folded?.Paged?.Trim();
        for (int i = 0; i < Cell?.Dots.Count; i++)
        {
            Cell.Dots[i].Paged?.Trim();
        }
    }

    /// <summary>Finds one of <see cref="Cell.Values"/> that has its bytes, visible or not. They are not copied.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public readonly bool TryGetLive(Dot dot, out CellDot live)
    {
        live = Cell is null && Payload is not null
            ? new CellDot(Origin, Stamp, DotState.Live, Payload.AsMemory(0, Length))
            : Cell?.Folded ?? default;
        for (int i = 0; i < Cell?.Dots.Count && live.Dot != dot; i++)
        {
            live = Cell.Dots[i];
        }

        return live.IsLive && live.Dot == dot && Cell?.IsFolded(dot) != true;
    }

    /// <summary>Whether the newest write of the dot's origin is the dot's own.</summary>
    public readonly bool IsWrittenBy(Dot dot) => Cell is null ? Dot == dot && !IsEmpty : HasWrite(Cell, dot);

    public readonly int Cost => (Payload is null ? 0 : Payload.Length + 24) +
        (Cell is null ? 0 : 224 + (Cell.Slots.Count * 216) + (Cell.Dots.Count * 80) + (Cell.Deadlines.Count * 48) +
            (Patched?.Overhead ?? 0) + (int)Math.Min(int.MaxValue / 2, EditCost + CellPayloadBytes(withVisible: true) + SumOverPaged(static value => value.Cost)));

    /// <summary>The length of the values in memory that have lost to a concurrent write.</summary>
    public readonly long SiblingBytes => Cell is null ? 0 : CellPayloadBytes(withVisible: false);

    /// <summary>What is left when everything live is gone: removals of what has yet to arrive.</summary>
    public readonly RecordState Tombstones
    {
        get
        {
            if (Cell is not { HasMarkers: true })
            {
                return default;
            }

            Cell tombstones = Cell.Clone();
            tombstones.KeepMarkers();
            return From(tombstones);
        }
    }

    /// <summary>The record as a lattice element of its own; the payload is copied.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public readonly Cell ToCell()
    {
        if (Cell is not null)
        {
            return Cell.Clone();
        }

        var cell = new Cell();
        if (IsCounter)
        {
            cell.AddSlot(ToSlot(), Stamp);
        }
        else if (Payload is not null)
        {
            cell.AddDot(new CellDot(Origin, Stamp, DotState.Live, Visible.ToArray()) { Inserted = Generation });
        }

        if (!IsEmpty && Deadline != Cell.NoDeadline)
        {
            AddDeadlines(cell);
        }

        return cell;
    }

    /// <summary>The same record, saying something else under the dot that is visible. The lattice element, if there is
    /// one, must be this record's alone.</summary>
    public readonly RecordState Amended(byte[] payload)
    {
        Invariant.That(Payload is not null, "what is amended is visible");
        RecordState amended = this;
        amended.Payload = payload;
        amended.Length = payload.Length;

        // A copy, for a value that is as long may be written into the record's own bytes.
        Cell?.AmendVisible(payload.ToArray());
        return amended;
    }

    /// <summary>The same record with another <see cref="Cell.HiddenThrough"/>.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public readonly RecordState Hiding(Stamp through) => TryHide(through, out RecordState hidden) ? hidden : this;

    /// <summary>The same record without <see cref="Cell.HiddenThrough"/>.</summary>
    public readonly RecordState Unhidden() => Hiding(Stamp.Zero);

    /// <summary>Hides exactly what is stamped up to a cut.</summary>
    /// <returns>False if it does already. It then keeps the end of the life that it belongs to.</returns>
    public readonly bool TryHide(Stamp cut, out RecordState hidden)
    {
        bool changes = Cell is { } held
            ? held.HiddenThrough > cut || (held.HiddenThrough < cut && held.HoldsBetween(held.HiddenThrough, cut))
            : !IsEmpty && cut != Stamp.Zero && (IsDeadline ? DeadlineStamp : Stamp) <= cut;
        Cell? cell = changes ? ToCell() : null;
        cell?.HiddenThrough = cut;
        hidden = cell is null ? default : From(cell);
        return changes;
    }

    /// <summary>The same record without what belongs to ended lives.</summary>
    public readonly RecordState Purged()
    {
        Cell cell = ToCell();
        cell.Purge();
        return From(cell);
    }

    /// <summary>The deadline of a write over it. One that has only survived a concurrent delete is not kept.</summary>
    public readonly long DeadlineAfter(in PutOptions options) => !options.KeepDeadline ? options.Deadline : IsVisible ? Deadline : Cell.NoDeadline;

    /// <summary>What a delete leaves of it; see <see cref="Cell.Clear"/>.</summary>
    public readonly RecordState Cleared(VersionVector clear, bool withCounters = false)
    {
        if (IsCoveredBy(clear))
        {
            return default;
        }

        Cell cell = ToCell();
        cell.Clear(clear, withCounters);
        return From(cell);
    }

    /// <summary>Whether it lies in the fields, and a vector covers all of it.</summary>
    public readonly bool IsCoveredBy(VersionVector vector) => Cell is null && vector.Covers(LastDot);

    /// <summary>The writes of its values, their roots and its deadlines: what the vector of a delete has to cover.</summary>
    public readonly IEnumerable<Dot> LiveDots()
    {
        if (Cell is not null)
        {
            return Cell.Dots.Where(static dot => dot.IsLive).Select(static dot => dot.Dot).Concat(Cell.EditDots).Concat(
                Cell.Dots.Where(static dot => dot.IsUpdate).Select(static dot => dot.Root)).Concat(
                Cell.Deadlines.Where(static entry => entry.IsLive).Select(static entry => new Dot(entry.Stamp, entry.Origin)));
        }

        IEnumerable<Dot> value = Payload is null ? [] : [Dot];
        return IsEmpty || Deadline == Cell.NoDeadline ? value : value.Append(LastDot);
    }

    /// <summary>A counter in the fields.</summary>
    public static RecordState Counter(Dot dot, Stamp generation, long total) => new()
    {
        Length = CounterLength,
        Total = total,
        Stamp = dot.Stamp,
        Origin = dot.Origin,
        Generation = generation,
    };

    /// <summary>Makes a counter of a record that has only its dot and deadline.</summary>
    public void SetCounter(Stamp generation, long total) => (Length, Generation, Total) = (CounterLength, generation, total);

    /// <summary>A deadline in the fields.</summary>
    /// <param name="entry">A live one, which is not <see cref="Cell.NoDeadline"/>.</param>
    public static RecordState Register(in CellDeadline entry) => new()
    {
        Length = DeadlineLength,
        Deadline = entry.Deadline,
        Origin = entry.Origin,
        DeadlineStamp = entry.Stamp,
        Generation = entry.Since == entry.Stamp ? Stamp.Zero : entry.Since,
    };

    /// <summary>The slot of a counter in the fields.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly CounterSlot ToSlot() =>
        new(Origin, Generation, Stamp, new CounterSum((Int128)Total), Stamp.Zero, default);

    /// <summary>The record for a lattice element; takes the element over.</summary>
    /// <param name="cell">The element.</param>
    /// <param name="sharesPayload">Whether nobody else has the array of the visible payload, so that it need not be copied.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static RecordState From(Cell cell, bool sharesPayload = false)
    {
        RecordState state = default;
        if (cell.IsEmpty)
        {
            return state;
        }

        if (cell.HiddenThrough != Stamp.Zero && !cell.HoldsBetween(Stamp.Zero, cell.HiddenThrough))
        {
            cell.HiddenThrough = Stamp.Zero;
        }

        if (cell.HasEdits)
        {
            return FromEdited(cell, sharesPayload);
        }

        CellDeadline? own = cell.HasOwnDeadlineOnly && cell.Deadlines[0].Deadline != Cell.NoDeadline ? cell.Deadlines[0] : null;
        bool hasPlainLife = own is not null || cell is { Deadlines: [], HiddenThrough.Value: 0 };
        if (hasPlainLife && cell is { Dots: [], Slots: [{ IsPresent: true, ResetAt.Value: 0, EarlierSince.Value: 0 } slot] } &&
            slot.Total.IsInteger && slot.Total.TryGetInteger(out Int128 total) && total >= long.MinValue &&
            total <= long.MaxValue && (own is null || cell.Version == slot.Updated))
        {
            RecordState counter = Counter(new Dot(slot.Updated, slot.Origin), slot.Generation, (long)total);
            return own is { } given ? counter with { Deadline = given.Deadline, DeadlineStamp = given.Stamp } : counter;
        }

        if (cell is { Dots: [], Slots: [], HiddenThrough.Value: 0, PreviousEnd.Value: 0, Deadlines: [var entry, ..] } &&
            entry is { IsLive: true, IsCarried: false, Deadline: not Cell.NoDeadline })
        {
            if (cell.Deadlines.Count == 1)
            {
                return Register(entry);
            }

            if (cell.Deadlines is [_, { IsCarried: true } carried] &&
                (carried.Origin, carried.Deadline, carried.Since) == (entry.Origin, entry.Deadline, entry.Since))
            {
                return Register(entry) with { Stamp = carried.Stamp };
            }
        }

        state.Deadline = cell.EffectiveDeadline;
        if (cell.TryGetVisible(out CellDot dot))
        {
            state.Payload = PayloadOf(dot, sharesPayload);
            state.Length = dot.Length;
            (state.Stamp, state.Generation) = (dot.Stamp, dot.Inserted);
            state.Origin = dot.Origin;
        }

        if (hasPlainLife && cell is { Dots.Count: 1, Slots: [] } &&
            dot is { State: DotState.Live, Patched: null, Paged: null, IsUpdate: false })
        {
            state.DeadlineStamp = own?.Stamp ?? Stamp.Zero;
            return state;
        }

        state.Cell = cell;
        return state;
    }

    /// <summary>Decodes a stored record.</summary>
    /// <param name="bytes">The record.</param>
    /// <param name="room">Where the payload of a plain one may lie, for who keeps the state only for a moment.</param>
    public static RecordState Read(ReadOnlySpan<byte> bytes, byte[]? room = null)
    {
        if (!CellCodec.TryReadSimple(bytes, out Dot dot, out long deadline, out ReadOnlySpan<byte> payload, out Stamp inserted))
        {
            return From(CellCodec.Read(bytes));
        }

        return new RecordState
        {
            Payload = room is not null && payload.TryCopyTo(room) ? room : payload.ToArray(),
            Length = payload.Length,
            Origin = dot.Origin,
            Stamp = dot.Stamp,
            Generation = inserted,
            Deadline = deadline,
            DeadlineStamp = deadline == Cell.NoDeadline ? Stamp.Zero : dot.Stamp,
        };
    }

    /// <summary>Encodes the record.</summary>
    public readonly void Write(RecordWriter writer)
    {
        if (Cell is not null)
        {
            Cell.Write(writer);
        }
        else if (IsCounter && Deadline == Cell.NoDeadline)
        {
            CellCodec.WriteIncrement(writer, ToSlot());
        }
        else if (IsDeadline && Stamp == Stamp.Zero)
        {
            CellCodec.WriteExpire(writer, RegisterEntry);
        }
        else if (IsPlain && (Deadline == Cell.NoDeadline || DeadlineStamp == Stamp))
        {
            CellCodec.WriteSimple(writer, Dot, Deadline, Visible, Generation);
        }
        else
        {
            ToCell().Write(writer);
        }
    }

    /// <summary>Writes what the digest covers.</summary>
    public readonly void WriteDigestInput(RecordWriter writer)
    {
        if (Cell is not null)
        {
            Cell.WriteDigestInput(writer);
            return;
        }

        if (Payload is not null)
        {
            CellDigest.WriteDotDigest(writer, Dot);
        }

        if (HasDeadline)
        {
            WriteDeadlineDigest(writer);
        }

        if (IsCounter)
        {
            WriteCounterDigest(writer);
        }
    }

    /// <summary>What a reader is shown.</summary>
    public readonly ElementValue ToValue()
    {
        bool counts = HasCounter;
        return new ElementValue(Visible, counts, counts ? CounterWorth : default, Deadline, IsCounter ? default : Dot);
    }

    private readonly CellDeadline RegisterEntry => new(Origin, DeadlineStamp, Deadline) { Since = Generation };

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly void WriteDeadlineDigest(RecordWriter writer)
    {
        CellDigest.WriteDeadlineDigest(writer, new CellDeadline(Origin, DeadlineStamp, Deadline));
        if (IsDeadline && Stamp != Stamp.Zero)
        {
            CellDigest.WriteDeadlineDigest(writer, new CellDeadline(Origin, Stamp, Deadline));
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly void WriteCounterDigest(RecordWriter writer) => CellDigest.WriteSlotDigest(writer, ToSlot());

    private readonly void AddDeadlines(Cell cell)
    {
        if (!IsDeadline)
        {
            cell.AddOwnDeadline(new Dot(DeadlineStamp, Origin), Deadline);
            return;
        }

        cell.AddDeadline(RegisterEntry);
        if (Stamp != Stamp.Zero)
        {
            cell.AddDeadline(new CellDeadline(Origin, Stamp, Deadline) { IsCarried = true, Since = RegisterEntry.Since });
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool HasWrite(Cell cell, Dot dot)
    {
        for (int i = 0; i < cell.Dots.Count; i++)
        {
            if (cell.Dots[i].Dot == dot)
            {
                return true;
            }
        }

        return cell.HasEdit(dot) || (cell.FindSlot(dot.Origin) is { } slot && slot.Updated == dot.Stamp);
    }

    private static byte[]? PayloadOf(in CellDot dot, bool sharesPayload) => dot.Paged is not null ? []
        : dot.Patched?.Bytes.Array ??
            (sharesPayload && MemoryMarshal.TryGetArray(dot.Payload, out ArraySegment<byte> own) && own.Offset == 0 ? own.Array : dot.Payload.ToArray());

    /// <summary>The edits are not applied until the value is read.</summary>
    private static RecordState FromEdited(Cell cell, bool sharesPayload)
    {
        var state = new RecordState { Cell = cell, Deadline = cell.EffectiveDeadline };
        (state.Stamp, state.Origin) = cell.FirstWrite;
        (state.Payload, state.Length) = cell.Edited is { } edited ? ([], edited.EstimatedLength)
            : cell.TryGetBase(out CellDot value) ? (PayloadOf(value, sharesPayload), value.Length)
            : (null, 0);
        return state;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly ReadOnlySpan<byte> ReadEdited() => Edited is { } edited ? edited.ReadAll() : Payload.AsSpan(0, Length);

    /// <summary>The cell usually has its own copy of the visible payload.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly long CellPayloadBytes(bool withVisible)
    {
        long sum = withVisible && Cell?.Folded is { Paged: null } folded && !folded.Payload.Span.Overlaps(Payload) ? folded.Length : 0;
        for (int i = 0; i < Cell?.Dots.Count; i++)
        {
            CellDot dot = Cell.Dots[i];
            sum += dot.Paged is null && (dot.Dot != Dot || (withVisible && !dot.Payload.Span.Overlaps(Payload))) ? dot.Length : 0;
        }

        return sum;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly long SumOverPaged(Func<PagedValue, long> measure)
    {
        long sum = Cell?.Folded?.Paged is { } folded ? measure(folded) : 0;
        for (int i = 0; i < Cell?.Dots.Count; i++)
        {
            sum += Cell.Dots[i].Paged is { } value ? measure(value) : 0;
        }

        return sum;
    }
}
