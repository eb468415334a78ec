using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>As <see cref="InsertionCursor"/>, for elements that are read from the store.</summary>
internal sealed class SortedCopies : RecordCursor
{
    private readonly List<StoredElement> _elements;
    private readonly int[] _order;
    private int _next;
    private byte[] _suffix = [];
    private RecordState _state;

    private SortedCopies(ICursorContext? call, RecordKind kind, List<StoredElement> elements)
        : base(call!, kind)
    {
        (_elements, _order) = (elements, new int[elements.Count]);
        InsertionCursor.Sort([.. elements.Select(static element => (long)element.State.Inserted.Value)], _order);
    }

    public override byte[] Suffix => _suffix;

    public override ref readonly RecordState State => ref _state;

    public override bool IsSeen => Call?.IsSeen(_state) != false;

    /// <param name="call">The call whose clock decides which elements have expired; null if none has.</param>
    /// <param name="kind">The kind of the elements.</param>
    /// <param name="next">Gives the visible ones in the order of their suffixes, and then null.</param>
    /// <returns>Null as soon as they exceed <see cref="Limits.InsertionOrderBytesMax"/>.</returns>
    public static SortedCopies? Read(ICursorContext? call, RecordKind kind, Func<StoredElement?> next)
    {
        (List<StoredElement> elements, long bytes) = ([], 0);
        while (bytes <= Limits.InsertionOrderBytesMax && next() is (byte[] suffix, RecordState state))
        {
            elements.Add(new StoredElement(suffix, state.SiblingBytes > 0 ? WithoutSiblings(state) : state));
            bytes += suffix.Length + state.Visible.Length;
        }

        return bytes <= Limits.InsertionOrderBytesMax ? new SortedCopies(call, kind, elements) : null;
    }

    public override void Resume(ReadOnlySpan<byte> removed) => throw new InvariantException("a walk in insertion order only reads");

    public override bool Step()
    {
        if (_next >= _order.Length)
        {
            return false;
        }

        (_suffix, _state) = _elements[_order[_next++]];
        return true;
    }

    /// <summary>Hidden values do not count towards the limit, so they are not kept.</summary>
    private static RecordState WithoutSiblings(RecordState state) =>
        state with { Cell = state.WithDots(dot => dot.Dot == state.Dot ? dot : dot with { Payload = default }) };
}
