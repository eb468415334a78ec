using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Scripts;
using Marekvs.Modules.Scripting;
using Microsoft.Extensions.Logging;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

[assembly: MarekvsPlugin(typeof(ScriptingModule))]

namespace Marekvs.Modules.Scripting;

/// <summary>Scripts in Lua that clients send, and functions that they store.</summary>
public sealed class ScriptingModule : IModule, IDisposable
{
    private const CommandFlags Runs = NoScript | SkipMonitor | Stale | MovableKeys | RunsCommands;

    private const CommandFlags Changes = NoScript | Write;

    private const string OneSucceeds = "response_policy:one_succeeded";
    private const string Depends = "Depends on the script that is executed.";
    private const string AllNodes = "request_policy:all_nodes";
    private const string AllShards = "request_policy:all_shards";
    private const string AllSucceed = "response_policy:all_succeeded";

    private readonly ScriptCache _cache = new();
    private readonly ScriptsElsewhere _elsewhere;
    private readonly EvalCommands _eval;
    private readonly ScriptCommands _scripts;
    private readonly FunctionCalls _calls;
    private readonly FunctionCommands _functions;
    private readonly ScriptWatch _watch;

    /// <summary>Creates the module.</summary>
    /// <param name="nested">Runs the commands of scripts.</param>
    /// <param name="status">Tells the node of scripts.</param>
    /// <param name="maps">Keep the libraries of functions.</param>
    /// <param name="lookups">Finds scripts at other nodes.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Where scripts write to.</param>
    public ScriptingModule(
        INestedCommands nested, ScriptStatus status, ISharedMaps maps, IPeerLookups lookups,
        TimeProvider time, ILogger<ScriptingModule> logger)
    {
        ArgumentNullException.ThrowIfNull(status);
        ArgumentNullException.ThrowIfNull(maps);
        ArgumentNullException.ThrowIfNull(lookups);
        _elsewhere = new ScriptsElsewhere(_cache, lookups);
        string version = status.RedisVersion;
        InterpreterPool scripts = PoolFor(isEval: true);
        InterpreterPool functions = PoolFor(isEval: false);
        _watch = new ScriptWatch(time, status, scripts, functions);
        var runner = new ScriptRunner(time, _watch, status);
        _eval = new EvalCommands(_cache, scripts, runner, nested);
        _scripts = new ScriptCommands(_cache, scripts, _watch);
        var loader = new LibraryLoader(time, logger, version);
        var catalog = new FunctionCatalog(maps.Open("functions"), functions, loader, logger);
        _calls = new FunctionCalls(catalog, loader, functions, runner, nested);
        _functions = new FunctionCommands(catalog, _watch);
        status.Libraries = () => catalog.Current.Libraries.Select(static library => library.Code);
        catalog.Changed = (libraries, areAll) => status.Propagate(FunctionDump.ToCommand(libraries, areAll));
        status.Figures = () => new ScriptFigures(
            Scripts: _cache.Count,
            ScriptBytes: _cache.Bytes,
            Evicted: _cache.Evicted,
            Libraries: catalog.Current.LibraryCount,
            Functions: catalog.Current.Count,
            FunctionBytes: catalog.Current.Bytes,
            InterpreterBytes: scripts.Bytes,
            FunctionInterpreterBytes: functions.Bytes);

        InterpreterPool PoolFor(bool isEval) => new(time, interpreter =>
        {
            RedisLibrary.Open(interpreter, logger, version, isEval);
            interpreter.Lua.Seal();
        });
    }

    /// <inheritdoc/>
    public string Name => "scripting";

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        RegisterRuns(registry);
        RegisterScripts(registry);
        RegisterFunctions(registry);
    }

    /// <inheritdoc/>
    public void Dispose() => _watch.Dispose();

    private void RegisterRuns(IModuleRegistry registry)
    {
        KeySpec writes = KeySpec.CountedOrNone(2).Used(KeyUse.RW | KeyUse.Access | KeyUse.Update);
        KeySpec reads = KeySpec.CountedOrNone(2).Used(KeyUse.RO | KeyUse.Access);
        registry.AddCommands(
            "scripting",
            Row("EVAL", -3, Runs | MayReplicate, writes.WithUnnamed(KeyUse.None, _eval.OpensUnnamedKeys),
                _eval.Eval, "2.6.0", Depends,
                "Runs a script in Lua.").Routed(CommandRouting.AllKeys),
            Row("EVALSHA", -3, Runs | MayReplicate, writes.WithUnnamed(KeyUse.None, _eval.OpensUnnamedKeysByDigest),
                _eval.EvalDigest, "2.6.0", Depends,
                "Runs a cached script.").Routed(CommandRouting.AllKeys).Prepared(_elsewhere.BringOne),
            Row("EVAL_RO", -3, Runs | ReadOnly, reads.WithUnnamed(KeyUse.None, _eval.OpensUnnamedKeys),
                _eval.EvalReadOnly, "7.0.0", Depends,
                "Runs a read-only Lua script."),
            Row("EVALSHA_RO", -3, Runs | ReadOnly, reads.WithUnnamed(KeyUse.None, _eval.OpensUnnamedKeysByDigest),
                _eval.EvalDigestReadOnly, "7.0.0", Depends,
                "Runs a cached read-only script.").Prepared(_elsewhere.BringOne),
            Row("FCALL", -3, Runs | MayReplicate, writes.WithUnnamed(KeyUse.None, _calls.OpensUnnamedKeys),
                _calls.Call, "7.0.0", "Depends on the function that is executed.",
                "Runs a function.").Routed(CommandRouting.AllKeys).Prepared(_calls.Bring),
            Row("FCALL_RO", -3, Runs | ReadOnly, reads.WithUnnamed(KeyUse.None, _calls.OpensUnnamedKeys),
                _calls.CallReadOnly, "7.0.0", "Depends on the function that is executed.",
                "Runs a function that only reads.").Prepared(_calls.Bring));
    }

    private void RegisterScripts(IModuleRegistry registry) => registry.AddCommands(
        "scripting",
        Row("SCRIPT|LOAD", 3, NoScript | Stale, _scripts.Load, "2.6.0", "O(N) where N is the length of the script.",
            "Caches a script for EVALSHA.", AllNodes, AllSucceed).Routed(CommandRouting.EveryNode),
        Row("SCRIPT|EXISTS", -3, NoScript, _scripts.Exists, "2.6.0",
            "O(N) where N is the number of scripts asked for.",
            "Checks which scripts are cached.", AllShards, "response_policy:agg_logical_and")
            .Prepared(_elsewhere.BringAll),
        Row("SCRIPT|SHOW", 3, NoScript, _scripts.Show, "8.0.0", "O(1)",
            "Returns the text of a script.").Prepared(_elsewhere.BringAll),
        Row("SCRIPT|FLUSH", -2, NoScript, _scripts.Flush, "2.6.0", "O(N) where N is the number of scripts.",
            "Empties the script cache.", AllNodes, AllSucceed).Routed(CommandRouting.EveryNode),
        Row("SCRIPT|KILL", 2, NoScript | AllowBusy, _scripts.Kill, "2.6.0", "O(1)",
            "Ends the scripts that have run for too long.", AllShards, OneSucceeds)
            .Routed(CommandRouting.EveryNode),
        Row("SCRIPT|DEBUG", 3, NoScript, ScriptCommands.Debug, "3.2.0", "O(1)",
            "Accepts only NO: there is no script debugger."),
        Row("SCRIPT|HELP", 2, Loading | Stale, ScriptCommands.Help, "5.0.0", "O(1)",
            "Describes the subcommands."));

    private void RegisterFunctions(IModuleRegistry registry) => registry.AddCommands(
        "scripting",
        Row("FUNCTION|LOAD", -3, Changes | DenyOom, _functions.Load, "7.0.0",
            "O(N) where N is the length of the library.",
            "Stores a library of functions.", AllShards, AllSucceed),
        Row("FUNCTION|DELETE", 3, Changes, _functions.Delete, "7.0.0", "O(N) where N is the number of libraries.",
            "Deletes a library.", AllShards, AllSucceed),
        Row("FUNCTION|FLUSH", -2, Changes, _functions.Flush, "7.0.0", "O(N) where N is the number of functions.",
            "Deletes all libraries.", AllShards, AllSucceed),
        Row("FUNCTION|RESTORE", -3, Changes | DenyOom, _functions.Restore, "7.0.0",
            "O(N) where N is the number of functions.",
            "Stores the libraries of a dump.", AllShards, AllSucceed),
        Row("FUNCTION|DUMP", 2, NoScript, _functions.Dump, "7.0.0", "O(N) where N is the number of functions.",
            "Returns all libraries in the form that RESTORE takes."),
        Row("FUNCTION|LIST", -2, NoScript, _functions.List, "7.0.0", "O(N) where N is the number of functions.",
            "Describes the libraries.", "nondeterministic_output_order"),
        Row("FUNCTION|STATS", 2, NoScript | AllowBusy, _functions.Statistics, "7.0.0", "O(1)",
            "Returns the running function and the number of functions.", "nondeterministic_output", AllShards,
            "response_policy:special"),
        Row("FUNCTION|KILL", 2, NoScript | AllowBusy, _functions.Kill, "7.0.0", "O(1)",
            "Ends the functions that have run for too long.", AllShards, OneSucceeds)
            .Routed(CommandRouting.EveryNode),
        Row("FUNCTION|HELP", 2, Loading | Stale, FunctionCommands.Help, "7.0.0", "O(1)",
            "Describes the subcommands."));
}
