using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Walks a resident collection; used for one walk after the other.</summary>
internal sealed class TreeCursor(ICursorContext call) : RecordCursor(call, kind: null)
{
    // The suffix of the current element if it was removed, or empty.
    private readonly RecordWriter _removed = new(32);
    private Collection? _elements;
    private byte _tag;
    private bool _reverse;
    private ElementTree.Position _next;
    private ElementTree.Position _current;
    private RecordState _unpacked;

    public override ReadOnlySpan<byte> Element => _current.NameOf(Kind);

    public override ulong Position => ElementSuffix.HashIn(_current.SuffixBytes);

    public override ElementValue Value => _current.ToValue();

    public override byte[] Suffix => _current.Suffix;

    public override ReadOnlySpan<byte> SuffixBytes => _current.SuffixBytes;

    public override ref readonly RecordState State
    {
        get
        {
            _unpacked = _current.State;
            return ref _unpacked;
        }
    }

    public override bool IsSeen => _current.IsPacked || Call.IsSeen(_current.Unpacked);

    protected override bool IsVisible => _current.IsVisible;

    /// <summary>Begins a walk.</summary>
    /// <param name="elements">What to walk through.</param>
    /// <param name="kind">The elements' kind, or null for derived records of the engine's own.</param>
    /// <param name="tag">Its tag.</param>
    /// <param name="first">Where to begin.</param>
    /// <param name="reverse">From there down.</param>
    public void Open(Collection? elements, RecordKind? kind, byte tag, ElementTree.Position first, bool reverse)
    {
        (_elements, Kind, _tag, _next, _reverse) = (elements, kind, tag, first, reverse);
        (_current, _unpacked) = (default, default);
        _removed.Clear();
    }

    /// <summary>Lets go of what it walked through.</summary>
    public void Close() => Open(null, null, tag: 0, default, reverse: false);

    public override void Resume(ReadOnlySpan<byte> removed) => _removed.WriteBytes(removed);

    public override bool Step()
    {
        if (_removed.Length > 0)
        {
            _next = _reverse ? _elements!.Tree.SeekBefore(_removed.Written) : _elements!.Tree.Seek(_removed.Written);
            _removed.Clear();
        }

        if (!_next.IsValid || _next.Tag != _tag)
        {
            _next = default;
            return false;
        }

        ElementTree.Position.Set(ref _current, _next);
        ElementTree.Position.Set(ref _next, _reverse ? _next.Previous() : _next.Next());
        return true;
    }

    /// <remarks>Readers see every element of rows and bundles.</remarks>
    public override bool MoveNext() => _next.Leaf is null && _removed.Length == 0 ? Step() : base.MoveNext();

    protected override bool StepOverTombstones()
    {
        bool hasRecord = Step();
        if (hasRecord && !_current.IsVisible)
        {
            _next = _elements!.Tree.VisibleFrom(_next, _reverse);
        }

        return hasRecord;
    }
}
