using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Values;
using static Marekvs.Abstractions.Commands.CommandFlags;

namespace Marekvs.Modules.Search.Commands;

/// <summary>The descriptors of the FT commands about indexes.</summary>
internal static class CommandTable
{
    private const string Constant = "O(1)";
    private const string ByMatches = "O(N) where N is the number of documents that match its most selective condition.";
    private const string ByWords = "O(N) where N is the number of terms.";
    private const string FromMaster = "The form that a Redis master sends, which is no error if it is done already.";

    /// <summary>What a Redis master sends to its replicas. Since Redis 8 the names begin with an underscore.</summary>
    private static readonly string[] Streamed =
    [
        "FT._ALIASADDIFNX", "FT._ALIASDELIFX", "FT._ALTERIFNX", "FT._CREATEIFNX", "FT._DROPIFX", "FT._DROPINDEXIFX", "FT.ALIASUPDATE", "FT.DICTADD",
        "FT.DICTDEL", "FT.SYNUPDATE",
    ];

    public static IEnumerable<CommandSpec> Create(IndexCatalog catalog, IndexCommands indexes, QueryCommands queries, WordCommands words, Cursors cursors)
    {
        CommandHandler drop = (in call) => indexes.Drop(call, deletesByDefault: false);
        CommandHandler dropOld = (in call) => indexes.Drop(call, deletesByDefault: true);
        CommandHandler addAlias = (in call) => indexes.SetAlias(call, mayReplace: false);
        bool HasIndex(string[] args) => catalog.Current.Find(args[0]) is not null;
        bool HasAlias(string[] args) => catalog.Current.Aliases.ContainsKey(args[0]);
        bool HasField(string[] args) => args.SkipWhile(static word => !word.Is("ADD")).ToArray() is [_, _, var next, ..] field &&
            catalog.Current.Find(args[0])?.Find(next.Is("AS") ? field.ElementAtOrDefault(3) ?? "" : field[1]) is not null;
        CommandSpec[] commands =
        [
            Command("FT.AGGREGATE", -3, ReadOnly, queries.Aggregate, "1.1.0", ByMatches, "Groups, transforms and sorts the documents that match a query."),
            Command("FT.ALIASADD", 3, Write, addAlias, "1.0.0", Constant, "Adds an alias of an index."),
            Command("FT.ALIASDEL", 2, Write, indexes.RemoveAlias, "1.0.0", Constant, "Removes an alias."),
            Command("FT.ALIASLIST", 2, ReadOnly, indexes.ListAliases, "8.10.0", Constant, "Lists the aliases of an index."),
            Command("FT.ALIASUPDATE", 3, Write, (in call) => indexes.SetAlias(call, mayReplace: true), "1.0.0", Constant, "Points an alias at an index."),
            Command("FT.ALTER", -6, Write | DenyOom, indexes.Alter, "1.0.0", Constant, "Adds fields to an index."),
            Command("FT.CONFIG|GET", 3, ReadOnly, (in call) => indexes.GetConfig(call, describes: false), "1.0.0", Constant, "Returns parameters of search."),
            Command("FT.CONFIG|HELP", -2, ReadOnly, (in call) => indexes.GetConfig(call, describes: true), "1.0.0", Constant, "Describes parameters of search."),
            Command("FT.CONFIG|SET", 4, Write | Admin, indexes.SetConfig, "1.0.0", Constant, "Sets a parameter of search on all nodes."),
            Command("FT.CREATE", -5, Write | DenyOom, indexes.Create, "1.0.0", Constant, "Creates an index of hashes or JSON documents on all nodes."),
            Command("FT.CURSOR|DEL", 4, ReadOnly, cursors.Delete, "1.1.0", Constant, "Closes a cursor of FT.AGGREGATE."),
            Command("FT.CURSOR|READ", -4, ReadOnly, cursors.Read, "1.1.0", "O(N) where N is the number of rows returned.", "Reads from a cursor of FT.AGGREGATE."),
            Command("FT.DICTADD", -3, Write | DenyOom, (in call) => words.ChangeDictionary(call, adds: true), "1.4.0", ByWords, "Adds terms to a spelling dictionary."),
            Command("FT.DICTDEL", -3, Write, (in call) => words.ChangeDictionary(call, adds: false), "1.4.0", ByWords, "Removes terms from a spelling dictionary."),
            Command("FT.DICTDUMP", 2, ReadOnly, words.DumpDictionary, "1.4.0", ByWords, "Lists the terms of a spelling dictionary."),
            Command("FT.DROP", -2, Write | Dangerous, dropOld, "1.0.0", ByMatches, "Drops an index and, without KEEPDOCS, its documents."),
            Command("FT.DROPINDEX", -2, Write | Dangerous, drop, "2.0.0", "O(1), or with DD O(N) where N is the number of documents.", "Drops an index, and with DD its documents."),
            Command("FT.EXPLAIN", -3, ReadOnly, (in call) => queries.Explain(call, isInLines: false), "1.0.0", Constant, "Shows how a query is parsed."),
            Command("FT.EXPLAINCLI", -3, ReadOnly, (in call) => queries.Explain(call, isInLines: true), "1.0.0", Constant, "Shows how a query is parsed, line by line."),
            Command("FT.HYBRID", -7, ReadOnly, queries.Hybrid, "8.4.0", ByMatches, "Fuses the results of a text query and a vector query."),
            Command("FT.INFO", 2, ReadOnly, indexes.Info, "1.0.0", Constant, "Returns the schema, size and progress of an index."),
            Command("FT.PROFILE", -5, ReadOnly, queries.Profile, "2.2.0", ByMatches, "Runs a query and reports its work."),
            Command("FT.SEARCH", -3, ReadOnly, queries.Search, "1.0.0", ByMatches, "Returns the documents that match a query."),
            Command("FT.SPELLCHECK", -3, ReadOnly, words.SpellCheck, "1.4.0", ByWords, "Suggests corrections for the words of a query."),
            Command("FT.SYNDUMP", 2, ReadOnly, words.DumpSynonyms, "1.2.0", ByWords, "Lists the synonyms of an index."),
            Command("FT.SYNUPDATE", -4, Write | DenyOom, words.UpdateSynonyms, "1.2.0", ByWords, "Adds terms to a group of synonyms."),
            Command("FT.TAGVALS", 3, ReadOnly | Dangerous, words.TagValues, "1.0.0", ByWords, "Lists the distinct values of a tag field."),
            Command("FT._ALIASADDIFNX", 3, Write, IndexCommands.Unless(HasAlias, addAlias), "2.0.0", Constant, FromMaster),
            Command("FT._ALIASDELIFX", 2, Write, IndexCommands.Unless(args => !HasAlias(args), indexes.RemoveAlias), "2.0.0", Constant, FromMaster),
            Command("FT._ALTERIFNX", -6, Write | DenyOom, IndexCommands.Unless(HasField, indexes.Alter), "2.0.0", Constant, FromMaster),
            Command("FT._CREATEIFNX", -5, Write | DenyOom, IndexCommands.Unless(HasIndex, indexes.Create), "2.0.0", Constant, FromMaster),
            Command("FT._DROPIFX", -2, Write | Dangerous, IndexCommands.Unless(args => !HasIndex(args), dropOld), "2.0.0", Constant, FromMaster),
            Command("FT._DROPINDEXIFX", -2, Write | Dangerous, IndexCommands.Unless(args => !HasIndex(args), drop), "2.0.0", Constant, FromMaster),
            Command("FT._LIST", 1, ReadOnly, indexes.List, "2.0.0", "O(N) where N is the number of indexes.", "Lists the indexes."),
        ];
        return commands.Concat(commands.Where(static command => Streamed.Contains(command.Name)).Select(static command =>
            Command("_" + command.Name, command.Arity, command.Flags, command.Handler, "8.0.0", command.Complexity, $"{command.Name} as Redis 8 sends it to replicas.")));
    }

    private static CommandSpec Command(string name, int arity, CommandFlags flags, CommandHandler handler, string since, string complexity, string summary) =>
        CommandRows.Row(name, arity, flags, WithErrorReplies(handler), since, complexity, summary).InCategories("search");

    private static CommandHandler WithErrorReplies(CommandHandler handler) => (in call) =>
    {
        try
        {
            return handler(call);
        }
        catch (QueryException e)
        {
            return Reply.Error(e.Message);
        }
    };
}
