using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Paths;

/// <summary>Evaluates one path on one document, depth first, and bounds the work.</summary>
internal sealed class PathEvaluator(JsonNode root)
{
    /// <summary>Reading this many bytes of a value counts as one more visit.</summary>
    private const int BytesPerVisit = 256;

    private FilterEvaluator? _filters;
    private long _visits;

    public JsonNode Root => root;

    public MatchList Select(Key key, JsonNode start, Segment[] segments) => new(key, (key, found) => Select(key, start, segments, found));

    public void Visit(JsonNode node) => Charge(1 + (node.Value.Length / BytesPerVisit));

    public void Charge(long visits)
    {
        _visits += visits;
        if (_visits > Limits.JsonPathVisitsMax)
        {
            throw new JsonCommandException($"ERR the JSON path visits more than {Limits.JsonPathVisitsMax} values");
        }
    }

    private static long Clamp(long index, long count) => Math.Clamp(index < 0 ? index + count : index, 0, count);

    /// <summary>Reports each match.</summary>
    public void Select(Key key, JsonNode? node, ReadOnlySpan<Segment> segments, MatchVisitor found)
    {
        if (node is null)
        {
            return;
        }

        Visit(node);
        if (segments.IsEmpty)
        {
            found(key, node);
            return;
        }

        foreach (Selector selector in segments[0].Selectors)
        {
            Apply(key, node, selector, segments[1..], found);
        }

        using ChildCursor? children = segments[0].IsDescendant ? node.Children(key) : null;
        while (children?.Next(key) is { } child)
        {
            Select(key, child, segments, found);
        }
    }

    private void Apply(Key key, JsonNode node, Selector selector, ReadOnlySpan<Segment> rest, MatchVisitor found)
    {
        Visit(node);
        switch (selector)
        {
            case NameSelector name when node.Type == JsonType.Object:
                Select(key, JsonObject.Find(key, node, name.Name), rest, found);
                break;
            case IndexSelector { Index: long index } when node.Type == JsonType.Array:
                JsonArray array = Open(key, node);
                Select(key, array.At(key, index < 0 ? index + array.Count : index), rest, found);
                break;
            case SliceSelector slice when node.Type == JsonType.Array:
                JsonArray sliced = Open(key, node);
                (long start, long end) = (Clamp(slice.Start, sliced.Count), Clamp(slice.End, sliced.Count));
                ChildCursor elements = sliced.From(key, start);
                for (long at = start; at < end && elements.Next(key) is { } element; at++)
                {
                    Charge(1);
                    Select(key, (at - start) % slice.Step == 0 ? element : null, rest, found);
                }

                break;
            case FilterSelector { Filter: var filter }:
                using (ChildCursor children = node.Children(key))
                {
                    while (children.Next(key) is { } child)
                    {
                        Select(key, filter is null || (_filters ??= new FilterEvaluator(this)).Holds(key, filter, child) ? child : null, rest, found);
                    }
                }

                break;
        }
    }

    /// <summary>Opening an array decodes its packed elements.</summary>
    private JsonArray Open(Key key, JsonNode node)
    {
        Charge(node.Value.Length / 16);
        return new JsonArray(key, node);
    }
}
