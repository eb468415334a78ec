namespace Marekvs.Storage.Engine;

/// <summary>Nodes, each with a suffix that is not larger than any below it and larger than all below the one before.
/// </summary>
internal sealed class ElementInner : ElementNode
{
    private PerElement<ElementNode> _children;
    private PerElement<byte[]> _suffixes;

    /// <summary>Makes a new root above the old one.</summary>
    public ElementInner(ElementNode root)
        : this()
    {
        Insert(0, root, []);
        Weight = root.Weight;
    }

    private ElementInner()
        : base(first: 1)
    {
    }

    /// <summary>The child a suffix belongs to; what lies before all goes to the first.</summary>
    public ElementNode ChildFor(ReadOnlySpan<byte> suffix, UInt128 number)
    {
        int at = Search(suffix, number);
        return _children[at >= 0 ? at : ~at - 1];
    }

    public ElementNode ChildAt(int at) => _children[at];

    public override ReadOnlySpan<byte> SuffixAt(int at) => _suffixes[at];

    public int IndexOf(ElementNode child)
    {
        int at = 0;
        while (_children[at] != child)
        {
            at++;
        }

        return at;
    }

    /// <summary>The visible elements before a child. They are summed from the nearer end, since each child is a cache miss.</summary>
    public int WeightBefore(ElementNode child)
    {
        int at = IndexOf(child);
        bool isEarly = at <= Count / 2;
        int weight = 0;
        for (int i = isEarly ? 0 : at; i < (isEarly ? at : Count); i++)
        {
            weight += _children[i].Weight;
        }

        return isEarly ? weight : Weight - weight;
    }

    /// <summary>Adds a child whose elements are counted here already.</summary>
    public void Insert(int at, ElementNode child, byte[] suffix)
    {
        child.Parent = this;
        InsertInto(_children, at, child);
        InsertInto(_suffixes, at, suffix);
        if (!InsertHead(at, suffix))
        {
            Index();
        }
    }

    public void RemoveAt(int at)
    {
        RemoveFrom<ElementNode>(_children, at);
        RemoveFrom<byte[]>(_suffixes, at);
        RemoveHead(at);
    }

    /// <summary>Moves half of the children into a new node.</summary>
    public ElementInner Split()
    {
        var right = new ElementInner();
        MoveChildren(Count / 2, right);
        return right;
    }

    /// <summary>Joins a child with a neighbour when both fit into half a node.</summary>
    public bool TryJoin(int at)
    {
        int room = (Fanout / 2) - _children[at].Count;
        int left = at + 1 < Count && _children[at + 1].Count <= room ? at
            : at > 0 && _children[at - 1].Count <= room ? at - 1
            : -1;
        if (left < 0)
        {
            return false;
        }

        if (_children[left + 1] is ElementInner right)
        {
            // Its own first bound may be out of date, since nothing is ever looked up by it.
            right._suffixes[0] = _suffixes[left + 1];
            right.MoveChildren(0, (ElementInner)_children[left]);
        }
        else
        {
            ((ElementLeaf)_children[left]).AbsorbNext();
        }

        RemoveAt(left + 1);
        return true;
    }

    private void MoveChildren(int from, ElementInner to)
    {
        for (int i = from; i < Count; i++)
        {
            ElementNode child = _children[i];
            child.Parent = to;
            to.Weight += child.Weight;
            Weight -= child.Weight;
            (to._children[to.Count], to._suffixes[to.Count]) = (child, _suffixes[i]);
            (_children[i], _suffixes[i]) = (null!, null!);
            to.Count++;
        }

        Count = from;
        Index();
        to.Index();
    }
}
