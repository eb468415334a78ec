using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Reads an array by index. It merges the few packed elements with any number of records, which it finds by rank.</summary>
internal sealed class JsonArray
{
    private readonly List<(JsonNode Node, bool IsOverridden)> _packed = [];
    private readonly byte[] _start = [];
    private readonly long _firstRank;
    private readonly long _records;

    public JsonArray(Key key, JsonNode node)
    {
        Node = node;
        Dictionary<byte[], bool>? isRemoved = null;
        if (node.HasParts(key))
        {
            _start = [.. node.Prefix, JsonRecords.Children];
            byte[] overrides = [.. node.Prefix, JsonRecords.Overrides];
            _firstRank = key.RankOf(JsonRecords.Part, _start);
            _records = Math.Max(0, key.RankOf(JsonRecords.Part, overrides) - _firstRank);
            for (ElementCursor cursor = key.Scan(JsonRecords.Part, overrides); cursor.MoveWithin(overrides);)
            {
                isRemoved ??= new(BytesComparer.Instance);
                isRemoved[cursor.Element[overrides.Length..].ToArray()] = JsonRecords.ValueIn(cursor.Value.Payload).IsEmpty;
            }
        }

        for (var children = new PackedChildren(node.Value); children.MoveNext();)
        {
            bool isGone = false;
            bool isOverridden = isRemoved is not null && isRemoved.TryGetValue(Position.Initial(children.Ordinal), out isGone);
            if (!isGone)
            {
                _packed.Add((JsonNode.OfPacked(node, children), isOverridden));
            }
        }
    }

    public JsonNode Node { get; }

    public long Count => _packed.Count + _records;

    /// <summary>The packed elements that are not removed, without their overrides.</summary>
    public IEnumerable<JsonNode> PackedElements => _packed.Select(static element => element.Node);

    /// <returns>Null if the index is out of range.</returns>
    public JsonNode? At(Key key, long index) => index >= 0 && index < Count ? From(key, index).Next(key) : null;

    /// <summary>The number of elements before a position, and the element that has it.</summary>
    public (long Index, JsonNode? Element) Find(Key key, byte[] position)
    {
        (int packed, int high) = (0, _packed.Count);
        while (packed < high)
        {
            int middle = (packed + high) / 2;
            (packed, high) = _packed[middle].Node.Place.SequenceCompareTo(position) < 0 ? (middle + 1, high) : (packed, middle);
        }

        long index = packed + (_records == 0 ? 0 : key.RankOf(JsonRecords.Part, [.. _start, .. position]) - _firstRank);
        return (index, At(key, index) is { } element && element.Place.SequenceEqual(position) ? element : null);
    }

    public ChildCursor From(Key key, long index)
    {
        (int packed, int high) = (0, _packed.Count);
        while (packed < high)
        {
            int middle = (packed + high) / 2;
            long before = _records == 0 ? 0 : key.RankOf(JsonRecords.Part, [.. _start, .. _packed[middle].Node.Place]) - _firstRank;
            (packed, high) = middle + before < index ? (middle + 1, high) : (packed, middle);
        }

        long skipped = index - packed;
        ElementCursor? records = skipped >= _records ? null
            : skipped <= 0 ? key.Scan(JsonRecords.Part, _start)
            : key.ScanAt(JsonRecords.Part, _firstRank + skipped);
        return new Cursor(this, packed, records);
    }

    private sealed class Cursor(JsonArray array, int packed, ElementCursor? records) : ChildCursor
    {
        private JsonNode? _record;

        public override JsonNode? Next(Key key)
        {
            while (_record is null && records is not null)
            {
                if (records.MoveWithin(array._start))
                {
                    _record = JsonNode.OfRecord(array.Node, records.Element[array._start.Length..].ToArray(), ordinal: -1, records.Payload.ToArray());
                }
                else
                {
                    records = null;
                }
            }

            if (packed == array._packed.Count || _record?.Place.SequenceCompareTo(array._packed[packed].Node.Place) < 0)
            {
                JsonNode? record = _record;
                _record = null;
                return record;
            }

            (JsonNode node, bool isOverridden) = array._packed[packed++];
            return isOverridden && JsonRecords.Find(key, JsonRecords.Part, [.. array.Node.Prefix, JsonRecords.Overrides, .. node.Place]) is { } payload
                ? JsonNode.OfRecord(array.Node, default, node.Ordinal, payload)
                : node;
        }
    }
}
