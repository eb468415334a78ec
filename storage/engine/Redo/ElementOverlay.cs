using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>What an element has become. It has no payload if only its deadline was set.</summary>
internal sealed record ElementChange(bool IsRemoved, long Deadline, byte[]? Payload)
{
    public static ElementChange Removal { get; } = new(IsRemoved: true, Cell.NoDeadline, Payload: null);
}

/// <summary>A sliced command's writes to one kind of elements of one key.</summary>
internal sealed class ElementOverlay(ScratchMap rows)
{
    /// <summary>The table of changes. Each later pair has the forward and reverse runs: from a removed element to a later one, with only
    /// removed elements between them.</summary>
    private const int Changes = 0;

    private readonly RecordWriter _key = new();
    private readonly RecordWriter _value = new();
    private int _runs = Changes + 1;

    /// <summary>By how much the number of elements has changed.</summary>
    public long Added { get; private set; }

    public ElementChange? Find(ReadOnlySpan<byte> element)
    {
        byte[]? row = rows.Find(KeyOf(Changes, element));
        var reader = new RecordReader(row);
        return row is null ? null
            : row is [] ? ElementChange.Removal
            : new ElementChange(IsRemoved: false, reader.ReadInt64(), reader.ReadByte() == 0 ? null : reader.ReadRest().ToArray());
    }

    public void Set(ReadOnlySpan<byte> element, ElementChange change, int added)
    {
        _value.Clear();
        if (!change.IsRemoved)
        {
            // An element that comes back may split any run.
            _runs += IsRemoved(element) ? 2 : 0;
            _value.WriteInt64(change.Deadline);
            _value.WriteByte(change.Payload is null ? (byte)0 : (byte)1);
            _value.WriteBytes(change.Payload);
        }

        rows.Put(KeyOf(Changes, element), _value.Written);
        Added += added;
    }

    /// <summary>Hides the removed elements of a walk, which are still stored.</summary>
    public ElementCursor Filter(ElementCursor walk, bool reverse, Func<byte[], ElementCursor> seek) => new RemainingCursor(walk, this, reverse, seek);

    private bool IsRemoved(ReadOnlySpan<byte> element) => rows.Find(KeyOf(Changes, element)) is [];

    /// <summary>Seeks over the runs that earlier walks have passed, or a handler that walks once per removal would read a quadratic
    /// number of rows. Each element on the way is linked to the end of the next one's run (path splitting).</summary>
    private bool MoveToRemaining(ref ElementCursor walk, bool reverse, Func<byte[], ElementCursor> seek)
    {
        int runs = reverse ? _runs + 1 : _runs;
        for (byte[]? previous = null; walk.MoveNext();)
        {
            if (!IsRemoved(walk.Element))
            {
                return true;
            }

            byte[] current = walk.Element.ToArray();
            byte[]? end = rows.Find(KeyOf(runs, current));
            if (previous is not null)
            {
                rows.Put(KeyOf(runs, previous), end ?? current);
            }

            // An empty name would restart the walk.
            (previous, walk) = (current, end is [_, ..] ? seek(end) : walk);
        }

        return false;
    }

    private ReadOnlySpan<byte> KeyOf(int table, ReadOnlySpan<byte> element)
    {
        _key.Clear();
        _key.WriteLength(table);
        _key.WriteBytes(element);
        return _key.Written;
    }

    private sealed class RemainingCursor(ElementCursor walk, ElementOverlay overlay, bool reverse, Func<byte[], ElementCursor> seek) : ElementCursor
    {
        public override ReadOnlySpan<byte> Element => walk.Element;

        public override ElementValue Value => walk.Value;

        public override ulong Position => walk.Position;

        public override bool MoveNext() => overlay.MoveToRemaining(ref walk, reverse, seek);
    }
}
