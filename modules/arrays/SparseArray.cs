using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Arrays;

/// <summary>A key as an array. One that does not exist is empty.</summary>
internal readonly ref struct SparseArray(Key key)
{
    private readonly Key _key = key;

    internal Key Key => _key;

    internal long Count => _key.CountOf(ArrayRecords.Element);

    /// <summary>The index behind the last element.</summary>
    internal ulong Length => WalkFromEnd() is var walk && walk.MoveNext()
        ? ArrayIndex.Decode(walk.Element) + 1
        : 0;

    /// <summary>The index that is inserted at next; beyond <see cref="ArrayIndex.Max"/> when none is left.</summary>
    internal ulong Cursor =>
        _key.CountOf(ArrayRecords.Cursor) > 0 && _key.TryGet(ArrayRecords.Cursor, default, out ElementValue cursor)
            ? ArrayIndex.Decode(cursor.Payload)
            : 0;

    /// <summary>Opens the key of a command.</summary>
    /// <returns>False when it holds another type.</returns>
    internal static bool TryOpen(scoped in CommandCall call, out SparseArray array)
    {
        bool isArray = call.TryOpen(call.Args[1], ArrayRecords.Type, out Key key);
        array = new SparseArray(key);
        return isArray;
    }

    /// <summary>Moves the cursor.</summary>
    internal void Seek(ulong cursor)
    {
        if (cursor == 0)
        {
            _key.Remove(ArrayRecords.Cursor, default);
        }
        else
        {
            _key.Put(ArrayRecords.Cursor, default, ArrayIndex.Encode(cursor, stackalloc byte[ArrayIndex.Bytes]));
        }
    }

    /// <returns>True when the slot was empty.</returns>
    internal bool Set(ulong index, scoped ReadOnlySpan<byte> value) =>
        _key.Put(ArrayRecords.Element, ArrayIndex.Encode(index, stackalloc byte[ArrayIndex.Bytes]), value);

    /// <returns>True when the slot had an element.</returns>
    internal bool Remove(ulong index) =>
        _key.Remove(ArrayRecords.Element, ArrayIndex.Encode(index, stackalloc byte[ArrayIndex.Bytes]));

    /// <returns>The number of elements removed.</returns>
    internal long Remove(SlotRange range) => _key.RemoveRange(
        ArrayRecords.Element,
        ArrayIndex.Encode(range.Low, stackalloc byte[ArrayIndex.Bytes]),
        ArrayIndex.Encode(range.High + 1, stackalloc byte[ArrayIndex.Bytes]));

    internal ElementWalk Walk(SlotRange range)
    {
        ReadOnlySpan<byte> first = ArrayIndex.Encode(range.First, stackalloc byte[ArrayIndex.Bytes]);
        return new ElementWalk(_key.Scan(ArrayRecords.Element, first, range.IsBackwards), range);
    }

    /// <summary>The ranks of the elements of a range, found without walking them.</summary>
    internal ElementRange RanksOf(SlotRange range)
    {
        long before = CountBefore(range.Low);

        // A rank for which the store has yet to be read is any number.
        long through = Math.Max(before, CountBefore(range.High + 1));
        return new ElementRange(range.IsBackwards ? through - 1 : before, through - before, range.IsBackwards);
    }

    /// <summary>Answers with the value of a slot, or nil.</summary>
    internal void WriteSlot(RespWriter writer, ulong index)
    {
        ReadOnlySpan<byte> name = ArrayIndex.Encode(index, stackalloc byte[ArrayIndex.Bytes]);
        bool isFilled = _key.TryGet(ArrayRecords.Element, name, out ElementValue value);
        writer.Write(isFilled ? Reply.Bulk(value.Payload) : Reply.Nil);
    }

    /// <summary>Answers with a value, or nil, for each slot of a range.</summary>
    internal void WriteSlots(RespWriter writer, SlotRange range)
    {
        ElementWalk walk = Walk(range);
        bool hasMore = walk.MoveNext();
        for (ulong step = 0; step < range.Length; step++)
        {
            if (hasMore && walk.Index == range.At(step))
            {
                writer.Bulk(walk.Value);
                hasMore = walk.MoveNext();
            }
            else
            {
                writer.Nil();
            }
        }
    }

    /// <summary>Tells of a change, and that the key is gone if it is.</summary>
    internal void Notify(in CommandCall call, string eventName, bool isEmptied = false)
    {
        call.Keyspace.Notify(KeyspaceEvents.Array, eventName, _key.Name);
        if (isEmptied || !_key.Exists)
        {
            call.Keyspace.Notify(KeyspaceEvents.Generic, "del", _key.Name);
        }
    }

    private long CountBefore(ulong index) =>
        _key.RankOf(ArrayRecords.Element, ArrayIndex.Encode(index, stackalloc byte[ArrayIndex.Bytes]));

    private ElementCursor WalkFromEnd()
    {
        ElementCursor walk = _key.Scan(ArrayRecords.Element, reverse: true);
        walk.Expect(1);
        return walk;
    }
}
