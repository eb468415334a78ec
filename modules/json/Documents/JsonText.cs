using System.Buffers;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Builds JSON text from values of a document.</summary>
/// <param name="buffer">An empty one to reuse, or null.</param>
internal sealed class JsonText(RecordWriter? buffer = null)
{
    public static readonly SearchValues<byte> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(static control => (byte)control), (byte)'"', (byte)'\\']);

    private const int PartBytes = 128 * 1024;

    private readonly RecordWriter _text = buffer ?? new() { Room = HeapRoom.OfProcess };
    private int _depth;
    private bool _isFirst;

    public byte[] Indent { get; set; } = [];

    public byte[] Newline { get; set; } = [];

    public byte[] Space { get; set; } = [];

    /// <summary>The most bytes that the text may have.</summary>
    public int BytesMax { get; init; } = Limits.ValueBytesMax;

    /// <summary>Takes a long text in parts, whose boundaries depend only on the text. <see cref="Written"/> is the rest then.</summary>
    public Action<ReadOnlySpan<byte>>? Sink { get; init; }

    public ReadOnlySpan<byte> Written => _text.Written;

    /// <summary>The text of a packed value.</summary>
    public static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> packed)
    {
        var text = new JsonText(new RecordWriter(packed.Length));
        text.WritePacked(packed);
        return text.Written;
    }

    public JsonText Write(Key key, JsonNode node)
    {
        if (node.IsUnchanged(key))
        {
            WritePacked(node.Value.Span);
        }
        else if (node.IsNumber)
        {
            WriteNumber(node.Number(key));
        }
        else
        {
            Begin(node.Type);
            using ChildCursor children = node.Children(key);
            while (children.Next(key) is { } child)
            {
                (node.Type == JsonType.Object ? Member(child.Name.Span) : Element()).Write(key, child);
            }

            End(node.Type);
        }

        return this;
    }

    public void Begin(JsonType container)
    {
        Append(container == JsonType.Array ? '[' : '{');
        (_depth, _isFirst) = (_depth + 1, true);
    }

    public JsonText Element()
    {
        if (Sink is not null && _text.Length >= PartBytes)
        {
            Sink(_text.Written);
            _text.Clear();
        }

        if (!_isFirst)
        {
            Append(',');
        }

        _isFirst = false;
        BreakLine();
        return this;
    }

    public JsonText Member(ReadOnlySpan<byte> name)
    {
        Element().WriteString(name);
        Append(':');
        Append(Space);
        return this;
    }

    public void End(JsonType container)
    {
        _depth--;
        if (!_isFirst)
        {
            BreakLine();
        }

        Append(container == JsonType.Array ? ']' : '}');
        _isFirst = false;
    }

    private void WritePacked(ReadOnlySpan<byte> value)
    {
        switch (Packed.TypeOf(value))
        {
            case JsonType.Null:
                Append("null"u8);
                break;
            case JsonType.Boolean:
                Append(value[1] != 0 ? "true"u8 : "false"u8);
                break;
            case JsonType.Integer or JsonType.Float:
                WriteNumber(JsonNumber.Read(value));
                break;
            case JsonType.String:
                WriteString(Packed.TextOf(value));
                break;
            default:
                WritePackedContainer(Packed.TypeOf(value), value[Packed.ContainerHeadBytes..]);
                break;
        }
    }

    private void WritePackedContainer(JsonType type, ReadOnlySpan<byte> rest)
    {
        Begin(type);
        while (!rest.IsEmpty)
        {
            if (type == JsonType.Object)
            {
                Member(Packed.TextOf(rest));
                rest = rest[Packed.SizeOf(rest)..];
            }
            else
            {
                Element();
            }

            int size = Packed.SizeOf(rest);
            WritePacked(rest[..size]);
            rest = rest[size..];
        }

        End(type);
    }

    private void WriteNumber(JsonNumber number)
    {
        Span<byte> digits = stackalloc byte[JsonNumber.TextBytesMax];
        Append(digits[..number.Format(digits)]);
    }

    private void BreakLine()
    {
        Append(Newline);
        for (int level = 0; Indent.Length > 0 && level < _depth; level++)
        {
            Append(Indent);
        }
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        if (text.ContainsAny(Escaped))
        {
            WriteEscaped(text);
            return;
        }

        Span<byte> quoted = Reserve(text.Length + 2);
        quoted[0] = quoted[^1] = (byte)'"';
        text.CopyTo(quoted[1..]);
    }

    private void WriteEscaped(ReadOnlySpan<byte> text)
    {
        Append('"');
        for (int at; (at = text.IndexOfAny(Escaped)) >= 0; text = text[(at + 1)..])
        {
            Append(text[..at]);
            int known = "\"\\\b\f\n\r\t"u8.IndexOf(text[at]);
            Append(known >= 0 ? "\\"u8 : "\\u00"u8);
            Append(known >= 0 ? "\"\\bfnrt"u8.Slice(known, 1) : [(byte)('0' + (text[at] >> 4)), "0123456789abcdef"u8[text[at] & 15]]);
        }

        Append(text);
        Append('"');
    }

    private void Append(char ascii) => Reserve(1)[0] = (byte)ascii;

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.IsEmpty)
        {
            bytes.CopyTo(Reserve(bytes.Length));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Reserve(int count) => count <= BytesMax - _text.Length ? _text.Reserve(count) : throw TooLong();

    private JsonCommandException TooLong() => new($"ERR the JSON text exceeds {BytesMax} bytes; read it in parts");
}
