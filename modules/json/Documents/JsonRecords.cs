using System.Security.Cryptography;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>
/// The records of a document, all dotted cells. modules/DESIGN.md has the reasons.
/// <code>
/// tag 'J', no name                         the root value
/// tag 'j', prefix 1 member name            a member: added, or overriding the packed one
///          prefix 1 position               an element that is not packed in its array
///          prefix 2 position               overrides a packed element
/// tag 'i', prefix origin u32               a packed number: what it would be with that origin's increments alone
///          prefix origin u32 0             under a shared generation: that number counts only beside this record
///
/// payload = length generation | length position | packed value      no value: the packed child is removed
/// prefix  = slot | length generation
/// slot    = nothing for the root | the parent's prefix 3 (position | length name | 0xFE hash of a long name)
/// </code>
/// The generation is the dot of the write that set the value, and empty if that write also set its parent. A value that
/// NX has created in a cluster has a shared generation instead: a hash of the value, so that equal creations have the
/// same children.
/// The position in a payload orders the members of an object.
/// </summary>
internal static class JsonRecords
{
    public const byte Children = 1;
    public const byte Overrides = 2;
    public const byte Descendants = 3;
    public const int SharedGenerationBytes = 16;
    public const int PlainNameBytesMax = 24;
    public const byte Hashed = 0xFE;

    private const int HashBytes = 16;

    public static readonly RecordKind Root = new((byte)'J', "JSON document")
    {
        Conflicts = new JsonConflicts(isIncrement: false),
        Test = static (name, payload) => name.IsEmpty && Packed.IsValid(ValueIn(payload)),
    };

    public static readonly RecordKind Part = new((byte)'j', "JSON value")
    {
        Conflicts = new JsonConflicts(isIncrement: false),
        IsDependent = true,
        IsRanked = true,
        Test = static (name, payload) => !name.IsEmpty && (ValueIn(payload).IsEmpty || Packed.IsValid(ValueIn(payload))),
    };

    public static readonly RecordKind Increment = new((byte)'i', "JSON increment")
    {
        Conflicts = new JsonConflicts(isIncrement: true),
        IsDependent = true,
        Test = static (name, payload) => !name.IsEmpty && Packed.IsValid(payload) && Packed.TypeOf(payload) is JsonType.Integer or JsonType.Float,
    };

    /// <summary>A container that is too large for one record is stored empty, with a record for each child.</summary>
    public static bool IsSplit(ReadOnlySpan<byte> value) => value.Length > Limits.JsonPackedBytesMax && Packed.IsContainer(value);

    public static byte[] SharedGeneration(ReadOnlySpan<byte> value) => SHA256.HashData(value)[..SharedGenerationBytes];

    public static void WritePayload(RecordWriter writer, ReadOnlySpan<byte> generation, ReadOnlySpan<byte> position, ReadOnlySpan<byte> value)
    {
        Span<byte> payload = writer.Reserve(2 + generation.Length + position.Length + value.Length);
        (payload[0], payload[1 + generation.Length]) = ((byte)generation.Length, (byte)position.Length);
        generation.CopyTo(payload[1..]);
        position.CopyTo(payload[(2 + generation.Length)..]);
        value.CopyTo(payload[^value.Length..]);
    }

    public static ReadOnlySpan<byte> ValueIn(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        byte length = reader.ReadByte();
        reader.ReadBytes(length is 0 or Position.DotBytes or SharedGenerationBytes ? length : -1);
        reader.ReadBytes(reader.ReadByte());
        return reader.ReadRest();
    }

    /// <summary>Reads a payload that stays valid when the key is written. A long one is not copied.</summary>
    /// <returns>Null if there is no such record.</returns>
    public static ReadOnlyMemory<byte>? Find(Key key, RecordKind kind, ReadOnlySpan<byte> name)
    {
        const int UncopiedBytesMin = 4096;
        if (!key.TryGet(kind, name, out ElementValue value))
        {
            return null;
        }

        foreach (CellDot dot in value.Payload.Length >= UncopiedBytesMin ? key.DotsOf(kind, name) : [])
        {
            if (dot.IsLive && dot.Dot == value.Dot)
            {
                return dot.Payload;
            }
        }

        return value.Payload.ToArray();
    }

    public static ReadOnlySpan<byte> PositionIn(ReadOnlySpan<byte> payload) => payload.Slice(payload[0] + 2, payload[payload[0] + 1]);

    public static byte[] Prefix(ReadOnlySpan<byte> slot, ReadOnlySpan<byte> generation) => [.. slot, (byte)generation.Length, .. generation];

    /// <summary>What the names of all records below a child begin with.</summary>
    /// <param name="prefix">That of the container.</param>
    /// <param name="container">Its type.</param>
    /// <param name="name">The member's name or the element's position.</param>
    public static byte[] Slot(ReadOnlySpan<byte> prefix, JsonType container, ReadOnlySpan<byte> name) =>
        container == JsonType.Array ? [.. prefix, Descendants, .. name]
        : name.Length <= PlainNameBytesMax ? [.. prefix, Descendants, (byte)name.Length, .. name]
        : [.. prefix, Descendants, Hashed, .. SHA256.HashData(name).AsSpan(0, HashBytes)];

    /// <summary>The slot of the child that a record lies below.</summary>
    /// <param name="name">The record's name.</param>
    /// <param name="prefixLength">That of the container's prefix, with which the name begins.</param>
    /// <param name="container">The container's type.</param>
    /// <returns>Empty if the record is not below a child.</returns>
    public static ReadOnlySpan<byte> SlotIn(ReadOnlySpan<byte> name, int prefixLength, JsonType container)
    {
        int length = name[prefixLength..] is not [Descendants, byte first, ..] ? 0
            : container == JsonType.Array ? Position.LengthOf(name[(prefixLength + 1)..])
            : container == JsonType.Object ? 1 + (first == Hashed ? HashBytes : first)
            : 0;
        return length > 0 && prefixLength + 1 + length < name.Length ? name[..(prefixLength + 1 + length)] : default;
    }

    /// <summary>The position or the member name that a slot ends with.</summary>
    /// <returns>Null for a long name, of which the slot has only a hash: see <see cref="LongNames"/>.</returns>
    public static byte[]? IdIn(ReadOnlySpan<byte> slot, int prefixLength, JsonType container) =>
        container == JsonType.Array ? slot[(prefixLength + 1)..].ToArray()
        : slot[prefixLength + 1] == Hashed ? null
        : slot[(prefixLength + 2)..].ToArray();

    /// <summary>The long member names of an object, by their slots. It reads all member records.</summary>
    /// <returns>Null if those have more than so many bytes.</returns>
    public static Dictionary<byte[], byte[]>? LongNames(Key key, byte[] prefix, ReadOnlyMemory<byte> packed, long bytesMax)
    {
        var names = new Dictionary<byte[], byte[]>(BytesComparer.Instance);
        for (var children = new PackedChildren(packed); children.MoveNext();)
        {
            add(children.Name.Span);
        }

        byte[] start = [.. prefix, Children];
        for (ElementCursor cursor = key.Scan(Part, start); bytesMax >= 0 && cursor.MoveWithin(start);)
        {
            bytesMax -= cursor.Element.Length + cursor.Value.Payload.Length;
            add(cursor.Element[start.Length..]);
        }

        return bytesMax >= 0 ? names : null;

        void add(ReadOnlySpan<byte> name)
        {
            if (name.Length > PlainNameBytesMax)
            {
                names[Slot(prefix, JsonType.Object, name)] = name.ToArray();
            }
        }
    }

    /// <summary>A name after all that begin with a slot or a prefix.</summary>
    public static byte[] End(ReadOnlySpan<byte> slot) => [.. slot, 0xFF];

    /// <summary>Advances a cursor, and tells whether it is still on a name with that beginning.</summary>
    public static bool MoveWithin(this ElementCursor cursor, ReadOnlySpan<byte> start) => cursor.MoveNext() && cursor.Element.StartsWith(start);
}
