using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Arrays;

/// <summary>ARRING and ARLASTITEMS: an array as a ring, whose newest slot is the one before the cursor.</summary>
internal static class ArrayRings
{
    internal static Reply Insert(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[2], out long size))
        {
            return Reply.Error("ERR invalid size"u8);
        }

        if (size <= 0)
        {
            return Reply.Error("ERR size must be positive"u8);
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        ulong cursor = Resize(call.Keyspace, array, (ulong)size);
        for (int i = 3; i < call.Args.Count; i++)
        {
            cursor %= (ulong)size;
            array.Set(cursor++, call.Args[i]);
        }

        array.Seek(cursor);
        array.Notify(call, "arring");
        return call.Writer.Index(cursor - 1);
    }

    internal static Reply LastItems(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[2], out long count))
        {
            return Reply.Error("ERR invalid COUNT"u8);
        }

        if (count <= 0)
        {
            return Reply.EmptyArray;
        }

        if (call.Args.Count > 4)
        {
            return Reply.WrongArity(call.Command);
        }

        bool isNewestFirst = call.Args.Count == 4;
        if (isNewestFirst && !call.Args[3].Is("REV"u8))
        {
            return Reply.SyntaxError;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        (ulong cursor, ulong length) = (array.Cursor, array.Length);
        if (length == 0)
        {
            return Reply.EmptyArray;
        }

        count = Math.Min(count, array.Count);
        SlotRange[] ranges = Before(cursor, length, (ulong)count);
        call.Writer.Array(count);
        for (int i = 0; i < ranges.Length; i++)
        {
            array.WriteSlots(call.Writer, isNewestFirst ? ranges[i] : ranges[^(i + 1)].Reversed);
        }

        return Reply.Written;
    }

    /// <summary>So many slots before a cursor, newest first: down to 0, and on from the end.</summary>
    private static SlotRange[] Before(ulong cursor, ulong length, ulong count) =>
        count <= cursor ? [new(cursor - 1, cursor - count)]
        : cursor == 0 ? [new(length - 1, length - count)]
        : [new(cursor - 1, 0), new(length - 1, length - (count - cursor))];

    /// <summary>Lays a ring out anew, oldest value first, if it shrinks, or grows after it has gone round.</summary>
    /// <returns>Where to go on.</returns>
    private static ulong Resize(KeyspaceCall keyspace, SparseArray array, ulong size)
    {
        (ulong cursor, ulong length) = (array.Cursor, array.Length);
        bool hasGoneRound = cursor > 0 && cursor < length;
        if (size == length || (size > length && !hasGoneRound))
        {
            return cursor;
        }

        SlotRange[] ranges = Before(cursor % length, length, Math.Min(size, length));
        List<byte[]> newestFirst = ReadUpToGap(keyspace, array, ranges);
        ulong kept = 0;
        for (int i = newestFirst.Count - 1; i >= 0; i--)
        {
            array.Set(kept++, newestFirst[i]);
        }

        // Where nothing is kept there is a cursor, by which the key and its time to live stay.
        array.Remove(new SlotRange(kept, ArrayIndex.Max));
        return kept;
    }

    /// <summary>The values of the slots before the first empty one.</summary>
    private static List<byte[]> ReadUpToGap(KeyspaceCall keyspace, SparseArray array, SlotRange[] ranges)
    {
        List<byte[]> values = [];
        long bytes = 0;
        foreach (SlotRange range in ranges)
        {
            ElementWalk walk = array.Walk(range);
            for (ulong step = 0; step < range.Length; step++)
            {
                if (!walk.MoveNext() || walk.Index != range.At(step))
                {
                    return values;
                }

                values.Add(walk.Value.ToArray());
                bytes += walk.Value.Length;
                keyspace.ExpectWrites(values.Count, bytes);
            }
        }

        return values;
    }
}
