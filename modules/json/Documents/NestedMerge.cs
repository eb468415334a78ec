using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;
using Patches = System.Collections.Generic.List<System.ReadOnlyMemory<byte>>;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Merges one patch into values inside each other, as if inner values came first, but without reading its own writes.
/// All patches that reach a value are combined, innermost first, so that each value is written once.</summary>
internal sealed class NestedMerge(JsonEditor editor, Predicate<JsonNode> isMatch, ReadOnlyMemory<byte> patch)
{
    /// <summary>Merges into a match, unless the patch of an outer one reaches or replaces it.</summary>
    public void Apply(Key key, JsonNode match)
    {
        if (InheritedBy(match) is [])
        {
            Apply(key, match, [patch]);
        }
    }

    private static bool IsObject(ReadOnlyMemory<byte> value) => Packed.TypeOf(value.Span) == JsonType.Object;

    private static bool IsNull(ReadOnlyMemory<byte> value) => Packed.TypeOf(value.Span) == JsonType.Null;

    private static bool Replace(Patches patches, JsonNode node) => patches.Exists(one => node.Type != JsonType.Object || !IsObject(one));

    /// <summary>The patches of each member, in the order in which the members would be added.</summary>
    private static OrderedDictionary<byte[], Patches> ByMember(Patches objects)
    {
        var members = new OrderedDictionary<byte[], Patches>(BytesComparer.Instance);
        foreach (ReadOnlyMemory<byte> one in objects)
        {
            for (var member = new PackedChildren(one); member.MoveNext();)
            {
                byte[] name = member.Name.ToArray();
                if (members.TryGetValue(name, out Patches? earlier) && IsNull(earlier[^1]))
                {
                    members.Remove(name);
                }

                members[name] = [.. earlier ?? [], member.Value];
            }
        }

        return members;
    }

    /// <summary>What patches make of a value whose content they discard.</summary>
    private static ReadOnlyMemory<byte> Combine(Patches patches)
    {
        if (!IsObject(patches[^1]))
        {
            return patches[^1];
        }

        var writer = new RecordWriter();
        int start = Packed.BeginContainer(writer, JsonType.Object);
        foreach ((byte[] name, Patches inner) in ByMember(patches[(patches.FindLastIndex(static one => !IsObject(one)) + 1)..]))
        {
            if (!IsNull(inner[^1]))
            {
                Packed.WriteString(writer, name);
                writer.WriteBytes(Combine(inner).Span);
            }
        }

        Packed.EndContainer(writer, start);
        return writer.WrittenMemory;
    }

    private Patches WithOwn(JsonNode node, Patches inherited) => isMatch(node) ? [patch, .. inherited] : inherited;

    /// <summary>The parts of outer matches' patches that name a value; null if they replace a container around it.</summary>
    private Patches? InheritedBy(JsonNode node) =>
        node.Parent is not { } parent ? []
        : InheritedBy(parent) is { } inherited && WithOwn(parent, inherited) is var outer && !Replace(outer, parent)
            ? ByMember(outer).GetValueOrDefault(node.Name.ToArray(), [])
            : null;

    private void Apply(Key key, JsonNode node, Patches patches)
    {
        if (IsNull(patches[^1]) && node.Parent?.Type == JsonType.Object)
        {
            editor.Remove(key, node);
            return;
        }

        if (Replace(patches, node))
        {
            editor.Replace(key, node, Combine(patches));
            return;
        }

        foreach ((byte[] name, Patches inner) in ByMember(patches))
        {
            // A member that is removed and added again moves to the end.
            if (JsonObject.Find(key, node, name) is { } member && (IsNull(inner[^1]) || !inner.Exists(IsNull)))
            {
                Apply(key, member, WithOwn(member, inner));
            }
            else if (!IsNull(inner[^1]))
            {
                editor.Add(key, node, name, Combine(inner));
            }
        }
    }
}
