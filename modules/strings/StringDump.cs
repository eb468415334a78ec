using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>A string in the RDB format: just that.</summary>
internal static class StringDump
{
    internal static void Write(Key key, RdbWriter writer)
    {
        var text = StringView.Of(key, stackalloc byte[CountedValue.ScratchBytes], out _);
        writer.BeginValue(RdbValueType.String);
        if (text.Length > Limits.DumpedWholeBytesMax)
        {
            writer.WriteLongString(key, StringRecord.Kind, text.Length);
        }
        else
        {
            writer.WriteString(text.Whole());
        }
    }

    internal static void Read(byte valueType, ref RdbReader reader, Key key) =>
        key.Put(StringRecord.Kind, default, reader.ReadString());
}
