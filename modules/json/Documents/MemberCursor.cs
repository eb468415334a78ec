using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>
/// The members of an object in insertion order. Its records lie in the order of names, so they are sorted, in a scratch file if they are many.
/// <code>entry = position | ordinal i64 | for a record: name length varint, name, a short payload | length of the position u8</code>
/// </summary>
internal sealed class MemberCursor(JsonNode parent) : ChildCursor
{
    /// <summary>Longer payloads are read again after the sort.</summary>
    private const int HeldBytesMax = 128;

    private readonly List<JsonNode> _packed = [];
    private Operands? _sort;
    private ElementCursor? _sorted;

    public override JsonNode? Next(Key key)
    {
        _sorted ??= Sort(key, _sort = new Operands(key));
        JsonNode? node = null;
        while (node is null && _sorted.MoveNext())
        {
            node = Read(key, _sorted.Element);
        }

        return node;
    }

    public override void Dispose()
    {
        _sort?.Dispose();
        base.Dispose();
    }

    private ElementCursor Sort(Key key, Operands sort)
    {
        var unchanged = new Dictionary<byte[], JsonNode>(BytesComparer.Instance);
        for (var children = new PackedChildren(parent.Value); children.MoveNext();)
        {
            _packed.Add(unchanged[children.Name.ToArray()] = JsonNode.OfPacked(parent, children));
        }

        var entry = new RecordWriter();
        byte[] start = [.. parent.Prefix, JsonRecords.Children];
        for (ElementCursor cursor = key.Scan(JsonRecords.Part, start); cursor.MoveWithin(start);)
        {
            byte[] name = cursor.Element[start.Length..].ToArray();
            ReadOnlySpan<byte> payload = cursor.Value.Payload;
            unchanged.Remove(name, out JsonNode? overridden);
            if (!JsonRecords.ValueIn(payload).IsEmpty)
            {
                entry.WriteInt64(overridden?.Ordinal ?? -1);
                entry.WriteLength(name.Length);
                entry.WriteBytes(name);
                entry.WriteBytes(payload.Length <= HeldBytesMax ? payload : []);
                add(JsonRecords.PositionIn(payload));
            }
        }

        foreach (JsonNode member in unchanged.Values)
        {
            entry.WriteInt64(member.Ordinal);
            add(member.Place);
        }

        return sort.Sort();

        void add(ReadOnlySpan<byte> position)
        {
            sort.AddToSort(position: 0, [.. position, .. entry.Written, (byte)position.Length]);
            entry.Clear();
        }
    }

    private JsonNode? Read(Key key, ReadOnlySpan<byte> entry)
    {
        var reader = new RecordReader(entry[entry[^1]..^1]);
        int ordinal = (int)reader.ReadInt64();
        if (reader.Remaining == 0)
        {
            return _packed[ordinal];
        }

        byte[] name = reader.ReadBytes(reader.ReadLength()).ToArray();
        return reader.Remaining > 0 ? JsonNode.OfRecord(parent, name, ordinal, reader.ReadRest().ToArray()) : JsonObject.Find(key, parent, name);
    }
}
