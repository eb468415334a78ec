using System.Globalization;
using System.Text;

namespace Marekvs.Abstractions.Resp;

/// <summary>A decoded RESP2 reply.</summary>
public sealed class RespValue
{
    private readonly byte[]? _bytes;

    private RespValue(byte[]? bytes, IReadOnlyList<RespValue>? items = null, bool isError = false) => (_bytes, Items, IsError) = (bytes, items, isError);

    /// <summary>Whether it is an error, whose message is <see cref="Text"/>.</summary>
    public bool IsError { get; }

    /// <summary>Whether it is a null string or a null array.</summary>
    public bool IsNull => _bytes is null && Items is null;

    /// <summary>The bytes of a string, an error or the digits of an integer; otherwise empty.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>Those bytes as UTF-8; null for a null or an array.</summary>
    public string? Text => _bytes is null ? null : Encoding.UTF8.GetString(_bytes);

    /// <summary>The value of an integer, or of a string that is one.</summary>
    /// <exception cref="FormatException">It is something else.</exception>
    public long Number => long.TryParse(_bytes, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
        ? number
        : throw new FormatException($"The reply is not an integer: {this}");

    /// <summary>The elements of an array; otherwise null.</summary>
    public IReadOnlyList<RespValue>? Items { get; }

    /// <summary>Decodes one complete reply that the node has written.</summary>
    /// <param name="reply">Its bytes.</param>
    /// <exception cref="FormatException">They are not a RESP2 reply.</exception>
    public static RespValue Parse(ReadOnlySpan<byte> reply)
    {
        RespValue value = ParseNext(ref reply);
        return reply.IsEmpty ? value : throw Malformed();
    }

    /// <summary>A short form for comparisons and messages: <c>OK</c>, <c>(nil)</c>, <c>(error) ERR ...</c>, <c>[a, 1]</c>.</summary>
    public override string ToString() => Items is not null ? $"[{string.Join(", ", Items)}]" : IsError ? $"(error) {Text}" : Text ?? "(nil)";

    private static RespValue ParseNext(ref ReadOnlySpan<byte> rest)
    {
        int end = rest.IndexOf("\r\n"u8);
        byte type = end > 0 ? rest[0] : throw Malformed();
        ReadOnlySpan<byte> line = rest[1..end];
        rest = rest[(end + 2)..];
        if (type is (byte)'+' or (byte)':' or (byte)'-')
        {
            return new RespValue(line.ToArray(), isError: type == '-');
        }

        if (type is not ((byte)'$' or (byte)'*') || !int.TryParse(line, CultureInfo.InvariantCulture, out int length) || length > rest.Length)
        {
            throw Malformed();
        }

        if (length < 0)
        {
            return new RespValue(bytes: null);
        }

        if (type == '$')
        {
            byte[] bytes = rest[length..].StartsWith("\r\n"u8) ? rest[..length].ToArray() : throw Malformed();
            rest = rest[(length + 2)..];
            return new RespValue(bytes);
        }

        var items = new RespValue[length];
        for (int i = 0; i < length; i++)
        {
            items[i] = ParseNext(ref rest);
        }

        return new RespValue(bytes: null, items);
    }

    private static FormatException Malformed() => new("The bytes are not one complete RESP2 reply.");
}
