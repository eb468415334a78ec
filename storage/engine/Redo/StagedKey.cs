using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The writes of a command or transaction to one key, as a layer on what the key was before.</summary>
/// <remarks>Its rows have the order of a real key's, and include the index entries. Ranks away from its ends take time in proportion to the rows.</remarks>
internal sealed class StagedKey : KeyLayer
{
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

    /// <summary>How deeply the command is nested that the layer belongs to; 0 for the transaction.</summary>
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
        return new StagedCursor(kind, below, Walk(kind, start, reverse), reverse)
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
            kind, IsReplaced ? NoElements.Cursor : Below.ScanFrom(kind, position), Walk(kind, ElementSuffix.At(kind, (uint)position), reverse: false), reverse: false);

    public override ElementCursor ScanAt(RecordKind kind, long index)
    {
        long after = CountOf(kind) - 1 - index;
        if (index < 0 || after < 0)
        {
            return NoElements.Cursor;
        }

        if (_rows is null)
        {
            return Below.ScanAt(kind, index);
        }

        if (kind.Order != ElementOrder.ByHash && after < Math.Min(index, _rows.Count))
        {
            ElementCursor back = Scan(kind, default, reverse: true);
            for (long step = 0; step <= after; step++)
            {
                back.MoveNext();
            }

            return Scan(kind, back.Element, reverse: false);
        }

        // The rows cannot have moved this element beyond the wanted one.
        ElementCursor anchor = IsReplaced || index <= _rows.Count ? NoElements.Cursor : Below.ScanAt(kind, index - _rows.Count);
        byte[] start = anchor.MoveNext() ? anchor.Element.ToArray() : [];
        ElementCursor walk = Scan(kind, start, reverse: false);
        for (long rank = start is [] ? 0 : RankOf(kind, start); rank < index; rank++)
        {
            walk.MoveNext();
        }

        return walk;
    }

    public override long RankOf(RecordKind kind, ReadOnlySpan<byte> element)
    {
        byte[] suffix = [.. _area.SuffixOf(kind, element)];
        return (IsReplaced ? 0 : Below.RankOf(kind, element)) + Walk(kind, [kind.Tag], reverse: false)
            .TakeWhile(row => row.Key.Span.SequenceCompareTo(suffix) < 0).Sum(static row => (long)StagedRow.Decode(row.Value).Weight);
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

    /// <summary>Lays bytes over the key's value, which has no counter.</summary>
    public void Patch(RecordKind kind, int offset, ReadOnlySpan<byte> bytes)
    {
        Patches ??= new StagedPatches(
            _area.Nodes, PagedLength(kind) is > 0 and int length ? length : Find(kind, default)!.Value.Payload.Length, (from, limit) => ReadUnpatched(kind, from, limit));
        Patches.Write(offset, bytes);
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

    /// <summary>Copies a live key whose elements can expire, before any of them is written. Otherwise its counts would drift.</summary>
    public void DetachFromExpiringElements()
    {
        if (IsReplaced || HasRows)
        {
            return;
        }

        (Below as StagedKey)?.DetachFromExpiringElements();
        IsReplaced = Below is LiveKey { HasElementDeadlines: true };
        if (IsReplaced && !_area.IsAlone)
        {
            // The copy would overwrite what peers write meanwhile.
            throw new NotStageableException();
        }

        foreach (RecordKind kind in IsReplaced ? Type!.Kinds : [])
        {
            for (ElementCursor walk = Below.ScanInserted(kind) ?? Below.Scan(kind, default, reverse: false); walk.MoveNext();)
            {
                Write(kind, walk.Element, default, StagedRecord.Of(walk.Value));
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
            outer.Patch(Type.Kind, offset, bytes.Span);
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

    private StagedRow? FindRow(RecordKind kind, ReadOnlySpan<byte> element) =>
        _rows?.Find(_area.SuffixOf(kind, element)) is { } row ? StagedRow.Decode(row) : null;

    private IEnumerable<ScratchTree.Entry> Walk(RecordKind kind, byte[] from, bool reverse) => (_rows?.Walk(from, reverse) ?? [])
        .SkipWhile(row => reverse && row.Key.Span[0] > kind.Tag).TakeWhile(row => row.Key.Span[0] == kind.Tag).Select(_area.CountVisit);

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
        (_rows ??= new ScratchTree(_area.Nodes)).Put(suffix, _area.Encode(row));
        _version++;
        _area.CountWrite();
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
