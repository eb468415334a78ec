using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

namespace Marekvs.Modules.Search.Suggestions;

/// <summary>FT.SUGADD, FT.SUGDEL, FT.SUGGET and FT.SUGLEN.</summary>
internal static class SuggestionCommands
{
    private const int DefaultCount = 5;

    /// <summary>TRIM drops the matches that score this many times less than the best.</summary>
    private const int TrimFactor = 10;

    public static void Register(IModuleRegistry registry)
    {
        const string Since = "1.0.0";
        const string Lookup = "O(log(N)) where N is the number of suggestions.";
        registry.AddKeyType(SuggestionKey.Type);
        CommandSpec[] commands =
        [
            Row("FT.SUGADD", -4, Write | DenyOom, KeySpec.One.Used(RW | Update), Add, Since, Lookup,
                "Adds a suggestion to an autocomplete dictionary.").Plain(),
            Row("FT.SUGDEL", 3, Write, KeySpec.One.Used(RW | Delete), Remove, Since, Lookup,
                "Removes a suggestion from an autocomplete dictionary."),
            Row("FT.SUGGET", -3, ReadOnly, KeySpec.One.Used(RO | Access), Get, Since, "O(M) where M is the number of suggestions that match.",
                "Returns the best suggestions for a prefix."),
            Row("FT.SUGLEN", 2, ReadOnly, KeySpec.One.Used(RO), Count, Since, "O(1)",
                "Counts the suggestions of an autocomplete dictionary."),
        ];
        registry.AddCommands("search", [.. commands.Select(static command => command.InCategories("search"))]);
    }

    private static Reply Add(in CommandCall call)
    {
        bool isIncrement = false;
        ReadOnlySpan<byte> payload = [];
        for (int i = 4; i < call.Args.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(call.Args[i], "INCR"u8))
            {
                isIncrement = true;
            }
            else if (!Ascii.EqualsIgnoreCase(call.Args[i], "PAYLOAD"u8))
            {
                return Reply.Error($"Unknown argument `{Shown(call.Args[i])}`");
            }
            else if (++i < call.Args.Count)
            {
                payload = call.Args[i];
            }
            else
            {
                return Reply.Error("Invalid payload: Expected an argument, but none provided"u8);
            }
        }

        if (!call.TryOpen(call.Args[1], SuggestionKey.Type, out Key key))
        {
            return Reply.WrongType;
        }

        if (!RedisNumber.TryParseDouble(call.Args[3], out _) || !CounterNumber.TryParse(call.Args[3], out CounterSum score) ||
            !float.IsFinite((float)score.AsDouble))
        {
            return Reply.Error("ERR invalid score"u8);
        }

        if (call.Args[2].IsEmpty || !SuggestionKey.IsText(call.Args[2], Limits.SuggestionCharactersMax))
        {
            return Reply.Error($"ERR a suggestion must be UTF-8 of 1 to {Limits.SuggestionCharactersMax} characters");
        }

        byte[] name = SuggestionKey.NameOf(call.Args[2]);
        if (isIncrement)
        {
            key.Increment(SuggestionKey.Score, name, score);
        }
        else
        {
            key.Put(SuggestionKey.Score, name, call.Args[3]);
        }

        if (!payload.IsEmpty)
        {
            key.Put(SuggestionKey.Payload, name, payload);
        }

        return Reply.Integer(key.Count(SuggestionKey.Type));
    }

    private static Reply Remove(in CommandCall call)
    {
        if (!call.TryOpen(call.Args[1], SuggestionKey.Type, out Key key))
        {
            return Reply.WrongType;
        }

        if (!SuggestionKey.IsText(call.Args[2], Limits.SuggestionCharactersMax))
        {
            return Reply.Integer(0);
        }

        byte[] name = SuggestionKey.NameOf(call.Args[2]);
        key.Remove(SuggestionKey.Payload, name);
        return Reply.Boolean(key.Remove(SuggestionKey.Score, name));
    }

    private static Reply Count(in CommandCall call) =>
        call.TryOpen(call.Args[1], SuggestionKey.Type, out Key key) ? Reply.Integer(key.Count(SuggestionKey.Type)) : Reply.WrongType;

    private static Reply Get(in CommandCall call)
    {
        (bool isFuzzy, bool trims, bool withScores, bool withPayloads, long count) = (false, false, false, false, DefaultCount);
        for (int i = 3; i < call.Args.Count; i++)
        {
            switch (Shown(call.Args[i]).ToUpperInvariant())
            {
                case "FUZZY":
                    isFuzzy = true;
                    break;
                case "TRIM":
                    trims = true;
                    break;
                case "WITHSCORES":
                    withScores = true;
                    break;
                case "WITHPAYLOADS":
                    withPayloads = true;
                    break;
                case "MAX" when ++i < call.Args.Count && RedisNumber.TryParseInt64(call.Args[i], out count) && count > 0:
                    break;
                case "MAX":
                    return Reply.Error("ERR MAX needs a positive integer"u8);
                default:
                    return Reply.Error($"Unrecognized argument: {Shown(call.Args[i])}");
            }
        }

        if (!SuggestionKey.IsText(call.Args[2], Limits.SuggestionPrefixCharactersMax))
        {
            return Reply.Error($"Invalid query: a prefix must be UTF-8 of at most {Limits.SuggestionPrefixCharactersMax} characters");
        }

        if (!call.TryOpen(call.Args[1], SuggestionKey.Type, out Key key))
        {
            return Reply.WrongType;
        }

        Completions.Match[] matches = new Completions(call.Args[2], isFuzzy).Find(key, count);
        if (trims && matches is [{ Score: > 0 } best, ..])
        {
            matches = Array.FindAll(matches, match => match.Score >= best.Score / TrimFactor);
        }

        call.Writer.Array(matches.Length * (1L + (withScores ? 1 : 0) + (withPayloads ? 1 : 0)));
        foreach ((byte[] name, float score) in matches)
        {
            call.Writer.Bulk(SuggestionKey.TextIn(name));
            if (withScores)
            {
                call.Writer.Double(score);
            }

            if (withPayloads)
            {
                call.Writer.Write(key.TryGet(SuggestionKey.Payload, name, out ElementValue payload) ? Reply.Bulk(payload.Payload) : Reply.Nil);
            }
        }

        return Reply.Written;
    }

    private static string Shown(ReadOnlySpan<byte> argument) => Encoding.UTF8.GetString(argument[..Math.Min(argument.Length, 128)]);
}
