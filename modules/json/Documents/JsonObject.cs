using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Reads an object: its packed members, and the records that add to them or override them.</summary>
internal static class JsonObject
{
    /// <summary>While members are sorted, longer values are not held, and are read again.</summary>
    private const int HeldBytesMax = 128;

    /// <summary>A packed member, without its override.</summary>
    public static JsonNode? FindPacked(JsonNode parent, ReadOnlySpan<byte> name) =>
        Packed.FindMember(parent.Value.Span, name, out Range nameAt, out Range valueAt) is >= 0 and int ordinal
            ? JsonNode.OfPacked(parent, parent.Value[nameAt], ordinal, parent.Value[valueAt])
            : null;

    public static JsonNode? Find(Key key, JsonNode parent, ReadOnlyMemory<byte> name)
    {
        JsonNode? packed = FindPacked(parent, name.Span);
        return parent.HasParts(key) && key.TryGet(JsonRecords.Part, [.. parent.Prefix, JsonRecords.Children, .. name.Span], out ElementValue record)
            ? JsonNode.OfRecord(parent, name, packed?.Ordinal ?? -1, record.Payload)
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

    /// <summary>The members in insertion order. Records lie in the order of names, so all names are held and sorted.</summary>
    public static ChildCursor Members(Key key, JsonNode parent)
    {
        var packed = new Dictionary<byte[], JsonNode>(BytesComparer.Instance);
        for (var children = new PackedChildren(parent.Value); children.MoveNext();)
        {
            packed[children.Name.ToArray()] = JsonNode.OfPacked(parent, children);
        }

        List<Member> members = [];
        byte[] start = [.. parent.Prefix, JsonRecords.Children];
        for (ElementCursor cursor = key.Scan(JsonRecords.Part, start); cursor.MoveWithin(start);)
        {
            byte[] name = cursor.Element[start.Length..].ToArray();
            ReadOnlySpan<byte> payload = cursor.Value.Payload;
            packed.Remove(name, out JsonNode? overridden);
            JsonNode? held = payload.Length <= HeldBytesMax ? JsonNode.OfRecord(parent, name, overridden?.Ordinal ?? -1, payload) : null;
            if (!JsonRecords.ValueIn(payload).IsEmpty)
            {
                members.Add(new Member(JsonRecords.PositionIn(payload).ToArray(), name, held));
            }
        }

        members.AddRange(packed.Select(static member => new Member(member.Value.Place.ToArray(), member.Key, member.Value)));
        members.Sort(static (left, right) => left.Place.AsSpan().SequenceCompareTo(right.Place));
        return new MemberCursor(parent, members);
    }

    private readonly record struct Member(byte[] Place, byte[] Name, JsonNode? Node);

    private sealed class MemberCursor(JsonNode parent, List<Member> members) : ChildCursor
    {
        private int _next;

        public override JsonNode? Next(Key key)
        {
            JsonNode? node = null;
            for (; node is null && _next < members.Count; _next++)
            {
                node = members[_next].Node ?? Find(key, parent, members[_next].Name);
            }

            return node;
        }
    }
}
