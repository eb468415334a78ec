using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Arrays;

/// <summary>ARINSERT, ARNEXT and ARSEEK.</summary>
internal static class ArrayInserts
{
    internal static Reply Insert(in CommandCall call)
    {
        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        ulong cursor = array.Cursor;
        if ((ulong)(call.Args.Count - 2) > ulong.MaxValue - cursor)
        {
            return Reply.Error("ERR insert index overflow"u8);
        }

        for (int i = 2; i < call.Args.Count; i++)
        {
            array.Set(cursor++, call.Args[i]);
        }

        array.Seek(cursor);
        array.Notify(call, "arinsert");
        return call.Writer.Index(cursor - 1);
    }

    internal static Reply Next(in CommandCall call) =>
        !SparseArray.TryOpen(call, out SparseArray array) ? Reply.WrongType
        : array.Cursor is <= ArrayIndex.Max and var cursor ? call.Writer.Index(cursor)
        : Reply.Nil;

    internal static Reply Seek(in CommandCall call)
    {
        if (!ArrayIndex.TryParseCursor(call.Args[2], out ulong cursor))
        {
            return ArrayArguments.InvalidIndex;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        if (!array.Key.Exists)
        {
            return Reply.Integer(0);
        }

        array.Seek(cursor);
        array.Notify(call, "arseek");
        return Reply.Integer(1);
    }
}
