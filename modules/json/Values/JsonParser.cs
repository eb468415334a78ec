using System.Text.Json;
using System.Text.Unicode;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Json.Values;

/// <summary>Converts JSON text to the <see cref="Packed"/> form.</summary>
internal static class JsonParser
{
    public static JsonCommandException TooDeep() => new($"ERR recursion limit exceeded: JSON may have {Limits.JsonDepthMax} levels");

    /// <exception cref="JsonCommandException">The text is not exactly one JSON value.</exception>
    public static ReadOnlyMemory<byte> Parse(ReadOnlySpan<byte> text)
    {
        ReadOnlyMemory<byte> value = ParseFirst(text, out int consumed);
        return text[consumed..].ContainsAnyExcept(" \t\r\n"u8) ? throw Invalid("trailing characters", consumed) : value;
    }

    /// <summary>Parses the value that the text begins with.</summary>
    public static ReadOnlyMemory<byte> ParseFirst(ReadOnlySpan<byte> text, out int consumed)
    {
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = Limits.JsonDepthMax + 1 });
        var writer = new RecordWriter(Math.Min(text.Length + 16, 4096)) { Room = HeapRoom.OfProcess };
        try
        {
            reader.Read();
            ReadValue(ref reader, writer);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw Invalid(e is JsonException ? "syntax error" : "invalid Unicode", reader.BytesConsumed);
        }

        consumed = (int)reader.BytesConsumed;
        return writer.WrittenMemory;
    }

    /// <summary>Ends an object. Of members with the same name, the last value stays, in the place of the first.</summary>
    public static void EndObject(RecordWriter writer, int start)
    {
        Packed.EndContainer(writer, start);
        ReadOnlyMemory<byte> container = writer.WrittenMemory[(start - Packed.ContainerHeadBytes)..];
        if (HasFewDistinctNames(container.Span))
        {
            return;
        }

        var members = new OrderedDictionary<byte[], ReadOnlyMemory<byte>>(BytesComparer.Instance);
        var children = new PackedChildren(container);
        while (children.MoveNext())
        {
            members[children.Name.ToArray()] = children.Value;
        }

        if (members.Count <= children.Ordinal)
        {
            var distinct = new RecordWriter();
            foreach ((byte[] name, ReadOnlyMemory<byte> value) in members)
            {
                Packed.WriteString(distinct, name);
                distinct.WriteBytes(value.Span);
            }

            writer.Truncate(start);
            writer.WriteBytes(distinct.Written);
            Packed.EndContainer(writer, start);
        }
    }

    private static bool HasFewDistinctNames(ReadOnlySpan<byte> container)
    {
        Span<int> hashes = stackalloc int[32];
        int count = 0;
        for (ReadOnlySpan<byte> rest = container[Packed.ContainerHeadBytes..]; !rest.IsEmpty; rest = rest[Packed.SizeOf(rest)..])
        {
            int hash = BytesComparer.Instance.GetHashCode(Packed.TextOf(rest));
            if (count == hashes.Length || hashes[..count].Contains(hash))
            {
                return false;
            }

            hashes[count++] = hash;
            rest = rest[Packed.SizeOf(rest)..];
        }

        return true;
    }

    private static JsonCommandException Invalid(string problem, long offset) => new($"ERR invalid JSON: {problem} at offset {offset}");

    private static void ReadValue(ref Utf8JsonReader reader, RecordWriter writer)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartArray or JsonTokenType.StartObject:
                ReadContainer(ref reader, writer);
                break;
            case JsonTokenType.String or JsonTokenType.PropertyName when !reader.ValueIsEscaped && Utf8.IsValid(reader.ValueSpan):
                Packed.WriteString(writer, reader.ValueSpan);
                break;
            case JsonTokenType.String or JsonTokenType.PropertyName:
                byte[] text = new byte[reader.ValueSpan.Length];
                Packed.WriteString(writer, text.AsSpan(0, reader.CopyString(text)));
                break;
            case JsonTokenType.Number:
                JsonNumber number =
                    reader.TryGetInt64(out long signed) && !reader.ValueSpan.SequenceEqual("-0"u8) ? JsonNumber.Of(signed)
                    : reader.ValueSpan[0] != '-' && reader.TryGetUInt64(out ulong unsigned) ? JsonNumber.Of((Int128)unsigned)
                    : reader.TryGetDouble(out double real) && double.IsFinite(real) ? JsonNumber.Of(real)
                    : throw Invalid("number out of range", reader.TokenStartIndex);
                number.Write(writer);
                break;
            case JsonTokenType.True or JsonTokenType.False:
                writer.WriteBytes(Packed.Boolean(reader.GetBoolean()));
                break;
            default:
                writer.WriteByte((byte)JsonType.Null);
                break;
        }
    }

    private static void ReadContainer(ref Utf8JsonReader reader, RecordWriter writer)
    {
        if (reader.CurrentDepth >= Limits.JsonDepthMax)
        {
            throw TooDeep();
        }

        bool isObject = reader.TokenType == JsonTokenType.StartObject;
        int start = Packed.BeginContainer(writer, isObject ? JsonType.Object : JsonType.Array);
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            ReadValue(ref reader, writer);
        }

        if (isObject)
        {
            EndObject(writer, start);
        }
        else
        {
            Packed.EndContainer(writer, start);
        }
    }
}
