using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Hashes;

/// <summary>HRANDFIELD: fields chosen at random, each with the same chance.</summary>
internal static class HashDraws
{
    internal static Reply Draw(in CommandCall call)
    {
        if (call.Args.Count > 2)
        {
            return DrawMany(call);
        }

        return !call.TryOpen(call.Args[1], HashRecord.Type, out Key key) ? Reply.WrongType
            : key.TryDraw(HashRecord.Kind, out ElementCursor? drawn) ? Reply.Bulk(drawn.Element)
            : Reply.Nil;
    }

    private static Reply DrawMany(in CommandCall call)
    {
        if (!RandomElements.TryParseCount(call.Args, "WITHVALUES"u8, out long wanted, out bool withValues, out Reply error))
        {
            return error;
        }

        if (!call.TryOpen(call.Args[1], HashRecord.Type, out Key key))
        {
            return Reply.WrongType;
        }

        if (wanted == 0 || !key.TryDraw(HashRecord.Kind, out _))
        {
            return Reply.EmptyArray;
        }

        if (wanted < 0)
        {
            call.Writer.Array(LengthOfReply(call.Writer, -wanted, withValues));
            RandomElements.WriteWithRepeats(call, key, HashRecord.Type, -wanted, (writer, field, in value) => WriteField(writer, field, value, withValues));
        }
        else
        {
            DrawDifferent(call, key, wanted, withValues);
        }

        return Reply.Written;
    }

    private static void DrawDifferent(in CommandCall call, Key key, long wanted, bool withValues)
    {
        (RespWriter writer, int mark, long found) = (call.Writer, call.Writer.Length, 0);
        RandomElements.Choose(call.Keyspace, key, HashRecord.Type, wanted, (field, in value) =>
        {
            WriteField(writer, field, value, withValues);
            found++;
        });
        writer.ArraySince(mark, LengthOfReply(writer, found, withValues));
    }

    /// <summary>Pairs are arrays of their own in RESP3, and lie flat in RESP2.</summary>
    private static long LengthOfReply(RespWriter writer, long fields, bool withValues) => withValues && !writer.IsResp3 ? fields * 2 : fields;

    private static void WriteField(
        RespWriter writer, ReadOnlySpan<byte> field, in ElementValue value, bool withValues)
    {
        if (withValues && writer.IsResp3)
        {
            writer.Array(2);
        }

        writer.Bulk(field);
        if (withValues)
        {
            CountedValue.Write(writer, value);
        }
    }
}
