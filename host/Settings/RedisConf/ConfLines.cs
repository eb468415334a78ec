using System.Text;
using System.Text.Unicode;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Resp;

namespace Marekvs.Host.Settings.RedisConf;

/// <summary>The lines of redis.conf, whose words are quoted as those of an inline command. A line has one byte in each
/// character, so that comments may be in any encoding.</summary>
internal static class ConfLines
{
    // Files that were joined have it at the beginning of any line.
    private const string ByteOrderMark = "\u00EF\u00BB\u00BF";

    public static string[] Of(byte[] text) => Encoding.Latin1.GetString(text).Split(["\r\n", "\n", "\r"], StringSplitOptions.None);

    /// <summary>Splits a line; a comment has no words.</summary>
    /// <returns>Null, or what is wrong.</returns>
    public static string? Split(string line, out List<string> words)
    {
        words = [];
        line = line.StartsWith(ByteOrderMark, StringComparison.Ordinal) ? line[ByteOrderMark.Length..] : line;
        if (line.TrimStart(' ', '\t').StartsWith('#'))
        {
            return null;
        }

        byte[] bytes = Encoding.Latin1.GetBytes(line);
        var ranges = new ArgumentRanges();
        if (!InlineCommand.TrySplitInPlace(bytes, ranges))
        {
            return "has unbalanced quotes";
        }

        var args = new CommandArgs(bytes, ranges.Items);
        for (int i = 0; i < args.Count; i++)
        {
            if (!Utf8.IsValid(args[i]) || args[i].Contains((byte)0))
            {
                return "has invalid UTF-8; save it as UTF-8";
            }

            words.Add(Encoding.UTF8.GetString(args[i]));
        }

        return null;
    }

    /// <summary>The line that splits into these words.</summary>
    public static string Join(IEnumerable<string> words) => FromText(string.Join(' ', words.Select(Quote)));

    public static string FromText(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    private static string Quote(string word) => word.Length > 0 && !word.Any(c => c is <= ' ' or '"' or '\'')
        ? word
        : $"\"{string.Concat(word.Select(c => c is '"' or '\\' ? $"\\{c}" : c < ' ' ? $"\\x{(int)c:x2}" : $"{c}"))}\"";
}
