using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Paths;

/// <summary>Evaluates paths on one document, depth first, and bounds the work.</summary>
/// <remarks>Work is counted in visits of a value that is at hand. Slower steps count as several, so that the limit is reached in about the same
/// time by any path. Each record of the document raises the limit by one pass over it, so only repeated work is penalised.</remarks>
internal sealed class PathEvaluator(Key document, JsonNode root)
{
    /// <summary>Reading this many bytes of a value counts as one more visit.</summary>
    private const int BytesPerVisit = 256;

    /// <summary>The same for decoding them.</summary>
    private const int DecodedBytesPerVisit = 8;

    private const int VisitsPerRecord = 8;

    /// <summary>An operand with more values than this outlives garbage collections.</summary>
    private const int ShortListMax = 1000;

    private const int VisitsPerListed = 32;

    /// <summary>A long operand from the root is the same list for each element of a filter, so repeating it is quadratic work.</summary>
    private const int VisitsPerRelisted = 160;

    private FilterEvaluator? _filters;
    private bool _hasListedRoot;
    private long _visits = -document.CountOf(JsonRecords.Part) * (VisitsPerRecord + VisitsPerListed);

    public JsonNode Root => root;

    /// <summary>The values of an operand.</summary>
    public MatchList Select(Key key, JsonNode start, Segment[] segments)
    {
        var values = new MatchList(key, (key, found) => Select(key, start, segments, found));
        if (values.Count > ShortListMax)
        {
            Charge((long)(values.Count - ShortListMax) * (start != root ? VisitsPerListed : _hasListedRoot ? VisitsPerRelisted : 0));
            _hasListedRoot |= start == root;
        }

        return values;
    }

    public void Visit(JsonNode node) => Charge(1 + (node.Value.Length / BytesPerVisit) + (node.TakeRecordRead() ? VisitsPerRecord : 0));

    /// <summary>Charges for decoding the packed children of a container, or the characters of a string.</summary>
    public void Decode(JsonNode node) => Charge(node.Value.Length / DecodedBytesPerVisit);

    public void Charge(long visits)
    {
        _visits += visits;
        if (_visits > Limits.JsonPathVisitsMax)
        {
            throw new JsonCommandException($"ERR the JSON path visits more than {Limits.JsonPathVisitsMax} values, or does as much work");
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
                    Charge(element.TakeRecordRead() ? VisitsPerRecord : 1);
                    Select(key, (at - start) % slice.Step == 0 ? element : null, rest, found);
                }

                break;
            case FilterSelector { Filter: var filter }:
                using (ChildCursor children = node.Children(key))
                {
                    while (children.Next(key) is { } child)
                    {
                        Charge(child.TakeRecordRead() ? VisitsPerRecord : 0);
                        Select(key, filter is null || (_filters ??= new FilterEvaluator(this)).Holds(key, filter, child) ? child : null, rest, found);
                    }
                }

                break;
        }
    }

    private JsonArray Open(Key key, JsonNode node)
    {
        Decode(node);
        return new JsonArray(key, node);
    }
}
