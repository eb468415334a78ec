namespace Marekvs.Storage.Engine;

/// <summary>Cursors over resident collections, used by one call after the other: most commands open some, and fresh memory
/// is the dearest part of a short call.</summary>
/// <remarks>Allocating is the dearest part of a short command, because fresh memory is cleared, faulted in and
/// collected. So the call of a shard keeps its cursors.</remarks>
internal sealed class TreeCursors(ICursorContext call)
{
    private const int Kept = 8;

    private readonly TreeCursor?[] _kept = new TreeCursor?[Kept];
    private readonly InsertionCursor _ordered = new(call);
    private int _used;

    /// <summary>Begins a walk over the elements with a tag.</summary>
    public TreeCursor Open(Collection elements, byte tag, ElementTree.Position first, bool reverse)
    {
        TreeCursor cursor = _used < Kept ? _kept[_used++] ??= new TreeCursor(call) : new TreeCursor(call);
        cursor.Open(elements, call.KindOf(tag), tag, first, reverse);
        return cursor;
    }

    /// <summary>An unused cursor for a walk in insertion order.</summary>
    public InsertionCursor ForInsertionOrder() => _ordered.IsOpen ? new InsertionCursor(call) : _ordered;

    /// <summary>The call is over: what it walked through may go.</summary>
    public void Release()
    {
        _ordered.Close();
        while (_used > 0)
        {
            _kept[--_used]!.Close();
        }
    }
}
