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

        return Finish(call, array, before - array.Count, "ardel");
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
        for (int i = 2; i < call.Args.Count && array.Count > 0; i += 2)
        {
            var range = new SlotRange(ArrayIndex.Parse(call.Args[i]), ArrayIndex.Parse(call.Args[i + 1]));
            if (range.Low == 0 && range.Length >= array.Length)
            {
                // One step, however many they are.
                array.Key.Delete();
            }
            else
            {
                array.Remove(range);
            }
        }

        return Finish(call, array, before - array.Count, "ardelrange");
    }

    private static Reply Finish(in CommandCall call, SparseArray array, long removed, string eventName)
    {
        if (removed > 0)
        {
            if (array.Count == 0)
            {
                // The record of the cursor would keep the key.
                array.Seek(0);
            }

            array.Notify(call, eventName);
        }

        return Reply.Integer(removed);
    }
}
