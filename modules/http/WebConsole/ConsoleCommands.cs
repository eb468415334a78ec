using System.Text;
using System.Text.Json;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Http.WebConsole;

/// <summary>What a page may ask: nothing that changes data or settings, whoever has logged in.</summary>
internal static class ConsoleCommands
{
    private static readonly HashSet<string> Allowed =
    [
        "AUTH", "PING", "SELECT", "INFO", "CLIENT SETNAME", "CLIENT NO-TOUCH", "CLIENT LIST", "SLOWLOG GET",
        "HOTKEYS START", "HOTKEYS GET", "MEMORY USAGE", "SCAN", "TYPE", "PTTL", "STRLEN", "GETRANGE", "HLEN", "HSCAN",
        "SCARD", "SSCAN", "ZCARD", "ZRANGE", "LLEN", "LRANGE", "XLEN", "XRANGE", "ARCOUNT", "ARSCAN",
        "JSON.GET", "JSON.TYPE", "JSON.ARRLEN", "JSON.OBJLEN", "JSON.OBJKEYS", "FT._LIST", "FT.SEARCH", "CONFLICTS LIST",
    ];

    /// <summary>Makes a command of a message.</summary>
    /// <param name="message">A JSON array of strings, whose characters U+0000 to U+00FF are bytes.</param>
    /// <returns>The command in RESP; null when it is none, or not allowed.</returns>
    public static byte[]? Translate(ReadOnlySpan<byte> message)
    {
        if (Parse(message) is not [string name, ..] words || words.Contains(null) ||
            !(Allowed.Contains(name) || Allowed.Contains(string.Join(' ', words.Take(2)))))
        {
            return null;
        }

        var command = new RespWriter(message.Length);
        command.Array(words.Length);
        foreach (string? word in words)
        {
            command.Bulk(Encoding.Latin1.GetBytes(word!));
        }

        return command.Written.ToArray();
    }

    private static string?[]? Parse(ReadOnlySpan<byte> message)
    {
        try
        {
            return JsonSerializer.Deserialize(message, ConsoleJson.Default.StringArray);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
