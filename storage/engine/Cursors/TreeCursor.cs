using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Walks a resident collection; used for one walk after the other.</summary>
/// <remarks>It takes the elements of a leaf or a bundle as a run, in which a step only changes an offset.</remarks>
internal sealed class TreeCursor(ICursorContext call) : RecordCursor(call, kind: null)
{
    /// <summary>Most walks end or remove within so many steps, and would gain nothing from a run.</summary>
    private const int SingleSteps = 2;

    /// <summary>The part of a leaf's block that is prefetched.</summary>
    private const int FetchedBytesMax = 4096;

    // The suffix of the current element if it was removed, or empty.
    private readonly RecordWriter _removed = new(32);
    private Collection? _elements;
    private byte _tag;
    private bool _reverse;
    private int _runs;

    // The current element is at an offset from the first of its run. So many more follow in that run, and then the next one begins.
    private ElementTree.Position _first;
    private int _offset;
    private int _left;
    private ElementTree.Position _next;
    private RecordState _unpacked;

    public override ReadOnlySpan<byte> Element => Current.NameOf(Kind);

    public override ulong Position => ElementSuffix.HashIn(Current.SuffixBytes);

    public override ElementValue Value => Current.ToValue();

    public override ReadOnlySpan<byte> Payload => Current.Payload;

    public override byte[] Suffix => Current.Suffix;

    public override ReadOnlySpan<byte> SuffixBytes => Current.SuffixBytes;

    public override ref readonly RecordState State
    {
        get
        {
            _unpacked = Current.State;
            return ref _unpacked;
        }
    }

    public override bool IsSeen => Current.IsPacked || Call.IsSeen(Current.Unpacked);

    protected override bool IsVisible => Current.IsVisible;

    private ElementTree.Position Current => _first.Plus(_offset);

    /// <summary>Begins a walk.</summary>
    /// <param name="elements">What to walk through.</param>
    /// <param name="kind">The elements' kind, or null for derived records of the engine's own.</param>
    /// <param name="tag">Its tag.</param>
    /// <param name="first">Where to begin.</param>
    /// <param name="reverse">From there down.</param>
    public void Open(Collection? elements, RecordKind? kind, byte tag, ElementTree.Position first, bool reverse)
    {
        (_elements, Kind, _tag, _next, _reverse) = (elements, kind, tag, first, reverse);
        (_first, _offset, _left, _runs, _unpacked) = (default, 0, 0, 0, default);
        _removed.Clear();
    }

    /// <summary>Lets go of what it walked through.</summary>
    public void Close() => Open(null, null, tag: 0, default, reverse: false);

    public override void Resume(ReadOnlySpan<byte> removed)
    {
        _removed.WriteBytes(removed);
        (_left, _runs) = (0, 0);
    }

    public override bool MoveNext() => (_left > 0 && Step() && IsSeen) || base.MoveNext();

    public override bool Step()
    {
        if (_left == 0)
        {
            return BeginRun();
        }

        (_left, _offset) = (_left - 1, _offset + (_reverse ? -1 : 1));
        return true;
    }

    protected override bool StepOverTombstones()
    {
        bool hasRecord = Step();
        if (hasRecord && _left == 0 && !Current.IsVisible)
        {
            _next = _elements!.Tree.VisibleFrom(_next, _reverse);
        }

        return hasRecord;
    }

    private bool BeginRun()
    {
        if (_removed.Length > 0)
        {
            _next = _reverse ? _elements!.Tree.SeekBefore(_removed.Written) : _elements!.Tree.Seek(_removed.Written);
            _removed.Clear();
        }

        if (_runs > SingleSteps && _next.Leaf is { } leaf && leaf != _first.Leaf)
        {
            // The elements of a block are not in order, so the processor cannot foresee the reads.
            CacheLines.Fetch(leaf.Block.AsSpan(0, Math.Min(leaf.Block.Length, FetchedBytesMax)));
            CacheLines.Fetch(_reverse ? leaf.Previous : leaf.Next, ElementNode.Lines);
        }

        if (!_next.IsValid || _next.Tag != _tag)
        {
            _next = default;
            return false;
        }

        (_first, _offset, _left) = (_next, 0, _runs++ < SingleSteps ? 0 : _next.CountWithTag(_tag, _reverse));
        _next = _reverse ? _first.Plus(-_left).Previous() : _first.Plus(_left).Next();
        return true;
    }
}
