using System.Text;

namespace Marekvs.Abstractions.Services;

/// <summary>Replies of one line, for commands that answer after their handler has returned.</summary>
public static class LateReplies
{
    /// <summary>A status line.</summary>
    public static byte[] Simple(string text) => Encoding.UTF8.GetBytes($"+{text}\r\n");

    /// <summary>An error line; line breaks become spaces.</summary>
    public static byte[] Error(string text) => Encoding.UTF8.GetBytes($"-{text.ReplaceLineEndings(" ")}\r\n");
}
