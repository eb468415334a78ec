using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Paths;
using Marekvs.Modules.Json.Values;
using static Marekvs.Modules.Json.JsonArguments;

namespace Marekvs.Modules.Json;

/// <summary>The commands that change values of one type, and reply for each match.</summary>
internal static class JsonUpdates
{
    /// <summary>Changes one match.</summary>
    /// <returns>Its reply, which is consumed at once.</returns>
    private delegate Reply Update(JsonEditor editor, Key key, JsonNode node);

    public static Reply Toggle(in CommandCall call)
    {
        JsonPath path = PathAt(call, 2);
        return ForEach(call, path, JsonType.Boolean, "json.toggle", (editor, key, node) =>
        {
            editor.Replace(key, node, Packed.Boolean(!node.IsTrue));
            return path.IsLegacy ? Reply.Bulk(node.IsTrue ? "false"u8 : "true"u8) : Reply.Boolean(!node.IsTrue);
        });
    }

    public static Reply AppendString(in CommandCall call)
    {
        AtMost(call, 4);
        var suffix = JsonNode.Literal(JsonParser.Parse(call.Args[call.Args.Count - 1]));
        JsonPath path = call.Args.Count == 4 ? PathAt(call, 2) : JsonPath.LegacyRoot;
        return ForEach(call, path, JsonType.String, "json.strappend", (editor, key, node) =>
        {
            long length = (long)node.Text.Length + (suffix.Type == JsonType.String
                ? suffix.Text.Length
                : throw new JsonCommandException("WRONGTYPE the value to append is not a JSON string"));
            editor.Replace(key, node, length <= Limits.ValueBytesMax
                ? Packed.String(node.Text, suffix.Text)
                : throw new JsonCommandException($"ERR the string would exceed {Limits.ValueBytesMax} bytes"));
            return Reply.Integer(length);
        });
    }

    public static Reply Append(in CommandCall call) => InsertAt(call, index: null, ValuesFrom(call, 3), "json.arrappend");

    public static Reply Insert(in CommandCall call) => InsertAt(call, IntegerAt(call, 3), ValuesFrom(call, 4), "json.arrinsert");

    public static Reply Pop(in CommandCall call)
    {
        bool hasFormat = call.Args.Count > 3 && System.Text.Ascii.EqualsIgnoreCase(call.Args[2], "FORMAT"u8);
        ReplyFormat format = hasFormat ? ReplyFormats.Parse(call, 3, ReplyFormat.Strings) : ReplyFormat.Strings;
        int at = hasFormat ? 4 : 2;
        AtMost(call, at + 2);
        long index = IntegerAt(call, at + 1, absent: -1);
        JsonPath path = hasFormat && at == call.Args.Count ? JsonPath.Root : PathAt(call, at);
        if (hasFormat && path.IsLegacy)
        {
            throw new JsonCommandException("ERR FORMAT needs a path that starts with $");
        }

        RespWriter writer = call.Writer;
        return ForEach(call, path, JsonType.Array, "json.arrpop", (editor, key, node) =>
        {
            var array = new JsonArray(key, node);
            if (array.At(key, Normalize(index, array.Count)) is not { } element)
            {
                return Reply.Nil;
            }

            ReplyFormats.Write(key, element, format, writer);
            editor.Remove(key, element);
            return Reply.Written;
        }, removes: true);
    }

    public static Reply Trim(in CommandCall call)
    {
        (long start, long stop) = (IntegerAt(call, 3), IntegerAt(call, 4));
        return ForEach(call, PathAt(call, 2), JsonType.Array, "json.arrtrim", (editor, key, node) =>
        {
            var array = new JsonArray(key, node);
            long from = Math.Clamp(start < 0 ? start + array.Count : start, 0, array.Count);
            long to = Math.Max(from, Math.Min(Normalize(stop, array.Count) + 1, array.Count));
            (JsonNode? first, JsonNode? beforeKept) = (array.At(key, 0), array.At(key, from - 1));
            editor.RemoveElements(key, array, array.At(key, to), array.At(key, array.Count - 1));
            editor.RemoveElements(key, array, first, beforeKept);
            return Reply.Integer(to - from);
        }, removes: true);
    }

    public static Reply Increment(in CommandCall call) => Calculate(call, "json.numincrby", static (left, right) => left + right, isIncrement: true);

    public static Reply Multiply(in CommandCall call) => Calculate(call, "json.nummultby", static (left, right) => left * right);

    public static Reply Raise(in CommandCall call) => Calculate(call, "json.numpowby", static (left, right) =>
    {
        double power = Math.Pow(left.Float, right.Float);
        return !left.IsInteger || !right.IsInteger || right.Integer < 0 || right.Integer > int.MaxValue ? JsonNumber.Of(power)
            : JsonNumber.Of(Math.Abs(power) < 1e30 ? (Int128)BigInteger.Pow(left.Integer, (int)right.Integer) : Int128.MaxValue);
    });

    /// <summary>An index from either end, moved into the array.</summary>
    private static long Normalize(long index, long count) => Math.Max(0, index < 0 ? index + count : Math.Min(index, count - 1));

    private static Reply InsertAt(in CommandCall call, long? index, List<ReadOnlyMemory<byte>> values, string eventName) =>
        ForEach(call, PathAt(call, 2), JsonType.Array, eventName, (editor, key, node) =>
        {
            var array = new JsonArray(key, node);
            long at = (index < 0 ? index + array.Count : index) ?? array.Count;
            editor.Insert(key, array, at >= 0 && at <= array.Count ? at : throw new JsonCommandException("ERR index out of bounds"), values);
            return Reply.Integer(array.Count + values.Count);
        });

    /// <summary>Updates all matches of a type. A JSONPath gets a reply for each match, and a legacy path that of the last update.</summary>
    private static Reply ForEach(
        in CommandCall call, JsonPath path, JsonType type, string eventName, Update update, bool removes = false)
    {
        JsonNode root = JsonKey.Open(call, 1, out Key key) ?? throw NoKey();
        var matches = WriteTargets.Distinct(key, path, root);
        var editor = new JsonEditor { IsUpdate = true };
        RespWriter writer = call.Writer;
        if (removes && matches.IsNested)
        {
            update = UpdateInnerFirst(editor, key, matches.InnerFirst.Where(node => node.Type == type), update, writer);
        }

        (int mark, long count) = (writer.Length, 0);
        foreach (JsonNode node in matches.Nodes)
        {
            if (path.IsLegacy && node.Type == type)
            {
                writer.RollBackTo(mark);
            }

            if (!path.IsLegacy || node.Type == type)
            {
                writer.Write(node.Type == type ? update(editor, key, node) : Reply.Nil);
                count++;
            }
        }

        JsonWrites.Notify(call, editor.HasWritten, eventName, key);
        if (!path.IsLegacy)
        {
            writer.ArraySince(mark, count);
        }

        return path.IsLegacy && count == 0 ? throw NoPath(path, type) : Reply.Written;
    }

    /// <summary>Updates nested arrays in one order, and keeps their replies for another.</summary>
    /// <returns>What writes the reply that a node got.</returns>
    private static Update UpdateInnerFirst(JsonEditor editor, Key key, IEnumerable<JsonNode> arrays, Update update, RespWriter writer)
    {
        Dictionary<JsonNode, byte[]> replies = [];
        int mark = writer.Length;
        foreach (JsonNode node in arrays)
        {
            writer.Write(update(editor, key, node.Refreshed()));
            replies[node] = writer.Written[mark..].ToArray();
            writer.RollBackTo(mark);
        }

        return (_, _, node) =>
        {
            writer.Raw(replies[node]);
            return Reply.Written;
        };
    }

    private static Reply Calculate(in CommandCall call, string eventName, Func<JsonNumber, JsonNumber, JsonNumber> operation, bool isIncrement = false)
    {
        JsonPath path = PathAt(call, 2);
        var operand = JsonNode.Literal(JsonParser.Parse(call.Args[3]));
        JsonNode root = JsonKey.Open(call, 1, out Key key) ?? throw NoKey();
        var editor = new JsonEditor { IsUpdate = true };
        RespWriter writer = call.Writer;
        (int mark, long count) = (writer.Length, 0);
        JsonNode? last = null;
        var text = new JsonText();
        text.Begin(JsonType.Array);
        foreach (JsonNode node in WriteTargets.Distinct(key, path, root).Nodes)
        {
            JsonNode result = node.IsNumber ? last = JsonNode.Literal(apply(key, node).Pack()) : JsonNode.Literal(new[] { (byte)JsonType.Null });
            count++;
            if (writer.IsResp3)
            {
                JsonReads.WriteResp(key, result, writer);
            }
            else if (!path.IsLegacy)
            {
                text.Element().Write(key, result);
            }
        }

        JsonWrites.Notify(call, editor.HasWritten, eventName, key);
        if (writer.IsResp3)
        {
            writer.ArraySince(mark, count);
            return Reply.Written;
        }

        text.End(JsonType.Array);
        return Reply.Bulk((path.IsLegacy ? new JsonText().Write(key, last ?? throw NoPath(path, " or does not contains a number")) : text).Written);

        JsonNumber apply(Key key, JsonNode node)
        {
            JsonNumber amount = operand.IsNumber ? operand.Number(key) : throw new JsonCommandException("ERR bad input number");
            JsonNumber number = node.Number(key);

            // As in Redis, only arrays have unsigned arithmetic. Elsewhere a larger integer takes part as a float.
            Int128 max = node.Parent?.Type == JsonType.Array ? ulong.MaxValue : long.MaxValue;
            amount = number.Integer > max || amount.Integer > max ? JsonNumber.Of(amount.Float) : amount;
            JsonNumber result = operation(number, amount);
            if (!result.IsStorable || result.Integer > max)
            {
                throw new JsonCommandException(result.IsInteger ? "ERR numeric overflow" : "ERR result is not a number");
            }

            if (isIncrement)
            {
                return editor.Increment(key, node, amount);
            }

            editor.Replace(key, node, result.Pack());
            return result;
        }
    }
}
