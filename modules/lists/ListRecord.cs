using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Lists;

/// <summary>
/// A list is one record for each element.
/// <code>
/// tag 'q', suffix position (see ListPosition): a dotted cell
///   dot payload    see ListValue
/// visible = the dot is live
/// </code>
/// The dot is that of the push, and the only one an element ever has: LSET changes the payload under it, and a removal
/// that has seen it is final. So an element popped on one node does not come back because it was set on another.
/// </summary>
internal static class ListRecord
{
    internal static readonly RecordKind Kind = new((byte)'q', "list element", ListValue.Merge)
    {
        IsAmendment = ListValue.IsAmendment,
        AnchorOf = ListValue.AnchorOf,
        Conflicts = new ListConflicts(),
        Copy = Copy,
        IsQueued = true,
        IsRanked = true,
        Test = static (position, payload) => ListPosition.IsPosition(position) && ListValue.IsValue(payload),
    };

    internal static readonly KeyType Type = new("list", order: 5, isSingle: false, ListDump.EncodingOf, Kind)
    {
        Events = KeyspaceEvents.List,
        Sort = new SortForm(Kind, ValueAt, isOrdered: true) { Append = ListPush.Append },
        Propagate = ListPropagation.Write,
        Rdb = new RdbForm(
            ListDump.Write,
            ListDump.Read,
            RdbValueType.List,
            RdbValueType.ListZiplist,
            RdbValueType.ListQuicklist,
            RdbValueType.ListQuicklist2),
    };

    /// <summary>The value of the element a walk stands on; valid until the next write of the same call.</summary>
    internal static ReadOnlySpan<byte> ValueAt(ElementCursor walk) => ListValue.Of(walk.Payload);

    /// <summary>A walk that begins at an end.</summary>
    internal static ElementCursor WalkFrom(Key key, ListEnd end) => key.Scan(Kind, reverse: end == ListEnd.Right);

    /// <summary>Pops or trims all elements. Unlike a delete, that spares concurrent anchored ones.</summary>
    internal static void RemoveAll(Key key)
    {
        if (key.Call.IsAlone)
        {
            key.Delete();
        }
        else
        {
            key.RemoveRange(Kind, new ElementRange(0, key.Count(Type)));
        }
    }

    /// <summary>The anchor for an element that is added only because the list exists; null on a standalone node. It is
    /// that of the newer end, so a list that survives a delete through a plain push keeps what was added after it.
    /// </summary>
    internal static Dot? AnchorIn(Key key)
    {
        if (key.Call.IsAlone)
        {
            return null;
        }

        (Dot left, Dot right) = (AnchorAt(key, ListEnd.Left), AnchorAt(key, ListEnd.Right));
        return left > right ? left : right;
    }

    /// <returns>Default if the element has to be loaded, and the call runs again.</returns>
    private static Dot AnchorAt(Key key, ListEnd end)
    {
        ElementCursor walk = WalkFrom(key, end);
        walk.Expect(1);
        return walk.MoveNext() ? ListValue.AnchorOf(walk.Value.Payload) ?? walk.Value.Dot : default;
    }

    private static void Copy(Key source, ReadOnlySpan<byte> position, ReadOnlySpan<byte> payload, Key destination) =>
        destination.Put(Kind, position, ListValue.Copy(destination.Dot, payload));

    private sealed class ListConflicts : ConflictForm
    {
        public override bool IsPopped => true;

        public override byte[]? ElementOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload) => null;

        public override bool TryGetValue(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> value)
        {
            value = ListValue.Of(payload);
            return true;
        }
    }
}
