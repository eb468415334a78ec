using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Compares values deeply. The order of members does not count.</summary>
/// <param name="isStrict">Whether 1 differs from 1.0.</param>
/// <param name="onVisit">Called for each value that is compared.</param>
internal sealed class JsonEquality(bool isStrict, Action<JsonNode>? onVisit = null)
{
    public bool AreEqual(Key key, JsonNode left, JsonNode right)
    {
        onVisit?.Invoke(right);
        if (left.IsNumber && right.IsNumber)
        {
            (JsonNumber one, JsonNumber other) = (left.Number(key), right.Number(key));
            return one.CompareTo(other) == 0 && (!isStrict || one.IsInteger == other.IsInteger);
        }

        if (left.Type != right.Type || !Packed.IsContainer(left.Value.Span))
        {
            return left.Value.Span.SequenceEqual(right.Value.Span);
        }

        if (left.Count(key) != right.Count(key))
        {
            return false;
        }

        ChildCursor? elements = left.Type == JsonType.Array ? left.Children(key) : null;
        using ChildCursor children = right.Children(key);
        while (children.Next(key) is { } child)
        {
            if ((elements is null ? JsonObject.Find(key, left, child.Name) : elements.Next(key)) is not { } other || !AreEqual(key, other, child))
            {
                return false;
            }
        }

        return true;
    }
}
