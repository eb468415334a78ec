using System.Runtime.CompilerServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The elements of one collection in byte order: a B+tree whose nodes know how many visible elements lie below them,
/// so that position and rank are O(log n). Elements that hold only tombstones are kept but weigh nothing. Nodes of which
/// little is left are joined with their neighbours, so that a tree most of which was taken out gives its memory back.
/// <para>
/// A few hundred simple elements are no tree but <see cref="ElementRows"/>. They become a tree when they have grown too large, or when
/// a record comes in that a row cannot hold, and rows again once that is long over. A key in an <see cref="ElementBundle"/> gets a view of
/// that, which its first change expands.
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

    /// <summary>The bundle of fewer elements is about as long as their rows.</summary>
    public const int MeasuredFrom = 16;

    /// <summary>A tree of up to this many bytes is small enough to become rows again.</summary>
    private const int PackedBytesMax = 512;

    private BundleReader? _view;
    private ElementNode? _root;
    private LeafRow _leaves = null!;

    public ElementTree()
    {
    }

    /// <summary>Makes a view of a bundle.</summary>
    public ElementTree(BundleReader bundle) => Open(bundle);

    public int Count { get; private set; }

    /// <summary>The memory of the elements and the length of their bundle when they were last encoded or decoded.</summary>
    public (int Tree, int Bundle) Measured { get; set; }

    /// <summary>Visible elements.</summary>
    public int Weight => _root is null ? Count : _root.Weight;

    /// <summary>Whether the elements are in the <see cref="Rows"/>.</summary>
    public bool IsPacked
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _root is null && _view is null;
    }

    public ElementRows Rows { get; } = new();

    public bool IsView => _view is not null;

    /// <summary>The bundle of a view; otherwise empty.</summary>
    public ReadOnlySpan<byte> ViewedBundle => _view is null ? [] : _view.Bundle;

    /// <summary>About how much memory the elements take, without the places and the free space of rows.</summary>
    public long Bytes => _root is not null ? _leaves.Bytes : _view?.ExpandedBytes ?? Rows.ElementBytes;

    /// <summary>The same with those.</summary>
    public long Cost => IsPacked ? Rows.Cost : Bytes;

    /// <summary>Whether the elements are few and simple enough for an <see cref="ElementBundle"/>.</summary>
    public bool CanEncode
    {
        get
        {
            bool areFew = Count is > 0 and <= Limits.BundledRecordsMax && Bytes <= EncodedBytesMax;
            ElementLeaf? leaf = areFew && _root is not null ? First().Leaf : null;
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
            : IsPacked && Count < MeasuredFrom && Bytes <= 2 * PackedBytesMax ? Bytes
            : Math.Abs(Bytes - Measured.Tree) > Measured.Tree / 4 ? BundleWriter.Encode(types, this).Length
            : Measured.Bundle * Bytes / Measured.Tree;
        return bytes <= Limits.BundleBytesMax ? bytes : null;
    }

    public void NoteBundleBytes(int length) => Measured = ((int)Bytes, length);

    /// <inheritdoc cref="ElementRows.Reset"/>
    public void Reset(byte[]? spare)
    {
        (_view, _root, _leaves, Count, Measured) = (null, null, null!, 0, default);
        Rows.Reset(spare);
    }

    /// <summary>Makes an empty tree a view of a bundle.</summary>
    public void Open(BundleReader bundle) => (_view, Count) = (bundle, bundle.Count);

    /// <summary>Makes an empty tree work on the rows in a block.</summary>
    public void Open(BlockSlabs blocks, uint block, int start, int length)
    {
        Rows.Open(blocks, block, start, length);
        Count = Rows.Count;
    }

    /// <summary>Where the element with a suffix is. When there is none it is not valid, and tells where to add it.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public Position Find(ReadOnlySpan<byte> suffix)
    {
        if (_root is not { } node)
        {
            return Flat(_view?.Search(suffix) ?? Rows.Search(suffix));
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
        Invariant.That(missed.Index < 0, "an element is added once");
        return missed.Leaf is { } leaf ? AddToLeaf(leaf, ~missed.Index, suffix, state, marks, isQueued) : AddRow(~missed.Index, suffix, state, marks);
    }

    /// <summary>Gives an element another record.</summary>
    /// <param name="at">Where it is.</param>
    /// <param name="suffix">Its suffix.</param>
    /// <param name="state">The record; not a reference into the tree.</param>
    /// <param name="marks">What else is known of it from now on.</param>
    public void Replace(Position at, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        if (_root is null)
        {
            Expand();
            if (_root is null && Rows.TryReplace(at.Index, suffix, state, marks))
            {
                return;
            }

            Unpack();
            at = Find(suffix);
        }

        at.Leaf!.Replace(at.Index, suffix, state, marks);
    }

    /// <summary>Makes rows or a tree of a view.</summary>
    public void Expand()
    {
        if (_view is { } bundle)
        {
            Expand(bundle);
        }
    }

    /// <summary>Makes a tree of rows or a view.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Unpack()
    {
        Expand();
        if (_root is not null)
        {
            return;
        }

        // Built aside, since there may be no memory for it.
        var leaves = new LeafRow();
        int room = Rows.RoomyLength * Math.Min(Count, ElementNode.Fanout) / Math.Max(Count, 1);
        var tree = new ElementTree { _leaves = leaves, _root = new ElementLeaf(leaves, room) };
        byte[] payload = Count == 0 ? [] : new byte[PackedElements.ElementBytesMax];
        for (Position at = First(); at.IsValid; at = at.Next())
        {
            tree.Append(at.SuffixBytes, at.ReadState(payload), at.Marks);
        }

        (_root, _leaves) = (tree._root!, leaves);
        Rows.Reset(spare: null);
        _root.Index();
    }

    /// <summary>Shows the elements that are here now through a restamp. Those that are added later have passed it already.</summary>
    public void Show(Restamp? restamp)
    {
        Unpack();
        _leaves.Restamp = restamp;
    }

    /// <summary>Makes rows of a tree. It has to be far below their limit, so that what grows and shrinks does not change its form each time.</summary>
    public bool TryPack()
    {
        if (_root is not ElementLeaf { PackedBytes: <= PackedBytesMax })
        {
            return false;
        }

        Rows.Reset(spare: null);
        for (Position at = First(); at.IsValid; at = at.Next())
        {
            Invariant.That(Rows.TryInsert(Rows.Count, at.SuffixBytes, at.State, at.Marks), "rows hold what a small leaf does");
        }

        (_root, _leaves) = (null, null!);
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
        if (_view is not null)
        {
            Expand();
            at = Select(at.Index);
        }

        Count--;
        if (_root is null)
        {
            Rows.RemoveAt(at.Index);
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

    /// <summary>Adds the elements of a view to counts.</summary>
    public void CountKinds(ref ElementCounts counts)
    {
        foreach (BundleSection section in _view!.Sections)
        {
            counts.Add(section.Tag, section.Count);
        }
    }

    /// <summary>Visible elements before a suffix.</summary>
    public int Rank(ReadOnlySpan<byte> suffix)
    {
        Position found = Find(suffix);
        if (_root is null)
        {
            return Math.Max(found.Index, ~found.Index);
        }

        int rank = found.Leaf!.Rank(found.IsValid ? found.Index : ~found.Index);
        for (ElementNode node = found.Leaf; node.Parent is { } parent; node = parent)
        {
            rank += parent.WeightBefore(node);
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
            return Flat(index);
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
            return PositionAt(0);
        }

        ElementNode node = _root;
        while (node is ElementInner inner)
        {
            node = inner.ChildAt(0);
        }

        return new Position((ElementLeaf)node, 0).Settle();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Position Descend(ElementNode node, ReadOnlySpan<byte> suffix)
    {
        UInt128 number = ElementNode.NumberOf(suffix);
        while (node is ElementInner inner)
        {
            node = inner.ChildFor(suffix, number);
            CacheLines.Fetch(node, ElementNode.Lines);
        }

        ((ElementLeaf)node).FetchFreeSpace();
        return new Position((ElementLeaf)node, node.Search(suffix, number));
    }

    private Position Last()
    {
        if (_root is null)
        {
            return Flat(Count).Previous();
        }

        ElementNode node = _root;
        while (node is ElementInner inner)
        {
            node = inner.ChildAt(inner.Count - 1);
        }

        return node.Count == 0 ? default : new Position((ElementLeaf)node, node.Count - 1);
    }

    /// <summary>One of the rows, or a row of the bundle.</summary>
    private Position Flat(int row) => _view is null ? new Position(Rows, row) : new Position(_view, row);

    private Position PositionAt(int row) => row < Count ? Flat(row) : default;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Expand(BundleReader bundle)
    {
        (_view, Count) = (null, 0);
        try
        {
            for (int row = 0; row < bundle.Count; row++)
            {
                ReadOnlySpan<byte> suffix = bundle.SuffixAt(row);
                RecordState state = bundle.BorrowStateAt(row);
                if (_root is null && Rows.TryInsert(row, suffix, state, ElementMarks.None))
                {
                    Count++;
                }
                else
                {
                    Append(suffix, state, ElementMarks.None);
                }
            }
        }
        catch (OutOfMemoryException)
        {
            Reset(spare: null);
            Open(bundle);
            throw;
        }

        NoteBundleBytes(bundle.Bundle.Length);
    }

    /// <summary>Adds an element behind all others.</summary>
    private void Append(ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks) =>
        Add(_root is null ? Flat(~Count) : Last().Leaf is { } leaf ? new Position(leaf, ~leaf.Count) : Find(suffix), suffix, state, marks);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Position AddToLeaf(ElementLeaf leaf, int at, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks, bool isQueued)
    {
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

    private Position AddRow(int row, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        Expand();
        if (_root is null && Rows.TryInsert(row, suffix, state, marks))
        {
            Count++;
            return new Position(Rows, row);
        }

        Unpack();
        return Add(suffix, state, marks);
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
