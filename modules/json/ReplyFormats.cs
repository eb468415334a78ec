using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json;

/// <summary>The values of the FORMAT option.</summary>
internal enum ReplyFormat
{
    /// <summary>One JSON text for all matches.</summary>
    String,

    /// <summary>A JSON text for each match.</summary>
    Strings,

    /// <summary>RESP3 types for scalars, and JSON text for containers.</summary>
    Expand1,

    /// <summary>RESP3 types at every level.</summary>
    Expand,
}

/// <summary>Reads the FORMAT option, and writes a value in a format.</summary>
internal static class ReplyFormats
{
    /// <param name="call">The command.</param>
    /// <param name="index">The argument with the option's value.</param>
    /// <param name="textual">The one format of JSON text that the command has.</param>
    public static ReplyFormat Parse(in CommandCall call, int index, ReplyFormat textual)
    {
        foreach (ReplyFormat format in (ReadOnlySpan<ReplyFormat>)[textual, ReplyFormat.Expand1, ReplyFormat.Expand])
        {
            if (Ascii.EqualsIgnoreCase(call.Args[index], format.ToString()))
            {
                return format == ReplyFormat.String || call.Writer.IsResp3 ? format : throw new JsonCommandException("ERR FORMAT is not supported on RESP2");
            }
        }

        throw new JsonCommandException("ERR wrong reply format");
    }

    public static void Write(Key key, JsonNode node, ReplyFormat format, RespWriter writer)
    {
        if (format == ReplyFormat.Strings || (format == ReplyFormat.Expand1 && Packed.IsContainer(node.Value.Span)))
        {
            writer.Bulk(new JsonText().Write(key, node).Written);
            return;
        }

        switch (node.Type)
        {
            case JsonType.Null:
                writer.Nil();
                break;
            case JsonType.Boolean:
                writer.Boolean(node.IsTrue);
                break;
            case JsonType.Integer or JsonType.Float:
                WriteNumber(node.Number(key), writer);
                break;
            case JsonType.String:
                writer.Bulk(node.Text);
                break;
            default:
                WriteContainer(key, node, writer);
                break;
        }
    }

    private static void WriteNumber(JsonNumber number, RespWriter writer)
    {
        if (number.IsInteger && number.Integer <= long.MaxValue)
        {
            writer.Integer((long)number.Integer);
        }
        else
        {
            writer.Double(number.Float);
        }
    }

    private static void WriteContainer(Key key, JsonNode node, RespWriter writer)
    {
        (int mark, long count) = (writer.Length, 0);
        using ChildCursor children = node.Children(key);
        for (; children.Next(key) is { } child; count++)
        {
            if (node.Type == JsonType.Object)
            {
                writer.Bulk(child.Name.Span);
            }

            Write(key, child, ReplyFormat.Expand, writer);
        }

        if (node.Type == JsonType.Object)
        {
            writer.MapSince(mark, count);
        }
        else
        {
            writer.ArraySince(mark, count);
        }
    }
}
