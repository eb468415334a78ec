using System.Text;
using Marekvs.Abstractions;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Text;

/// <summary>The options HIGHLIGHT and SUMMARIZE.</summary>
internal sealed class Highlighter
{
    private string[]? _markedFields;
    private string[]? _summarizedFields;
    private string _open = "<b>";
    private string _close = "</b>";
    private string _separator = "... ";
    private int _fragments = 3;
    private int _fragmentWords = 20;

    public IEnumerable<string> Fields => (_markedFields ?? []).Concat(_summarizedFields ?? []);

    public void ParseHighlight(Arguments args)
    {
        _markedFields = args.Accept("FIELDS") ? args.Counted("FIELDS") : [];
        if (args.Accept("TAGS"))
        {
            (_open, _close) = (Short(args.Next("TAGS")), Short(args.Next("TAGS")));
        }
    }

    public void ParseSummarize(Arguments args)
    {
        _summarizedFields = args.Accept("FIELDS") ? args.Counted("FIELDS") : [];
        while (true)
        {
            if (args.Accept("FRAGS"))
            {
                _fragments = (int)args.Integer("FRAGS", min: 1);
            }
            else if (args.Accept("LEN"))
            {
                _fragmentWords = (int)args.Integer("LEN", min: 1);
            }
            else if (args.Accept("SEPARATOR"))
            {
                _separator = Short(args.Next("SEPARATOR"));
            }
            else
            {
                return;
            }
        }
    }

    /// <param name="field">The name of a text field.</param>
    /// <param name="text">Its value.</param>
    /// <param name="isMatch">Whether the query looks for a word.</param>
    public string Apply(string field, string text, Func<string, bool> isMatch)
    {
        (bool marks, bool summarizes) = (Includes(_markedFields, field), Includes(_summarizedFields, field));
        (Token Token, bool IsMatch)[] words = marks || summarizes ? [.. Tokenizer.Split(text).Select(token => (token, isMatch(token.Word)))] : [];
        if (words.Length == 0)
        {
            return text;
        }

        var result = new StringBuilder();
        foreach (Range fragment in summarizes ? ChooseFragments(words) : [Range.All])
        {
            (Token Token, bool IsMatch)[] part = words[fragment];
            int at = fragment.Start.Value == 0 ? 0 : part[0].Token.Start;
            foreach ((Token token, _) in part.Where(word => marks && word.IsMatch))
            {
                result.Append(text, at, token.Start - at).Append(_open).Append(text, token.Start, token.End - token.Start).Append(_close);
                at = token.End;
            }

            int end = fragment.End.GetOffset(words.Length) == words.Length ? text.Length : part[^1].Token.End;
            result.Append(text, at, end - at).Append(summarizes ? _separator : "");
        }

        return result.ToString();
    }

    private static bool Includes(string[]? fields, string field) => fields is [] || fields?.Contains(field) == true;

    /// <summary>It is repeated for each match.</summary>
    private static string Short(string text) => text.Length <= Limits.SearchFieldsMax ? text : throw Errors.TooMany("bytes in a tag or separator", Limits.SearchFieldsMax);

    /// <summary>The windows around matches that have the most distinct ones, in the order of the text; without a match, its beginning.</summary>
    private Range[] ChooseFragments((Token Token, bool IsMatch)[] words)
    {
        List<Range> windows = [];
        for (int i = 0, end = 0; i < words.Length; i = Math.Max(i + 1, end))
        {
            if (words[i].IsMatch)
            {
                int start = Math.Max(end, i - (_fragmentWords / 2));
                end = start + Math.Min(_fragmentWords, words.Length - start);
                windows.Add(start..end);
            }
        }

        return windows.Count == 0 ? [new Range(0, Math.Min(_fragmentWords, words.Length))] :
        [
            .. windows.OrderByDescending(window => words[window].Where(static word => word.IsMatch).DistinctBy(static word => word.Token.Word).Count())
                .Take(_fragments).OrderBy(static window => window.Start.Value),
        ];
    }
}
