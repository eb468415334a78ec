using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Modules.Arrays.Expressions;

namespace Marekvs.Modules.Arrays;

/// <summary>The predicates and options of ARGREP.</summary>
internal sealed class SearchQuery
{
    private readonly List<Predicate<ReadOnlySpan<byte>>> _predicates = [];
    private long _limit = long.MaxValue;
    private bool _needsAll;
    private bool _ignoresCase;
    private byte[] _folded = [];

    internal long Limit => _limit;

    internal bool WithValues { get; private set; }

    /// <returns>An error, or <see cref="Reply.Ok"/>.</returns>
    internal Reply Parse(CommandArgs args)
    {
        // Predicates are made once all options are known.
        var places = new List<int>();
        for (int at = 4; at < args.Count; at++)
        {
            if (TryTakeFlag(args[at]))
            {
                continue;
            }

            Reply taken = at + 1 == args.Count ? Reply.SyntaxError
                : args[at].Is("LIMIT"u8) ? ArrayArguments.ParseLimit(args[at + 1], out _limit)
                : NotePredicate(args, at, places);
            if (taken.IsError)
            {
                return taken;
            }

            at++;
        }

        try
        {
            foreach (int at in places)
            {
                _predicates.Add(PredicateOf(args[at], args[at + 1]));
            }
        }
        catch (FormatException mistake)
        {
            return Reply.Error($"ERR {mistake.Message}");
        }

        return places.Count == 0 ? Reply.SyntaxError : Reply.Ok;
    }

    internal bool Matches(ReadOnlySpan<byte> value)
    {
        foreach (Predicate<ReadOnlySpan<byte>> holds in _predicates)
        {
            if (holds(value) != _needsAll)
            {
                return !_needsAll;
            }
        }

        return _needsAll;
    }

    private static Reply NotePredicate(CommandArgs args, int at, List<int> places)
    {
        ReadOnlySpan<byte> word = args[at];
        if (!(word.Is("EXACT"u8) || word.Is("MATCH"u8) || word.Is("GLOB"u8) || word.Is("RE"u8)))
        {
            return Reply.SyntaxError;
        }

        if (places.Count == Limits.PredicatesMax)
        {
            return Reply.Error($"ERR too many predicates, maximum is {Limits.PredicatesMax}");
        }

        places.Add(at);
        return word.Is("RE"u8) && args[at + 1].Length > Limits.ExpressionBytesMax
            ? Reply.Error($"ERR regular expression is too long, maximum is {Limits.ExpressionBytesMax} bytes")
            : word.Is("GLOB"u8) && GlobPattern.IsTooComplex(args[at + 1]) ? GlobPattern.TooComplex
            : Reply.Ok;
    }

    private bool TryTakeFlag(ReadOnlySpan<byte> word)
    {
        if (word.Is("AND"u8) || word.Is("OR"u8))
        {
            _needsAll = word.Is("AND"u8);
        }
        else if (word.Is("WITHVALUES"u8))
        {
            WithValues = true;
        }
        else if (word.Is("NOCASE"u8))
        {
            _ignoresCase = true;
        }
        else
        {
            return false;
        }

        return true;
    }

    private Predicate<ReadOnlySpan<byte>> PredicateOf(ReadOnlySpan<byte> word, ReadOnlySpan<byte> argument)
    {
        if (word.Is("RE"u8))
        {
            return new Automaton(ExpressionCompiler.Compile(argument, _ignoresCase)).IsFoundIn;
        }

        if (word.Is("GLOB"u8))
        {
            byte[] pattern = argument.ToArray();
            return value => GlobPattern.Matches(pattern, value, _ignoresCase);
        }

        byte[] text = Fold(argument).ToArray();
        return word.Is("EXACT"u8)
            ? value => value.Length == text.Length && Fold(value).SequenceEqual(text)
            : value => Fold(value).IndexOf(text) >= 0;
    }

    /// <summary>A text in small letters where case is ignored; valid until the next is asked for.</summary>
    private ReadOnlySpan<byte> Fold(ReadOnlySpan<byte> text)
    {
        if (!_ignoresCase || !text.ContainsAnyInRange((byte)'A', (byte)'Z'))
        {
            return text;
        }

        if (_folded.Length < text.Length)
        {
            _folded = new byte[text.Length];
        }

        for (int i = 0; i < text.Length; i++)
        {
            _folded[i] = char.IsAsciiLetterUpper((char)text[i]) ? (byte)(text[i] - 'A' + 'a') : text[i];
        }

        return _folded.AsSpan(0, text.Length);
    }
}
