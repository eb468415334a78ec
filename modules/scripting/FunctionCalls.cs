using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>FCALL and FCALL_RO.</summary>
internal sealed class FunctionCalls(
    FunctionCatalog catalog, LibraryLoader loader, InterpreterPool interpreters, ScriptRunner runner,
    INestedCommands nested)
{
    /// <summary>Whether a function may open keys that its caller does not name: it did so before.</summary>
    public bool OpensUnnamedKeys(CommandArgs args) => catalog.Current.Find(args[1])?.History.OpensUnnamedKeys == true;

    /// <summary>Brings the function from other nodes, if only they have it yet.</summary>
    public Task? Bring(CommandArgs args) => catalog.Await(args[1]);

    public Reply Call(in CommandCall call) => ScriptRunner.Conclude(call, Run(call, isReadOnly: false));

    public Reply CallReadOnly(in CommandCall call) => ScriptRunner.Conclude(call, Run(call, isReadOnly: true));

    private Reply Run(in CommandCall call, bool isReadOnly)
    {
        using NestedCalls calls = nested.Begin(call);
        var functions = (FunctionSet)(call.Keyspace.Found ??= catalog.Current);
        if (functions.Find(call.Args[1]) is not { } function)
        {
            return Reply.Error("ERR Function not found"u8);
        }

        ReadOnlySpan<byte> mistake = ScriptRunner.CountKeys(call.Args, out int keys);
        mistake = mistake.SequenceEqual(Abstractions.Resp.RespErrors.NotInteger)
            ? "ERR Bad number of keys provided"u8
            : mistake;
        mistake = mistake.IsEmpty
            ? runner.FindMistake(function.Flags, isReadOnly, call.Keyspace)
            : mistake;
        return mistake.IsEmpty ? Run(call, calls, function, functions.Settings, keys, isReadOnly) : Reply.Error(mistake);
    }

    private Reply Run(
        in CommandCall call, NestedCalls calls, LibraryFunction function, CommonSettings settings, int keyCount, bool isReadOnly)
    {
        if (ScriptRunner.MovesOn(calls, function.History))
        {
            return Reply.None;
        }

        calls.IsReadOnly = isReadOnly || (function.Flags & ScriptFlags.NoWrites) != 0;
        Interpreter interpreter = interpreters.Take();
        try
        {
            LoadedLibrary library = Load(interpreter, function.Library);
            var keys = new LuaValue(ScriptRunner.ToTable(call.Args, 3, keyCount));
            var arguments = new LuaValue(
                ScriptRunner.ToTable(call.Args, 3 + keyCount, call.Args.Count - 3 - keyCount));
            interpreter.Running.Begin(runner.Now, function.Name, Copy(call.Args));
            return runner.Run(
                call, calls, interpreter, function.History, new Work(function.Name, library, settings, keys, arguments));
        }
        catch (ScriptException error)
        {
            return Reply.Error(error.ToReply());
        }
        finally
        {
            interpreters.Return(interpreter);
        }
    }

    /// <summary>A library as an interpreter has it. It runs there first if it has not yet.</summary>
    private LoadedLibrary Load(Interpreter interpreter, FunctionLibrary library) =>
        interpreter.Libraries.GetValueOrDefault(library) is { IsSpoiled: false } loaded
            ? loaded
            : interpreter.Libraries[library] = new LoadedLibrary(loader.Load(interpreter, library).Callbacks);

    private static byte[][] Copy(CommandArgs args)
    {
        byte[][] copy = new byte[args.Count][];
        for (int i = 0; i < copy.Length; i++)
        {
            copy[i] = args[i].ToArray();
        }

        return copy;
    }

    private readonly struct Work(string name, LoadedLibrary library, CommonSettings settings, LuaValue keys, LuaValue arguments)
        : IScriptWork
    {
        public byte[] Name => Encoding.Latin1.GetBytes(name);

        public LoadedLibrary Library => library;

        public CommonSettings Settings => settings;

        public LuaValue Run(Interpreter interpreter) => interpreter.Lua.Invoke(library.Callbacks[name], keys, arguments);
    }
}
