using System.Runtime.InteropServices;
using System.Text.Json;
using Marekvs.Abstractions;
using Marekvs.Hnsw;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>Converts what a key has for a field into the values of its column: numbers, strings, or vectors as clients send them.</summary>
internal static class FieldValues
{
    /// <param name="field">The field.</param>
    /// <param name="raw">See <see cref="FieldSource.Read"/>.</param>
    /// <returns>Null if the key lacks the field.</returns>
    /// <exception cref="FormatException">A value does not fit the field's type.</exception>
    public static Value[]? Parse(FieldDefinition field, string[] raw)
    {
        if (raw.Length == 0)
        {
            return null;
        }

        if (field.Source.Path is null)
        {
            return [OfText(field, raw[0])];
        }

        List<Value> values = [];
        Array.ForEach(raw, json => AddJson(field, json, values));
        return field.Vector is null || values.Count <= Limits.SearchVectorsMax ? [.. values] : throw Invalid(field, $"more than {Limits.SearchVectorsMax} vectors");
    }

    private static Value OfText(FieldDefinition field, string text) => field.Type switch
    {
        FieldType.Numeric => ByteText.TryParseNumber(text, out double number) ? number : throw Invalid(field, "not a number"),
        FieldType.Geo when GeoPoint.Parse(text) is null => throw Invalid(field, "not a longitude and a latitude"),
        FieldType.Vector when !field.Vector!.Space.IsValid(text.ToBytes()) => throw Invalid(field, $"not a finite vector of {field.Vector.Space.Bytes} bytes"),
        _ => text,
    };

    /// <summary>Arrays are flattened, and nulls skipped. Of a vector field, each innermost array is a vector.</summary>
    private static void AddJson(FieldDefinition field, string json, List<Value> values)
    {
        List<double> components = [];
        var reader = new Utf8JsonReader(json.ToBytes(), new JsonReaderOptions { MaxDepth = Limits.JsonDepthMax + 1 });
        while (reader.Read())
        {
            switch (reader.TokenType, field.Type)
            {
                case (JsonTokenType.EndArray, FieldType.Vector) when components.Count > 0:
                    VectorSpace space = field.Vector!.Space;
                    values.Add(components.Count == space.Dimensions
                        ? OfText(field, ByteText.Of(space.Encode(CollectionsMarshal.AsSpan(components))))
                        : throw Invalid(field, $"not a vector of {space.Dimensions} numbers"));
                    components.Clear();
                    break;
                case (JsonTokenType.StartArray or JsonTokenType.EndArray or JsonTokenType.Null, _):
                    break;
                case (JsonTokenType.Number, FieldType.Vector) when reader.CurrentDepth > 0:
                    components.Add(reader.GetDouble());
                    break;
                case (JsonTokenType.Number, FieldType.Numeric):
                    values.Add(reader.GetDouble());
                    break;
                case (JsonTokenType.String, FieldType.Text or FieldType.Tag or FieldType.Geo):
                    values.Add(OfText(field, FieldSource.StringOf(ref reader)));
                    break;
                case (JsonTokenType.True or JsonTokenType.False, FieldType.Tag):
                    values.Add(reader.GetBoolean() ? "true" : "false");
                    break;
                default:
                    throw Invalid(field, "of a JSON type that the field cannot have");
            }
        }
    }

    private static FormatException Invalid(FieldDefinition field, string reason) => new($"the value of '{ByteText.ToUnicode(Errors.Shown(field.Name))}' is {reason}");
}
