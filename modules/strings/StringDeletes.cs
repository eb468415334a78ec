using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>DELEX and DELIFEQ: delete a string if it is as expected, as whoever gives up a lock wants it.</summary>
internal static class StringDeletes
{
    internal static Reply DeleteIf(in CommandCall call)
    {
        if (call.Args.Count is not (2 or 4))
        {
            return Reply.WrongArity(call.Command);
        }

        Key key = call.Open(call.Args[1]);
        if (!key.Exists)
        {
            return Reply.Boolean(false);
        }

        if (call.Args.Count == 2)
        {
            return Delete(call, key);
        }

        if (!ReferenceEquals(key.Type, StringRecord.Type))
        {
            return Reply.Error("ERR Key should be of string type if conditions are specified"u8);
        }

        return ValueCondition.Parse(call.Args, 2) is { } condition
            ? DeleteIf(call, key, condition)
            : Reply.Error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE"u8);
    }

    internal static Reply DeleteIfEqual(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        return !key.Exists ? Reply.Boolean(false)
            : !ReferenceEquals(key.Type, StringRecord.Type) ? Reply.WrongType
            : DeleteIf(call, key, new ValueCondition(IsEqual: true, IsDigest: false, OperandAt: 2));
    }

    private static Reply DeleteIf(in CommandCall call, Key key, ValueCondition condition) =>
        !condition.TryCheck(call.Args, key, out bool holds, out Reply error) ? error
            : holds ? Delete(call, key)
            : Reply.Boolean(false);

    private static Reply Delete(in CommandCall call, Key key)
    {
        key.Delete();
        call.Keyspace.Notify(KeyspaceEvents.Generic, "del", key.Name);
        return Reply.Boolean(true);
    }
}
