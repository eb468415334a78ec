using System.Numerics;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Walks the elements of a small collection by insertion timestamp, and by suffix where those are equal.</summary>
/// <param name="call">The call whose clock decides which elements have expired.</param>
internal sealed class InsertionCursor(ICursorContext call) : RecordCursor(call, kind: null)
{
    // In the order of suffixes.
    private readonly List<ElementTree.Position> _elements = [];
    private long[] _stamps = [];
    private int[] _order = [];
    private int _next;
    private ElementTree.Position _current;
    private RecordState _state;

    public bool IsOpen => _elements.Count > 0;

    public override ReadOnlySpan<byte> Element => _current.NameOf(Kind);

    public override ulong Position => ElementSuffix.HashIn(_current.SuffixBytes);

    public override ElementValue Value => _current.ToValue();

    public override byte[] Suffix => _current.Suffix;

    public override ref readonly RecordState State
    {
        get
        {
            _state = _current.State;
            return ref _state;
        }
    }

    public override bool IsSeen => _current.IsPacked || Call.IsSeen(_current.Unpacked);

    /// <summary>Sorts the elements of one kind.</summary>
    /// <returns>The cursor, or null if they exceed <see cref="Limits.InsertionOrderBytesMax"/>.</returns>
    public InsertionCursor? Open(RecordKind kind, ElementTree tree)
    {
        (Kind, _next) = (kind, 0);
        long bytesAtMost = 0;
        for (ElementTree.Position at = tree.FirstOf(kind.Tag); at.IsValid && at.Tag == kind.Tag; at = at.Next())
        {
            if (at.IsVisible)
            {
                Add(at, at.Inserted.Value);
                bytesAtMost += at.IsPacked ? PackedElements.ElementBytesMax : at.Length;
            }
        }

        Sort(_stamps.AsSpan(0, _elements.Count), _order.AsSpan(0, _elements.Count));
        return bytesAtMost <= Limits.InsertionOrderBytesMax || _elements.Sum(static at => at.Length) <= Limits.InsertionOrderBytesMax
            ? this
            : null;
    }

    /// <summary>Releases the collection.</summary>
    public void Close()
    {
        if (IsOpen)
        {
            _elements.Clear();
            (_current, _state) = (default, default);
        }
    }

    public override void Resume(ReadOnlySpan<byte> removed) => throw new InvariantException("a walk in insertion order only reads");

    public override bool Step()
    {
        if (_next >= _elements.Count)
        {
            return false;
        }

        _current = _elements[_order[_next++]];
        return true;
    }

    /// <summary>A stable sort that counts the earlier stamps of each. That is quadratic, but vectorised and free of the
    /// mispredicted branches that make a comparison sort cost as much as the reply.</summary>
    public static void Sort(ReadOnlySpan<long> stamps, Span<int> order)
    {
        order.Fill(-1);
        ReadOnlySpan<Vector<long>> vectors = MemoryMarshal.Cast<long, Vector<long>>(stamps);
        for (int i = 0; i < stamps.Length; i++)
        {
            (Vector<long> own, Vector<long> earlier) = (new Vector<long>(stamps[i]), Vector<long>.Zero);
            foreach (Vector<long> others in vectors)
            {
                earlier -= Vector.LessThan(others, own);
            }

            int rank = (int)Vector.Sum(earlier);
            foreach (long other in stamps[(vectors.Length * Vector<long>.Count)..])
            {
                rank += other < stamps[i] ? 1 : 0;
            }

            order[order[rank] < 0 ? rank : rank + order[rank..].IndexOf(-1)] = i;
        }
    }

    private void Add(ElementTree.Position element, ulong inserted)
    {
        int index = _elements.Count;
        if (index == _order.Length)
        {
            Array.Resize(ref _stamps, Math.Max(16, 2 * index));
            Array.Resize(ref _order, _stamps.Length);
        }

        _stamps[index] = (long)inserted;
        _elements.Add(element);
    }
}
