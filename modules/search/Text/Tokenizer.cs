using System.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Text;

/// <summary>A word in lower case, and where it stands in its text.</summary>
internal readonly record struct Token(string Word, int Start, int End);

/// <summary>Splits text into words: runs of letters, digits, underscores, bytes above 127, and characters escaped with a backslash.</summary>
internal static class Tokenizer
{
    private const int StemmedLengthMin = 4;

    public static IReadOnlySet<string> DefaultStopwords { get; } =
        "a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with"
            .Split(' ').ToHashSet(StringComparer.Ordinal);

    public static bool IsWordCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character is '_' or > '\x7F';

    public static IEnumerable<Token> Split(string text)
    {
        for (int at = 0; at < text.Length; at++)
        {
            int start = at;
            string word = ReadWord(text, ref at);
            if (word.Length > 0)
            {
                yield return new Token(ByteText.ToLower(word), start, at);
            }
        }
    }

    /// <summary>Reads the word at a position, without its escapes; empty if there is none.</summary>
    public static string ReadWord(string text, ref int at)
    {
        int start = at;
        while (at < text.Length && (IsWordCharacter(text[at]) || (text[at] == '\\' && at + 1 < text.Length)))
        {
            at += text[at] == '\\' ? 2 : 1;
        }

        return Unescape(text[start..at]);
    }

    /// <param name="text">With backslashes.</param>
    /// <param name="isTag">In a tag, a backslash before a letter or digit stands for itself.</param>
    public static string Unescape(string text, bool isTag = false)
    {
        if (!text.Contains('\\', StringComparison.Ordinal))
        {
            return text;
        }

        var plain = new StringBuilder(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            plain.Append(text[i] == '\\' && i + 1 < text.Length && !(isTag && char.IsAsciiLetterOrDigit(text[i + 1])) ? text[++i] : text[i]);
        }

        return plain.ToString();
    }

    public static string Stem(string language, string word) => word.Length < StemmedLengthMin ? word : ByteText.FromUnicode(Stemmers.Stem(language, ByteText.ToUnicode(word)));
}
