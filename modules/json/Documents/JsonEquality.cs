using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Compares values deeply. The order of members does not count.</summary>
/// <param name="isStrict">Whether 1 differs from 1.0.</param>
/// <param name="onVisit">Called for each value that is compared.</param>
/// <param name="onCount">Called with the number of children of two containers that are compared.</param>
internal sealed class JsonEquality(bool isStrict, Action<JsonNode>? onVisit = null, Action<long>? onCount = null)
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

        (long leftCount, long rightCount) = (left.Count(key), right.Count(key));
        onCount?.Invoke(leftCount + rightCount);
        if (leftCount != rightCount)
        {
            return false;
        }

        ChildCursor? elements = left.Type == JsonType.Array ? left.Children(key) : null;
        using ChildCursor children = right.Children(key);
        while (children.Next(key) is { } child)
        {
            if (elements is null)
            {
                // Finding a member searches the packed ones.
                onVisit?.Invoke(left);
            }

            if ((elements is null ? JsonObject.Find(key, left, child.Name) : elements.Next(key)) is not { } other || !AreEqual(key, other, child))
            {
                return false;
            }
        }

        return true;
    }
}
