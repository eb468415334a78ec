using System.Text;

namespace Marekvs.Host.Resp;

/// <summary>Replies of one line, for commands that answer after their handler has returned.</summary>
internal static class LateReplies
{
    public static byte[] Simple(string text) => Encoding.UTF8.GetBytes($"+{text}\r\n");

    public static byte[] Error(string text) => Encoding.UTF8.GetBytes($"-{text.ReplaceLineEndings(" ")}\r\n");
}
