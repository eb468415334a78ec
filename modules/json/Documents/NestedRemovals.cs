using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Whether a command removes the element at an index from an array of some length.</summary>
internal delegate bool RemovalRule(long index, long count);

/// <summary>What a sliced command removes from arrays inside each other. It cannot read its writes, so this is derived from the old document.</summary>
internal sealed class NestedRemovals(RemovalRule removes)
{
    /// <summary>The matches; null if none is nested, or the command reads its own writes.</summary>
    public Predicate<JsonNode>? Matches { private get; set; }

    /// <summary>Whether a value is, or lies in, a removed element.</summary>
    public bool Contain(Key key, JsonNode node)
    {
        for (; node.Parent is { } parent; node = parent)
        {
            if (IsMatch(parent) && new JsonArray(key, parent) is var array && removes(array.Find(key, node.Place.ToArray()).Index, array.Count))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A value without the elements that are removed inside it.</summary>
    public JsonNode RestOf(Key key, JsonNode node)
    {
        if (Matches is null)
        {
            return node;
        }

        var writer = new RecordWriter { Room = HeapRoom.OfProcess };
        WriteRest(key, node, writer);
        return JsonNode.Literal(writer.WrittenMemory);
    }

    private bool IsMatch(JsonNode node) => node.Type == JsonType.Array && Matches?.Invoke(node) == true;

    private void WriteRest(Key key, JsonNode node, RecordWriter writer)
    {
        if (!Packed.IsContainer(node.Value.Span))
        {
            writer.WriteBytes(node.IsUnchanged(key) ? node.Value.Span : node.Number(key).Pack());
            return;
        }

        long? count = IsMatch(node) ? node.Count(key) : null;
        int start = Packed.BeginContainer(writer, node.Type);
        using ChildCursor children = node.Children(key);
        for (long index = 0; children.Next(key) is { } child; index++)
        {
            if (node.Type == JsonType.Object)
            {
                Packed.WriteString(writer, child.Name.Span);
            }

            if (count is null || !removes(index, count.Value))
            {
                WriteRest(key, child, writer);
            }
        }

        Packed.EndContainer(writer, start);
    }
}
