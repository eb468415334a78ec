using System.Buffers;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Builds JSON text from values of a document.</summary>
internal sealed class JsonText
{
    public static readonly SearchValues<byte> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(static control => (byte)control), (byte)'"', (byte)'\\']);

    private readonly RecordWriter _text = new() { Room = HeapRoom.OfProcess };
    private int _depth;
    private bool _isFirst;

    public byte[] Indent { get; set; } = [];

    public byte[] Newline { get; set; } = [];

    public byte[] Space { get; set; } = [];

    /// <summary>The most bytes that the text may have.</summary>
    public int BytesMax { get; init; } = Limits.ValueBytesMax;

    public ReadOnlySpan<byte> Written => _text.Written;

    public JsonText Write(Key key, JsonNode node)
    {
        switch (node.Type)
        {
            case JsonType.Null:
                Append("null"u8);
                break;
            case JsonType.Boolean:
                Append(node.IsTrue ? "true"u8 : "false"u8);
                break;
            case JsonType.Integer or JsonType.Float:
                Append(Encoding.ASCII.GetBytes(node.Number(key).ToString()));
                break;
            case JsonType.String:
                WriteString(node.Text);
                break;
            default:
                Begin(node.Type);
                for (ChildCursor children = node.Children(key); children.Next(key) is { } child;)
                {
                    (node.Type == JsonType.Object ? Member(child.Name.Span) : Element()).Write(key, child);
                }

                End(node.Type);
                break;
        }

        return this;
    }

    public JsonText WriteArray(Key key, List<JsonNode> nodes)
    {
        Begin(JsonType.Array);
        foreach (JsonNode node in nodes)
        {
            Element().Write(key, node);
        }

        End(JsonType.Array);
        return this;
    }

    public void Begin(JsonType container)
    {
        Append(container == JsonType.Array ? "["u8 : "{"u8);
        (_depth, _isFirst) = (_depth + 1, true);
    }

    public JsonText Member(ReadOnlySpan<byte> name)
    {
        Element().WriteString(name);
        Append(":"u8);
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

        Append(container == JsonType.Array ? "]"u8 : "}"u8);
        _isFirst = false;
    }

    private JsonText Element()
    {
        Append(_isFirst ? default : ","u8);
        _isFirst = false;
        BreakLine();
        return this;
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
        Append("\""u8);
        for (int at; (at = text.IndexOfAny(Escaped)) >= 0; text = text[(at + 1)..])
        {
            Append(text[..at]);
            int known = "\"\\\b\f\n\r\t"u8.IndexOf(text[at]);
            Append(known >= 0 ? "\\"u8 : "\\u00"u8);
            Append(known >= 0 ? "\"\\bfnrt"u8.Slice(known, 1) : [(byte)('0' + (text[at] >> 4)), "0123456789abcdef"u8[text[at] & 15]]);
        }

        Append(text);
        Append("\""u8);
    }

    private void Append(ReadOnlySpan<byte> bytes) => _text.WriteBytes(
        bytes.Length <= BytesMax - _text.Length ? bytes : throw new JsonCommandException($"ERR the JSON text exceeds {BytesMax} bytes; read it in parts"));
}
