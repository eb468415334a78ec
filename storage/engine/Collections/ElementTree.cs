using System.Runtime.CompilerServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The elements of one collection in byte order: a B+tree whose nodes know how many visible elements lie below them,
/// so that position and rank are O(log n). Elements that hold only tombstones are kept but weigh nothing. Nodes of which
/// little is left are joined with their neighbours, so that a tree most of which was taken out gives its memory back.
/// <para>
/// A few simple elements are no tree but one packed block. It becomes a tree when it has grown too large, or when a
/// record comes in that a block cannot hold, and a block again once that is long over. A command on an off-heap key gets a view
/// of its <see cref="ElementBundle"/> instead. That takes a few changes as an <see cref="EditedBundle"/>, and is expanded by more.
/// </para>
/// </summary>
internal sealed partial class ElementTree
{
    /// <summary>What an element of a tree takes at least.</summary>
    public const int ElementBytesMin = 12;

    /// <summary>A node with more is not joined: looking at its neighbours would cost each removal two cache misses.
    /// </summary>
    private const int JoinedAtMost = ElementNode.Fanout / 4;

    /// <summary>Elements from which on a queue has a middle that is seldom read.</summary>
    private const int FoldedFrom = 4096;

    /// <summary>Elements from which on <see cref="TreeFingers"/> are worth their memory.</summary>
    private const int FingersFrom = 512;

    /// <summary>A tree that takes more memory is not encoded: its bundle would hardly be small.</summary>
    private const int EncodedBytesMax = 48 * 1024;

    /// <summary>The bundle of fewer elements is about as long as their packed block.</summary>
    public const int MeasuredFrom = 16;

    private BundleReader? _view;
    private byte[] _packed = PackedElements.Empty;
    private ElementNode? _root;
    private LeafRow _leaves = null!;

    // The memory of the elements and the length of their bundle when they were last encoded or decoded.
    private (int Tree, int Bundle) _measured;

    public ElementTree()
    {
    }

    /// <summary>Takes a packed block over.</summary>
    /// <param name="packed">The block.</param>
    /// <param name="count">How many elements are in it.</param>
    public ElementTree(byte[] packed, int count) => (_packed, Count) = (packed, count);

    /// <summary>Makes a view of a bundle.</summary>
    public ElementTree(BundleReader bundle) => (_view, Count) = (bundle, bundle.Count);

    public int Count { get; private set; }

    /// <summary>Visible elements.</summary>
    public int Weight => _root is null ? Count : _root.Weight;

    /// <summary>Whether the elements are in one block.</summary>
    public bool IsPacked => _root is null && _view is null;

    /// <summary>That block, if there is one.</summary>
    public ReadOnlySpan<byte> Packed => _packed;

    /// <summary>The bundle of a view.</summary>
    public BundleReader? View => _view;

    public bool IsView => _view is not null;

    /// <summary>The changes of a view, once there are some.</summary>
    public EditedBundle? Edited { get; private set; }

    /// <summary>The bundle of an unchanged view; otherwise empty.</summary>
    public ReadOnlySpan<byte> ViewedBundle => _view is null || Edited is not null ? [] : _view.Bundle;

    /// <summary>About how much memory the elements take.</summary>
    public long Bytes => _root is not null ? _leaves.Bytes : _view is null ? _packed.Length : Edited?.Bytes ?? _view.ExpandedBytes;

    /// <summary>Whether the elements are few and simple enough for an <see cref="ElementBundle"/>.</summary>
    public bool CanEncode
    {
        get
        {
            bool areFew = Count is > 0 and <= Limits.BundledRecordsMax && Bytes <= EncodedBytesMax;
            ElementLeaf? leaf = areFew ? First().Leaf : null;
            while (leaf is { PackedBytes: not null })
            {
                leaf = leaf.Next;
            }

            return areFew && leaf is null;
        }
    }

    /// <summary>Estimates the length of their bundle. It is measured again whenever their size has changed by a quarter.</summary>
    /// <returns>Null if they cannot be encoded, or would exceed <see cref="Limits.BundleBytesMax"/>.</returns>
    public long? EstimateBundle(KeyTypeCatalog types)
    {
        if (!CanEncode)
        {
            return null;
        }

        long bytes = !ViewedBundle.IsEmpty ? ViewedBundle.Length
            : IsPacked && Count < MeasuredFrom ? Bytes
            : Math.Abs(Bytes - _measured.Tree) > _measured.Tree / 4 ? BundleWriter.Encode(types, this).Length
            : _measured.Bundle * Bytes / _measured.Tree;
        return bytes <= Limits.BundleBytesMax ? bytes : null;
    }

    public void NoteBundleBytes(int length) => _measured = ((int)Bytes, length);

    /// <summary>Where the element with a suffix is. When there is none it is not valid, and tells where to add it.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public Position Find(ReadOnlySpan<byte> suffix)
    {
        if (_root is not { } node)
        {
            return Flat(_view is null ? PackedElements.Search(_packed, suffix) : SearchView(suffix));
        }

        if (Count < FingersFrom)
        {
            return Descend(node, suffix);
        }

        ref TreeFingers.Finger finger = ref _leaves.Fingers.For(suffix);
        if (!finger.TryFind(suffix, out Position found))
        {
            found = Descend(node, suffix);
            finger.Point(found.Leaf!, found.Index);
        }

        return found;
    }

    /// <summary>Adds an element that is not there yet.</summary>
    public Position Add(ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks) =>
        Add(Find(suffix), suffix, state, marks);

    /// <summary>Adds an element that was just looked for.</summary>
    /// <param name="missed">What <see cref="Find"/> said.</param>
    /// <param name="suffix">Its suffix.</param>
    /// <param name="state">Its record.</param>
    /// <param name="marks">What else is known of it.</param>
    /// <param name="isQueued">Whether such elements come in order and are mostly read in order.</param>
    public Position Add(
        Position missed, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks, bool isQueued = false)
    {
        int at = ~missed.Index;
        Invariant.That(at >= 0, "an element is added once");
        if (missed.Leaf is not { } leaf)
        {
            return _view is null ? AddPacked(at, suffix, state, marks) : AddToView(at, suffix, state, marks);
        }

        if (leaf.IsFull)
        {
            MakeRoomBeside(leaf);
            ElementLeaf right = leaf.SplitFor(at);
            PutBehind(leaf, right, right.Count > 0 ? right.FirstSuffix : suffix);
            if (isQueued && Count >= FoldedFrom && (leaf.IsFull || right.IsFull))
            {
                (leaf.IsFull ? leaf : right).Fold();
            }

            (leaf, at) = at > leaf.Count || leaf.IsFull ? (right, at - leaf.Count) : (leaf, at);
        }

        leaf.Insert(at, suffix, state, marks);
        Count++;
        return new Position(leaf, at);
    }

    /// <summary>Gives an element another record.</summary>
    /// <param name="at">Where it is.</param>
    /// <param name="suffix">Its suffix.</param>
    /// <param name="state">The record; not a reference into the tree.</param>
    /// <param name="marks">What else is known of it from now on.</param>
    public void Replace(Position at, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        if (_view is not null && CanEdit(suffix, state))
        {
            Edit(BeginEdit().Put(at.Index, replaced: 1, suffix, state, marks));
            return;
        }

        if (_root is null)
        {
            if (_view is null && PackedElements.CanHold(suffix, state))
            {
                byte[] packed = PackedElements.Replace(_packed, at.Index, state, marks);
                if (packed.Length <= PackedElements.BytesMax)
                {
                    _packed = packed;
                    return;
                }
            }

            Unpack();
            at = Find(suffix);
        }

        at.Leaf!.Replace(at.Index, suffix, state, marks);
    }

    /// <summary>Makes a packed block or a tree of a view.</summary>
    public void Expand()
    {
        if (_view is null)
        {
            return;
        }

        ElementTree expanded = ElementBundle.Expand(this);
        int bundleBytes = Edited is null ? _view.Bundle.Length : (int)(_measured.Bundle * Bytes / _measured.Tree);
        (_view, Edited, _packed, _root, _leaves) = (null, null, expanded._packed, expanded._root, expanded._leaves);
        NoteBundleBytes(bundleBytes);
    }

    /// <summary>Makes a tree of a packed block or a view.</summary>
    public void Unpack()
    {
        Expand();
        if (_root is not null)
        {
            return;
        }

        byte[] packed = _packed;
        _packed = PackedElements.Empty;
        _leaves = new LeafRow();
        _root = new ElementLeaf(_leaves, packed.Length + (packed.Length / 4));
        Count = 0;
        for (int at = PackedElements.First; at < packed.Length; at = PackedElements.Next(packed, at))
        {
            Add(PackedElements.SuffixAt(packed, at), PackedElements.StateAt(packed, at), PackedElements.MarksAt(packed, at));
        }

        _root.Index();
    }

    /// <summary>Shows the elements that are here now through a restamp. Those that are added later have passed it already.</summary>
    public void Show(Restamp? restamp)
    {
        Unpack();
        _leaves.Restamp = restamp;
    }

    /// <summary>Makes a block of a tree whose elements would fill half of one at most, so that what grows and shrinks
    /// does not change its form each time.</summary>
    public bool TryPack()
    {
        if (_root is not ElementLeaf { PackedBytes: <= PackedElements.BytesMax / 2 })
        {
            return false;
        }

        byte[] packed = PackedElements.Empty;
        for (Position at = First(); at.IsValid; at = at.Next())
        {
            packed = PackedElements.Insert(packed, packed.Length, at.SuffixBytes, at.State, at.Marks);
        }

        if (packed.Length > PackedElements.BytesMax)
        {
            // The first dot lies far from all others.
            return false;
        }

        (_packed, _root, _leaves) = (packed, null, null!);
        return true;
    }

    /// <summary>Leaves with changed elements.</summary>
    public int DirtyLeaves => _root is null ? 0 : _leaves.Dirty.Count;

    /// <summary>Walks changed elements, which from then on count as taken. The tree does not change meanwhile.</summary>
    /// <param name="leavesMax">Leaves to walk through, those that changed first.</param>
    /// <param name="firstEmpty">Gets the suffix of the first empty record in each of them.</param>
    public IEnumerable<Position> TakeDirty(int leavesMax = int.MaxValue, Action<byte[]>? firstEmpty = null) =>
        _root is null ? TakePackedDirty() : TakeDirtyLeaves(leavesMax, firstEmpty);

    private IEnumerable<Position> TakePackedDirty()
    {
        for (Position at = First(); at.IsValid; at = at.Next())
        {
            if ((at.Marks & ElementMarks.Dirty) != 0)
            {
                at.Marks &= ~ElementMarks.Dirty;
                yield return at;
            }
        }
    }

    private IEnumerable<Position> TakeDirtyLeaves(int leavesMax, Action<byte[]>? firstEmpty)
    {
        // In order, as far as that is cheap: it spares the store a random walk.
        int taken = Math.Min(leavesMax, _leaves.Dirty.Count);
        ElementLeaf[] leaves = [.. _leaves.Dirty.Take(taken).Where(leaf => leaf.Count > 0)];
        _leaves.Dirty.RemoveRange(0, taken);
        Array.Sort(leaves, static (left, right) => left.FirstSuffix.SequenceCompareTo(right.FirstSuffix));
        foreach (ElementLeaf leaf in leaves)
        {
            leaf.MarkClean();
            Action<byte[]>? empty = firstEmpty;
            for (int i = 0; i < leaf.Count; i++)
            {
                if (empty is not null && new Position(leaf, i) is { IsEmpty: true } at)
                {
                    empty(at.Suffix);
                    empty = null;
                }

                if ((leaf.MarksAt(i) & ElementMarks.Dirty) != 0)
                {
                    leaf.MarksAt(i) &= ~ElementMarks.Dirty;
                    yield return new Position(leaf, i);
                }
            }
        }
    }

    /// <summary>Takes an element out.</summary>
    /// <param name="at">Where it is.</param>
    public void Remove(Position at)
    {
        if (Edited is { IsOutgrown: true })
        {
            Expand();
            at = Find(at.SuffixBytes);
        }
        else if (_view is not null)
        {
            Edit(BeginEdit().Remove(at.Index));
            return;
        }

        Count--;
        if (_root is null)
        {
            _packed = PackedElements.Remove(_packed, at.Index);
            return;
        }

        ElementLeaf leaf = at.Leaf!;
        leaf.RemoveAt(at.Index);
        if (Count == 0)
        {
            _leaves = new LeafRow();
            _root = new ElementLeaf(_leaves, room: 0);
        }
        else if (leaf.Count <= JoinedAtMost)
        {
            Tidy(leaf);
        }
    }

    /// <summary>Counts the elements of each kind; all are visible, and a view is unchanged.</summary>
    public ElementCounts CountKinds()
    {
        ElementCounts counts = default;
        for (Position at = First(); at.IsValid;)
        {
            int run = _view?.EndOfKindAt(at.Index) - at.Index ?? 1;
            counts.Add(at.Tag, run);
            at = _view is null ? at.Next() : PositionAt(at.Index + run);
        }

        return counts;
    }

    /// <summary>Visible elements before a suffix.</summary>
    public int Rank(ReadOnlySpan<byte> suffix)
    {
        if (_root is null)
        {
            return _view is not null && SearchView(suffix) is int row ? Math.Max(row, ~row) : PackedElements.CountBefore(_packed, suffix);
        }

        Position found = Find(suffix);
        int rank = found.Leaf!.Rank(found.IsValid ? found.Index : ~found.Index);
        for (ElementNode node = found.Leaf; node.Parent is { } parent; node = parent)
        {
            for (int i = 0; parent.ChildAt(i) != node; i++)
            {
                rank += parent.ChildAt(i).Weight;
            }
        }

        return rank;
    }

    /// <summary>The first element at or after a suffix.</summary>
    public Position Seek(ReadOnlySpan<byte> suffix)
    {
        Position found = Find(suffix);
        return found.IsValid ? found
            : found.Leaf is { } leaf ? new Position(leaf, ~found.Index).Settle()
            : PositionAt(~found.Index);
    }

    /// <summary>The last element before a suffix, or at it.</summary>
    public Position SeekBefore(ReadOnlySpan<byte> suffix, bool inclusive = false)
    {
        Position found = Find(suffix);
        if (found.IsValid)
        {
            return inclusive ? found : found.Previous();
        }

        return (found.Leaf is { } leaf ? new Position(leaf, ~found.Index) : Flat(~found.Index)).Previous();
    }

    /// <summary>The visible element at a position, or the end.</summary>
    public Position Select(int index)
    {
        if (index < 0 || index >= Weight)
        {
            return default;
        }

        if (_root is null)
        {
            return Flat(_view is null ? PackedElements.Select(_packed, index) : index);
        }

        ElementNode node = _root;
        while (node is ElementInner inner)
        {
            int child = 0;
            while (index >= inner.ChildAt(child).Weight)
            {
                index -= inner.ChildAt(child++).Weight;
            }

            node = inner.ChildAt(child);
        }

        var leaf = (ElementLeaf)node;
        return new Position(leaf, leaf.Select(index));
    }

    /// <summary>The first element with a tag, or what comes after all that have it.</summary>
    public Position FirstOf(byte tag)
    {
        Position first = First();
        return !first.IsValid || first.Tag == tag ? first : Seek([tag]);
    }

    /// <summary>The last element with a tag, or what comes before all that have it.</summary>
    public Position LastOf(byte tag)
    {
        Position last = Last();
        return !last.IsValid || last.Tag == tag ? last : SeekBefore([(byte)(tag + 1)]);
    }

    public Position First()
    {
        if (_root is null)
        {
            return PositionAt(_view is null ? PackedElements.First : 0);
        }

        ElementNode node = _root;
        while (node is ElementInner inner)
        {
            node = inner.ChildAt(0);
        }

        return new Position((ElementLeaf)node, 0).Settle();
    }

    private static Position Descend(ElementNode node, ReadOnlySpan<byte> suffix)
    {
        UInt128 number = ElementNode.NumberOf(suffix);
        while (node is ElementInner inner)
        {
            node = inner.ChildFor(suffix, number);
            CacheLines.Fetch(node, ElementNode.Lines);
        }

        return new Position((ElementLeaf)node, node.Search(suffix, number));
    }

    private Position Last()
    {
        if (_root is null)
        {
            return Flat(FlatEnd).Previous();
        }

        ElementNode node = _root;
        while (node is ElementInner inner)
        {
            node = inner.ChildAt(inner.Count - 1);
        }

        return node.Count == 0 ? default : new Position((ElementLeaf)node, node.Count - 1);
    }

    private int FlatEnd => _view is null ? _packed.Length : Count;

    /// <summary>A place in the one block, or a row of the bundle.</summary>
    private Position Flat(int place) =>
        _view is null ? new Position(_packed, place) : Edited is null ? new Position(_view, place) : new Position(Edited, place);

    private Position PositionAt(int place) => place < FlatEnd ? Flat(place) : default;

    private int SearchView(ReadOnlySpan<byte> suffix) => Edited?.Search(suffix) ?? _view!.Search(suffix);

    private EditedBundle BeginEdit()
    {
        if (Edited is null)
        {
            NoteBundleBytes(_view!.Bundle.Length);
        }

        return Edited ?? new EditedBundle(_view!);
    }

    private void Edit(EditedBundle edited) => (Edited, Count) = (edited, edited.Count);

    private Position AddToView(int row, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        if (!CanEdit(suffix, state))
        {
            Expand();
            return Add(suffix, state, marks);
        }

        Edit(BeginEdit().Put(row, replaced: 0, suffix, state, marks));
        return Flat(row);
    }

    private bool CanEdit(ReadOnlySpan<byte> suffix, in RecordState state) => Edited?.IsOutgrown != true && PackedElements.CanHold(suffix, state);

    private Position AddPacked(int place, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        if (!PackedElements.CanHold(suffix, state) ||
            _packed.Length + PackedElements.SizeOf(_packed, suffix, state) > PackedElements.BytesMax)
        {
            Unpack();
            return Add(suffix, state, marks);
        }

        _packed = PackedElements.Insert(_packed, place, suffix, state, marks);
        Count++;
        return new Position(_packed, place);
    }

    /// <summary>Sees to it that a node has a parent with room for another child.</summary>
    private void MakeRoomBeside(ElementNode node)
    {
        if (node.Parent is not { } parent)
        {
            _root = new ElementInner(node);
        }
        else if (parent.IsFull)
        {
            MakeRoomBeside(parent);
            ElementInner right = parent.Split();
            PutBehind(parent, right, right.SuffixAt(0));
        }
    }

    private static void PutBehind(ElementNode left, ElementNode right, ReadOnlySpan<byte> bound) =>
        left.Parent!.Insert(left.Parent.IndexOf(left) + 1, right, bound.ToArray());

    /// <summary>Takes nodes out that are empty, and joins those of which little is left, from one upwards.</summary>
    private void Tidy(ElementNode node)
    {
        for (; node is { Count: <= JoinedAtMost, Parent: { } parent }; node = parent)
        {
            if (node.Count == 0)
            {
                parent.RemoveAt(parent.IndexOf(node));
                (node as ElementLeaf)?.Unlink();
            }
            else if (!parent.TryJoin(parent.IndexOf(node)))
            {
                break;
            }
        }

        while (_root is ElementInner { Count: 1 } inner)
        {
            _root = inner.ChildAt(0);
            _root.Parent = null;
        }
    }
}
