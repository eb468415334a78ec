using System.Numerics;
using System.Runtime.CompilerServices;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Neighbouring elements, with the leaves before and after. They lie in one block as <see cref="PackedElements"/> has
/// them, but in the order in which they came; the leaf knows the place of each. What is too large or too rich for a block
/// lies aside, as objects. An empty record is a suffix in the block and a bit, so removing a stored element allocates nothing.
/// Updates and rich counters are <see cref="EncodedElements"/>.
/// </summary>
/// <remarks>A block is only added to, and when it is full what is still in use moves into a new one. So whoever reads an
/// old value is not disturbed, and the garbage collector sees two objects for some dozen elements.</remarks>
internal sealed class ElementLeaf : ElementNode
{
    /// <summary>What a leaf takes without its elements, its entry in the node above included.</summary>
    private const int ObjectCost = 560;

    /// <summary>What an element that lies aside takes besides its suffix and its record.</summary>
    private const int AsideCost = 88;

    /// <summary>Places from here on stand for those aside; no block is as long.</summary>
    private const int FirstAside = ushort.MaxValue + 1 - Fanout;

    /// <summary>A smaller block is not replaced for being mostly empty.</summary>
    private const int ShrinkFrom = 512;

    /// <summary>An emptied element keeps its place in the block if that wastes at most this many bytes.</summary>
    private const int DeadContentMax = 64;

    private static readonly RecordState SuffixOnly = RecordState.Derived;

    private readonly LeafRow _row;
    private PerElement<ushort> _places;
    private PerElement<ElementMarks> _marks;

    // Null while the leaf is folded and nobody reads it.
    private byte[]? _block;
    private byte[]? _folded;

    // Where the block is added to, and how much before that is in use.
    private int _end = PackedElements.First;
    private int _used;

    private Aside[] _aside = [];
    private ulong _asideInUse;

    // Bit i is for element i, if that lies in the block. One that is invisible and not encoded is an empty record: only its suffix counts.
    private ulong _invisible;
    private ulong _encoded;
    private bool _isDirty;
    private bool _grewAtEnd;

    /// <summary>Makes an empty leaf.</summary>
    /// <param name="row">The leaves of the tree.</param>
    /// <param name="room">Bytes of elements to expect.</param>
    public ElementLeaf(LeafRow row, int room)
        : base(first: 0)
    {
        _row = row;
        row.Bytes += ObjectCost;
        byte[] block = GC.AllocateUninitializedArray<byte>(PackedElements.First + room);
        PackedElements.Empty.CopyTo(block);
        Hold(block, folded: null);
    }

    public ElementLeaf? Previous { get; private set; }

    public ElementLeaf? Next { get; private set; }

    /// <inheritdoc cref="Collection.Restamp"/>
    public Restamp? Restamp => _row.Restamp;

    /// <summary>The elements that do not lie aside.</summary>
    public byte[] Block => _block ?? Unfold();

    /// <summary>What the elements would take as one packed block; null when some cannot be packed.</summary>
    public int? PackedBytes => (_asideInUse | _invisible | _encoded) == 0 ? PackedElements.First + _used : null;

    /// <summary>The first suffix, for which nothing is unfolded.</summary>
    public ReadOnlySpan<byte> FirstSuffix =>
        _folded is null ? SuffixAt(0) : PackedElements.SuffixAt(_folded, PackedElements.First);

    public override ReadOnlySpan<byte> SuffixAt(int at) =>
        IsInBlock(at) ? PackedElements.SuffixAt(Block, _places[at]) : AsideAt(at).Suffix;

    /// <summary>The suffix as an array that may be kept.</summary>
    public byte[] KeepSuffix(int at) => IsInBlock(at) ? SuffixAt(at).ToArray() : AsideAt(at).Suffix;

    /// <summary>Whether an element's record lies in the block, in a form of <see cref="PackedElements"/>.</summary>
    public bool IsPacked(int at) => IsInBlock(at) && !HasBit(_invisible | _encoded, at);

    /// <summary>Prefetches what an insertion reads and writes of the block.</summary>
    public void FetchFreeSpace()
    {
        var lines = new Prefetches(stackalloc nint[2]);
        lines.Add(_block, lines: 1);
        lines.AddElement(_block ?? [], _end);
        lines.Issue();
    }

    /// <summary>Where it begins there.</summary>
    public int PlaceOf(int at) => _places[at];

    /// <summary>A record that does not.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public RecordState UnpackedAt(int at) =>
        !IsInBlock(at) ? AsideAt(at).State : HasBit(_encoded, at) ? EncodedElements.StateAt(Block, _places[at]) : default;

    public ref ElementMarks MarksAt(int at) => ref _marks[at];

    public bool IsVisible(int at) => IsInBlock(at) ? !HasBit(_invisible, at) : AsideAt(at).State.IsVisible;

    /// <summary>Visible elements before one.</summary>
    public int Rank(int at)
    {
        int rank = at;
        for (int i = 0; i < at && Weight < Count; i++)
        {
            rank -= IsVisible(i) ? 0 : 1;
        }

        return rank;
    }

    /// <summary>The visible element with so many before it.</summary>
    public int Select(int rank)
    {
        int at = rank;
        for (int i = 0; i <= at && Weight < Count; i++)
        {
            at += IsVisible(i) ? 0 : 1;
        }

        return at;
    }

    /// <summary>Sets the marks of an element, and sees to it that a changed one is found.</summary>
    public void Mark(int at, ElementMarks marks)
    {
        _marks[at] = marks;
        if ((marks & ElementMarks.Dirty) != 0 && !_isDirty)
        {
            _isDirty = true;
            _row.Dirty.Add(this);
        }
    }

    /// <summary>The leaf was taken off the list of those with changes.</summary>
    public void MarkClean() => _isDirty = false;

    public void Insert(int at, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        ushort place = Put(suffix, state);
        _grewAtEnd = at == Count;
        InsertInto(_places, at, place);
        InsertInto(_marks, at, marks);
        (_invisible, _encoded) = (InsertBit(_invisible, at), InsertBit(_encoded, at));
        NoteForm(at, state);
        InsertHead(at, suffix);
        Mark(at, marks);
        Reweigh(state.IsVisible ? 1 : 0);
    }

    /// <summary>Gives an element another record, which is no reference into the leaf.</summary>
    public void Replace(int at, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        int change = (state.IsVisible ? 1 : 0) - (IsVisible(at) ? 1 : 0);
        if (!IsInBlock(at) && !PackedElements.CanHold(suffix, PackedFormOf(state)) && !Encodes(suffix, state))
        {
            _row.Bytes += state.Cost - AsideAt(at).State.Cost;
            AsideAt(at).State = state;
        }
        else if (!state.IsEmpty || !IsInBlock(at) || PackedElements.ContentAt(Block, _places[at]).Length > DeadContentMax)
        {
            ushort place = Put(suffix, state);
            Free(at);
            _places[at] = place;
            Shrink();
        }

        NoteForm(at, state);
        Mark(at, marks);
        Reweigh(change);
    }

    public void RemoveAt(int at)
    {
        Reweigh(IsVisible(at) ? -1 : 0);
        Free(at);
        RemoveFrom<ushort>(_places, at);
        RemoveFrom<ElementMarks>(_marks, at);
        (_invisible, _encoded) = (RemoveBit(_invisible, at), RemoveBit(_encoded, at));
        RemoveHead(at);
        Shrink();
    }

    /// <summary>Replaces a block that is mostly empty.</summary>
    private void Shrink()
    {
        if (Count > 0 && Block.Length > Math.Max(ShrinkFrom, 4 * _used))
        {
            Renew(room: _used / 2);
        }
    }

    /// <summary>The block, to be changed: the leaf is folded no longer.</summary>
    public byte[] Open()
    {
        if (_folded is not null)
        {
            Hold(Block, folded: null);
        }

        return _block!;
    }

    /// <summary>Moves part of the elements into a new leaf behind this one: half of them, or none or all where a run of
    /// additions goes on at an end, so that what is added in order fills the leaves.</summary>
    /// <param name="added">Where one is about to be added.</param>
    public ElementLeaf SplitFor(int added)
    {
        int kept = added == Count && (Next is null || _grewAtEnd) ? Count
            : added == 0 && Previous is null ? 0
            : Count / 2;
        int whole = _used + (_used / 32);
        var right = new ElementLeaf(_row, kept == Count ? whole : 0) { Previous = this, Next = Next };
        Next?.Previous = right;
        Next = right;
        _grewAtEnd = false;
        if (kept < Count)
        {
            MoveTo(right, kept);
            right.Renew(kept == 0 ? 0 : right._used / 2);
            Renew(kept == 0 ? whole : _used / 2);
        }
        else
        {
            Index();
        }

        return right;
    }

    /// <summary>Takes over what the next leaf holds, which has the same parent.</summary>
    public void AbsorbNext()
    {
        ElementLeaf right = Next!;
        for (int i = 0; i < right.Count; i++)
        {
            // Dots are told from the first of their block, so they are written anew.
            RecordState state = right.IsPacked(i)
                ? PackedElements.StateAt(right.Block, right._places[i])
                : right.UnpackedAt(i);
            Insert(Count, right.SuffixAt(i), state, right._marks[i]);
            right.Free(i);
        }

        right.Reweigh(-right.Weight);
        right.Count = 0;
        right.Unlink();
        Index();
    }

    /// <summary>Takes an empty leaf out of the row.</summary>
    public void Unlink()
    {
        Previous?.Next = Next;
        Next?.Previous = Previous;

        // It may stay in the list of those with changes for a while.
        (Previous, Next, Parent) = (null, null, null);
        Hold([], folded: null);
        _row.Bytes -= ObjectCost;
    }

    /// <summary>Makes a full leaf small that is not likely to be looked at soon; see <see cref="FoldedElements"/>.</summary>
    public void Fold()
    {
        if (_asideInUse != 0 || _folded is not null)
        {
            return;
        }

        if (!IsInOrder())
        {
            Renew(room: 0);
        }

        if (FoldedElements.TryFold(Block.AsSpan(0, _end), _places) is { } folded)
        {
            Hold(block: null, folded);
        }
    }

    /// <summary>Lets go of the block, if it was only unfolded to be read.</summary>
    public void DropUnfolded() => _block = _folded is null ? _block : null;

    private static ulong BitsBelow(int at) => (1UL << at) - 1;

    private static bool HasBit(ulong bits, int at) => (bits & (1UL << at)) != 0;

    private static ulong WithBit(ulong bits, int at, bool isSet) => isSet ? bits | (1UL << at) : bits & ~(1UL << at);

    private static ulong InsertBit(ulong bits, int at) => (bits & BitsBelow(at)) | ((bits & ~BitsBelow(at)) << 1);

    private static ulong RemoveBit(ulong bits, int at) => (bits & BitsBelow(at)) | ((bits >> 1) & ~BitsBelow(at));

    private static ref readonly RecordState PackedFormOf(in RecordState state) => ref state.IsEmpty ? ref SuffixOnly : ref state;

    /// <summary>A collection of one leaf is often read whole, which decoding would make twice as slow.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool Encodes(ReadOnlySpan<byte> suffix, in RecordState state) => (Previous ?? Next) is not null && EncodedElements.CanHold(suffix, state);

    private bool IsInBlock(int at) => _places[at] < FirstAside;

    private ref Aside AsideAt(int at) => ref _aside[_places[at] - FirstAside];

    private void NoteForm(int at, in RecordState state)
    {
        _invisible = WithBit(_invisible, at, IsInBlock(at) && !state.IsVisible);
        _encoded = WithBit(_encoded, at, IsInBlock(at) && state.Cell is not null);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private byte[] Unfold()
    {
        _row.NoteUnfolded(this);
        return _block = FoldedElements.Unfold(_folded, _places, _end);
    }

    private bool IsInOrder()
    {
        bool isInOrder = _end == PackedElements.First + _used;
        for (int i = 1; i < Count && isInOrder; i++)
        {
            isInOrder = _places[i - 1] < _places[i];
        }

        return isInOrder;
    }

    private void Hold(byte[]? block, byte[]? folded)
    {
        _row.Bytes += (folded ?? block)!.Length - ((_folded ?? _block)?.Length ?? 0);
        (_block, _folded) = (block, folded);
    }

    /// <summary>Finds a place for an element, and puts it there.</summary>
    private ushort Put(ReadOnlySpan<byte> suffix, in RecordState state)
    {
        byte[] block = Open();
        ref readonly RecordState packed = ref PackedFormOf(state);
        if (!PackedElements.CanHold(suffix, packed))
        {
            return Encodes(suffix, state) ? PutEncoded(suffix, state) : PutAside(new Aside { Suffix = suffix.ToArray(), State = state });
        }

        int size = PackedElements.SizeOf(block, suffix, packed);
        if (size > block.Length - _end)
        {
            Grow(size);
            size = PackedElements.SizeOf(_block, suffix, packed);
        }

        PackedElements.Put(_block, _end, suffix, packed, ElementMarks.None);
        return Take(size);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ushort PutEncoded(ReadOnlySpan<byte> suffix, in RecordState state)
    {
        ReadOnlySpan<byte> content = EncodedElements.Encode(state);
        int size = PackedElements.SizeOf(suffix, content.Length);
        if (size > _block!.Length - _end)
        {
            Grow(size);
        }

        PackedElements.PutContent(_block, _end, suffix, content);
        EncodedElements.Remember(_block, _end, state);
        return Take(size);
    }

    /// <summary>One that only grows needs room until it is full; where elements come and go, more spares moves.</summary>
    private void Grow(int size)
    {
        int missing = _end == PackedElements.First + _used ? _used * (Fanout - Count) / (Count + 1) : int.MaxValue;
        Renew(size + Math.Min(missing, Math.Max(_used / 2, 2 * size)));
    }

    /// <returns>The place of what was just written at the end of the block.</returns>
    private ushort Take(int size)
    {
        (_end, _used) = (_end + size, _used + size);
        return (ushort)(_end - size);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ushort PutAside(in Aside element)
    {
        int free = BitOperations.TrailingZeroCount(~_asideInUse);
        if (free == _aside.Length)
        {
            Array.Resize(ref _aside, Math.Max(2, 2 * free));
        }

        _aside[free] = element;
        _asideInUse |= 1UL << free;
        _row.Bytes += element.Cost;
        return (ushort)(FirstAside + free);
    }

    /// <summary>The place of an element is in use no longer.</summary>
    private void Free(int at)
    {
        if (IsInBlock(at))
        {
            _used -= PackedElements.Next(Open(), _places[at]) - _places[at];
            return;
        }

        _row.Bytes -= AsideAt(at).Cost;
        AsideAt(at) = default;
        _asideInUse &= ~(1UL << (_places[at] - FirstAside));
        _aside = _asideInUse == 0 ? [] : _aside;
    }

    /// <summary>Hands elements to an empty leaf. Both have the same block then, and need one of their own.</summary>
    private void MoveTo(ElementLeaf right, int from)
    {
        right.Hold(Open(), folded: null);
        int used = _used;
        for (int i = from; i < Count; i++)
        {
            right._places[i - from] = IsInBlock(i) ? _places[i] : right.PutAside(AsideAt(i));
            right.Mark(i - from, _marks[i]);
            right.Weight += IsVisible(i) ? 1 : 0;
            Free(i);
        }

        (right._used, right.Count) = (used - _used, Count - from);
        (right._invisible, _invisible) = (_invisible >> from, _invisible & BitsBelow(from));
        (right._encoded, _encoded) = (_encoded >> from, _encoded & BitsBelow(from));
        Weight -= right.Weight;
        Count = from;
    }

    /// <summary>Moves the elements into a new block, in order.</summary>
    /// <param name="room">Bytes to be left behind them.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Renew(int room)
    {
        ReadOnlySpan<byte> old = Block;
        byte[] block = GC.AllocateUninitializedArray<byte>(PackedElements.First + _used + room);
        (_used > 0 ? old[..PackedElements.First] : PackedElements.Empty).CopyTo(block);
        _end = PackedElements.First;
        for (int i = 0; i < Count; i++)
        {
            if (IsInBlock(i))
            {
                ReadOnlySpan<byte> element = old[_places[i]..PackedElements.Next(old, _places[i])];
                element.CopyTo(block.AsSpan(_end));
                _places[i] = (ushort)_end;
                _end += element.Length;
            }
        }

        Hold(block, folded: null);
        Index();
    }

    /// <summary>An element that does not lie in the block.</summary>
    private struct Aside
    {
        public byte[] Suffix;

        public RecordState State;

        public readonly int Cost => AsideCost + Suffix.Length + State.Cost;
    }
}
