using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Shows the records of a document in the conflict log, as paths and JSON text. A path has <c>*</c> where a record's name has
/// only the position of an inserted element, or the hash of a long member name.</summary>
/// <param name="isIncrement">Whether the records are those of <see cref="JsonRecords.Increment"/>.</param>
internal sealed class JsonConflicts(bool isIncrement) : ConflictForm
{
    private const int OriginBytes = sizeof(uint);

    public override byte[]? ElementOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        var path = new StringBuilder("$");
        ReadOnlySpan<byte> rest = name[WalkPrefix(name, path)..];
        if (!isIncrement && !rest.IsEmpty)
        {
            AppendStep(path, rest[1..], IsElement(rest, payload));
        }

        return Encoding.UTF8.GetBytes(path.ToString());
    }

    public override bool TryGetValue(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> value)
    {
        ReadOnlySpan<byte> packed = isIncrement ? payload : JsonRecords.ValueIn(payload);
        bool isMarker = packed.IsEmpty || (isIncrement && name.Length - WalkPrefix(name, path: null) != OriginBytes);

        // Only a string can be so long. It is cut anyway, so it is not escaped.
        value = isMarker ? default
            : packed.Length > Limits.JsonPackedBytesMax && Packed.TypeOf(packed) == JsonType.String ? Packed.TextOf(packed)
            : JsonText.Of(packed);
        return !isMarker;
    }

    public override byte[]? DependentsOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        int end = WalkPrefix(name, path: null);
        if (isIncrement || (end == name.Length && end > 0))
        {
            return null;
        }

        JsonType container = IsElement(name[end..], payload) ? JsonType.Array : JsonType.Object;
        return JsonRecords.Prefix(name.IsEmpty ? [] : JsonRecords.Slot(name[..end], container, name[(end + 1)..]), payload.Slice(1, payload[0]));
    }

    /// <summary>Whether the end of a name is an array's position. The payload of a member has a position of its own.</summary>
    private static bool IsElement(ReadOnlySpan<byte> rest, ReadOnlySpan<byte> payload) =>
        rest.Length > 1 && Position.LengthOf(rest[1..]) == rest.Length - 1 && (payload.IsEmpty || JsonRecords.PositionIn(payload).IsEmpty);

    private static void AppendStep(StringBuilder path, ReadOnlySpan<byte> id, bool isElement)
    {
        string member = isElement ? "" : Encoding.UTF8.GetString(id);
        path.Append(
            isElement ? Position.IsInitial(id) ? $"[{BinaryPrimitives.ReadUInt32BigEndian(id[1..])}]" : "[*]"
            : member.Length > 0 && member.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter == '_') ? $".{member}"
            : $"[{Encoding.UTF8.GetString(JsonText.Of(Packed.String(id).Span))}]");
    }

    /// <summary>Follows the containers above a record.</summary>
    /// <returns>The length of the prefix of the innermost.</returns>
    private int WalkPrefix(ReadOnlySpan<byte> name, StringBuilder? path)
    {
        int at = 0;
        while (at < name.Length)
        {
            at = Math.Min(name.Length, at + 1 + name[at]);
            if (name[at..] is not [JsonRecords.Descendants, byte first, ..] || (isIncrement && name.Length - at <= OriginBytes + 1))
            {
                break;
            }

            bool isElement = first is > JsonRecords.PlainNameBytesMax and not JsonRecords.Hashed;
            int end = JsonRecords.SlotIn(name, at, isElement ? JsonType.Array : JsonType.Object).Length;
            if (end == 0)
            {
                break;
            }

            if (first == JsonRecords.Hashed)
            {
                path?.Append(".*");
            }
            else if (path is not null)
            {
                AppendStep(path, name[(at + (isElement ? 1 : 2))..end], isElement);
            }

            at = end;
        }

        return at;
    }
}
