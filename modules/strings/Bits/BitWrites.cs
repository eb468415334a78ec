using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings.Bits;

/// <summary>SETBIT.</summary>
internal static class BitWrites
{
    internal static Reply Set(in CommandCall call)
    {
        if (!BitOffset.TryParse(call.Args[2], out long offset))
        {
            return Reply.Error(BitOffset.Error);
        }

        if (call.Args[3] is not [(byte)'0' or (byte)'1'] value)
        {
            return Reply.Error("ERR bit is not an integer or out of range"u8);
        }

        Key key = call.Open(call.Args[1]);
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(key, scratch, out bool isOther);
        if (isOther)
        {
            return Reply.WrongType;
        }

        int at = (int)(offset / 8);
        byte bit = (byte)(0x80 >> (int)(offset % 8));
        byte old = text.ByteAt(at);
        byte changed = (byte)(value[0] == '1' ? old | bit : old & ~bit);
        if (at >= text.Length || changed != old)
        {
            StringEditor.Overlay(key, text, StringEdit.SetField(offset, width: 1, value[0] - '0'), at, [changed]);
            call.Keyspace.Notify(KeyspaceEvents.String, "setbit", key.Name);
        }

        return Reply.Boolean((old & bit) != 0);
    }
}
