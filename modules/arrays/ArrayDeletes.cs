using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Arrays;

/// <summary>ARDEL and ARDELRANGE.</summary>
internal static class ArrayDeletes
{
    internal static Reply Delete(in CommandCall call)
    {
        if (!ArrayIndex.AreAll(call.Args))
        {
            return ArrayArguments.InvalidIndex;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        long before = array.Count;
        for (int i = 2; i < call.Args.Count; i++)
        {
            array.Remove(ArrayIndex.Parse(call.Args[i]));
        }

        return Finish(call, array, before, before - array.Count, "ardel");
    }

    internal static Reply DeleteRanges(in CommandCall call)
    {
        if (call.Args.Count % 2 != 0)
        {
            return Reply.WrongArity(call.Command);
        }

        if (!ArrayIndex.AreAll(call.Args))
        {
            return ArrayArguments.InvalidIndex;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        long before = array.Count;
        List<SlotRange> ranges = ParseDisjoint(call.Args);
        if (before > 0 && ranges[0].Low == 0 && ranges[0].Length >= array.Length)
        {
            // One step, however many they are.
            array.Key.Delete();
            return Finish(call, array, before, before, "ardelrange");
        }

        long removed = 0;
        foreach (SlotRange range in ranges)
        {
            removed += array.Remove(range);
        }

        return Finish(call, array, before, removed, "ardelrange");
    }

    /// <summary>Sorts the ranges and merges those that overlap, so that a long run takes one range tombstone.</summary>
    private static List<SlotRange> ParseDisjoint(CommandArgs args)
    {
        List<SlotRange> ranges = [];
        for (int i = 2; i < args.Count; i += 2)
        {
            ranges.Add(new SlotRange(ArrayIndex.Parse(args[i]), ArrayIndex.Parse(args[i + 1])));
        }

        ranges.Sort(static (left, right) => left.Low.CompareTo(right.Low));
        int last = 0;
        for (int i = 1; i < ranges.Count; i++)
        {
            if (ranges[i].Low <= ranges[last].High)
            {
                ranges[last] = new SlotRange(ranges[last].Low, Math.Max(ranges[last].High, ranges[i].High));
            }
            else
            {
                ranges[++last] = ranges[i];
            }
        }

        ranges.RemoveRange(last + 1, ranges.Count - last - 1);
        return ranges;
    }

    private static Reply Finish(in CommandCall call, SparseArray array, long before, long removed, string eventName)
    {
        if (removed > 0)
        {
            if (removed == before)
            {
                // The record of the cursor would keep the key.
                array.Seek(0);
            }

            array.Notify(call, eventName, isEmptied: removed == before);
        }

        return Reply.Integer(removed);
    }
}
