using Marekvs.Abstractions.Commands;
using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>EVAL, EVALSHA and those of the two that only read.</summary>
internal sealed class EvalCommands(
    ScriptCache cache, InterpreterPool interpreters, ScriptRunner runner, INestedCommands nested)
{
    private static readonly object NoScript = new();

    /// <summary>Whether a script may open keys that its caller does not name: it did so before.</summary>
    public bool OpensUnnamedKeys(CommandArgs args) => cache.Find(args[1])?.History.OpensUnnamedKeys == true;

    /// <summary>The same for a script that is named by its digest.</summary>
    public bool OpensUnnamedKeysByDigest(CommandArgs args) =>
        ScriptDigest.TryParse(args[1], out ScriptDigest digest) && cache.Find(digest)?.History.OpensUnnamedKeys == true;

    public Reply Eval(in CommandCall call) => ScriptRunner.Conclude(call, RunText(call, isReadOnly: false));

    public Reply EvalReadOnly(in CommandCall call) =>
        ScriptRunner.Conclude(call, RunText(call, isReadOnly: true));

    public Reply EvalDigest(in CommandCall call) =>
        ScriptRunner.Conclude(call, RunDigest(call, isReadOnly: false));

    public Reply EvalDigestReadOnly(in CommandCall call) =>
        ScriptRunner.Conclude(call, RunDigest(call, isReadOnly: true));

    private Reply RunText(in CommandCall call, bool isReadOnly)
    {
        using NestedCalls calls = nested.Begin(call);
        if (ScriptRunner.CountKeys(call.Args, out int keys) is { IsEmpty: false } mistake)
        {
            return Reply.Error(mistake);
        }

        try
        {
            var script = (Script)(call.Keyspace.Found ??= cache.Take(call.Args[1], isLoaded: false));
            return Run(call, calls, script, keys, isReadOnly);
        }
        catch (ScriptException error)
        {
            return Reply.Error(error.ToReply());
        }
    }

    private Reply RunDigest(in CommandCall call, bool isReadOnly)
    {
        using NestedCalls calls = nested.Begin(call);
        ReadOnlySpan<byte> mistake = ScriptRunner.CountKeys(call.Args, out int keys);
        if (!mistake.IsEmpty && call.Args[1].Length == ScriptDigest.TextBytes)
        {
            return Reply.Error(mistake);
        }

        if (!ScriptDigest.TryParse(call.Args[1], out ScriptDigest digest) ||
            (call.Keyspace.Found ??= cache.Find(digest) ?? NoScript) is not Script script)
        {
            return Reply.Error("NOSCRIPT No matching script. Please use EVAL."u8);
        }

        return Run(call, calls, script, keys, isReadOnly);
    }

    private Reply Run(in CommandCall call, NestedCalls calls, Script script, int keyCount, bool isReadOnly)
    {
        if (runner.FindMistake(script.Flags, isReadOnly, call.Keyspace) is { IsEmpty: false } mistake)
        {
            return Reply.Error(mistake);
        }

        if (ScriptRunner.MovesOn(calls, script.History))
        {
            return Reply.None;
        }

        calls.IsReadOnly = isReadOnly || (script.Flags & ScriptFlags.NoWrites) != 0;
        Interpreter interpreter = interpreters.Take();
        try
        {
            ScriptRunner.Fill(interpreter.Keys, call.Args, 3, keyCount);
            ScriptRunner.Fill(interpreter.Arguments, call.Args, 3 + keyCount, call.Args.Count - 3 - keyCount);
            interpreter.Running.Begin(runner.Now);
            return runner.Run(call, calls, interpreter, script.History, new Work(script));
        }
        finally
        {
            interpreters.Return(interpreter);
        }
    }

    private readonly struct Work(Script script) : IScriptWork
    {
        public byte[] Name => script.Digest.ToText();

        public LoadedLibrary? Library => null;

        public CommonSettings Settings => script.Settings;

        public LuaValue Run(Interpreter interpreter) => interpreter.Run(script.Chunk);
    }
}
