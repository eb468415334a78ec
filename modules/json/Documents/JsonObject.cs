using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Reads an object: its packed members, and the records that add to them or override them.</summary>
internal static class JsonObject
{
    /// <summary>A packed member, without its override.</summary>
    public static JsonNode? FindPacked(JsonNode parent, ReadOnlySpan<byte> name) =>
        Packed.FindMember(parent.Value.Span, name, out Range nameAt, out Range valueAt) is >= 0 and int ordinal
            ? JsonNode.OfPacked(parent, parent.Value[nameAt], ordinal, parent.Value[valueAt])
            : null;

    public static JsonNode? Find(Key key, JsonNode parent, ReadOnlyMemory<byte> name)
    {
        JsonNode? packed = FindPacked(parent, name.Span);
        return parent.HasParts(key) && JsonRecords.Find(key, JsonRecords.Part, [.. parent.Prefix, JsonRecords.Children, .. name.Span]) is { } record
            ? JsonNode.OfRecord(parent, name, packed?.Ordinal ?? -1, record)
            : packed;
    }

    public static long Count(Key key, JsonNode parent)
    {
        long count = !parent.HasParts(key) ? 0
            : key.RankOf(JsonRecords.Part, [.. parent.Prefix, JsonRecords.Overrides]) - key.RankOf(JsonRecords.Part, [.. parent.Prefix, JsonRecords.Children]);
        bool hasRecords = count > 0;
        for (var children = new PackedChildren(parent.Value); children.MoveNext();)
        {
            scoped ElementValue record = default;
            bool isOverridden = hasRecords && key.TryGet(JsonRecords.Part, [.. parent.Prefix, JsonRecords.Children, .. children.Name.Span], out record);
            count += !isOverridden ? 1 : JsonRecords.ValueIn(record.Payload).IsEmpty ? -1 : 0;
        }

        return count;
    }
}
