using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Text;

namespace Marekvs.Modules.Search.Suggestions;

/// <summary>Finds the best suggestions for a prefix. It reads every match, and keeps only the best.</summary>
internal sealed class Completions
{
    /// <summary>From the worst to the best.</summary>
    private static readonly Comparer<Match> Ranking = Comparer<Match>.Create(
        static (a, b) => a.Score != b.Score ? a.Score.CompareTo(b.Score) : b.Name.AsSpan().SequenceCompareTo(a.Name));

    private readonly byte[] _prefix;
    private readonly Rune[] _characters;
    private readonly bool _isFuzzy;

    /// <param name="prefix">UTF-8.</param>
    /// <param name="isFuzzy">Whether one character of it may be wrong, missing or too many.</param>
    public Completions(ReadOnlySpan<byte> prefix, bool isFuzzy)
    {
        (_prefix, _isFuzzy) = (SuggestionKey.Fold(prefix), isFuzzy);
        _characters = [.. Encoding.UTF8.GetString(_prefix).EnumerateRunes()];
    }

    /// <returns>The best first.</returns>
    public Match[] Find(Key key, long count)
    {
        var best = new PriorityQueue<Match, Match>(Ranking);
        for (ElementCursor entries = key.Scan(SuggestionKey.Score, _isFuzzy ? [] : _prefix); entries.MoveNext();)
        {
            ReadOnlySpan<byte> folded = SuggestionKey.FoldedIn(entries.Element);
            int distance = 0;
            if (!folded.StartsWith(_prefix))
            {
                if (!_isFuzzy)
                {
                    break;
                }

                if (!IsOneEditAway(folded, out int hopeless))
                {
                    if (hopeless > 0)
                    {
                        // UTF-8 has no byte 0xFF, so the last one can be raised.
                        entries = key.Scan(SuggestionKey.Score, [.. folded[..(hopeless - 1)], (byte)(folded[hopeless - 1] + 1)]);
                    }

                    continue;
                }

                distance = 1;
            }

            float score = Weigh(SuggestionKey.TextIn(entries.Element), SuggestionKey.ScoreOf(entries.Value), distance);
            if (best.Count < count || score > best.Peek().Score)
            {
                var match = new Match(entries.Element.ToArray(), score);
                best.Enqueue(match, match);
                if (best.Count > count)
                {
                    best.Dequeue();
                }
            }
        }

        return [.. best.UnorderedItems.Select(static item => item.Element).OrderDescending(Ranking)];
    }

    /// <summary>The score that Redis reports: the prefix itself comes first, and edits and extra characters count against a match.</summary>
    private float Weigh(ReadOnlySpan<byte> text, float score, int distance)
    {
        float weight = text.SequenceEqual(_prefix) ? int.MaxValue : (float)(score * Math.Exp(-2 * distance));
        return (float)(weight / Math.Sqrt(1 + Math.Abs(Encoding.UTF8.GetCharCount(text) - _prefix.Length)));
    }

    /// <summary>Whether the text begins with something within a Levenshtein distance of 1 of the prefix.</summary>
    /// <param name="text">In lower case.</param>
    /// <param name="hopeless">The length of a beginning that no match can have, or 0.</param>
    private bool IsOneEditAway(ReadOnlySpan<byte> text, out int hopeless)
    {
        Span<int> distances = stackalloc int[_characters.Length + 1];
        Levenshtein.Start(distances);
        hopeless = 0;
        for (int read = 0; distances[^1] > 1 && read < text.Length;)
        {
            Rune.DecodeFromUtf8(text[read..], out Rune character, out int bytes);
            read += bytes;
            if (Levenshtein.Append(distances, _characters, character) > 1)
            {
                hopeless = read;
                return false;
            }
        }

        return distances[^1] <= 1;
    }

    /// <param name="Name">The name of the suggestion's records.</param>
    /// <param name="Score">Its score for this prefix.</param>
    public readonly record struct Match(byte[] Name, float Score);
}
