using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Arrays;

/// <summary>ARGET, ARMGET, ARGETRANGE and ARSCAN.</summary>
internal static class ArrayReads
{
    /// <summary>A scan that may find more goes by ranks, so that its answer can be sent in parts.</summary>
    private const int WalkedMax = 1_000;

    internal static Reply Get(in CommandCall call)
    {
        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        if (!ArrayIndex.TryParse(call.Args[2], out ulong index))
        {
            return ArrayArguments.InvalidIndex;
        }

        array.WriteSlot(call.Writer, index);
        return Reply.Written;
    }

    internal static Reply GetMany(in CommandCall call)
    {
        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        if (!ArrayIndex.AreAll(call.Args))
        {
            return ArrayArguments.InvalidIndex;
        }

        call.Writer.Array(call.Args.Count - 2);
        for (int i = 2; i < call.Args.Count; i++)
        {
            array.WriteSlot(call.Writer, ArrayIndex.Parse(call.Args[i]));
        }

        return Reply.Written;
    }

    internal static Reply GetRange(in CommandCall call)
    {
        if (!SlotRange.TryParse(call.Args, out SlotRange range))
        {
            return ArrayArguments.InvalidIndex;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        if (range.Length > Limits.ArrayRangeSlotsMax)
        {
            return Reply.Error($"ERR range exceeds maximum of {Limits.ArrayRangeSlotsMax} items");
        }

        call.Writer.Array((long)range.Length);
        array.WriteSlots(call.Writer, range);
        return Reply.Written;
    }

    internal static Reply Scan(in CommandCall call)
    {
        if (!SlotRange.TryParse(call.Args, out SlotRange range))
        {
            return ArrayArguments.InvalidIndex;
        }

        long limit = long.MaxValue;
        Reply parsed = call.Args.Count switch
        {
            4 => Reply.Ok,
            6 => call.Args[4].Is("LIMIT"u8) ? ArrayArguments.ParseLimit(call.Args[5], out limit) : Reply.SyntaxError,
            _ => Reply.WrongArity(call.Command),
        };
        if (parsed.IsError)
        {
            return parsed;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        if (Math.Min(limit, array.Count) > WalkedMax && range.Length > WalkedMax)
        {
            ElementRange ranks = array.RanksOf(range);
            return call.WriteElements(
                array.Key,
                ArrayRecords.Element,
                ranks with { Count = Math.Min(limit, ranks.Count) },
                static (writer, count) => writer.Array(count),
                static (writer, name, in element) => writer.Element(ArrayIndex.Decode(name), element.Payload));
        }

        int mark = call.Writer.Length;
        long found = 0;
        for (ElementWalk walk = array.Walk(range); found < limit && walk.MoveNext(); found++)
        {
            call.Writer.Element(walk.Index, walk.Value);
        }

        call.Writer.ArraySince(mark, found);
        return Reply.Written;
    }
}
