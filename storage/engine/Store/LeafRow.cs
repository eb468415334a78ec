namespace Marekvs.Storage.Engine;

/// <summary>What the leaves of one tree keep together.</summary>
internal sealed class LeafRow
{
    /// <summary>Folded leaves that are held unfolded as well: a page of a thousand elements, or as many readers.</summary>
    private const int UnfoldedMax = 16;

    private Queue<ElementLeaf>? _unfolded;

    /// <summary>Leaves that hold changes, in the order in which they came to.</summary>
    public List<ElementLeaf> Dirty { get; } = [];

    /// <summary>Where searches ended last; made when first asked for.</summary>
    public TreeFingers Fingers => field ??= new TreeFingers();

    /// <summary>The memory of all leaves.</summary>
    public long Bytes { get; set; }

    /// <inheritdoc cref="Collection.Restamp"/>
    public Restamp? Restamp { get; set; }

    /// <summary>A leaf was unfolded to be read: the one that has been so for longest is not any more.</summary>
    public void NoteUnfolded(ElementLeaf leaf)
    {
        _unfolded ??= new Queue<ElementLeaf>(UnfoldedMax);
        if (_unfolded.Count == UnfoldedMax)
        {
            _unfolded.Dequeue().DropUnfolded();
        }

        _unfolded.Enqueue(leaf);
    }
}
