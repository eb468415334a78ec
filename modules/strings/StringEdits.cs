using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Strings;

/// <summary>APPEND and SETRANGE. They run at the coordinator of the key, since they answer with its length.</summary>
internal static class StringEdits
{
    internal static Reply Append(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        ReadOnlySpan<byte> added = call.Args[2];
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var old = StringView.Of(key, scratch, out bool isOther);
        if (isOther)
        {
            return Reply.WrongType;
        }

        long length = (long)old.Length + added.Length;
        if (length > Limits.ValueBytesMax)
        {
            return Reply.Error(RespErrors.StringTooLong);
        }

        StringEditor.Overlay(key, old, StringEdit.Append(added), old.Length, added);
        call.Keyspace.Notify(KeyspaceEvents.String, "append", key.Name);
        return Reply.Integer(length);
    }

    internal static Reply SetRange(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[2], out long offset))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        if (offset < 0)
        {
            return Reply.Error("ERR offset is out of range"u8);
        }

        Key key = call.Open(call.Args[1]);
        ReadOnlySpan<byte> patch = call.Args[3];
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var old = StringView.Of(key, scratch, out bool isOther);
        if (isOther)
        {
            return Reply.WrongType;
        }

        if (patch.IsEmpty)
        {
            return Reply.Integer(old.Length);
        }

        if (offset > Limits.ValueBytesMax - patch.Length)
        {
            return Reply.Error(RespErrors.StringTooLong);
        }

        int length = StringEditor.Overlay(key, old, StringEdit.Write((int)offset, patch), (int)offset, patch);
        call.Keyspace.Notify(KeyspaceEvents.String, "setrange", key.Name);
        return Reply.Integer(length);
    }
}
