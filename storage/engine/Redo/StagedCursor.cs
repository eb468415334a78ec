using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>A walk of the layer below, and the rows of a <see cref="StagedKey"/> from the same place on.</summary>
internal readonly record struct StagedPlace(ElementCursor Below, IEnumerable<ScratchTree.Entry> Rows);

/// <summary>Merges a walk of the layer below with the rows of a <see cref="StagedKey"/>, which replace or hide its elements.</summary>
internal sealed class StagedCursor(StagedKey key, RecordKind kind, StagedPlace start, bool reverse) : ElementCursor
{
    /// <summary>After so many removed elements, the next one is found by rank.</summary>
    private const int SkippedRowsMax = 64;

    private readonly RecordWriter _suffixBelow = new(64);
    private ElementCursor _below = start.Below;
    private IEnumerator<ScratchTree.Entry> _rows = start.Rows.GetEnumerator();
    private StagedRecord? _record;
    private bool _hasBelow;
    private bool _hasRow;

    // Negative if the current element is only a row, positive if it is only below.
    private int _order;
    private bool _hasMoved;

    /// <summary>Gets the first element, if removed ones precede it.</summary>
    public Action<ReadOnlySpan<byte>>? OnSkipped { get; init; }

    public override ReadOnlySpan<byte> Element => _order > 0 ? _below.Element : ElementSuffix.NameIn(kind, _rows.Current.Key.Span);

    public override ElementValue Value => _order > 0 ? _below.Value : _record!.Value.Value;

    public override ulong Position => ElementSuffix.HashOf(Element);

    public override bool MoveNext()
    {
        int steps = 0;
        do
        {
            if (++steps % SkippedRowsMax == 0 && key.PlaceAfter(kind, Element, reverse) is { } place)
            {
                (_below, _rows, _order) = (place.Below, place.Rows.GetEnumerator(), 0);
            }

            if (_order >= 0 && (_hasBelow = _below.MoveNext()))
            {
                ElementSuffix.Write(_suffixBelow, kind, _below.Element);
            }

            if (_order <= 0)
            {
                _record = (_hasRow = _rows.MoveNext()) ? StagedRow.Decode(_rows.Current.Value).Record : null;
            }

            _order = !_hasRow ? 1 : !_hasBelow ? -1 : _rows.Current.Key.Span.SequenceCompareTo(_suffixBelow.Written) * (reverse ? -1 : 1);
        }
        while (_order <= 0 && _record is null);

        if (!_hasMoved && steps > 1 && (_hasRow || _hasBelow))
        {
            OnSkipped?.Invoke(Element);
        }

        _hasMoved = true;
        return _hasRow || _hasBelow;
    }
}

/// <summary>Walks elements in the order of a list of their names.</summary>
internal sealed class ListedCursor(KeyLayer key, RecordKind kind, List<byte[]> names) : ElementCursor
{
    private int _index = -1;
    private StagedRecord? _record;

    public override ReadOnlySpan<byte> Element => names[_index];

    public override ElementValue Value => _record!.Value.Value;

    public override ulong Position => ElementSuffix.HashOf(Element);

    public override bool MoveNext()
    {
        // An element may have expired since it was listed.
        for (_record = null; _record is null && ++_index < names.Count;)
        {
            _record = key.Find(kind, Element);
        }

        return _record is not null;
    }
}
