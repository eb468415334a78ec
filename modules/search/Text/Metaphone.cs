using System.Text;

namespace Marekvs.Modules.Search.Text;

/// <summary>A key that English words with a similar sound share, after Philips's Metaphone (1990).</summary>
internal static class Metaphone
{
    private const int WordLengthMin = 3;
    private const int KeyLengthMax = 4;

    /// <param name="word">In lower case.</param>
    /// <returns>Empty for a word that is too short, or has no Latin letters.</returns>
    public static string KeyOf(string word)
    {
        var key = new StringBuilder();
        int start = word is ['k' or 'g' or 'p', 'n', ..] or ['w', 'r', ..] or ['a', 'e', ..] ? 1 : 0;
        for (int i = start; i < word.Length && key.Length < KeyLengthMax && word.Length >= WordLengthMin; i++)
        {
            char previous = i > start ? word[i - 1] : '\0';
            key.Append(word[i] == previous && previous != 'c' ? "" : SoundOf(previous, word.AsSpan(i)));
        }

        return key.ToString(0, Math.Min(key.Length, KeyLengthMax));
    }

    private static bool IsVowel(char letter) => letter is 'a' or 'e' or 'i' or 'o' or 'u' or 'y';

    private static string SoundOf(char previous, ReadOnlySpan<char> rest) => rest switch
    {
        [var vowel, ..] when IsVowel(vowel) => previous == '\0' ? "a" : "",
        ['b'] when previous == 'm' => "",
        ['c', 'h', 'r' or 'l', ..] => "k",
        ['c', 'h', ..] => previous == 's' ? "k" : "x",
        ['c' or 's' or 't', 'i', 'a', ..] or ['s' or 't', 'i', 'o', ..] or ['s', 'h', ..] => "x",
        ['c', 'e' or 'i' or 'y', ..] => previous == 's' ? "" : "s",
        ['k', ..] when previous == 'c' => "",
        ['c' or 'q', ..] => "k",
        ['d', 'g', 'e' or 'i' or 'y', ..] or ['t', 'c', 'h', ..] or ['g', 'n'] => "",
        ['d', ..] => "t",
        ['g', 'h', ..] when previous != '\0' => "",
        ['g', 'e' or 'i' or 'y', ..] => "j",
        ['g', ..] => "k",
        ['h', var next, ..] when IsVowel(next) && (previous == '\0' || IsVowel(previous)) => "h",
        ['w', var next, ..] when IsVowel(next) || next == 'h' => "w",
        ['h' or 'w', ..] => "",
        ['p', 'h', ..] or ['v', ..] => "f",
        ['t', 'h', ..] => "0",
        ['x', ..] => previous == '\0' ? "s" : "ks",
        ['z', ..] => "s",
        [>= 'a' and <= 'z', ..] => rest[..1].ToString(),
        _ => "",
    };
}
