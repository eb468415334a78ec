using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Paths;
using Marekvs.Modules.Json.Values;
using static Marekvs.Modules.Json.JsonArguments;

namespace Marekvs.Modules.Json;

/// <summary>JSON.GET, JSON.MGET and JSON.RESP.</summary>
internal static class JsonReads
{
    public static Reply Get(in CommandCall call)
    {
        var text = new JsonText();
        var paths = new OrderedDictionary<byte[], JsonPath>(BytesComparer.Instance);
        for (int i = 2; i < call.Args.Count; i++)
        {
            ReadOnlySpan<byte> word = call.Args[i];
            if (Ascii.EqualsIgnoreCase(word, "INDENT"u8))
            {
                text.Indent = OptionValue(call, ++i);
            }
            else if (Ascii.EqualsIgnoreCase(word, "NEWLINE"u8))
            {
                text.Newline = OptionValue(call, ++i);
            }
            else if (Ascii.EqualsIgnoreCase(word, "SPACE"u8))
            {
                text.Space = OptionValue(call, ++i);
            }
            else if (!Ascii.EqualsIgnoreCase(word, "NOESCAPE"u8))
            {
                paths[word.ToArray()] = JsonPath.Parse(word);
            }
        }

        if (JsonKey.Open(call, 1, out Key key) is not { } root)
        {
            return Reply.Nil;
        }

        bool isLegacy = paths.Values.All(static path => path.IsLegacy);
        if (paths.Count < 2)
        {
            WriteMatches(key, root, paths.Values.FirstOrDefault() ?? JsonPath.Parse(default), isLegacy, text);
            return Reply.Bulk(text.Written);
        }

        text.Begin(JsonType.Object);
        foreach ((byte[] name, JsonPath path) in paths)
        {
            WriteMatches(key, root, path, isLegacy, text.Member(name));
        }

        text.End(JsonType.Object);
        return Reply.Bulk(text.Written);
    }

    public static Reply GetMany(in CommandCall call)
    {
        JsonPath path = PathAt(call, call.Args.Count - 1);
        call.Writer.Array(call.Args.Count - 2);
        for (int i = 1; i < call.Args.Count - 1; i++)
        {
            Key key = call.Open(call.Args[i]);
            List<JsonNode>? matches = key.Type == JsonKey.Type && JsonNode.RootOf(key) is { } root ? path.Select(key, root) : null;
            if (matches is null || (path.IsLegacy && matches.Count == 0))
            {
                call.Writer.Nil();
            }
            else
            {
                call.Writer.Bulk((path.IsLegacy ? new JsonText().Write(key, matches[0]) : new JsonText().WriteArray(key, matches)).Written);
            }
        }

        return Reply.Written;
    }

    public static Reply AsResp(in CommandCall call)
    {
        AtMost(call, 3);
        JsonPath path = PathAt(call, 2);
        return JsonKey.Open(call, 1, out Key key) is { } root ? JsonQueries.Answer(call, key, root, path, type: null, WriteResp) : Reply.Nil;
    }

    private static void WriteNumber(RespWriter writer, JsonNumber number)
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

    private static byte[] OptionValue(in CommandCall call, int index) =>
        index < call.Args.Count ? call.Args[index].ToArray() : throw new JsonCommandException("ERR syntax error");

    private static void WriteMatches(Key key, JsonNode root, JsonPath path, bool isLegacy, JsonText text)
    {
        List<JsonNode> matches = path.Select(key, root);
        _ = isLegacy ? text.Write(key, matches.FirstOrDefault() ?? throw NoPath(path)) : text.WriteArray(key, matches);
    }

    public static void WriteResp(Key key, JsonNode node, RespWriter writer)
    {
        switch (node.Type)
        {
            case JsonType.Null:
                writer.Nil();
                break;
            case JsonType.Boolean:
                writer.Simple(node.IsTrue ? "true"u8 : "false"u8);
                break;
            case JsonType.Integer or JsonType.Float:
                WriteNumber(writer, node.Number(key));
                break;
            case JsonType.String:
                writer.Bulk(node.Text);
                break;
            default:
                (int mark, long count) = (writer.Length, 1);
                writer.Simple(node.Type == JsonType.Array ? "["u8 : "{"u8);
                for (ChildCursor children = node.Children(key); children.Next(key) is { } child; count++)
                {
                    if (node.Type == JsonType.Object)
                    {
                        writer.Bulk(child.Name.Span);
                        count++;
                    }

                    WriteResp(key, child, writer);
                }

                writer.ArraySince(mark, count);
                break;
        }
    }
}
