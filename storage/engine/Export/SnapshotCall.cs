using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Shows modules one key of a snapshot, which is put together from its rows. It can only be read.</summary>
internal sealed class SnapshotCall(KeyTypeCatalog types, SnapshotRecords records, Func<FileStream> openScratch, TimeProvider time)
    : OutsideCall(data: null, context: null, random: null, time)
{
    private readonly Handle _handle = new();
    private readonly RecordWriter _suffix = new();
    private byte[] _name = [];
    private KeyType? _collection;
    private RecordState _value;
    private long _collectionDeadline;

    /// <summary>The key's <see cref="Abstractions.Records.StoredName"/>.</summary>
    public ReadOnlySpan<byte> Name => _name;

    public Key Key => new(this, StoredName.ForClients(_name), _handle);

    /// <summary>Whether the key has visible records of a module that is not loaded.</summary>
    public bool HasUnknownRecords { get; set; }

    /// <summary>An export runs beside commands, so it takes the least working memory.</summary>
    public override long WorkingBytes => Limits.WorkingBytes(memoryMax: 1);

    public override Stream CreateScratchFile() => openScratch();

    public override byte[] StoredNameOf(Key key) => _name;

    /// <summary>The rows of another key follow.</summary>
    /// <param name="name">Its stored name.</param>
    public void Begin(byte[] name)
    {
        (_name, _collection, _value, _collectionDeadline) = (name, null, default, Cell.NoDeadline);
        records.Clear();
    }

    public void Add(byte[] suffix, RecordState state)
    {
        byte tag = suffix[0];
        if (tag is StorageKeys.ElementDeadlineTag or StorageKeys.RunTag)
        {
            return;
        }

        if (tag == StorageKeys.RegisterTag)
        {
            _collectionDeadline = state.Deadline;
        }
        else if (tag == types.Single?.Kind.Tag)
        {
            _value = state;
        }
        else if (state.IsVisible)
        {
            records.Add(suffix, state);
            _collection = types.Shown(_collection, tag);
            HasUnknownRecords |= types.KindOf(tag) is null && !KeyTypeCatalog.IsReserved(tag);
        }
    }

    public override KeyType? TypeOf(Key key) => _value.IsVisible ? types.Single : _collection;

    public override long DeadlineOf(Key key) => _value.IsVisible ? _value.Deadline : _collectionDeadline;

    public override long Count(Key key, KeyType type) => type.IsSingle ? (_value.IsVisible ? 1 : 0) : CountOf(key, type.Kind);

    public override long CountOf(Key key, RecordKind kind) => EndOf(kind) - records.RankOf([kind.Tag]);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        RecordState state = kind == types.Single?.Kind ? _value = _value.Load() : Find(kind, element);
        value = state.ToValue();
        return state.IsVisible;
    }

    public override int PagedLength(Key key, RecordKind kind) => kind == types.Single?.Kind ? _value.PagedLength : 0;

    public override ReadOnlySpan<byte> ReadPart(Key key, RecordKind kind, int offset, int limit) =>
        PagedLength(key, kind) > 0 ? _value.ReadPart(offset, limit) : base.ReadPart(key, kind, offset, limit);

    public override IReadOnlyList<CellDot> DotsOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        Find(kind, element).ToCell().Dots;

    public override bool HasAllUpTo(Key key, Dot dot) => true;

    public override ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse) => reverse
        ? new Cursor(records, kind, (from.IsEmpty ? EndOf(kind) : records.RankOf([.. SuffixOf(kind, from), 0])) - 1, step: -1)
        : new Cursor(records, kind, records.RankOf(from.IsEmpty ? [kind.Tag] : SuffixOf(kind, from)), step: 1);

    public override ElementCursor? ScanInserted(Key key, RecordKind kind)
    {
        (long rank, long end) = (records.RankOf([kind.Tag]), EndOf(kind));
        return end - rank > kind.InsertionOrderMax
            ? null
            : SortedCopies.Read(call: null, kind, () => rank < end ? records.PageAt(rank)[rank++] : null);
    }

    public override ElementCursor ScanFrom(Key key, RecordKind kind, ulong position) => position <= uint.MaxValue
        ? new Cursor(records, kind, records.RankOf(ElementSuffix.At(kind, (uint)position)), step: 1)
        : NoElements.Cursor;

    public override ElementCursor ScanAt(Key key, RecordKind kind, long index) =>
        new Cursor(records, kind, records.RankOf([kind.Tag]) + index, step: 1);

    public override long RankOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        records.RankOf(SuffixOf(kind, element)) - records.RankOf([kind.Tag]);

    private long EndOf(RecordKind kind) => kind.Tag == byte.MaxValue ? records.Count : records.RankOf([(byte)(kind.Tag + 1)]);

    private RecordState Find(RecordKind kind, ReadOnlySpan<byte> element)
    {
        byte[] suffix = SuffixOf(kind, element);
        long rank = records.RankOf(suffix);
        return rank < records.Count && records.PageAt(rank)[rank] is var found && found.Suffix.AsSpan().SequenceEqual(suffix)
            ? found.State
            : default;
    }

    private byte[] SuffixOf(RecordKind kind, ReadOnlySpan<byte> element)
    {
        ElementSuffix.Write(_suffix, kind, element);
        return _suffix.ToArray();
    }

    private sealed class Handle : KeyHandle;

    private sealed class Cursor(SnapshotRecords records, RecordKind kind, long first, int step) : ElementCursor
    {
        private long _next = first;
        private SnapshotRecords.Page _page;
        private StoredElement _current;

        public override ReadOnlySpan<byte> Element => ElementSuffix.NameIn(kind, _current.Suffix);

        public override ElementValue Value => _current.State.ToValue();

        public override ulong Position => ElementSuffix.HashIn(_current.Suffix);

        public override bool MoveNext()
        {
            if (_next < 0 || _next >= records.Count)
            {
                return false;
            }

            _page = _page.Has(_next) ? _page : records.PageAt(_next);
            _current = _page[_next];
            _next += step;
            return _current.Suffix[0] == kind.Tag;
        }
    }
}
