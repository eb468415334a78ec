using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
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
    /// <summary>If JSON.MGET names a key again, a text of this size is copied instead of being formatted again.</summary>
    private const int ReusedBytesMin = 1024;

    [ThreadStatic]
    private static RecordWriter? _buffer;

    public static Reply Get(in CommandCall call)
    {
        _buffer ??= new RecordWriter { Room = HeapRoom.OfProcess };
        try
        {
            call.Writer.Write(Get(call, new JsonText(_buffer)));
            return Reply.Written;
        }
        finally
        {
            _buffer.Clear();
        }
    }

    public static Reply GetMany(in CommandCall call)
    {
        JsonPath path = PathAt(call, call.Args.Count - 1, mayCompute: true);
        RespWriter writer = call.Writer;
        int mark = writer.Length;
        Dictionary<byte[], Range>? written = null;
        writer.Array(call.Args.Count - 2);
        for (int i = 1; i < call.Args.Count - 1; i++)
        {
            Key key = call.Open(call.Args[i]);
            int start = writer.Length;
            if (written is not null && written.TryGetValue(key.Name.ToArray(), out Range earlier))
            {
                writer.Raw(writer.Written[earlier]);
            }
            else
            {
                WriteOneOfMany(writer, key, path);
                if (writer.Length - start >= ReusedBytesMin)
                {
                    (written ??= new(BytesComparer.Instance))[key.Name.ToArray()] = start..writer.Length;
                }
            }

            if (writer.Length - mark > Limits.ValueBytesMax)
            {
                throw new JsonCommandException($"ERR the reply exceeds {Limits.ValueBytesMax} bytes; read fewer keys at once");
            }
        }

        return Reply.Written;
    }

    public static Reply AsResp(in CommandCall call)
    {
        AtMost(call, 3);
        JsonPath path = PathAt(call, 2, mayCompute: true);
        return JsonKey.Open(call, 1, out Key key) is { } root ? JsonQueries.Answer(call, key, root, path, type: null, WriteResp) : Reply.Nil;
    }

    private static void WriteOneOfMany(RespWriter writer, Key key, JsonPath path)
    {
        MatchList? matches = key.Type == JsonKey.Type && JsonNode.RootOf(key) is { } root ? path.Select(key, root) : null;
        if (matches is null || (path.IsLegacy && matches.Count == 0))
        {
            writer.Nil();
        }
        else
        {
            writer.Bulk((path.IsLegacy ? new JsonText().Write(key, matches.First!) : matches.WriteTo(key, new JsonText())).Written);
        }
    }

    private static Reply Get(in CommandCall call, JsonText text)
    {
        ReplyFormat format = ReplyFormat.String;
        List<(int Argument, JsonPath Path)> paths = [];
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
            else if (i + 1 < call.Args.Count && Ascii.EqualsIgnoreCase(word, "FORMAT"u8))
            {
                format = ReplyFormats.Parse(call, ++i, ReplyFormat.String);
            }
            else if (!Ascii.EqualsIgnoreCase(word, "NOESCAPE"u8))
            {
                paths.Add((i, JsonPath.Parse(word, mayCompute: true)));
            }
        }

        if (JsonKey.Open(call, 1, out Key key) is not { } root)
        {
            return Reply.Nil;
        }

        if (paths.Count == 0)
        {
            paths.Add((0, JsonPath.LegacyRoot));
        }

        if (format != ReplyFormat.String)
        {
            return WriteExpanded(call.Writer, key, root, paths.ConvertAll(static one => one.Path), format);
        }

        if (paths is [(_, JsonPath only)])
        {
            WriteMatches(key, only.Select(key, root), only, only.IsLegacy, text);
            return Reply.Bulk(text.Written);
        }

        bool areLegacy = paths.TrueForAll(static one => one.Path.IsLegacy || one.Path.Computed is not null);
        var written = new HashSet<byte[]>(BytesComparer.Instance);
        var evaluator = new PathEvaluator(key, root);
        text.Begin(JsonType.Object);
        foreach ((int argument, JsonPath path) in paths)
        {
            if (written.Add(call.Args[argument].ToArray()))
            {
                WriteMatches(key, path.Select(key, evaluator), path, areLegacy && path.IsLegacy, text.Member(call.Args[argument]));
            }
        }

        text.End(JsonType.Object);
        return Reply.Bulk(text.Written);
    }

    private static Reply WriteExpanded(RespWriter writer, Key key, JsonNode root, List<JsonPath> paths, ReplyFormat format)
    {
        var evaluator = new PathEvaluator(key, root);
        writer.Array(paths.Count);
        foreach (JsonPath path in paths)
        {
            MatchList matches = path.Select(key, evaluator);
            writer.Array(matches.Count);
            matches.ForEach(key, (key, node) => ReplyFormats.Write(key, node, format, writer));
        }

        return Reply.Written;
    }

    private static byte[] OptionValue(in CommandCall call, int index) =>
        index < call.Args.Count ? call.Args[index].ToArray() : throw new JsonCommandException("ERR syntax error");

    private static void WriteMatches(Key key, MatchList matches, JsonPath path, bool isLegacy, JsonText text) =>
        _ = isLegacy ? text.Write(key, matches.First ?? throw NoPath(path)) : matches.WriteTo(key, text);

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
                ReplyFormats.Write(key, node, ReplyFormat.Expand, writer);
                break;
            case JsonType.String:
                writer.Bulk(node.Text);
                break;
            default:
                WriteChildren(key, node, writer);
                break;
        }
    }

    private static void WriteChildren(Key key, JsonNode node, RespWriter writer)
    {
        (int mark, long count) = (writer.Length, 1);
        writer.Simple(node.Type == JsonType.Array ? "["u8 : "{"u8);
        using ChildCursor children = node.Children(key);
        for (; children.Next(key) is { } child; count++)
        {
            if (node.Type == JsonType.Object)
            {
                writer.Bulk(child.Name.Span);
                count++;
            }

            WriteResp(key, child, writer);
        }

        writer.ArraySince(mark, count);
    }
}
