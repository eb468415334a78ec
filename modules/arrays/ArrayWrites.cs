using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Arrays;

/// <summary>ARSET and ARMSET.</summary>
internal static class ArrayWrites
{
    internal static Reply Set(in CommandCall call)
    {
        if (!ArrayIndex.TryParse(call.Args[2], out ulong index))
        {
            return ArrayArguments.InvalidIndex;
        }

        if ((ulong)(call.Args.Count - 3) > ulong.MaxValue - index)
        {
            return Reply.Error("ERR array index overflow"u8);
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        long filled = 0;
        for (int i = 3; i < call.Args.Count; i++)
        {
            filled += array.Set(index++, call.Args[i]) ? 1 : 0;
        }

        array.Notify(call, "arset");
        return Reply.Integer(filled);
    }

    internal static Reply SetMany(in CommandCall call)
    {
        if (call.Args.Count % 2 != 0)
        {
            return Reply.WrongArity(call.Command);
        }

        if (!ArrayIndex.AreAll(call.Args, step: 2))
        {
            return ArrayArguments.InvalidIndex;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        long filled = 0;
        for (int i = 2; i < call.Args.Count; i += 2)
        {
            filled += array.Set(ArrayIndex.Parse(call.Args[i]), call.Args[i + 1]) ? 1 : 0;
        }

        array.Notify(call, "armset");
        return Reply.Integer(filled);
    }
}
