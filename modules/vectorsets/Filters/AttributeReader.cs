using System.Text.Json;

namespace Marekvs.Modules.VectorSets.Filters;

/// <summary>Reads one top-level member of an element's attributes.</summary>
internal static class AttributeReader
{
    /// <summary>False if the member is missing, contains an object, or the JSON is invalid up to its end.</summary>
    public static bool TryRead(ReadOnlySpan<byte> json, byte[] name, out FilterValue value)
    {
        value = default;
        if (json.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..])
        {
            return false;
        }

        try
        {
            var reader = new Utf8JsonReader(json);
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                if (reader.ValueTextEquals(name))
                {
                    return reader.Read() && TryConvert(ref reader, out value);
                }

                reader.Skip();
            }

            return false;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>The reader's depth limit bounds the recursion.</summary>
    private static bool TryConvert(ref Utf8JsonReader reader, out FilterValue value)
    {
        value = default;
        switch (reader.TokenType)
        {
            case JsonTokenType.Number:
                value = new FilterValue(reader.GetDouble());
                return true;
            case JsonTokenType.True or JsonTokenType.False:
                value = FilterValue.Of(reader.GetBoolean());
                return true;
            case JsonTokenType.String:
                byte[] text = reader.ValueSpan.ToArray();
                value = new FilterValue(Number: null, reader.ValueIsEscaped ? text[..reader.CopyString(text)] : text);
                return true;
            case JsonTokenType.StartArray:
                List<FilterValue> items = [];
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                {
                    if (!TryConvert(ref reader, out FilterValue item))
                    {
                        return false;
                    }

                    items.Add(item);
                }

                value = new FilterValue(Number: null, Items: [.. items]);
                return true;
            default:
                return reader.TokenType == JsonTokenType.Null;
        }
    }
}
