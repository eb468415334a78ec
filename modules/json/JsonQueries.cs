using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Paths;
using Marekvs.Modules.Json.Values;
using static Marekvs.Modules.Json.JsonArguments;

namespace Marekvs.Modules.Json;

/// <summary>Writes the reply for one match.</summary>
internal delegate void MatchAnswer(Key key, JsonNode node, RespWriter writer);

/// <summary>The commands that report on each match: its type, length, member names or size, or the index of an element.</summary>
internal static class JsonQueries
{
    private static readonly MatchAnswer Count = static (key, node, writer) => writer.Integer(node.Count(key));

    public static Reply TypeOf(in CommandCall call)
    {
        AtMost(call, 3);
        JsonPath path = PathAt(call, 2);
        JsonNode? root = JsonKey.Open(call, 1, out Key key);
        if (call.Writer.IsResp3)
        {
            call.Writer.Array(1);
        }

        if (root is not null)
        {
            return Answer(call, key, root, path, type: null, static (key, node, writer) => writer.Bulk(TypeName(key, node)), mayLack: true);
        }

        call.Writer.Nil();
        return Reply.Written;
    }

    public static Reply StringLength(in CommandCall call) =>
        Query(call, JsonType.String, namesTypes: true, static (_, node, writer) => writer.Integer(node.Text.Length));

    public static Reply ArrayLength(in CommandCall call) => Query(call, JsonType.Array, namesTypes: false, Count);

    public static Reply ObjectLength(in CommandCall call) => Query(call, JsonType.Object, namesTypes: true, Count);

    public static Reply ObjectKeys(in CommandCall call) => Query(call, JsonType.Object, namesTypes: false, static (key, node, writer) =>
    {
        (int mark, long count) = (writer.Length, 0);
        using ChildCursor members = node.Children(key);
        for (; members.Next(key) is { } member; count++)
        {
            writer.Bulk(member.Name.Span);
        }

        writer.ArraySince(mark, count);
    });

    public static Reply ArrayIndex(in CommandCall call)
    {
        AtMost(call, 6);
        JsonPath path = PathAt(call, 2);
        var wanted = JsonNode.Literal(JsonParser.Parse(call.Args[3]));
        (long start, long stop) = (IntegerAt(call, 4), IntegerAt(call, 5));
        JsonNode root = JsonKey.Open(call, 1, out Key key) ?? throw NoPath(path);
        return Answer(call, key, root, path, JsonType.Array, (key, node, writer) => writer.Integer(IndexOf(key, new JsonArray(key, node), wanted, start, stop)));
    }

    public static Reply Memory(in CommandCall call)
    {
        AtMost(call, 4);
        JsonPath path = PathAt(call, 3);
        return JsonKey.Open(call, 2, out Key key) is { } root
            ? Answer(call, key, root, path, type: null, static (key, node, writer) => writer.Integer(SizeOf(key, node)))
            : path.IsLegacy ? Reply.Integer(0) : Reply.EmptyArray;
    }

    /// <summary>Replies for each match of a JSONPath, with nil for one of another type; for a legacy path, for its first match.</summary>
    /// <remarks>Redis has two errors for a match of another type; with <c>namesTypes</c> it is the one that names both types.</remarks>
    public static Reply Answer(
        in CommandCall call, Key key, JsonNode root, JsonPath path, JsonType? type, MatchAnswer answer, bool mayLack = false, bool namesTypes = true)
    {
        MatchList matches = path.Select(key, root);
        if (!path.IsLegacy)
        {
            call.Writer.Array(matches.Count);
        }
        else if (matches.First is null)
        {
            call.Writer.Write(mayLack ? Reply.Nil : throw NoPath(path));
        }
        else if (type is { } expected && matches.First.Type != expected)
        {
            throw namesTypes
                ? new JsonCommandException($"WRONGTYPE wrong type of path value - expected {NameOf(expected)} but found {TypeName(key, matches.First)}")
                : NoPath(path, expected);
        }

        RespWriter writer = call.Writer;
        (path.IsLegacy ? new MatchList(matches.First) : matches).ForEach(key, (key, node) =>
        {
            if (type is null || node.Type == type)
            {
                answer(key, node, writer);
            }
            else
            {
                writer.Nil();
            }
        });
        return Reply.Written;
    }

    private static Reply Query(in CommandCall call, JsonType type, bool namesTypes, MatchAnswer answer)
    {
        AtMost(call, 3);
        JsonPath path = PathAt(call, 2);
        return JsonKey.Open(call, 1, out Key key) is { } root ? Answer(call, key, root, path, type, answer, mayLack: type == JsonType.Object, namesTypes)
            : path.IsLegacy ? Reply.Nil
            : throw (type == JsonType.Object && namesTypes ? NoPath(path, type) : NoKey());
    }

    private static string TypeName(Key key, JsonNode node) => NameOf(!node.IsNumber ? node.Type : node.Number(key).IsInteger ? JsonType.Integer : JsonType.Float);

    private static string NameOf(JsonType type) => type == JsonType.Float ? "number" : type.ToString().ToLowerInvariant();

    private static long IndexOf(Key key, JsonArray array, JsonNode wanted, long start, long stop)
    {
        var equality = new JsonEquality(isStrict: true);
        long index = Math.Max(0, start < 0 ? start + array.Count : Math.Min(start, array.Count - 1));
        long end = stop <= 0 ? stop + array.Count : stop;
        for (ChildCursor elements = array.From(key, index); index < end && elements.Next(key) is { } element; index++)
        {
            if (equality.AreEqual(key, element, wanted))
            {
                return index;
            }
        }

        return -1;
    }

    /// <summary>The bytes of a value and of the records below it.</summary>
    private static long SizeOf(Key key, JsonNode node)
    {
        long size = node.Value.Length;
        for (ElementCursor cursor = key.Scan(JsonRecords.Part, node.Prefix); cursor.MoveWithin(node.Prefix);)
        {
            size += cursor.Element.Length + cursor.Value.Payload.Length;
        }

        return size;
    }
}
