using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The records that a <see cref="SlicedContentCall"/> has written, with their index entries, in the order of a real key.</summary>
internal sealed class WrittenContent(KeyTypeCatalog types)
{
    private readonly Collection _records = new(types);
    private readonly RecordWriter _scratch = new();

    private ElementTree Tree => _records.Tree;

    public long CountOf(RecordKind kind) => _records.CountOf(kind.Tag);

    public RecordState Get(RecordKind kind, ReadOnlySpan<byte> element) => _records.Get(SuffixOf(kind, element));

    /// <summary>Replaces a record; an empty one removes it.</summary>
    /// <returns>Whether there was none.</returns>
    public bool Set(RecordKind kind, ReadOnlySpan<byte> element, in RecordState record)
    {
        RecordState old = Get(kind, element);
        SetIndexEntry(kind, element, old, default);
        SetIndexEntry(kind, element, record, RecordState.Derived);
        _records.Set(SuffixOf(kind, element), record);
        return old.IsEmpty;
    }

    public long RankOf(RecordKind kind, ReadOnlySpan<byte> element) => Tree.Rank(SuffixOf(kind, element)) - Tree.Rank([kind.Tag]);

    public ElementCursor Scan(RecordKind kind, ReadOnlySpan<byte> from, bool reverse) => reverse
        ? new Cursor(_records, kind, from.IsEmpty ? EndOf(kind) : [.. SuffixOf(kind, from), 0], reverse)
        : new Cursor(_records, kind, from.IsEmpty ? [kind.Tag] : [.. SuffixOf(kind, from)], reverse);

    public ElementCursor ScanFrom(RecordKind kind, ulong position) =>
        new Cursor(_records, kind, position > uint.MaxValue ? EndOf(kind) : ElementSuffix.At(kind, (uint)position), reverse: false);

    public ElementCursor ScanAt(RecordKind kind, long index) => new Cursor(
        _records, kind, index < 0 || index >= CountOf(kind) ? EndOf(kind) : Tree.Select(Tree.Rank([kind.Tag]) + (int)index).Suffix, reverse: false);

    private static byte[] EndOf(RecordKind kind) => [(byte)(kind.Tag + 1)];

    private void SetIndexEntry(RecordKind kind, ReadOnlySpan<byte> element, in RecordState record, in RecordState entry)
    {
        if (kind.Index is { } index && record.IsVisible)
        {
            _scratch.Clear();
            _scratch.WriteByte(index.Kind.Tag);
            index.WriteEntry(element, record.ToValue(), _scratch);
            _records.Set(_scratch.Written, entry);
        }
    }

    private ReadOnlySpan<byte> SuffixOf(RecordKind kind, ReadOnlySpan<byte> element)
    {
        ElementSuffix.Write(_scratch, kind, element);
        return _scratch.Written;
    }

    /// <summary>Seeks at each step, so that the current record may be removed. In reverse it starts before the bound.</summary>
    private sealed class Cursor(Collection records, RecordKind kind, byte[] bound, bool reverse) : ElementCursor
    {
        private byte[] _suffix = [];
        private RecordState _record;

        public override ReadOnlySpan<byte> Element => ElementSuffix.NameIn(kind, _suffix);

        public override ElementValue Value => _record.ToValue();

        public override ulong Position => ElementSuffix.HashIn(_suffix);

        public override bool MoveNext()
        {
            ElementTree.Position at = reverse ? records.Tree.SeekBefore(bound) : records.Tree.Seek(bound);
            if (!at.IsValid || at.Tag != kind.Tag)
            {
                return false;
            }

            (_suffix, _record) = (at.Suffix, at.State);
            bound = reverse ? _suffix : [.. _suffix, 0];
            return true;
        }
    }
}
