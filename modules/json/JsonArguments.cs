using Marekvs.Abstractions.Commands;
using Marekvs.Modules.Json.Paths;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json;

/// <summary>Parses arguments, and throws the errors that several commands share.</summary>
internal static class JsonArguments
{
    public static JsonCommandException NoKey() => new("ERR could not perform this operation on a key that doesn't exist");

    public static JsonCommandException NoPath(JsonPath path, string detail = "") => new($"ERR Path '{path.Text}' does not exist{detail}");

    /// <summary>An absent path is the root in the legacy syntax.</summary>
    public static JsonPath PathAt(in CommandCall call, int index, bool mayCompute = false) =>
        index < call.Args.Count ? JsonPath.Parse(call.Args[index], mayCompute) : JsonPath.LegacyRoot;

    /// <summary>The error for a legacy path without a match of a type.</summary>
    public static JsonCommandException NoPath(JsonPath path, JsonType type) => NoPath(path, type switch
    {
        JsonType.Array => " or not an array",
        JsonType.Object => " or not an object",
        JsonType.String => " or not a string",
        _ => " or not a bool",
    });

    public static long IntegerAt(in CommandCall call, int index, long absent = 0) =>
        index >= call.Args.Count ? absent
        : RedisNumber.TryParseInt64(call.Args[index], out long value) ? value
        : throw new JsonCommandException("ERR value is not an integer or out of range");

    public static List<ReadOnlyMemory<byte>> ValuesFrom(in CommandCall call, int index)
    {
        List<ReadOnlyMemory<byte>> values = [];
        for (; index < call.Args.Count; index++)
        {
            values.Add(JsonParser.Parse(call.Args[index]));
        }

        return values;
    }

    public static void AtMost(in CommandCall call, int count)
    {
        if (call.Args.Count > count)
        {
            throw new JsonCommandException(System.Text.Encoding.UTF8.GetString(Reply.WrongArity(call.Command).Payload));
        }
    }
}
