using System.Buffers.Binary;
using System.Text.Unicode;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Json.Values;

/// <summary>
/// The binary form of a JSON value. Any value can be skipped without reading it.
/// <code>
/// value = 0 | 1 boolean u8 | 2 length zigzag-varint | 3 double | 4 length UTF-8
///       | 5 bytes u32 { value } | 6 bytes u32 { string value }                     little-endian
/// </code>
/// </summary>
internal static class Packed
{
    public const int ContainerHeadBytes = 1 + sizeof(uint);

    private const byte OneByteLengths = 0x80;

    public static JsonType TypeOf(ReadOnlySpan<byte> value) => (JsonType)value[0];

    public static bool IsContainer(ReadOnlySpan<byte> value) => TypeOf(value) is JsonType.Array or JsonType.Object;

    public static byte[] Boolean(bool value) => [(byte)JsonType.Boolean, value ? (byte)1 : (byte)0];

    public static byte[] Empty(JsonType container) => [(byte)container, 0, 0, 0, 0];

    /// <summary>A string of one text, or of two after each other.</summary>
    public static ReadOnlyMemory<byte> String(ReadOnlySpan<byte> text, ReadOnlySpan<byte> more = default)
    {
        var writer = new RecordWriter(text.Length + more.Length + 8);
        WriteString(writer, text, more);
        return writer.WrittenMemory;
    }

    public static void WriteString(RecordWriter writer, ReadOnlySpan<byte> text, ReadOnlySpan<byte> more = default)
    {
        writer.WriteByte((byte)JsonType.String);
        writer.WriteLength(text.Length + more.Length);
        writer.WriteBytes(text);
        writer.WriteBytes(more);
    }

    /// <summary>The content of the string that the bytes begin with.</summary>
    public static ReadOnlySpan<byte> TextOf(ReadOnlySpan<byte> value)
    {
        if (value is [_, < OneByteLengths and byte length, ..] && length + 2 <= value.Length)
        {
            return value.Slice(2, length);
        }

        var reader = new RecordReader(value[1..]);
        return reader.ReadBytes(reader.ReadLength());
    }

    /// <summary>The size of the value that the bytes begin with.</summary>
    public static int SizeOf(ReadOnlySpan<byte> value)
    {
        if (value is [(byte)JsonType.String or (byte)JsonType.Integer, < OneByteLengths and byte length, ..] && length + 2 <= value.Length)
        {
            return length + 2;
        }

        var reader = new RecordReader(value);
        reader.ReadBytes((JsonType)reader.ReadByte() switch
        {
            JsonType.Null => 0,
            JsonType.Boolean => 1,
            JsonType.Float => sizeof(double),
            JsonType.Integer or JsonType.String => reader.ReadLength(),
            JsonType.Array or JsonType.Object => (int)reader.ReadUInt32(),
            _ => throw new RecordFormatException("unknown type of a JSON value"),
        });
        return reader.Position;
    }

    /// <summary>Finds a member of an object.</summary>
    /// <returns>Its ordinal, or -1.</returns>
    public static int FindMember(ReadOnlySpan<byte> container, ReadOnlySpan<byte> name, out Range nameAt, out Range valueAt)
    {
        for (int at = ContainerHeadBytes, ordinal = 0; at < container.Length; ordinal++)
        {
            int value = at + SizeOf(container[at..]);
            int end = value + SizeOf(container[value..]);
            if (TextOf(container[at..]).SequenceEqual(name))
            {
                (nameAt, valueAt) = ((value - name.Length)..value, value..end);
                return ordinal;
            }

            at = end;
        }

        (nameAt, valueAt) = (default, default);
        return -1;
    }

    /// <returns>The offset to pass to <see cref="EndContainer"/>.</returns>
    public static int BeginContainer(RecordWriter writer, JsonType type)
    {
        writer.WriteByte((byte)type);
        writer.WriteUInt32(0);
        return writer.Length;
    }

    public static void EndContainer(RecordWriter writer, int start) =>
        BinaryPrimitives.WriteInt32LittleEndian(writer.At(start - sizeof(uint), sizeof(uint)), writer.Length - start);

    /// <summary>The levels of containers in a value; 0 for a scalar.</summary>
    public static int DepthOf(ReadOnlyMemory<byte> value)
    {
        if (!IsContainer(value.Span))
        {
            return 0;
        }

        int depth = 0;
        for (var children = new PackedChildren(value); children.MoveNext();)
        {
            depth = Math.Max(depth, DepthOf(children.Value));
        }

        return depth + 1;
    }

    /// <summary>Whether the bytes are exactly one value.</summary>
    /// <exception cref="RecordFormatException">They are not.</exception>
    public static bool IsValid(ReadOnlySpan<byte> value, int depth = 0) => SizeOf(value) == value.Length && TypeOf(value) switch
    {
        JsonType.Boolean => value[1] <= 1,
        JsonType.Integer or JsonType.Float => JsonNumber.Read(value).IsStorable,
        JsonType.String => Utf8.IsValid(TextOf(value)),
        JsonType.Array or JsonType.Object => depth < Limits.JsonDepthMax && AreChildrenValid(value, depth + 1),
        _ => true,
    };

    private static bool AreChildrenValid(ReadOnlySpan<byte> container, int depth)
    {
        bool isObject = TypeOf(container) == JsonType.Object;
        bool isName = isObject;
        for (ReadOnlySpan<byte> rest = container[ContainerHeadBytes..]; !rest.IsEmpty; rest = rest[SizeOf(rest)..])
        {
            if (!IsValid(rest[..SizeOf(rest)], depth) || (isName && TypeOf(rest) != JsonType.String))
            {
                return false;
            }

            isName = isObject && !isName;
        }

        return isName == isObject;
    }
}

/// <summary>Iterates over the members or elements of a packed container.</summary>
internal struct PackedChildren(ReadOnlyMemory<byte> container)
{
    private readonly bool _isObject = Packed.TypeOf(container.Span) == JsonType.Object;
    private ReadOnlyMemory<byte> _rest = container[Packed.ContainerHeadBytes..];

    public int Ordinal { get; private set; } = -1;

    /// <summary>Empty in an array.</summary>
    public ReadOnlyMemory<byte> Name { get; private set; }

    public ReadOnlyMemory<byte> Value { get; private set; }

    public bool MoveNext()
    {
        if (_rest.IsEmpty)
        {
            return false;
        }

        if (_isObject)
        {
            ReadOnlyMemory<byte> name = Take();
            Name = name[^Packed.TextOf(name.Span).Length..];
        }

        Value = Take();
        Ordinal++;
        return true;
    }

    private ReadOnlyMemory<byte> Take()
    {
        ReadOnlyMemory<byte> value = _rest[..Packed.SizeOf(_rest.Span)];
        _rest = _rest[value.Length..];
        return value;
    }
}
