using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The writes of a command or transaction to one key, as a layer on what the key was before.</summary>
/// <remarks>Its rows have the order of a real key's, and include the index entries. An element's rank is its rank in the layer below, plus
/// the weights of the rows before it.</remarks>
internal sealed class StagedKey : KeyLayer
{
    /// <summary>An element this close to an end is found by a walk, which needs no ranks of the layer below.</summary>
    private const int WalkedRanksMax = 16;

    private readonly StagingArea _area;
    private Dictionary<RecordKind, long>? _added;
    private Dictionary<(RecordKind Kind, bool Reverse), StagedGap>? _gaps;
    private ScratchTree? _rows;

    // Counts the writes of rows, which an open walk may miss.
    private long _version;

    // A value that was written in parts.
    private Stream? _parts;

    public StagedKey(StagingArea area, KeyLayer below, int depth) =>
        (_area, Below, Depth, Type, Deadline, IsReplaced) = (area, below, depth, below.Type, below.Deadline, below.Type is null);

    public KeyLayer Below { get; private set; }

    /// <summary>How deeply the command is nested that the layer belongs to; 0 for the transaction, and -1 for a copy of the live key.</summary>
    public int Depth { get; private set; }

    /// <summary>Whether nothing of the layer below shows.</summary>
    public bool IsReplaced { get; private set; }

    public bool HasRows => _rows is not null;

    /// <summary>Its changes to a long value, which may be its own.</summary>
    public StagedPatches? Patches { get; private set; }

    public override bool ShowsLive => !IsReplaced && Below.ShowsLive;

    public override long Count(KeyType type) => type.IsSingle ? (Type == type ? 1 : 0) : IsReplaced || HasRows ? CountOf(type.Kind) : Below.Count(type);

    public override long CountOf(RecordKind kind) => (IsReplaced ? 0 : Below.CountOf(kind)) + (_added?.GetValueOrDefault(kind) ?? 0);

    public override StagedRecord? Find(RecordKind kind, ReadOnlySpan<byte> element)
    {
        if ((Patches is not null || _parts is not null) && kind == Type!.Kind)
        {
            return new StagedRecord(Patches?.Read(0, Patches.Length) ?? ReadParts(0, (int)_parts!.Length), Counter: null, Deadline, default);
        }

        StagedRecord? record = Read(kind, element).Record;
        return record is { } value && Type is { IsSingle: true } ? value with { Deadline = Deadline } : record;
    }

    public override IReadOnlyList<CellDot> DotsOf(RecordKind kind, ReadOnlySpan<byte> element) => FindRow(kind, element) switch
    {
        { Record: { } record } => [new CellDot(record.Dot.Origin, record.Dot.Stamp, DotState.Live, record.Payload)],
        null when !IsReplaced => Below.DotsOf(kind, element),
        _ => [],
    };

    public override ElementCursor Scan(RecordKind kind, ReadOnlySpan<byte> from, bool reverse)
    {
        if (!HasRows)
        {
            return IsReplaced ? NoElements.Cursor : Below.Scan(kind, from, reverse);
        }

        StagedGap gap = CollectionsMarshal.GetValueRefOrAddDefault(_gaps ??= [], (kind, reverse), out _) ??= new StagedGap(reverse);
        byte[] wanted = from.IsEmpty ? [(byte)(kind.Tag + (reverse ? 1 : 0))] : [.. _area.SuffixOf(kind, from)];
        byte[] start = gap.Skip(wanted);

        // The layer below would take an empty name for the beginning of the walk.
        start = start != wanted && ElementSuffix.NameIn(kind, start).IsEmpty ? wanted : start;
        ElementCursor below = IsReplaced ? NoElements.Cursor : Below.Scan(kind, start == wanted ? from : ElementSuffix.NameIn(kind, start), reverse);
        long version = _version;
        return new StagedCursor(this, kind, new StagedPlace(below, Walk(kind, start, reverse)), reverse)
        {
            OnSkipped = first =>
            {
                if (version == _version)
                {
                    gap.Note(wanted, [.. _area.SuffixOf(kind, first)]);
                }
            },
        };
    }

    public override ElementCursor ScanFrom(RecordKind kind, ulong position) => position > uint.MaxValue ? NoElements.Cursor
        : new StagedCursor(
            this, kind, new StagedPlace(IsReplaced ? NoElements.Cursor : Below.ScanFrom(kind, position), Walk(kind, ElementSuffix.At(kind, (uint)position), reverse: false)),
            reverse: false);

    public override ElementCursor ScanAt(RecordKind kind, long index)
    {
        long after = CountOf(kind) - 1 - index;
        if (index < 0 || after < 0)
        {
            return NoElements.Cursor;
        }

        if (!HasRows)
        {
            return Below.ScanAt(kind, index);
        }

        if (index < WalkedRanksMax)
        {
            return Advance(Scan(kind, default, reverse: false), index);
        }

        return after < WalkedRanksMax && kind.Order != ElementOrder.ByHash
            ? Scan(kind, Advance(Scan(kind, default, reverse: true), after + 1).Element, reverse: false)
            : new StagedCursor(this, kind, PlaceAt(kind, index), reverse: false);
    }

    public override long RankOf(RecordKind kind, ReadOnlySpan<byte> element) =>
        RankBelow(kind, element) + (_rows is null ? 0 : _rows.WeightBefore(_area.SuffixOf(kind, element)) - _rows.WeightBefore([kind.Tag]));

    /// <summary>Where a walk finds its next element after a removed one, however many more are removed.</summary>
    /// <returns>Null if the walk has to go on row by row, because an empty name cannot start one.</returns>
    public StagedPlace? PlaceAfter(RecordKind kind, ReadOnlySpan<byte> removed, bool reverse)
    {
        long rank = RankOf(kind, removed) - (reverse ? 1 : 0);
        if (!HasRows || rank < 0 || rank >= CountOf(kind))
        {
            return new StagedPlace(NoElements.Cursor, []);
        }

        StagedPlace place = PlaceAt(kind, rank);
        return !reverse ? place
            : Advance(new StagedCursor(this, kind, place, reverse: false), 1).Element.ToArray() is [_, ..] name
                ? new StagedPlace(IsReplaced ? NoElements.Cursor : Below.Scan(kind, name, reverse), Walk(kind, [.. _area.SuffixOf(kind, name)], reverse))
            : null;
    }

    public override List<byte[]>? ListInserted(RecordKind kind)
    {
        if (CountOf(kind) > kind.InsertionOrderMax || (IsReplaced ? [] : Below.ListInserted(kind)) is not { } names)
        {
            return null;
        }

        List<(long Created, byte[] Name)> created = [];
        long bytes = 0;
        foreach ((byte[] name, StagedRow row) in RowsOf(kind))
        {
            if ((bytes += row.Record is { } kept ? name.Length + kept.Payload.Length : 0) > Limits.InsertionOrderBytesMax)
            {
                return null;
            }

            if (row.Record is { Created: > 0 } record)
            {
                created.Add((record.Created, name));
            }
        }

        return [.. names.Where(name => FindRow(kind, name) is null or { Record.Created: 0 }), .. created.OrderBy(static row => row.Created).Select(static row => row.Name)];
    }

    public override int PagedLength(RecordKind kind) =>
        kind != Type?.Kind ? 0 : Patches?.Length ?? (IsReplaced ? (int)(_parts?.Length ?? 0) : Below.PagedLength(kind));

    public override ReadOnlySpan<byte> ReadPart(RecordKind kind, int offset, int limit) =>
        Patches is null ? ReadUnpatched(kind, offset, limit) : Patches.Read(offset, Math.Min(limit - offset, Limits.ValuePartBytes));

    /// <summary>The elements of a kind that this layer has written or removed.</summary>
    public IEnumerable<(byte[] Name, StagedRow Row)> RowsOf(RecordKind kind) =>
        Walk(kind, [kind.Tag], reverse: false).Select(row => (ElementSuffix.NameIn(kind, row.Key.Span).ToArray(), StagedRow.Decode(row.Value)));

    /// <summary>Those of them that are in a list of names, in its order.</summary>
    public IEnumerable<(byte[] Name, StagedRow Row)> RowsOf(RecordKind kind, List<byte[]> names) =>
        names.Select(name => (Name: name, Row: FindRow(kind, name))).Where(static one => one.Row is not null).Select(static one => (one.Name, one.Row!.Value));

    /// <summary>An element as it is now, to be passed to <see cref="Write"/>.</summary>
    public StagedRow Read(RecordKind kind, ReadOnlySpan<byte> element) =>
        FindRow(kind, element) ?? (!IsReplaced && Below.Find(kind, element) is { } record ? new StagedRow(IsBelow: true, record with { Created = 0 }) : default);

    /// <summary>Writes or removes an element and its index entry. A single record replaces the key's content, but not its deadline.</summary>
    public void Write(RecordKind kind, ReadOnlySpan<byte> element, StagedRow old, StagedRecord? record)
    {
        KeyType type = _area.TypeOf(kind);
        if (type.IsSingle)
        {
            long deadline = Deadline;
            Delete();
            (Deadline, old) = (deadline, default);
        }
        else if (Type is null && kind.IsDependent)
        {
            return;
        }

        Type ??= type;
        if (record is { Created: 0 } written)
        {
            record = written with { Created = old.Record?.Created ?? _area.NextElement() };
        }

        WriteIndexEntry(kind, element, old.Record, exists: false);
        WriteIndexEntry(kind, element, record, exists: true);
        PutRow(kind, element, old, record);
    }

    /// <summary>See <see cref="Key.PutPart"/>.</summary>
    public void WritePart(RecordKind kind, int offset, ReadOnlySpan<byte> part)
    {
        if (offset == 0)
        {
            Delete();
            (Type, _parts) = (_area.TypeOf(kind), _area.CreateFile());
        }

        _parts!.Position = offset;
        _parts.Write(part);
    }

    /// <summary>Copies the long value that shows through, so that it is written whole.</summary>
    public void TakeOver(RecordKind kind)
    {
        (Stream parts, int length) = (_area.CreateFile(), PagedLength(kind));
        while (parts.Length < length)
        {
            parts.Write(ReadPart(kind, (int)parts.Length, length));
        }

        (IsReplaced, _parts, Patches) = (true, parts, null);
    }

    /// <summary>Lays bytes over the key's value, which has no counter.</summary>
    public void Patch(RecordKind kind, int offset, ReadOnlySpan<byte> bytes, PatchKind meaning)
    {
        Patches ??= new StagedPatches(
            _area.Nodes, PagedLength(kind) is > 0 and int length ? length : Find(kind, default)!.Value.Payload.Length, (from, limit) => ReadUnpatched(kind, from, limit));
        Patches.Write(offset, bytes, meaning);
    }

    public void SetDeadline(long deadline) => Deadline = Type is null ? Cell.NoDeadline : deadline;

    public void Delete() => (Type, Deadline, IsReplaced, _rows, _added, _gaps, _parts, Patches) = (null, Cell.NoDeadline, true, null, null, null, null, null);

    /// <summary>A key goes with its last independent element.</summary>
    public void DeleteIfEmpty()
    {
        if (Type is { IsSingle: false } && Type.Kinds.All(kind => kind.IsDependent || CountOf(kind) == 0))
        {
            Delete();
        }
    }

    /// <summary>Puts a copy in place of a live key whose elements can expire, before any of them is written. Otherwise counts and ranks would drift.</summary>
    public void DetachFromExpiringElements()
    {
        if (IsReplaced || HasRows)
        {
            return;
        }

        (Below as StagedKey)?.DetachFromExpiringElements();
        if (Below is not LiveKey { HasElementDeadlines: true } live)
        {
            return;
        }

        var copy = new StagedKey(_area, live, depth: -1) { IsReplaced = true };
        foreach (RecordKind kind in Type!.Kinds)
        {
            for (ElementCursor walk = live.ScanInserted(kind) ?? live.Scan(kind, default, reverse: false); walk.MoveNext();)
            {
                copy.Write(kind, walk.Element, default, LiveKey.RecordOf(walk.Value));
            }
        }

        Below = copy;
    }

    /// <summary>Removes the elements that were written with a deadline that has passed. They count until their command ends.</summary>
    public void RemoveExpired(KeyspaceCall call)
    {
        foreach (RecordKind kind in Type?.Kinds ?? [])
        {
            foreach ((byte[] name, StagedRow row) in RowsOf(kind).Where(one => one.Row.Record is { } record && call.EndsAtOnce(record.Deadline)))
            {
                Write(kind, name, row, record: null);
            }
        }
    }

    /// <summary>Hands the writes over to the command or transaction around this layer's.</summary>
    /// <returns>The layer that has them now.</returns>
    public StagedKey Commit()
    {
        if (Below is not StagedKey outer || outer.Depth < Depth - 1)
        {
            Depth--;
            return this;
        }

        if (IsReplaced)
        {
            (Below, Depth) = (outer.Below, outer.Depth);
            outer.Discard();
            return this;
        }

        foreach (RecordKind kind in Type!.Kinds)
        {
            foreach ((byte[] name, StagedRow row) in RowsOf(kind))
            {
                outer.Write(kind, name, outer.Read(kind, name), row.Record);
            }
        }

        foreach ((int offset, ReadOnlyMemory<byte> bytes) in Patches?.Blocks() ?? [])
        {
            outer.Patch(Type.Kind, offset, bytes.Span, Patches!.Meaning);
        }

        outer.Deadline = Deadline;
        Discard();
        return outer;
    }

    /// <summary>Frees the layer's space.</summary>
    public void Discard()
    {
        _rows?.Forget();
        _parts?.Dispose();
        Patches?.Discard();
    }

    private static ElementCursor Advance(ElementCursor walk, long steps)
    {
        while (steps-- > 0)
        {
            walk.MoveNext();
        }

        return walk;
    }

    private long RankBelow(RecordKind kind, ReadOnlySpan<byte> element) => IsReplaced ? 0 : Below.RankOf(kind, element);

    /// <summary>Finds the last row whose rank is at most an index. The element is that row, or one of the unchanged ones that follow it.</summary>
    private StagedPlace PlaceAt(RecordKind kind, long index)
    {
        long target = index + _rows!.WeightBefore([kind.Tag]);
        bool isUpTo(ReadOnlySpan<byte> suffix, long weight) =>
            suffix[0] == kind.Tag ? RankBelow(kind, ElementSuffix.NameIn(kind, suffix)) + weight <= target : suffix[0] < kind.Tag;

        byte[] start = [kind.Tag];
        if (_rows.FindLast(isUpTo) is { } row && row.Key.Span[0] == kind.Tag)
        {
            bool isRow = StagedRow.Decode(row.Value).Record is not null && RankOf(kind, ElementSuffix.NameIn(kind, row.Key.Span)) == index;
            start = isRow ? row.Key.ToArray() : [.. row.Key.Span, 0];
        }

        return new StagedPlace(IsReplaced ? NoElements.Cursor : Below.ScanAt(kind, target - _rows.WeightBefore(start)), Walk(kind, start, reverse: false));
    }

    private StagedRow? FindRow(RecordKind kind, ReadOnlySpan<byte> element) =>
        _rows?.Find(_area.SuffixOf(kind, element)) is { } row ? StagedRow.Decode(row) : null;

    private IEnumerable<ScratchTree.Entry> Walk(RecordKind kind, byte[] from, bool reverse) => (_rows?.Walk(from, reverse) ?? [])
        .SkipWhile(row => reverse && row.Key.Span[0] > kind.Tag).TakeWhile(row => row.Key.Span[0] == kind.Tag);

    private void WriteIndexEntry(RecordKind kind, ReadOnlySpan<byte> element, StagedRecord? record, bool exists)
    {
        if (kind.Index is { } index && record is { } indexed)
        {
            // An entry that is removed and has no row is below. One that is added is not, because its predecessor is removed first.
            ReadOnlySpan<byte> entry = _area.IndexEntryOf(index, element, indexed.Value);
            StagedRow old = FindRow(index.Kind, entry) ?? (exists ? default : new StagedRow(IsBelow: true, StagedRecord.Empty));
            PutRow(index.Kind, entry, old, exists ? StagedRecord.Empty : null);
        }
    }

    private void PutRow(RecordKind kind, ReadOnlySpan<byte> element, StagedRow old, StagedRecord? record)
    {
        StagedRow row = old with { Record = record };
        ReadOnlySpan<byte> suffix = _area.SuffixOf(kind, element);
        (_rows ??= new ScratchTree(_area.Nodes, StagedRow.WeightOf)).Put(suffix, _area.Encode(row));
        _version++;
        if (record is not null)
        {
            _gaps?.GetValueOrDefault((kind, false))?.Fill(suffix);
            _gaps?.GetValueOrDefault((kind, true))?.Fill(suffix);
        }

        (_added ??= [])[kind] = _added.GetValueOrDefault(kind) + row.Weight - old.Weight;
    }

    private ReadOnlySpan<byte> ReadUnpatched(RecordKind kind, int offset, int limit) => !IsReplaced ? Below.ReadPart(kind, offset, limit)
        : _parts is not null ? ReadParts(offset, Math.Min(limit - offset, Limits.ValuePartBytes))
        : FindRow(kind, default)?.Record is { } record ? record.Payload.Span[offset..limit]
        : default;

    private byte[] ReadParts(int offset, int count)
    {
        byte[] part = new byte[count];
        _parts!.Position = offset;
        _parts.ReadExactly(part);
        return part;
    }
}
