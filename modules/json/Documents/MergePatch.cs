using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Applies a JSON merge patch (RFC 7396). It writes only the members that the patch names.</summary>
internal static class MergePatch
{
    public static void Apply(JsonEditor editor, Key key, JsonNode target, ReadOnlyMemory<byte> patch)
    {
        JsonType type = Packed.TypeOf(patch.Span);
        if (type == JsonType.Null && target.Parent?.Type == JsonType.Object)
        {
            editor.Remove(key, target);
            return;
        }

        if (type != JsonType.Object || target.Type != JsonType.Object)
        {
            editor.Replace(key, target, WithoutNulls(patch));
            return;
        }

        for (var members = new PackedChildren(patch); members.MoveNext();)
        {
            if (JsonObject.Find(key, target, members.Name) is { } member)
            {
                Apply(editor, key, member, members.Value);
            }
            else if (Packed.TypeOf(members.Value.Span) != JsonType.Null)
            {
                editor.Add(key, target, members.Name.Span, WithoutNulls(members.Value));
            }
        }
    }

    /// <summary>What a patch makes of a value that is not an object.</summary>
    public static ReadOnlyMemory<byte> WithoutNulls(ReadOnlyMemory<byte> patch)
    {
        var writer = new RecordWriter(patch.Length);
        WriteWithoutNulls(patch, writer);
        return writer.WrittenMemory;
    }

    private static void WriteWithoutNulls(ReadOnlyMemory<byte> patch, RecordWriter writer)
    {
        if (Packed.TypeOf(patch.Span) != JsonType.Object)
        {
            writer.WriteBytes(patch.Span);
            return;
        }

        int start = Packed.BeginContainer(writer, JsonType.Object);
        for (var members = new PackedChildren(patch); members.MoveNext();)
        {
            if (Packed.TypeOf(members.Value.Span) != JsonType.Null)
            {
                Packed.WriteString(writer, members.Name.Span);
                WriteWithoutNulls(members.Value, writer);
            }
        }

        Packed.EndContainer(writer, start);
    }
}
