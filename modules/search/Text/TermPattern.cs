using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Text;

/// <summary>Stands for the terms of an index that match it.</summary>
/// <param name="Label">How FT.EXPLAIN shows it.</param>
/// <param name="Start">What all of them begin with.</param>
/// <param name="Part">What all of them contain.</param>
/// <param name="Matches">The test.</param>
internal sealed record TermPattern(string Label, string Start, string Part, Func<string, bool> Matches)
{
    /// <summary>Bounds the work of comparing a wildcard or fuzzy pattern with one term.</summary>
    private const int LengthMax = 256;

    public static TermPattern Affix(string text, bool hasStarBefore, bool hasStarAfter) => (hasStarBefore, hasStarAfter) switch
    {
        (false, _) => new($"PREFIX{{{text}*}}", text, "", term => term.StartsWith(text, StringComparison.Ordinal)),
        (true, false) => new($"SUFFIX{{*{text}}}", "", text, term => term.EndsWith(text, StringComparison.Ordinal)),
        (true, true) => new($"INFIX{{*{text}*}}", "", text, term => term.Contains(text, StringComparison.Ordinal)),
    };

    /// <param name="pattern">With <c>*</c>, <c>?</c> and backslashes.</param>
    public static TermPattern Wildcard(string pattern)
    {
        string unicode = ByteText.ToUnicode(Checked(pattern));
        return new($"WILDCARD{{{pattern}}}", string.Concat(pattern.TakeWhile(static one => one is not ('*' or '?' or '\\'))), "",
            term => System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(unicode, ByteText.ToUnicode(term), ignoreCase: false));
    }

    public static TermPattern Fuzzy(string word, int distance)
    {
        string unicode = ByteText.ToUnicode(Checked(word));
        return new($"FUZZY{{{word}}}", "", "", term => IsWithinDistance(unicode, ByteText.ToUnicode(term), distance));
    }

    private static string Checked(string pattern) => pattern.Length <= LengthMax ? pattern : throw Errors.TooMany("bytes in a pattern", LengthMax);

    private static bool IsWithinDistance(string word, string term, int distance)
    {
        if (Math.Abs(word.Length - term.Length) > distance)
        {
            return false;
        }

        Span<int> row = stackalloc int[word.Length + 1];
        Levenshtein.Start(row);
        foreach (char letter in term)
        {
            if (Levenshtein.Append(row, word.AsSpan(), letter) > distance)
            {
                return false;
            }
        }

        return row[^1] <= distance;
    }
}
