using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Arrays;

/// <summary>Walks the elements of a range, in its direction.</summary>
internal readonly record struct ElementWalk(ElementCursor Elements, SlotRange Range)
{
    internal ulong Index => ArrayIndex.Decode(Elements.Element);

    /// <summary>Valid until the next write of the same call.</summary>
    internal ReadOnlySpan<byte> Value => Elements.Payload;

    internal bool MoveNext() => Elements.MoveNext() && Range.Contains(Index);
}
