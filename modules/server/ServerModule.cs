using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Server;

/// <summary>The commands about the node itself, except INFO.</summary>
public sealed class ServerModule(
    InfoModule info, ICommandCatalog catalog, IRuntimeConfig config, IConfigEditor editor, INodeState state, INodeShutdown shutdown,
    IClusterTopology cluster, IDatabaseSwaps swaps, ICheckpoints checkpoints, IWriteProgress writes, ILoadedExtensions extensions,
    MessageHub messages, TimeProvider time) : IModule
{
    private const CommandFlags Anywhere = Loading | Stale;
    private const CommandFlags Operator = Admin | NoScript;

    private const string Varying = "nondeterministic_output";

    private readonly CommandQueries _queries = new(catalog);
    private readonly ConfigCommands _config = new(config, editor, messages, info.ResetStatistics);
    private readonly ServerCommands _server = new(state, shutdown, cluster, swaps, extensions, time);

    public string Name => "server";

    public void Register(IModuleRegistry registry)
    {
        var save = new SaveCommands(checkpoints, extensions.FindReplication());
        var wait = new WaitCommands(writes, checkpoints, extensions.FindReplication());
        RegisterCommand(registry);
        RegisterConfig(registry);
        registry.AddCommands(
            "server",
            Row("DBSIZE", 1, ReadOnly | Fast, ServerCommands.KeyCount, "1.0.0", "O(1)",
                "Counts the keys of the database.", "request_policy:all_shards", "response_policy:agg_sum")
                .InCategories("keyspace"),
            Row("FLUSHALL", -1, Write | WholeKeyspace | Dangerous, _server.FlushAll, "1.0.0",
                "O(N) where N is the number of keys.",
                "Removes every key of every database.", "request_policy:all_shards", "response_policy:all_succeeded")
                .InCategories("keyspace"),
            Row("FLUSHDB", -1, Write | WholeKeyspace | Dangerous, _server.FlushDatabase, "1.0.0",
                "O(N) where N is the number of keys.",
                "Removes every key of the database.", "request_policy:all_shards", "response_policy:all_succeeded")
                .InCategories("keyspace"),
            Row("TIME", 1, Anywhere | Fast, _server.Now, "2.6.0", "O(1)",
                "Returns the node's time.", Varying),
            Row("ROLE", 1, Anywhere | Fast | NoScript | Dangerous, _server.Role, "2.8.12", "O(1)",
                "Returns the node's replication role.").InCategories("admin", "dangerous"),
            Row("SAVE", 1, Operator | NoMulti | NoAsyncLoading, save.Save, "1.0.0", "",
                "Writes a checkpoint, and the RDB file if one is configured."),
            Row("BGSAVE", -1, Operator | NoAsyncLoading, save.SaveInBackground, "1.0.0", "O(1)",
                "Runs SAVE in the background."),
            Row("LASTSAVE", 1, Anywhere | Fast | Dangerous, save.LastSave, "1.0.0", "O(1)",
                "Returns the time of the last checkpoint or RDB save.", Varying).InCategories("admin", "dangerous"),
            Row("BGREWRITEAOF", 1, Operator | NoAsyncLoading, save.RewriteLog, "1.0.0", "O(1)",
                "Starts a checkpoint, after which the journal is truncated."),
            Row("SHUTDOWN", -1, Operator | Anywhere | NoMulti | AllowBusy, _server.Shutdown, "1.0.0", "",
                "Shuts the node down gracefully."),
            Row("SWAPDB", 3, Write | WholeKeyspace | Fast | Dangerous, _server.SwapDatabases, "4.0.0", "O(1)",
                "Swaps two databases.").InCategories("keyspace"),
            Row("LOLWUT", -1, ReadOnly | Fast, _server.Draw, "5.0.0", "O(1)",
                "Draws a picture."));
        registry.AddCommands(
            "generic",
            Row("WAIT", 3, None, wait.ForReplicas, "3.0.0", "O(1)",
                "Waits until replicas have what the connection wrote.", "request_policy:all_shards",
                "response_policy:agg_min").InCategories("connection"),
            Row("WAITAOF", 4, None, wait.ForDisks, "7.2.0", "O(1)",
                "Waits until what the connection wrote is safe on disk.", "request_policy:all_shards",
                "response_policy:agg_min").InCategories("connection"));
        RegisterModule(registry);
    }

    private void RegisterModule(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row("MODULE|LIST", 2, Operator, _server.ListModules, "4.0.0", "O(N) where N is the number of modules.",
            "Lists the modules.", "nondeterministic_output_order"),
        Row("MODULE|LOAD", -3, Operator | NoAsyncLoading, ServerCommands.RefuseModule, "4.0.0", "O(1)",
            "Not supported: modules are configured in modules.json."),
        Row("MODULE|LOADEX", -3, Operator | NoAsyncLoading, ServerCommands.RefuseModule, "7.0.0", "O(1)",
            "Not supported: modules are configured in modules.json."),
        Row("MODULE|UNLOAD", 3, Operator | NoAsyncLoading, ServerCommands.RefuseModule, "4.0.0", "O(1)",
            "Not supported: modules are configured in modules.json."),
        Row("MODULE|HELP", 2, Anywhere, HelpText.For("MODULE",
            ("LIST", "Return a list of loaded modules."),
            ("LOAD | LOADEX | UNLOAD", "Say that modules are chosen in modules.json.")),
            "5.0.0", "",
            "Explains the subcommands."));

    private void RegisterCommand(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row("COMMAND", -1, Anywhere, _queries.All, "2.8.13", "O(N) where N is the number of commands.",
            "Describes all commands.").InCategories("connection"),
        Row("COMMAND|COUNT", 2, Anywhere, _queries.Count, "2.8.13", "O(1)",
            "Counts the commands.").InCategories("connection"),
        Row("COMMAND|INFO", -2, Anywhere, _queries.Info, "2.8.13",
            "O(N) where N is the number of commands to look up.",
            "Describes some commands.").InCategories("connection"),
        Row("COMMAND|DOCS", -2, Anywhere, _queries.Docs, "7.0.0", "O(N) where N is the number of commands to look up.",
            "Returns the documentation of commands.").InCategories("connection"),
        Row("COMMAND|LIST", -2, Anywhere, _queries.List, "7.0.0", "O(N) where N is the number of commands.",
            "Lists command names.").InCategories("connection"),
        Row("COMMAND|GETKEYS", -3, Anywhere, _queries.GetKeys, "2.8.13", "O(N) where N is the number of arguments.",
            "Finds the keys in a command.").InCategories("connection"),
        Row("COMMAND|GETKEYSANDFLAGS", -3, Anywhere, _queries.GetKeysAndFlags, "7.0.0",
            "O(N) where N is the number of arguments.",
            "Finds the keys in a command and how it uses them.").InCategories("connection"),
        Row("COMMAND|HELP", 2, Anywhere, HelpText.For("COMMAND",
            ("(no subcommand)", "Return details about all commands."),
            ("COUNT", "Return the number of commands."),
            ("LIST [FILTERBY (MODULE|ACLCAT|PATTERN) <value>]", "Return the names of commands."),
            ("INFO [<command-name> ...]", "Return details about commands, all of them when none is named."),
            ("DOCS [<command-name> ...]", "Return documentation of commands, all of them when none is named."),
            ("GETKEYS <full-command>", "Return the keys of a full command."),
            ("GETKEYSANDFLAGS <full-command>", "Return the keys of a full command with their access flags.")),
            "5.0.0", "",
            "Explains the subcommands.").InCategories("connection"));

    private void RegisterConfig(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row("CONFIG|GET", -3, Operator | Anywhere, _config.Get, "2.0.0", "O(N) where N is the number of parameters.",
            "Returns configuration parameters."),
        Row("CONFIG|SET", -4, Operator | Anywhere, _config.Set, "2.0.0",
            "O(N) where N is the number of parameters given.",
            "Sets configuration parameters atomically."),
        Row("CONFIG|RESETSTAT", 2, Operator | Anywhere, _config.ResetStatistics, "2.0.0", "O(1)",
            "Resets the statistics in INFO."),
        Row("CONFIG|REWRITE", 2, Operator | Anywhere, _config.Rewrite, "2.8.0", "O(1)",
            "Writes changed settings into modules.json."),
        Row("CONFIG|HELP", 2, Anywhere, HelpText.For("CONFIG",
            ("GET <pattern> [<pattern> ...]", "Return parameters matching the glob-like patterns and their values."),
            ("SET <directive> <value> [<directive> <value> ...]", "Set parameters, all of them or none."),
            ("RESETSTAT", "Reset statistics reported by the INFO command."),
            ("REWRITE", "Write what CONFIG SET and ACL changed into modules.json.")),
            "5.0.0", "",
            "Explains the subcommands."));
}
