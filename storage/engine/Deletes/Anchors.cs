using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The rule for additions that apply only to an existing collection: <b>such an element names an earlier write to the
/// key, its anchor, and a delete of the key that covers the anchor removes it too.</b>
/// </summary>
/// <remarks>No remaining record tells a delete from the removal of each element. So the delete of such a collection is
/// retained under the <see cref="PurgeRule"/>, and says from when on it concerns anchors
/// (<see cref="ClearVector.AnchorsSince"/>).</remarks>
internal static class Anchors
{
    /// <summary>The anchor of a record; null if it has none.</summary>
    public static Dot? Of(RecordKind? kind, in RecordState state) =>
        kind?.AnchorOf is { } anchorOf && state.Payload is not null ? anchorOf(state.Visible) : null;

    /// <summary>Whether a delta adds an element with an anchor.</summary>
    public static bool IsIn(RecordKind? kind, ReadOnlySpan<byte> delta) => kind?.AnchorOf is { } anchorOf &&
        (!CellCodec.TryReadSimple(delta, out _, out _, out ReadOnlySpan<byte> payload) ||
            anchorOf(payload) is not null);

    /// <summary>A lower bound of the anchors that a collection has or can give; zero if its kinds have none.</summary>
    public static Stamp OldestIn(KeyTypeCatalog types, Collection elements)
    {
        if (!HasKindWithAnchors(types, elements))
        {
            return Stamp.Zero;
        }

        // A delete does not read a paged collection.
        Stamp oldest = elements.IsPaged ? new Stamp(1) : Stamp.Latest;
        for (ElementTree.Position at = elements.Tree.First(); at.IsValid && !elements.IsPaged; at = at.Next())
        {
            if (at.IsVisible && types.KindOf(at.Tag)?.AnchorOf is { } anchorOf)
            {
                ElementValue value = at.ToValue();
                oldest = Stamp.Min(oldest, (anchorOf(value.Payload) ?? value.Dot).Stamp);
            }
        }

        return oldest;
    }

    /// <summary>The elements that have survived a delete although it covers their anchors. Those of a paged collection
    /// are left to repair, which removes them in steps.</summary>
    public static List<StoredElement> FindDeleted(KeyTypeCatalog types, KeyEntry entry, ClearVector delete)
    {
        List<StoredElement> deleted = [];
        if (delete.AnchorsSince != Stamp.Zero && entry.Elements is { IsPaged: false } elements)
        {
            for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
            {
                if (Of(types.KindOf(at.Tag), at.State) is { } anchor && delete.RemovesAnchor(anchor))
                {
                    deleted.Add(new StoredElement(at.Suffix, at.State));
                }
            }
        }

        return deleted;
    }

    private static bool HasKindWithAnchors(KeyTypeCatalog types, Collection elements)
    {
        foreach (RecordKind kind in types.ElementKinds)
        {
            if (kind.AnchorOf is not null && elements.CountOf(kind.Tag) > 0)
            {
                return true;
            }
        }

        return false;
    }
}
